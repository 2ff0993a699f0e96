// SPDX-License-Identifier: Apache-2.0

package integration

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/test/eventually"
)

func TestScaling(t *testing.T) {
	t.Parallel()
	f := newFixture(t, 3)
	startControllers(t, &transport{}, f.namespace)
	f.finishDeletions()
	created, most := f.countMachines()
	for _, replicas := range []int32{3, 6, 1, 0, 2} {
		f.scale(replicas)
		f.waitForReplicas(int(replicas))
	}
	if created() != 8 || most() != 6 {
		t.Errorf("%d Machines were created and up to %d existed at once, want 3+3+2 and 6", created(), most())
	}
	f.waitForClusterClaim()
}

// The replicas change 20 times, faster than the controllers can follow. There must never be more Machines than the
// highest number of replicas, and no leftovers.
func TestRapidScaling(t *testing.T) {
	t.Parallel()
	testRapidScaling(t, &transport{}, func() {})
}

// The caches lag behind the writes of the controllers.
func TestRapidScalingWithLag(t *testing.T) {
	conn := &transport{watchDelay: 400 * time.Millisecond, delayedResources: []string{"machines", "machinesets", "memorymachines"}}
	waits := barrierWaits(t)
	testRapidScaling(t, conn, func() {
		eventually.True(t, "a reconcile waits for its cache, without which the test proves nothing", func() bool { return barrierWaits(t) > waits })
		t.Parallel() // only now, because other tests would add to the metric
	})
}

func testRapidScaling(t *testing.T, conn *transport, afterChanges func()) {
	const most = 8
	f := newFixture(t, 1)
	startControllers(t, conn, f.namespace)
	f.finishDeletions()
	_, highest := f.countMachines()
	random := rand.New(rand.NewPCG(1, 2))
	replicas := int32(0)
	for range 20 {
		replicas = random.Int32N(most + 1)
		f.scale(replicas)
		time.Sleep(time.Duration(random.IntN(100)) * time.Millisecond)
	}
	afterChanges()
	f.waitForReplicas(int(replicas))
	f.scale(most)
	f.waitForReplicas(most)
	if highest() > most {
		t.Errorf("up to %d Machines existed at once, want at most %d", highest(), most)
	}
}

// Machines whose deletion is stuck are not replaced before they are gone, however many there are, and
// every status counts them.
func TestStuckDeletions(t *testing.T) {
	t.Parallel()
	f := newFixture(t, 3)
	conn := &transport{}
	startControllers(t, conn, f.namespace)
	created, most := f.countMachines()
	f.waitForReplicas(3)
	f.waitForClusterClaim()
	remove := func(machine clusterv1.Machine) {
		t.Helper()
		if err := f.client.Delete(t.Context(), &machine); err != nil {
			t.Fatal(err)
		}
	}
	for _, machine := range f.listMachines()[:2] {
		remove(machine)
	}
	f.waitForReplicas(3)
	f.waitForWorkers(3)
	f.scale(2)
	f.waitForReplicas(3) // one of the two terminating Machines is the surplus one
	if staying := f.activeMachines(); len(staying) != 1 {
		t.Fatalf("%d Machines are not terminating, want the third one only", len(staying))
	} else {
		remove(staying[0])
	}
	f.waitForReplicas(3)
	before := f.waitUntilQuiet()
	conn.takeWrites(f.namespace)
	f.checkNoWrites(before, conn, time.Second)
	if created() != 3 || most() != 3 {
		t.Errorf("%d Machines were created and up to %d existed at once, want 3 and 3", created(), most())
	}
	f.finishDeletions()
	f.waitForReplicas(2)
	f.waitForWorkers(2)
	if created() != 5 || most() != 3 {
		t.Errorf("%d Machines were created and up to %d existed at once, want 3+2 and 3", created(), most())
	}
}

func barrierWaits(t *testing.T) (total float64) {
	t.Helper()
	families, err := metrics.Registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, family := range families {
		if family.GetName() == "slipway_barrier_waits_total" {
			for _, metric := range family.GetMetric() {
				total += metric.GetCounter().GetValue()
			}
		}
	}
	return total
}

func TestClusterDeletion(t *testing.T) {
	t.Parallel()
	f := newFixture(t, 2)
	startControllers(t, &transport{}, f.namespace)
	f.finishDeletions()
	f.waitForReplicas(2)
	f.waitForClusterClaim()
	cluster := &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: f.namespace, Name: "demo"}}
	if err := f.client.Delete(t.Context(), cluster); err != nil {
		t.Fatal(err)
	}
	eventually.NoProblem(t, "the Cluster is deleted", func() string {
		remaining := f.resourceVersions()
		delete(remaining, "MemoryMachineTemplate/workers")
		if len(remaining) > 0 {
			return fmt.Sprintf("these objects remain: %v", slices.Sorted(maps.Keys(remaining)))
		}
		return ""
	})
}

