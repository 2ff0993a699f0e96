// SPDX-License-Identifier: Apache-2.0

package machineset

import (
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// missingTemplateBlock blocks if Machines or their objects have to be created and a template is missing. A complete
// MachineSet needs no templates.
func missingTemplateBlock(s state) *plan.Decision {
	incomplete := slices.ContainsFunc(s.active, func(m *clusterv1.Machine) bool {
		return s.Missing[m.Name].Bootstrap || s.Missing[m.Name].Infrastructure
	})
	problem := missingTemplate(s.Snapshot)
	if problem == "" || len(s.owned) >= s.replicas && !incomplete {
		return nil
	}
	ref := unreadTemplate(s, &s.MachineSet.Spec.Template.Spec)
	return new(plan.Block("TemplateNotAvailable", problem+"; create it, or correct the reference in spec.template of MachineSet "+s.MachineSet.Name).
		For(ref.Kind, ref.Name))
}

func unreadTemplate(s state, spec *clusterv1.MachineSpec) clusterv1.ContractVersionedObjectReference {
	if s.InfrastructureTemplate.OK() {
		return spec.Bootstrap.ConfigRef
	}
	return spec.InfrastructureRef
}

// lackingTemplate ignores a template that the MachineDeployment has replaced, because tools prune that one during the rollout.
func lackingTemplate(s state) []metav1.Condition {
	ref := unreadTemplate(s, &s.MachineSet.Spec.Template.Spec)
	if !s.TemplateDeleted || len(s.active) == 0 || s.Deployment != nil && unreadTemplate(s, &s.Deployment.Spec.Template.Spec) != ref {
		return nil
	}
	return []metav1.Condition{machines.LacksTemplate.Condition(facts.Subject{Kind: ref.Kind, Name: ref.Name}, "")}
}

// missingTemplate explains which template cannot be read; empty if both can.
func missingTemplate(s Snapshot) string {
	for _, template := range []plan.Known[*contract.Object]{s.InfrastructureTemplate, s.BootstrapTemplate} {
		if !template.OK() {
			return template.Err
		}
	}
	return ""
}

// unreadableObjects blocks if objects of a Machine cannot be read. It is unknown then whether they exist, so none is created,
// and no other Machine either: its objects could not be read.
func unreadableObjects(s state) *plan.Decision {
	for _, machine := range s.active {
		if problem := s.Missing[machine.Name].Err; problem != "" {
			return new(plan.Block("ObjectsNotReadable", fmt.Sprintf("the objects of Machine %s cannot be read: %s", machine.Name, problem)).
				RecheckAt(s.Now.Add(unreadableRecheck)))
		}
	}
	return nil
}

// missingObjectCreates creates the missing objects of Machines, except for the ones that will be replaced.
func missingObjectCreates(s state) ([]plan.Action, error) {
	var creates []plan.Action
	for _, machine := range s.active {
		if slices.Contains(s.remediation.replace, machine) {
			continue
		}
		missing := s.Missing[machine.Name]
		for _, object := range []struct {
			missing  bool
			template *contract.Object
			ref      clusterv1.ContractVersionedObjectReference
		}{
			{missing.Bootstrap, s.BootstrapTemplate.Value, machine.Spec.Bootstrap.ConfigRef},
			{missing.Infrastructure, s.InfrastructureTemplate.Value, machine.Spec.InfrastructureRef},
		} {
			if !object.missing || object.template == nil {
				continue
			}
			cloned, err := fromTemplate(s.Snapshot, machine, object.template, object.ref.Name)
			if err != nil {
				return nil, err
			}
			creates = append(creates, plan.Create{Object: cloned, Reason: "Machine " + machine.Name + " refers to it"})
		}
	}
	return creates, nil
}

func fromTemplate(s Snapshot, machine metav1.Object, template *contract.Object, objectName string) (*unstructured.Unstructured, error) {
	return contract.FromTemplate(template, contract.CloneOptions{
		Namespace: machine.GetNamespace(), Name: objectName,
		Labels: machineLabels(s), Annotations: s.MachineSet.Spec.Template.Annotations,
		Owner: *plan.OwnerReference(machineKind, machine, true), TemplateRevision: templateRevision(template),
	})
}

// updateInPlace updates the fields of existing Machines that need no new Machine. That includes deleting Machines, whose
// timeouts matter most.
func updateInPlace(s state) []plan.Action {
	template := s.MachineSet.Spec.Template
	wanted := plan.Intent(machineKind, &clusterv1.Machine{
		ObjectMeta: metav1.ObjectMeta{Labels: machineLabels(s.Snapshot), Annotations: template.Annotations},
		Spec:       *template.Spec.DeepCopy(),
	})
	fields := append([]string{"/metadata/labels", "/metadata/annotations"}, machines.InPlaceFields("/spec")...)
	var updates []plan.Action
	for _, machine := range s.owned {
		patch, needed := plan.SyncFields(machineKind, machine, keepRecord(wanted, machine), name, "the template of its MachineSet requires it", fields...)
		if needed {
			updates = append(updates, patch)
		}
	}
	return updates
}

// keepRecord adds the record of an update, which this controller writes too and would otherwise remove.
func keepRecord(wanted *unstructured.Unstructured, machine *clusterv1.Machine) *unstructured.Unstructured {
	if record, found := machine.Annotations[inplace.RecordAnnotation]; found {
		wanted = wanted.DeepCopy()
		_ = unstructured.SetNestedField(wanted.Object, record, "metadata", "annotations", inplace.RecordAnnotation) // its parents are maps
	}
	return wanted
}

// updateObjectsInPlace updates the labels and annotations of the objects of Machines. It skips objects of other templates.
// It also skips all objects of a template that cannot be read, because it would remove the labels of that template.
func updateObjectsInPlace(s state) []plan.Action {
	bootstrap, infrastructure := templateMetadata(s.Snapshot, s.BootstrapTemplate), templateMetadata(s.Snapshot, s.InfrastructureTemplate)
	var updates []plan.Action
	for _, machine := range s.owned {
		objects := s.Objects[machine.Name]
		for _, pair := range []struct {
			object *contract.Object
			wanted *unstructured.Unstructured
		}{{objects.Bootstrap, bootstrap}, {objects.Infrastructure, infrastructure}} {
			if pair.object == nil || pair.wanted == nil {
				continue
			}
			const clonedFrom = clusterv1.TemplateClonedFromNameAnnotation
			belongsToMachine := pair.object.GetDeletionTimestamp() == nil && metav1.IsControlledBy(pair.object, machine)
			if !belongsToMachine || pair.object.GetAnnotations()[clonedFrom] != pair.wanted.GetAnnotations()[clonedFrom] {
				continue
			}
			contract.KeepTemplateRevision(pair.wanted, pair.object)
			patch, needed := plan.SyncFields(pair.object.GroupVersionKind(), pair.object.Unstructured, pair.wanted, name,
				"the template of its MachineSet requires it", "/metadata/labels", "/metadata/annotations")
			if needed {
				updates = append(updates, patch)
			}
		}
	}
	return updates
}

// templateMetadata returns an object with the labels and annotations of all objects from a template. It is nil if there is no
// template, or an invalid one, which is reported when an object has to be created.
func templateMetadata(s Snapshot, template plan.Known[*contract.Object]) *unstructured.Unstructured {
	if !template.OK() || template.Value == nil {
		return nil
	}
	cloned, err := fromTemplate(s, s.MachineSet, template.Value, s.MachineSet.Name)
	if err != nil {
		return nil
	}
	return cloned
}
