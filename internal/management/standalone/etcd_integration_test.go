// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"strings"
	"testing"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

func testMaintainEtcd(t *testing.T, m *ManagementCluster) {
	ctx := t.Context()
	value := strings.Repeat("x", 1<<20)
	for range 100 { // revisions of one key; compaction keeps the last
		if _, err := m.etcd.Put(ctx, "bulk", value); err != nil {
			t.Fatal(err)
		}
	}
	status, before, err := m.etcd.ReadStatus(ctx)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := m.etcd.Compact(ctx, status.Header.Revision, clientv3.WithCompactPhysical()); err != nil {
		t.Fatal(err)
	}
	if did, err := m.etcd.Maintain(ctx); err != nil || !strings.Contains(did, "defragmented") {
		t.Errorf("maintain: %q %v", did, err)
	}
	if _, after, err := m.etcd.ReadStatus(ctx); err != nil || after.SizeBytes > before.SizeBytes/2 {
		t.Errorf("size %d after, %d before, %v", after.SizeBytes, before.SizeBytes, err)
	}
	if did, err := m.etcd.Maintain(ctx); err != nil || did != "" {
		t.Errorf("maintain without anything to do: %q %v", did, err)
	}
	// At its quota, etcd accepts no writes until maintain has run.
	raise := &etcdserverpb.AlarmRequest{Action: etcdserverpb.AlarmRequest_ACTIVATE, MemberID: status.Header.MemberId, Alarm: etcdserverpb.AlarmType_NOSPACE}
	if _, err := etcdserverpb.NewMaintenanceClient(m.etcd.ActiveConnection()).Alarm(ctx, raise); err != nil {
		t.Fatal(err)
	}
	if _, err := m.etcd.Put(ctx, "word", "x"); err == nil {
		t.Fatal("etcd accepts writes at its quota, so this test proves nothing")
	}
	if did, err := m.etcd.Maintain(ctx); err != nil || !strings.Contains(did, "quota") {
		t.Errorf("maintain at the quota: %q %v", did, err)
	}
	if _, err := m.etcd.Put(ctx, "word", "x"); err != nil {
		t.Errorf("write after maintenance: %v", err)
	}
}