// A MachineSet whose infrastructure kind is not installed must report that, and continue once the
// provider is installed.
func TestProviderInstalledLater(t *testing.T) {
	t.Parallel()
	f := newFixture(t, 0)
	const kind = "LateMachineTemplate"
	replicas := int32(1)
	secret := "none"
	f.create(&clusterv1.MachineSet{
		ObjectMeta: metav1.ObjectMeta{Namespace: f.namespace, Name: "late"},
		Spec: clusterv1.MachineSetSpec{
			ClusterName: "demo", Replicas: &replicas, Selector: metav1.LabelSelector{MatchLabels: map[string]string{"pool": "late"}},
			Template: clusterv1.MachineTemplateSpec{
				ObjectMeta: clusterv1.ObjectMeta{Labels: map[string]string{"pool": "late"}},
				Spec: clusterv1.MachineSpec{
					ClusterName: "demo", Version: "v1.37.1", Bootstrap: clusterv1.Bootstrap{DataSecretName: &secret},
					InfrastructureRef: clusterv1.ContractVersionedObjectReference{APIGroup: providerGroup, Kind: kind, Name: "late"},
				},
			},
		},
	})
	conn := &transport{}
	startControllers(t, conn, f.namespace)
	late := func() (string, string) {
		set := &clusterv1.MachineSet{}
		if err := f.client.Get(t.Context(), client.ObjectKey{Namespace: f.namespace, Name: "late"}, set); err != nil {
			return err.Error(), ""
		}
		made := "none"
		if set.Status.Replicas != nil {
			made = fmt.Sprint(*set.Status.Replicas)
		}
		for _, condition := range set.Status.Conditions {
			if condition.Type == clusterv1.ScalingUpCondition {
				return made, condition.Message
			}
		}
		return made, ""
	}
	eventually.NoProblem(t, "the missing provider is reported", func() string {
		if _, message := late(); !strings.Contains(message, kind) || !strings.Contains(message, "install the provider") {
			return "the MachineSet has the message: " + message
		}
		return ""
	})
	before := f.waitUntilQuiet()
	conn.takeWrites(f.namespace)
	f.checkNoWrites(before, conn, time.Second)
	for _, late := range []string{"LateMachine", kind} {
		f.create(providerCRD(late))
	}
	eventually.NoProblem(t, "the kind is served", func() string {
		err := f.client.Create(t.Context(), f.providerObject(kind, "late", map[string]any{"template": map[string]any{"spec": map[string]any{}}}))
		if err != nil && !apierrors.IsAlreadyExists(err) {
			return err.Error()
		}
		return ""
	})
	eventually.NoProblem(t, "a Machine is created", func() string {
		if made, message := late(); made != "1" {
			return fmt.Sprintf("%s Machines exist: %s", made, message)
		}
		return ""
	})
}

// A reference may contain the plural of a kind, which leads to the same CRD. The Cluster must report
// the mistake and remain deletable.
func TestMisspelledKind(t *testing.T) {
	t.Parallel()
	f := newFixture(t, 0)
	f.create(&clusterv1.Cluster{
		ObjectMeta: metav1.ObjectMeta{Namespace: f.namespace, Name: "typo"},
		Spec: clusterv1.ClusterSpec{
			InfrastructureRef: clusterv1.ContractVersionedObjectReference{APIGroup: providerGroup, Kind: "MemoryClusters", Name: "typo"},
		},
	})
	startControllers(t, &transport{}, f.namespace)
	key := client.ObjectKey{Namespace: f.namespace, Name: "typo"}
	eventually.NoProblem(t, "the wrong kind is reported", func() string {
		cluster := &clusterv1.Cluster{}
		if err := f.client.Get(t.Context(), key, cluster); err != nil {
			return err.Error()
		}
		for _, condition := range cluster.Status.Conditions {
			if condition.Type == clusterv1.InfrastructureReadyCondition && strings.Contains(condition.Message, "correct the reference") {
				return ""
			}
		}
		return fmt.Sprintf("no condition reports the wrong kind: %v", cluster.Status.Conditions)
	})
	if err := f.client.Delete(t.Context(), &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: key.Namespace, Name: key.Name}}); err != nil {
		t.Fatal(err)
	}
	eventually.NoProblem(t, "the Cluster is deleted", func() string {
		if err := f.client.Get(t.Context(), key, &clusterv1.Cluster{}); !apierrors.IsNotFound(err) {
			return fmt.Sprintf("the Cluster still exists: %v", err)
		}
		return ""
	})
}
