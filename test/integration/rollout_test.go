// SPDX-License-Identifier: Apache-2.0

package integration

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/test/eventually"
)

// machineObserver makes new Machines available. It records the highest number of Machines and the
// lowest number of available ones.
type machineObserver struct {
	*fixture
	mu                        sync.Mutex
	available                 map[string]bool
	maxMachines, minAvailable int
	machineSets               map[string]bool
	unavailableVersion        string // Machines of this version never become available
}

func (f *fixture) observe(withhold string) *machineObserver {
	f.Helper()
	o := &machineObserver{fixture: f, available: map[string]bool{}, minAvailable: 1 << 30, machineSets: map[string]bool{}, unavailableVersion: withhold}
	machines, err := f.client.Watch(context.Background(), &clusterv1.MachineList{}, client.InNamespace(f.namespace))
	if err != nil {
		f.Fatal(err)
	}
	sets, err := f.client.Watch(context.Background(), &clusterv1.MachineSetList{}, client.InNamespace(f.namespace))
	if err != nil {
		f.Fatal(err)
	}
	var done sync.WaitGroup
	done.Go(func() {
		for event := range machines.ResultChan() {
			if machine, ok := event.Object.(*clusterv1.Machine); ok {
				o.onEvent(event.Type, machine)
			}
		}
	})
	done.Go(func() {
		for event := range sets.ResultChan() {
			if set, ok := event.Object.(*clusterv1.MachineSet); ok {
				o.mu.Lock()
				o.machineSets[set.Name] = true
				o.mu.Unlock()
			}
		}
	})
	f.Cleanup(func() { machines.Stop(); sets.Stop(); done.Wait() })
	return o
}

func (o *machineObserver) onEvent(event watch.EventType, machine *clusterv1.Machine) {
	available := slices.ContainsFunc(machine.Status.Conditions, func(c metav1.Condition) bool {
		return c.Type == clusterv1.AvailableCondition && c.Status == metav1.ConditionTrue
	})
	o.mu.Lock()
	if event == watch.Deleted {
		delete(o.available, machine.Name)
	} else {
		o.available[machine.Name] = available && machine.DeletionTimestamp == nil
	}
	o.maxMachines = max(o.maxMachines, len(o.available))
	o.minAvailable = min(o.minAvailable, o.countAvailable())
	o.mu.Unlock()
	if event == watch.Added && !available && machine.Spec.Version != o.unavailableVersion {
		o.makeAvailable(machine)
	}
}

func (o *machineObserver) countAvailable() int {
	count := 0
	for available := range maps.Values(o.available) {
		if available {
			count++
		}
	}
	return count
}

func (o *machineObserver) makeAvailable(machine *clusterv1.Machine) {
	intent := plan.IntentFor(clusterv1.GroupVersion.WithKind("Machine"), machine)
	now := metav1.Now().UTC().Format(time.RFC3339)
	condition := func(kind string) any {
		return map[string]any{"type": kind, "status": "True", "reason": kind, "message": "", "lastTransitionTime": now}
	}
	intent.Object["status"] = map[string]any{
		"nodeRef":    map[string]any{"name": machine.Name},
		"conditions": []any{condition(clusterv1.ReadyCondition), condition(clusterv1.AvailableCondition)},
	}
	err := o.client.Status().Apply(context.Background(), client.ApplyConfigurationFromUnstructured(intent), client.FieldOwner("tested"), client.ForceOwnership)
	if err != nil && !apierrors.IsNotFound(err) && !apierrors.IsConflict(err) {
		o.Errorf("make Machine %s available: %v", machine.Name, err)
	}
}

// startCounting resets the records as soon as the given number of Machines is available.
func (o *machineObserver) startCounting(available int) {
	o.Helper()
	eventually.NoProblem(o, "available", func() string {
		o.mu.Lock()
		defer o.mu.Unlock()
		if got := o.countAvailable(); got != available {
			return fmt.Sprintf("%d Machines are available", got)
		}
		o.maxMachines, o.minAvailable, o.machineSets = len(o.available), available, map[string]bool{}
		return ""
	})
}

func (o *machineObserver) checkLimits(most, fewest, sets int) {
	o.Helper()
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.maxMachines > most || o.minAvailable < fewest {
		o.Errorf("up to %d Machines existed, and at least %d were available; permitted are %d and %d", o.maxMachines, o.minAvailable, most, fewest)
	}
	if len(o.machineSets) != sets {
		o.Errorf("the MachineSets were %v, want %d", slices.Sorted(maps.Keys(o.machineSets)), sets)
	}
}

