// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/operations/clusters/upgrade"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/operations/inspection/remedy"
	volumeops "github.com/slipway-project/slipway/internal/operations/volumes"
)

const atRisk = "has local volumes that would be lost: shop/data"

// addVolume gives the first Machine of a group a volume.
func (s *Simulator) addVolume(t *testing.T, label string, foreign bool) *clusterv1.Machine {
	t.Helper()
	all := s.machineObjects()
	machine := all[slices.IndexFunc(all, func(m *clusterv1.Machine) bool { return metav1.HasLabel(m.ObjectMeta, label) && !volumes.HasData(m) })].DeepCopy()
	metav1.SetMetaDataAnnotation(&machine.ObjectMeta, volumes.RecordAnnotation,
		volumes.Encode(machine.Name, []volumes.Volume{{Name: "pvc-1", Claim: "shop/data", Foreign: foreign}}))
	if err := s.Store.Update(t.Context(), machine, client.FieldOwner("test")); err != nil {
		t.Fatal(err)
	}
	return machine
}

func (s *Simulator) keeps(machine *clusterv1.Machine) bool {
	return slices.ContainsFunc(s.machineObjects(), func(m *clusterv1.Machine) bool { return m.UID == machine.UID && m.DeletionTimestamp == nil })
}

func (s *Simulator) discard(t *testing.T, machine *clusterv1.Machine) {
	t.Helper()
	if _, err := volumeops.Discard(t.Context(), s.Store, machine); err != nil {
		t.Fatal(err)
	}
	if s.run(t); s.keeps(machine) {
		t.Fatalf("%s stays after the consent:\n%s", machine.Name, s.Report(false).Text())
	}
}

// expectHeld checks the Machine, and the answer of slipway why.
func (s *Simulator) expectHeld(t *testing.T, machine *clusterv1.Machine, parts ...string) {
	t.Helper()
	s.run(t)
	tree := s.tree(t)
	chain := diagnosis.RootCause(tree, clustertree.OfCluster(tree.Cluster)).Problems
	if !s.keeps(machine) || len(chain) == 0 {
		t.Fatalf("%s is not held, or the Cluster does not show it:\n%s", machine.Name, s.Report(false).Text())
	}
	root := chain[len(chain)-1]
	expectText(t, fmt.Sprintln(root.Condition.Message, root.NeedsAction, remedy.Advisor{Tree: tree}.Suggest(root)), append(parts, atRisk, "true [{see the")...)
}

func (s *Simulator) firstOf(kind string) *unstructured.Unstructured {
	return s.Store.All(clusterv1.GroupVersion.WithKind(kind).GroupKind())[0]
}

func TestVolumesStopUpgrade(t *testing.T) {
	for name, s := range map[string]*Simulator{"plain": demoSimulator(t), "class": topologySimulator(t)} {
		t.Run(name, func(t *testing.T) {
			controlPlane := s.addVolume(t, clusterv1.MachineControlPlaneLabel, false)
			worker := s.addVolume(t, clusterv1.MachineSetNameLabel, false)
			expectText(t, fmt.Sprint(s.upgradeWith(t, "v1.37.4", "")), controlPlane.Name+" "+atRisk, "--in-place", "!not done")
			s.expectHeld(t, controlPlane, "keep the data with")
			if err := s.upgradeWith(t, controlPlane.Spec.Version, ""); err != nil {
				t.Fatalf("going back: %v", err)
			}
			expectText(t, fmt.Sprint(s.upgradeWith(t, "v1.37.4", "")), atRisk)
			s.discard(t, controlPlane)
			expectText(t, fmt.Sprint(s.upgradeWith(t, "v1.37.4", "")), worker.Name+" "+atRisk, "!not done")
			s.expectHeld(t, worker, "keep the data with")
			u := upgrade.Upgrader{ReadTree: func(context.Context) (clustertree.Tree, error) { return s.tree(t), nil }}
			expectText(t, fmt.Sprint(u.VolumeWarnings(t.Context(), upgrade.Request{Version: "v1.37.4"})), atRisk)
			expectText(t, fmt.Sprint(u.VolumeWarnings(t.Context(), upgrade.Request{Version: "v1.37.4", Strategy: inplace.Only})), "[]")
			s.expectUpgradeInPlace(t, "v1.37.4")
		})
	}
}

