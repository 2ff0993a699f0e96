// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/slipway-project/slipway/internal/controllers/machinehealthcheck"
)

const machineHealthCheck = `
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineHealthCheck
metadata: {namespace: default, name: demo-workers}
spec:
  clusterName: demo
  selector: {matchLabels: {cluster.x-k8s.io/deployment-name: demo-workers}}
  checks: {unhealthyNodeConditions: [{type: Ready, status: "False", timeoutSeconds: 60}]}
`

// recoveryTimeout limits the time until a lost status is restored.
const recoveryTimeout = 10 * time.Second

// Controllers restore a lost status from specs, hosts and Nodes: "clusterctl move" and most backups do
// not carry it over. Hosts and bootstrap data stay the same.
func TestLostStatusIsRecovered(t *testing.T) {
	whole := demoWithHealthCheck(t)
	before := visibleState(whole)
	cases := map[string][]*unstructured.Unstructured{}
	for _, object := range objectsWithStatus(whole) {
		cases[object.GetKind()+" "+object.GetName()] = []*unstructured.Unstructured{object}
		cases["all"] = append(cases["all"], object)
		cases["every "+object.GetKind()] = append(cases["every "+object.GetKind()], object)
	}
	for _, name := range sortedNames(cases) {
		t.Run(name, func(t *testing.T) {
			s := newSimulatorWith(t, Options{Controllers: withHealthChecks()})
			s.copyFrom(t, whole)
			actionsBefore, since := len(s.Actions()), s.Now()
			for _, object := range cases[name] {
				s.removeStatus(t, object)
			}
			for s.Now().Sub(since) < recoveryTimeout && !cmp.Equal(before, visibleState(s)) {
				if err := s.round(t.Context()); err != nil {
					t.Fatal(err)
				}
				s.now = s.now.Add(defaultRoundDuration)
			}
			if diff := cmp.Diff(before, visibleState(s)); diff != "" {
				t.Errorf("status after %s (-before +after):\n%s", s.Now().Sub(since), diff)
			}
			s.run(t)
			if diff := cmp.Diff(before, visibleState(s)); diff != "" {
				t.Errorf("final status (-before +after):\n%s", diff)
			}
			s.expectNoMachineChanges(t, actionsBefore)
		})
	}
}

// A cluster that moves to another management cluster loses its UIDs, status and managed fields. Its
// status is restored once it is no longer paused.
func TestMovedClusterIsRecovered(t *testing.T) {
	from := demoWithHealthCheck(t)
	to := newSimulatorWith(t, Options{Controllers: withHealthChecks()})
	to.now = from.now
	uids, remaining := map[types.UID]types.UID{}, []*unstructured.Unstructured{}
	for _, kind := range from.Store.Kinds() {
		if kind != definitionKind {
			remaining = append(remaining, from.Store.All(kind)...)
		}
	}
	for len(remaining) > 0 { // owners first
		remaining = slices.DeleteFunc(remaining, func(object *unstructured.Unstructured) bool { return to.moveObject(t, object, uids) })
	}
	for _, owner := range from.clusterObjects() {
		original := from.clusters[client.ObjectKeyFromObject(owner)]
		copied, err := to.workloadClusterOf(owner)
		if err != nil {
			t.Fatal(err)
		}
		copied.copyFrom(original)
	}
	to.run(t)
	to.forceApply(t, "{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, metadata: {namespace: default, name: demo}, spec: {paused: false}}")
	to.run(t)
	before, after := visibleState(from), visibleState(to)
	for name, state := range before {
		if copied, ok := state.(map[string]any); ok && after[name] != nil {
			if diff := cmp.Diff(copied["status"], after[name].(map[string]any)["status"]); diff != "" {
				t.Errorf("status of %s (-before +after):\n%s", name, diff)
			}
		}
	}
	to.expectNoMachineChanges(t, 0)
}

// expectNoMachineChanges fails if there was an action on a machine since the given index, or if a
// Secret was created in any cluster.
func (s *Simulator) expectNoMachineChanges(t *testing.T, before int) {
	t.Helper()
	for _, action := range s.Actions()[before:] {
		if !action.Detail || action.Verb != "write" && strings.Contains(action.Target, "Secret") {
			t.Errorf("%s: %s (%s)", action.Subject, action, action.Reason)
		}
	}
}