// waitForVersion waits until there are count Machines, all of the given version.
func (f *fixture) waitForVersion(count int, version string) {
	f.Helper()
	eventually.NoProblem(f, "rolled out", func() string {
		machines := f.listMachines()
		for _, machine := range machines {
			if machine.Spec.Version != version {
				return fmt.Sprintf("Machine %s has version %s", machine.Name, machine.Spec.Version)
			}
		}
		if len(machines) != count {
			return fmt.Sprintf("%d Machines exist", len(machines))
		}
		return ""
	})
	f.waitForReplicas(count)
}

// A rollout must respect maxSurge and maxUnavailable at all times and create one MachineSet per
// template, with current and with lagging caches.
func TestRollout(t *testing.T) {
	t.Parallel()
	for name, conn := range map[string]*transport{
		"fresh":            {},
		"machine sets lag": {watchDelay: 300 * time.Millisecond, delayedResources: []string{"machinesets"}},
		"machines lag":     {watchDelay: 300 * time.Millisecond, delayedResources: []string{"machines"}},
		"both lag":         {watchDelay: 300 * time.Millisecond, delayedResources: []string{"machines", "machinesets"}},
		"deployment lags":  {watchDelay: 300 * time.Millisecond, delayedResources: []string{"machinedeployments"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t, 3)
			o := f.observe("")
			startControllers(t, conn, f.namespace)
			f.finishDeletions()
			o.startCounting(3)
			f.patchDeployment(`{"spec":{"template":{"spec":{"version":"v1.37.2"}}}}`)
			f.waitForVersion(3, "v1.37.2")
			o.checkLimits(4, 3, 2)

			o.startCounting(3)
			f.patchDeployment(`{"spec":{"rollout":{"strategy":{"rollingUpdate":{"maxSurge":0,"maxUnavailable":"70%"}}}}}`)
			f.patchDeployment(`{"spec":{"template":{"spec":{"version":"v1.37.3"}}}}`)
			f.waitForVersion(3, "v1.37.3")
			o.checkLimits(3, 1, 2)
		})
	}
}

// A rollout whose new Machines never become available is rolled back. The old Machines and their
// MachineSet must stay.
func TestRollback(t *testing.T) {
	t.Parallel()
	f := newFixture(t, 2)
	o := f.observe("v1.37.9")
	startControllers(t, &transport{}, f.namespace)
	f.finishDeletions()
	o.startCounting(2)
	before := f.machineSet()
	f.patchDeployment(`{"spec":{"template":{"spec":{"version":"v1.37.9"}}}}`)
	eventually.NoProblem(t, "the rollout begins", func() string {
		if machines := f.listMachines(); !slices.ContainsFunc(machines, func(m clusterv1.Machine) bool { return m.Spec.Version == "v1.37.9" }) {
			return "no new Machine was created"
		}
		old := &clusterv1.MachineSet{}
		if err := f.client.Get(t.Context(), client.ObjectKeyFromObject(before), old); err != nil {
			return err.Error()
		}
		if old.Annotations[clusterv1.DisableMachineCreateAnnotation] != "true" {
			return "the old MachineSet may still create Machines"
		}
		return ""
	})
	f.patchDeployment(`{"spec":{"template":{"spec":{"version":"v1.37.1"}}}}`)
	f.waitForVersion(2, "v1.37.1")
	o.checkLimits(3, 2, 2)
	after := f.machineSet()
	if after.UID != before.UID || after.Annotations[clusterv1.RevisionAnnotation] != "3" {
		t.Errorf("MachineSet %s has the annotations %v, after %s", after.Name, after.Annotations, before.Name)
	}
	if value, found := after.Annotations[clusterv1.DisableMachineCreateAnnotation]; found {
		t.Errorf("the restored MachineSet still has %s=%s", clusterv1.DisableMachineCreateAnnotation, value)
	}
	f.scale(3)
	f.waitForVersion(3, "v1.37.1")
}

// spec.rollout.after replaces all Machines once, without any other change.
func TestRolloutAfter(t *testing.T) {
	t.Parallel()
	f := newFixture(t, 2)
	o := f.observe("")
	startControllers(t, &transport{}, f.namespace)
	f.finishDeletions()
	o.startCounting(2)
	before := f.machineSet()
	f.patchDeployment(fmt.Sprintf(`{"spec":{"rollout":{"after":%q}}}`, time.Now().Add(2*time.Second).UTC().Format(time.RFC3339)))
	eventually.NoProblem(t, "the rollout begins", func() string {
		if set := f.machineSet(); set.UID == "" || set.UID == before.UID {
			return "the MachineSet was not replaced"
		}
		return ""
	})
	f.waitForVersion(2, "v1.37.1")
	o.checkLimits(3, 2, 2)
}

