// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/test/long"
)

// TestSnapshotRestore returns a running cluster to a snapshot from before an upgrade and before a worker, and then lets a policy recover it.
func TestSnapshotRestore(t *testing.T) {
	long.Case(t)
	m := newManagementCluster(t)
	m.startForeground()
	m.waitUntilReady()
	r := newRestoreTest(m, m.folderStore(), 1, "--kubernetes-version", talkFrom)
	r.stage("lost keys", r.testLostKeys)
	snapshot := r.snapshot()
	m.mustKubectl("", "scale", "machinedeployment", "demo-workers", "--replicas=2")
	r.workers = 2
	m.waitForCluster(r.w.key, 1, 2)
	snapshots := m.mustSlipway("snapshot", "list", "demo")
	m.mustSlipway("upgrade", "cluster", "demo", "--to", talkTo, "--control-plane-only", "--wait=6m")
	r.w.expectAddonsRunNow(t, talkTo)
	m.waitForCluster(r.w.key, 1, 2)
	if after := m.mustSlipway("snapshot", "list", "demo"); strings.Count(after, talkFrom) <= strings.Count(snapshots, talkFrom) {
		t.Errorf("the upgrade has saved no snapshot:\n%s", after)
	}

	r.stage("killed at each step", func(t *testing.T) {
		expectWatched := r.watchData(t)
		expectWatched("later")
		r.expectReturn("saved", func() {
			t.Log(m.mustSlipway("snapshot", "restore", "demo", "--from", snapshot, "--key", r.keyFile, "--yes", "--wait=0"))
			for _, step := range []restore.Step{restore.Fencing, restore.Starting, restore.Registering} {
				m.kill()
				m.startForeground()
				m.waitUntilReady()
				r.awaitRecord(func(record restore.Record) bool { return record.Step.After(step) })
			}
		})
		expectWatched("saved")
		r.w.expectAddons(t, talkTo)
		r.w.testPods(t, 2)
	})
	r.stage("unattended", func(t *testing.T) {
		m.mustKubectl("", "create", "secret", "generic", "key", "--from-file=key="+r.keyFile)
		m.mustKubectl("", "patch", "etcdsnapshotpolicy", "all", "--type=merge", "-p", `{"spec":{"unattendedRecovery":true,"keySecret":{"name":"key"}}}`)
		r.w.startPods(t, 2)
		r.snapshot()
		r.expectReturn("saved", func() {
			r.destroy(1)
			r.awaitRecord(func(record restore.Record) bool { return record.Request == "" && record.Step == restore.Done })
		})
	})
	r.deleteCluster()
}

func (r *restoreTest) awaitRecord(matches func(restore.Record) bool) {
	r.t.Helper()
	eventually(r.t, 4*time.Minute, "the restore continues", func() string {
		cluster := &clusterv1.Cluster{}
		err := r.api.Get(r.t.Context(), r.w.key, cluster)
		if record, _ := restore.RecordOf(cluster); record != nil && matches(*record) {
			return ""
		}
		return fmt.Sprint(err, cluster.Annotations, formatConditions(cluster.Status.Conditions))
	})
}

// watchData starts an informer, and returns a function that waits until it has a value.
func (r *restoreTest) watchData(t *testing.T) func(value string) {
	config, err := clientcmd.BuildConfigFromFlags("", r.w.kubeconfig)
	if err != nil {
		t.Fatal(err)
	}
	factory := informers.NewSharedInformerFactoryWithOptions(kubernetes.NewForConfigOrDie(config), 0, informers.WithNamespace(corev1.NamespaceDefault))
	watched := factory.Core().V1().ConfigMaps().Lister().ConfigMaps(corev1.NamespaceDefault)
	factory.Start(t.Context().Done())
	return func(value string) {
		eventually(t, 2*time.Minute, "the watch shows "+value, func() string {
			if data, err := watched.Get("data"); err != nil || data.Data["value"] != value {
				return fmt.Sprint(data, err)
			}
			return ""
		})
	}
}