func TestVolumesInHalfDoneRollout(t *testing.T) {
	for label, s := range map[string]*Simulator{clusterv1.MachineControlPlaneLabel: demoSimulator(t), clusterv1.MachineSetNameLabel: topologySimulator(t)} {
		first, second := s.addVolume(t, label, false), s.addVolume(t, label, false)
		expectText(t, fmt.Sprint(s.upgradeWith(t, "v1.37.4", "")), "on 1 other Machine")
		s.discard(t, first)
		s.expectHeld(t, second)
		successor := s.addVolume(t, label, false)
		if err := s.upgradeInPlace(t, "v1.37.4"); err != nil || !s.keeps(second) || !s.keeps(successor) {
			t.Fatalf("%s: %v\n%s", label, err, s.Report(false).Text())
		}
		s.run(t)
		s.expectUpgradeInPlace(t, "v1.37.5")
	}
}

func TestVolumesHoldWorkers(t *testing.T) {
	for kind, label := range map[string]string{"MachineDeployment": clusterv1.MachineSetNameLabel, "MachinePool": clusterv1.MachinePoolNameLabel} {
		t.Run(kind, func(t *testing.T) {
			s := demoWithPool(t)
			scale := func(replicas int64) {
				s.Store.MustModify(s.firstOf(kind), "", set(replicas, "spec", "replicas"))
				s.run(t)
			}
			scale(3)
			machine := s.addVolume(t, label, false)
			mark := func(change func(map[string]any)) {
				s.Store.MustModify(s.Store.Find(s.firstOf("Machine").GroupVersionKind().GroupKind(), client.ObjectKeyFromObject(machine)), "", change)
			}
			mark(set("by the autoscaler", "metadata", "annotations", clusterv1.DeleteMachineAnnotation))
			scale(2)
			s.expectHeld(t, machine)
			mark(func(m map[string]any) {
				unstructured.RemoveNestedField(m, "metadata", "annotations", clusterv1.DeleteMachineAnnotation)
			})
			scale(1)
			expectText(t, s.Report(false).Text(), "!Not ready")
			scale(0)
			s.expectHeld(t, machine, "raise the replicas", "!in place")
			scale(1)
			s.forceApply(t, rotationRequest)
			s.expectHeld(t, machine, "move it", "!in place")
			if err := s.Store.Delete(t.Context(), s.firstOf(kind).DeepCopy()); err != nil {
				t.Fatal(err)
			}
			s.expectHeld(t, machine)
			if err := s.Store.Delete(t.Context(), s.firstOf("Cluster").DeepCopy()); err != nil {
				t.Fatal(err)
			}
			if s.run(t); len(s.machineObjects()) > 0 {
				t.Errorf("the deletion of the Cluster is consent:\n%s", s.Report(false).Text())
			}
		})
	}
}

func TestVolumesStopUpgradeOfPool(t *testing.T) {
	s := demoWithPool(t)
	machine := s.addVolume(t, clusterv1.MachinePoolNameLabel, false)
	expectText(t, fmt.Sprint(s.upgradeWith(t, "v1.37.4", "")), atRisk, "!in place", "!not done")
	s.expectHeld(t, machine)
	s.discard(t, machine)
}

func TestVolumesInForecast(t *testing.T) {
	for foreign, want := range map[bool][]string{false: {"Blocked VolumesAtRisk", atRisk, "No machine is"}, true: {"Losses:", "shop/data", "!Not ready"}} {
		s := demoSimulator(t)
		s.addVolume(t, clusterv1.MachineControlPlaneLabel, foreign)
		expectText(t, runForecast(t, s, nil, controlPlaneWith(inplace.Replace, "version: v1.37.4")).Text(), want...)
	}
}

func TestVolumesInForecastOfClass(t *testing.T) {
	s := topologySimulator(t)
	s.addVolume(t, clusterv1.MachineSetNameLabel, false)
	template := bootstrapv1.GroupVersion.WithKind("KubeadmConfigTemplate").GroupKind()
	var dryRuns []DryRunResult
	for _, before := range s.Store.All(template) {
		if _, owned := before.GetLabels()[clusterv1.ClusterTopologyOwnedLabel]; !owned {
			after := before.DeepCopy()
			set([]any{"echo <no value>"}, "spec", "template", "spec", "postKubeadmCommands")(after.Object)
			dryRuns = append(dryRuns, DryRunResult{Before: before, After: after})
		}
	}
	expectText(t, s.classPreview(t, dryRuns...), "Warnings:", atRisk, "names of the variables")
}

