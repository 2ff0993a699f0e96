// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
)

// identityPatch makes the workers depend on the UID and the annotations of their Cluster.
const identityPatch = `{op: add, path: /spec/template/spec/preKubeadmCommands, valueFrom: {template:
  '["echo {{ .builtin.cluster.uid }}{{ range $key, $value := .builtin.cluster.metadata.annotations }} {{ $key }}{{ end }}"]'}}`

// A cluster that is moved again and again during a change gets the same objects as one that stays.
func TestMovesDuringChanges(t *testing.T) {
	for name, test := range map[string]struct {
		// rounds is the least number of rounds between two moves.
		rounds int
		create func(*testing.T) *Simulator
		change func(*testing.T, *Simulator)
	}{
		"rollouts and a growing pool": {5, demoWithPool, func(t *testing.T, s *Simulator) {
			rollout := fmt.Sprintf("rollout: {after: %q}", s.now.UTC().Format(time.RFC3339))
			s.forceApply(t, "{apiVersion: controlplane.cluster.x-k8s.io/v1beta2, kind: KubeadmControlPlane, "+
				"metadata: {namespace: default, name: demo-control-plane}, spec: {"+rollout+"}}")
			s.forceApply(t, "{apiVersion: cluster.x-k8s.io/v1beta2, kind: MachineDeployment, "+
				"metadata: {namespace: default, name: demo-workers}, spec: {replicas: 3, "+rollout+"}}")
			s.forceApply(t, "{apiVersion: cluster.x-k8s.io/v1beta2, kind: MachinePool, metadata: {namespace: default, name: demo-pool}, spec: {replicas: 4}}")
		}},
		"updates in place": {4, func(t *testing.T) *Simulator { return demoSimulator(t) }, func(t *testing.T, s *Simulator) {
			s.forceApply(t, controlPlaneWith(inplace.Only, "version: v1.37.3"))
			s.forceApply(t, workersInPlace)
		}},
		// A copy of the demo would give a MachineSet that returns its earlier UID.
		"rotation": {25, func(t *testing.T) *Simulator { return createDemo(t) }, func(t *testing.T, s *Simulator) { s.forceApply(t, rotationRequest) }},
		"class": {4, topologySimulator, func(t *testing.T, s *Simulator) {
			s.changeClass(t, func(class map[string]any) { withWorkersPatch(t, identityPatch)(class["spec"].(map[string]any)) })
		}},
	} {
		t.Run(name, func(t *testing.T) {
			stays, moves := test.create(t), test.create(t)
			for _, s := range []*Simulator{stays, moves} {
				s.now, s.hosts = s.now.Add(time.Minute), nil
				test.change(t, s)
			}
			stays.run(t)
			count := moves.moveUntilSettled(t, test.rounds)
			if len(stays.hosts) == 0 || count < 4 {
				t.Fatalf("the change created %d hosts, during %d moves", len(stays.hosts), count)
			}
			if diff := cmp.Diff(namesOf(stays), namesOf(moves)); diff != "" {
				t.Errorf("objects and hosts after %d moves (-without +with):\n%s", count, diff)
			}
		})
	}
}

// moveUntilSettled moves the cluster after every few rounds, until its machines have not changed for some time.
func (s *Simulator) moveUntilSettled(t *testing.T, rounds int) (count int) {
	t.Helper()
	for quiet := 0; quiet < 15; count++ {
		if count == 100 {
			t.Fatalf("the machines still change after %d moves:\n%s", count, s.Report(true).Text())
		}
		before := len(s.Actions())
		s.pauseForMove(t, true)
		s.replaceIdentities()
		s.rounds(t, 1)
		if actions := s.machineActionsSince(before); len(actions) > 0 {
			t.Fatalf("actions during a move: %v", actions)
		}
		s.pauseForMove(t, false)
		s.rounds(t, rounds+count%3)
		if quiet += rounds; len(s.machineActionsSince(before)) > 0 {
			quiet = 0
		}
	}
	s.run(t)
	return count
}

func (s *Simulator) rounds(t *testing.T, count int) {
	t.Helper()
	for range count {
		if err := s.round(t.Context()); err != nil {
			t.Fatal(err)
		}
		s.now = s.now.Add(defaultRoundDuration)
	}
}