// An outdated Machine is replaced only when a user deletes it.
func TestOnDelete(t *testing.T) {
	t.Parallel()
	f := newFixture(t, 2)
	o := f.observe("")
	startControllers(t, &transport{}, f.namespace)
	f.finishDeletions()
	o.startCounting(2)
	f.patchDeployment(`{"spec":{"rollout":{"strategy":{"type":"OnDelete","rollingUpdate":null}},"template":{"spec":{"version":"v1.37.2"}}}}`)
	eventually.NoProblem(t, "the rollout begins", func() string {
		sets := &clusterv1.MachineSetList{}
		if err := f.client.List(t.Context(), sets, client.InNamespace(f.namespace)); err != nil {
			return err.Error()
		}
		if len(sets.Items) != 2 || !slices.ContainsFunc(sets.Items, func(s clusterv1.MachineSet) bool {
			return s.Annotations[clusterv1.DisableMachineCreateAnnotation] == "true"
		}) {
			return "the old MachineSet may still create Machines"
		}
		return ""
	})
	for remaining := 2; remaining > 0; remaining-- {
		machines := f.listMachines()
		at := slices.IndexFunc(machines, func(m clusterv1.Machine) bool { return m.Spec.Version == "v1.37.1" })
		if at < 0 {
			t.Fatal("an old Machine was replaced without being deleted")
		}
		if err := f.client.Delete(t.Context(), &machines[at]); err != nil {
			t.Fatal(err)
		}
		eventually.NoProblem(t, "the Machine is replaced", func() string {
			outdated, fresh := 0, 0
			for _, machine := range f.listMachines() {
				if machine.Spec.Version == "v1.37.1" {
					outdated++
				} else {
					fresh++
				}
			}
			if outdated != remaining-1 || fresh != 3-remaining {
				return fmt.Sprintf("%d old and %d new Machines", outdated, fresh)
			}
			return ""
		})
	}
	f.waitForVersion(2, "v1.37.2")
	o.checkLimits(2, 0, 2)
}

// Labels of the template are added to and removed from the objects of a Machine.
func TestLabelsPropagateToMachineObjects(t *testing.T) {
	t.Parallel()
	f := newFixture(t, 1)
	startControllers(t, &transport{}, f.namespace)
	f.finishDeletions()
	f.waitForReplicas(1)
	reach := func(want string) {
		t.Helper()
		eventually.NoProblem(t, "the label is copied", func() string {
			object := &unstructured.Unstructured{}
			object.SetAPIVersion(providerGroup + "/v1")
			object.SetKind("MemoryMachine")
			if err := f.client.Get(t.Context(), client.ObjectKey{Namespace: f.namespace, Name: f.listMachines()[0].Name}, object); err != nil {
				return err.Error()
			}
			if got := object.GetLabels()["extra"]; got != want {
				return fmt.Sprintf("label extra is %q, want %q", got, want)
			}
			return ""
		})
	}
	f.patchDeployment(`{"spec":{"template":{"metadata":{"labels":{"extra":"one"}}}}}`)
	reach("one")
	f.patchDeployment(`{"spec":{"template":{"metadata":{"labels":{"extra":null}}}}}`)
	reach("")
}

// The conditions of a health check make the MachineSet replace an unhealthy Machine.
func TestUnhealthyMachineIsReplaced(t *testing.T) {
	t.Parallel()
	f := newFixture(t, 2)
	o := f.observe("")
	startControllers(t, &transport{}, f.namespace)
	f.finishDeletions()
	o.startCounting(2)
	sick := f.listMachines()[0]
	intent := plan.IntentFor(clusterv1.GroupVersion.WithKind("Machine"), &sick)
	now := metav1.Now().UTC().Format(time.RFC3339)
	intent.Object["status"] = map[string]any{"conditions": []any{
		map[string]any{"type": clusterv1.HealthCheckSucceededCondition, "status": "False", "reason": clusterv1.UnhealthyNodeReason, "message": "", "lastTransitionTime": now},
		map[string]any{"type": clusterv1.OwnerRemediatedCondition, "status": "False", "reason": clusterv1.WaitingForRemediationReason, "message": "", "lastTransitionTime": now},
	}}
	apply(t, f.client, intent, "status")
	eventually.NoProblem(t, "the Machine is replaced", func() string {
		if machines := f.listMachines(); len(machines) != 2 || slices.ContainsFunc(machines, func(m clusterv1.Machine) bool { return m.Name == sick.Name }) {
			return fmt.Sprintf("%d Machines exist, or %s was not replaced", len(machines), sick.Name)
		}
		return ""
	})
	f.waitForReplicas(2)
}