func TestVolumesHoldRepairOfPoolDuringMoves(t *testing.T) {
	s := demoWithPool(t)
	machine := s.addVolume(t, clusterv1.MachinePoolNameLabel, false)
	key, kind := client.ObjectKeyFromObject(machine), s.firstOf("Machine").GroupVersionKind().GroupKind()
	s.Store.MustModify(s.Store.Find(kind, key), "", set("", "metadata", "annotations", clusterv1.RemediateMachineAnnotation))
	s.expectHeld(t, machine, "repair the machine")
	s.moveUntilSettled(t, 5)
	if err := s.Store.Get(t.Context(), key, machine); err != nil {
		t.Fatal(err)
	}
	s.expectHeld(t, machine, "repair the machine")
	s.discard(t, machine)
}

func TestVolumesSurviveRenewalOfCertificates(t *testing.T) {
	s := demoSimulator(t)
	machine := s.addVolume(t, clusterv1.MachineControlPlaneLabel, false)
	s.forceApply(t, "{apiVersion: controlplane.cluster.x-k8s.io/v1beta2, kind: KubeadmControlPlane, "+
		"metadata: {namespace: default, name: demo-control-plane}, spec: {rollout: {before: {certificatesExpiryDays: 21}}}}")
	s.run(t)
	s.now = s.now.Add(certificateValidity - 20*day)
	s.run(t)
	s.now = s.now.Add(30 * day)
	if expired := s.expiredCertificates(t); len(expired) > 0 || !s.keeps(machine) {
		t.Errorf("%s has to stay; expired: %v\n%s", machine.Name, expired, s.Report(false).Text())
	}
}

func TestVolumesOfDeletedControlPlaneLetSuccessorJoin(t *testing.T) {
	s := demoSimulator(t)
	machine, before := s.addVolume(t, clusterv1.MachineControlPlaneLabel, false), len(s.clusters[demoKey].members.Voters())
	expectVoters := func(want int) {
		t.Helper()
		if got := s.clusters[demoKey].members.Voters(); len(got) != want {
			t.Fatalf("%d voters, want %d:\n%s", len(got), want, s.Report(false).Text())
		}
	}
	if err := s.Store.Delete(t.Context(), machine.DeepCopy()); err != nil {
		t.Fatal(err)
	}
	s.run(t)
	expectVoters(before + 1)
	s.discard(t, machine)
	expectVoters(before)
}

func TestRolloutsTakeVolumesAlong(t *testing.T) {
	s := demoWithPool(t)
	var held []*clusterv1.Machine
	for _, label := range []string{clusterv1.MachineControlPlaneLabel, clusterv1.MachineSetNameLabel, clusterv1.MachinePoolNameLabel} {
		held = append(held, s.addVolume(t, label, false))
	}
	policy := &storagev1.VolumePolicy{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "all"}, Spec: storagev1.VolumePolicySpec{MoveWithRollouts: true}}
	if err := errors.Join(s.Store.Create(t.Context(), policy, client.FieldOwner("test")),
		s.annotateMachine(held[1], volumes.NotesAnnotation, `{"claims":{"shop/data":{"bytes":2147483648,"pods":"db-0"}}}`)); err != nil {
		t.Fatal(err)
	}
	s.run(t)
	if err := s.upgradeWith(t, "v1.37.4", ""); err != nil || slices.ContainsFunc(held, s.keeps) || len(s.moveWarnings) != len(held) {
		t.Fatalf("%v, %q\n%s", err, s.moveWarnings, s.Report(false).Text())
	}
	expectText(t, fmt.Sprint(s.moveWarnings), held[1].Name+" move before its deletion: shop/data (about 2.0 GiB; stops db-0)")
}

func TestPlanWarnsOfAnUnknownTimeZone(t *testing.T) {
	policy := &unstructured.Unstructured{Object: map[string]any{"spec": map[string]any{
		"backups": map[string]any{"schedule": map[string]any{"at": "03:30", "timeZone": "Europe/Berln"}},
	}}}
	policy.SetGroupVersionKind(volumetasks.PolicyKind)
	var forecast Forecast
	demoWithPool(t).addVolumePolicies(&forecast, []DryRunResult{{After: policy}})
	expectText(t, fmt.Sprint(forecast.Warnings), `"Europe/Berln" of the VolumePolicy is unknown`)
}
