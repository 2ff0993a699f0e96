// SPDX-License-Identifier: Apache-2.0

package integration

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/test/eventually"
)

// A settled namespace causes no writes, neither through several resyncs nor through a restart of the
// controllers.
func TestNoWritesWhenSettled(t *testing.T) {
	t.Parallel()
	f := newFixture(t, 3)
	conn := &transport{resync: time.Second}
	stop := startControllers(t, conn, f.namespace)
	f.finishDeletions()
	f.waitForReplicas(3)
	f.waitForClusterClaim()
	before := f.waitUntilQuiet()
	conn.takeWrites(f.namespace)
	f.checkNoWrites(before, conn, 4*time.Second)
	stop()

	startControllers(t, conn, f.namespace)
	f.checkNoWrites(before, conn, 4*time.Second)
	f.scale(4)
	f.waitForReplicas(4)
	if len(conn.takeWrites(f.namespace)) == 0 {
		t.Error("no write was recorded although a Machine was created: the test proves nothing")
	}
}

// maxStatusDelay is the longest time for which the engine delays details of a status: three times the
// debounce time, on a busy server.
const maxStatusDelay = 10 * time.Second

// waitUntilQuiet waits until nothing changes for longer than the engine delays statuses, and returns
// the resource versions.
func (f *fixture) waitUntilQuiet() map[string]string {
	f.Helper()
	last, since := f.resourceVersions(), time.Now()
	eventually.NoProblem(f, "settled", func() string {
		now := f.resourceVersions()
		if diff := cmp.Diff(last, now); diff != "" {
			last, since = now, time.Now()
			return "still changing:\n" + diff
		}
		if time.Since(since) < maxStatusDelay {
			return "not quiet for long enough"
		}
		return ""
	})
	return last
}

func (f *fixture) checkNoWrites(before map[string]string, conn *transport, duration time.Duration) {
	f.Helper()
	if conn.resync > 0 { // on a slow machine, the controllers may not even have started within the duration
		planned := conn.plans.Load()
		eventually.True(f, "the Cluster is reconciled twice", func() bool { return conn.plans.Load() >= planned+2 })
	}
	time.Sleep(duration) // no event signals the absence of writes
	if diff := cmp.Diff(before, f.resourceVersions()); diff != "" {
		f.Errorf("objects changed while settled (-before +after):\n%s", diff)
	}
	if writes := conn.takeWrites(f.namespace); len(writes) > 0 {
		f.Errorf("writes while settled: %v", writes)
	}
}

func (f *fixture) resourceVersions() map[string]string {
	f.Helper()
	versions := map[string]string{}
	for kind, version := range map[string]string{
		"Cluster": clusterv1.GroupVersion.String(), "MachineDeployment": clusterv1.GroupVersion.String(), "MachineSet": clusterv1.GroupVersion.String(),
		"Machine": clusterv1.GroupVersion.String(), "MemoryCluster": providerGroup + "/v1", "MemoryMachine": providerGroup + "/v1", "MemoryMachineTemplate": providerGroup + "/v1",
	} {
		list := &unstructured.UnstructuredList{}
		list.SetAPIVersion(version)
		list.SetKind(kind + "List")
		if err := f.client.List(f.Context(), list, client.InNamespace(f.namespace)); err != nil {
			f.Fatal(err)
		}
		for _, item := range list.Items {
			versions[kind+"/"+item.GetName()] = item.GetResourceVersion()
		}
	}
	return versions
}