// moveObject creates an object as clusterctl does, unless its owner is still missing.
func (s *Simulator) moveObject(t *testing.T, object *unstructured.Unstructured, uids map[types.UID]types.UID) bool {
	t.Helper()
	created := object.DeepCopy()
	owners := created.GetOwnerReferences()
	for i, owner := range owners {
		uid, exists := uids[owner.UID]
		if !exists {
			return false
		}
		owners[i].UID = uid
	}
	created.SetOwnerReferences(owners)
	for _, field := range []string{"uid", "resourceVersion", "creationTimestamp", "generation", "managedFields"} {
		unstructured.RemoveNestedField(created.Object, "metadata", field)
	}
	delete(created.Object, "status")
	if created.GetKind() == "Cluster" {
		if err := unstructured.SetNestedField(created.Object, true, "spec", "paused"); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.Store.Create(t.Context(), created); err != nil {
		t.Fatal(err)
	}
	uids[object.GetUID()] = created.GetUID()
	return true
}

func withHealthChecks() []Controller {
	return append(shippedControllers(), newController(machinehealthcheck.Controller()))
}

// demoWithHealthCheck returns the demo cluster with a MachineHealthCheck for its workers.
func demoWithHealthCheck(t *testing.T) *Simulator {
	t.Helper()
	demoSimulator(t)
	s := newSimulatorWith(t, Options{Controllers: withHealthChecks()})
	s.copyFrom(t, demoTemplate)
	check := &unstructured.Unstructured{}
	if err := yaml.Unmarshal([]byte(machineHealthCheck), &check.Object); err != nil {
		t.Fatal(err)
	}
	if err := s.Apply(check, "kubectl", false); err != nil {
		t.Fatal(err)
	}
	s.run(t)
	return s
}

func objectsWithStatus(s *Simulator) []*unstructured.Unstructured {
	var all []*unstructured.Unstructured
	for _, kind := range s.Store.Kinds() {
		for _, object := range s.Store.All(kind) {
			if _, has := object.Object["status"]; has && kind != definitionKind {
				all = append(all, object)
			}
		}
	}
	return all
}

func (s *Simulator) removeStatus(t *testing.T, object *unstructured.Unstructured) {
	t.Helper()
	exists := s.Store.Find(object.GroupVersionKind().GroupKind(), client.ObjectKeyFromObject(object))
	if _, err := s.Store.Modify(exists, "kubectl-replace", statusSubresource, func(content map[string]any) { delete(content, "status") }); err != nil {
		t.Fatal(err)
	}
}

// visibleState returns the statuses of all objects without times. Secrets are included with their data,
// which hosts have read.
func visibleState(s *Simulator) map[string]any {
	state := map[string]any{}
	for _, kind := range s.Store.Kinds() {
		for _, object := range s.Store.All(kind) {
			name := kind.Kind + " " + object.GetName()
			if kind == secretKind.GroupKind() {
				state[name] = fmt.Sprint(object.GetUID(), object.Object["data"])
			} else if kind != definitionKind {
				state[name] = map[string]any{"uid": object.GetUID(), "status": withoutTimes(object.Object["status"])}
			}
		}
	}
	for _, c := range s.sortedClusters() {
		for _, secret := range c.store.All(secretKind.GroupKind()) {
			state["workload Secret "+secret.GetName()] = secret.GetUID()
		}
	}
	return state
}

// withoutTimes also removes generations, which start again after a move.
func withoutTimes(value any) any {
	switch value := value.(type) {
	case map[string]any:
		stored := map[string]any{}
		for key, field := range value {
			if key == "observedGeneration" {
				continue
			}
			if text, copied := field.(string); copied {
				if _, err := time.Parse(time.RFC3339, text); err == nil {
					continue
				}
			}
			stored[key] = withoutTimes(field)
		}
		return stored
	case []any:
		stored := make([]any, len(value))
		for i := range value {
			stored[i] = withoutTimes(value[i])
		}
		return stored
	default:
		return value
	}
}

func sortedNames[V any](of map[string]V) []string {
	var keys []string
	for key := range of {
		keys = append(keys, key)
	}
	slices.Sort(keys)
	return keys
}
