// SPDX-License-Identifier: Apache-2.0

package main

import (
	"strings"
	"time"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/operations/recovery"
	"github.com/slipway-project/slipway/test/eventually"
)

// testSnapshotsInMemory follows a request to etcd and back, with the rights of the controllers.
func testSnapshotsInMemory(f *testManagement) {
	key, cluster := f.key("memory"), &clusterv1.Cluster{}
	policy := &etcdv1.EtcdSnapshotPolicy{Spec: etcdv1.EtcdSnapshotPolicySpec{Store: etcdv1.Store{Folder: f.TempDir()}, Recipients: []string{"age1"}}}
	policy.Namespace, policy.Name = key.Namespace, "all"
	if err := f.client.Create(f.Context(), policy); err != nil {
		f.Fatal(err)
	}
	waitForReport := func(want bool) {
		f.waitUntil("the Cluster follows the policy", func() string {
			cluster = &clusterv1.Cluster{}
			err := f.client.Get(f.Context(), key, cluster)
			record, recorded := snapshots.RecordOf(cluster)
			if reported := conditions.Find(cluster.Status.Conditions, etcdv1.EtcdSnapshotCurrentCondition); err != nil || recorded != want || (reported != nil) != want {
				return record.String() + " " + reported.String()
			}
			return ""
		})
	}
	waitForReport(true)
	if err := recovery.RequestSnapshot(f.Context(), f.client, cluster, time.Now()); err != nil {
		f.Fatal(err)
	}
	if _, err := recovery.AwaitSnapshot(f.Context(), f.client, key, eventually.Limit); err == nil || !strings.Contains(err.Error(), "cluster in memory") {
		f.Errorf("the request ends with: %v", err)
	}
	f.patch(policy, "all", `{"spec":{"clusterSelector":{"matchLabels":{"tier":"other"}}}}`)
	waitForReport(false)
	// The upgrade that follows must not wait for a snapshot.
	f.patch(policy, "all", `{"spec":{"clusterSelector":null}}`)
	waitForReport(true)
}