// pauseForMove pauses the Cluster and waits until all of its objects report that, or resumes it.
func (s *Simulator) pauseForMove(t *testing.T, paused bool) {
	t.Helper()
	annotations := ""
	if paused {
		annotations = ", annotations: {" + clusterv1.MoveAnnotation + ": moving}"
	}
	const text = "{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, metadata: {namespace: default, name: %s%s}, spec: {paused: %t}}"
	cluster := &unstructured.Unstructured{Object: fromYAML(t, fmt.Sprintf(text, s.clusterObjects()[0].Name, annotations, paused)).(map[string]any)}
	if err := s.Apply(cluster, "move", true); err != nil {
		t.Fatal(err)
	}
	for round := 0; paused && (round == 0 || len(s.notPaused()) > 0); round++ {
		if round == 60 {
			t.Fatalf("these objects do not report the pause: %v", s.notPaused())
		}
		s.rounds(t, 1)
	}
}

// notPaused leaves out the kinds that Clusters share.
func (s *Simulator) notPaused() (names []string) {
	for _, object := range objectsWithStatus(s) {
		list, _, _ := unstructured.NestedSlice(object.Object, "status", "conditions")
		for _, item := range list {
			condition, kind := item.(map[string]any), object.GetKind()
			reported := condition["status"] == "True" && condition["observedGeneration"] == object.GetGeneration()
			if condition["type"] == clusterv1.PausedCondition && !reported && kind != "ClusterClass" && kind != "ClusterResourceSet" {
				names = append(names, kind+" "+object.GetName())
			}
		}
	}
	return names
}

// replaceIdentities changes all objects as a move does: they get new UIDs and creation times, and start at generation 1.
func (s *Simulator) replaceIdentities() {
	suffix := fmt.Sprint("+", s.now.Unix())
	renamed := func(uid types.UID) types.UID {
		first, _, _ := strings.Cut(string(uid), "+")
		return types.UID(first + suffix)
	}
	for _, kind := range s.Store.Kinds() {
		if kind == definitionKind {
			continue
		}
		for _, original := range s.Store.All(kind) {
			object, owners := original.DeepCopy(), original.GetOwnerReferences()
			for i := range owners {
				owners[i].UID = renamed(owners[i].UID)
			}
			fields := original.GetManagedFields()
			for i := range fields { // they name owner references by UID
				for _, owner := range original.GetOwnerReferences() {
					fields[i].FieldsV1 = metav1.NewFieldsV1(strings.ReplaceAll(string(fields[i].FieldsV1.GetRawBytes()), string(owner.UID), string(renamed(owner.UID))))
				}
			}
			object.SetOwnerReferences(owners)
			object.SetManagedFields(fields)
			_ = unstructured.SetNestedField(object.Object, lifecycle.Origin(original), "metadata", "annotations", clusterv1.OriginAnnotation)
			object.SetUID(renamed(original.GetUID()))
			object.SetCreationTimestamp(metav1.NewTime(s.now))
			object.SetGeneration(min(original.GetGeneration(), 1))
			restartGenerations(object.Object["status"], original.GetGeneration())
			object.SetResourceVersion(strconv.FormatUint(s.Store.ResourceVersion()+1, 10))
			s.Store.Load(object)
		}
	}
	clear(s.reconciles)
}

// restartGenerations keeps current observations current, and old ones old.
func restartGenerations(value any, current int64) {
	switch value := value.(type) {
	case map[string]any:
		if observed, found := value["observedGeneration"]; found && observed == current {
			value["observedGeneration"] = int64(1)
		} else {
			delete(value, "observedGeneration")
		}
		restartGenerations(value["conditions"], current)
	case []any:
		for _, item := range value {
			restartGenerations(item, current)
		}
	}
}

// namesOf returns the objects, the hosts that were ever created, and the tokens in workload clusters.
func namesOf(s *Simulator) []string {
	names := map[string]bool{}
	for _, kind := range s.Store.Kinds() {
		for _, object := range s.Store.All(kind) {
			names[kind.Kind+" "+object.GetName()] = true
		}
	}
	for _, host := range s.hosts {
		names["host "+host.Machine.Name] = true
	}
	for _, c := range s.sortedClusters() {
		for _, secret := range c.store.All(secretKind.GroupKind()) {
			names["workload Secret "+secret.GetName()] = true
		}
	}
	return sortedNames(names)
}
