// SPDX-License-Identifier: Apache-2.0

package machineset

import (
	"maps"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/plan"
)

func machineCreates(s state, count int) ([]plan.Action, error) {
	names, err := nameGenerator(s.Snapshot).Next(count)
	if err != nil {
		return nil, err
	}
	creates := make([]plan.Action, len(names))
	for i, machineName := range names {
		creates[i] = plan.Create{Object: newMachine(s.Snapshot, machineName), Reason: "there are fewer Machines than spec.replicas"}
	}
	return creates, nil
}

func newMachine(s Snapshot, machineName string) *unstructured.Unstructured {
	template := s.MachineSet.Spec.Template
	machine := &clusterv1.Machine{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: s.MachineSet.Namespace, Name: machineName,
			Labels: machineLabels(s), Annotations: template.Annotations,
			OwnerReferences: []metav1.OwnerReference{*plan.OwnerReference(kind, s.MachineSet, true)},
			Finalizers:      []string{clusterv1.MachineFinalizer},
		},
		Spec: *template.Spec.DeepCopy(),
	}
	machine.Spec.ClusterName = s.MachineSet.Spec.ClusterName
	machine.Spec.InfrastructureRef = cloneRef(machine.Spec.InfrastructureRef, machineName)
	if machine.Spec.Bootstrap.ConfigRef.IsDefined() {
		machine.Spec.Bootstrap.ConfigRef = cloneRef(machine.Spec.Bootstrap.ConfigRef, machineName)
	}
	return plan.Intent(machineKind, machine)
}

func cloneRef(template clusterv1.ContractVersionedObjectReference, machineName string) clusterv1.ContractVersionedObjectReference {
	cloned := contract.ClonedKind(schema.GroupVersionKind{Group: template.APIGroup, Kind: template.Kind})
	return clusterv1.ContractVersionedObjectReference{APIGroup: template.APIGroup, Kind: cloned.Kind, Name: machineName}
}

// machineLabels include the labels that the selector matches, even if the template lacks them.
func machineLabels(s Snapshot) map[string]string {
	labels := map[string]string{}
	maps.Copy(labels, s.MachineSet.Spec.Template.Labels)
	maps.Copy(labels, s.MachineSet.Spec.Selector.MatchLabels)
	labels[clusterv1.ClusterNameLabel] = s.MachineSet.Spec.ClusterName
	labels[clusterv1.MachineSetNameLabel] = machines.LabelValue(s.MachineSet.Name)
	if deployment := s.MachineSet.Labels[clusterv1.MachineDeploymentNameLabel]; deployment != "" {
		labels[clusterv1.MachineDeploymentNameLabel] = deployment
	}
	return labels
}

func nameGenerator(s Snapshot) machines.NameGenerator {
	template := s.MachineSet.Spec.MachineNaming.Template
	if template == "" {
		template = "{{ .machineSet.name }}-{{ .random }}"
	}
	return machines.NameGenerator{
		Template: template, Owner: s.MachineSet, Existing: append(machines.Names(s.Machines), namesBeforeRestore(s)...),
		Values: map[string]any{
			"machineSet": map[string]any{"name": s.MachineSet.Name},
			"cluster":    map[string]any{"name": s.MachineSet.Spec.ClusterName},
		},
	}
}

// namesBeforeRestore are the workers that the last restore of etcd has deleted, while the MachineSet was held.
func namesBeforeRestore(s Snapshot) []string {
	if record, _ := restore.RecordOf(s.Cluster); record != nil {
		return record.Workers
	}
	return nil
}

// recordOrdinal is required before a Machine is gone, by the given deletions or earlier ones. Otherwise the next Machine would
// get the same name.
func recordOrdinal(s state, deletes []plan.Action) []plan.Action {
	leaving := namesBeforeRestore(s.Snapshot)
	for _, machine := range s.owned {
		if machines.Deleting(machine) {
			leaving = append(leaving, machine.Name)
		}
	}
	for _, deletion := range deletes {
		leaving = append(leaving, deletion.Target().Name)
	}
	ordinal, needed := nameGenerator(s.Snapshot).OrdinalToRecord(leaving)
	if !needed {
		return nil
	}
	intent := plan.IntentFor(kind, s.MachineSet)
	intent.SetAnnotations(map[string]string{machines.NextOrdinalAnnotation: ordinal})
	return []plan.Action{plan.Apply{Object: intent, Aspect: "ordinal", Reason: "to use no name twice"}}
}
