// SPDX-License-Identifier: Apache-2.0

package compat

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/credentials/authorities"
	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/model/etcd/etcdcare"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/records"
)

// TestRecordSamples has records of format 1 that hold no other operation. They keep their bytes, and hold others as soon as they are unreadable.
func TestRecordSamples(t *testing.T) {
	const at = `"2027-01-02T03:04:05Z"`
	checkSample[restore.Record](t, "slipway.dev/etcd-restore", `{"survivors":["a"],"target":"a","id":7,"step":"Done","since":`+at+`}`, restore.InProgress)
	checkSample[restore.Request](t, "slipway.dev/etcd-restore-request", `{"id":"a","snapshot":"s","approved":true}`, func(c *clusterv1.Cluster) bool {
		_, err := restore.RequestOf(c)
		return err != nil
	})
	checkSample[inplace.Record](t, "slipway.dev/in-place-update", `{"id":"a","change":"b","step":"RolledBack","since":`+at+`,"version":"v1.37.3"}`,
		func(c *clusterv1.Cluster) bool { return inplace.RecordOf(c).Active() })
	checkSample[inplace.Rollout](t, "slipway.dev/in-place-rollout", `{"refused":"a","cause":"b"}`,
		func(c *clusterv1.Cluster) bool { return inplace.RolloutOf(c).Delegated })
	checkSample[authorities.Progress](t, "slipway.dev/authority-rotation", `{"request":"a"}`, func(c *clusterv1.Cluster) bool { return authorities.Pending(c) })
	checkSample[etcdcare.Record](t, "slipway.dev/etcd-care", `{"revision":9,"defragmentations":[{"member":"2","started":`+at+`,"done":true}]}`,
		func(c *clusterv1.Cluster) bool {
			silent := etcd.View{Members: []etcd.Member{{ID: 2}}}
			_, busy := etcdcare.State{View: silent, Record: etcdcare.ParseRecord(c.Annotations["slipway.dev/etcd-care"])}.Busy()
			return busy && etcdcare.Unreadable(c) != ""
		})
	upgraded := &controlplanev1.KubeadmControlPlane{Spec: controlplanev1.KubeadmControlPlaneSpec{Version: "v1.37.3"}}
	delays := func(c *clusterv1.Cluster) bool { return snapshots.DelaysUpgrade(c, upgraded, []string{"v1.36.8"}) }
	checkSample[snapshots.Record](t, "etcd.slipway.dev/snapshots", `{"since":`+at+`,"saved":{"upgrade":"v1.37.3/0","name":"s","time":`+at+`}}`, delays)
	if !delays(&clusterv1.Cluster{Status: clusterv1.ClusterStatus{Conditions: []metav1.Condition{{Type: "EtcdSnapshotCurrent"}}}}) {
		t.Error("an upgrade needs no snapshot after the removal of the record")
	}
}

func checkSample[T records.Record](t *testing.T, key, sample string, holds func(*clusterv1.Cluster) bool) {
	t.Helper()
	if record, err := records.Decode[T](sample); err != nil || records.Encode(record) != sample {
		t.Errorf("%s: %s is written as %s (%v)", key, sample, records.Encode(record), err)
	}
	texts := map[string]bool{`null`: true, `{}`: true, sample[:len(sample)-1]: true, `{"format":2,` + sample[1:]: true}
	texts[strings.Replace(sample, `"step":"`, `"step":"Un`, 1)] = true
	texts[sample], texts[`{"format":1,"added":true,`+sample[1:]] = false, false
	for text, want := range texts {
		if holds(&clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Annotations: map[string]string{key: text}}}) != want {
			t.Errorf("%s: %s holds other operations: %t", key, text, !want)
		}
	}
}
