// SPDX-License-Identifier: Apache-2.0

package clustertopology

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/topology"
)

// observeReplaced finds templates by their labels, because a crash can leave one that nothing has ever referred to.
func (o *observer) observeReplaced() error {
	s := o.snapshot
	current := currentTemplates(s)
	owned := client.MatchingLabels{clusterv1.ClusterNameLabel: s.Cluster.Name, clusterv1.ClusterTopologyOwnedLabel: ""}
	listed := map[schema.GroupKind]bool{}
	for _, example := range current {
		kind := example.GroupVersionKind()
		if listed[kind.GroupKind()] {
			continue
		}
		listed[kind.GroupKind()] = true
		list := &unstructured.UnstructuredList{}
		list.SetGroupVersionKind(kind.GroupVersion().WithKind(kind.Kind + "List"))
		if err := o.list(list, owned); err != nil {
			return fmt.Errorf("list %ss: %w", kind.Kind, err)
		}
		for i := range list.Items {
			item := &list.Items[i]
			isItem := func(other *contract.Object) bool {
				return other.GetName() == item.GetName() && other.GetKind() == kind.Kind
			}
			if isFromClass(item) && !slices.ContainsFunc(current, isItem) {
				s.Replaced = append(s.Replaced, &contract.Object{Unstructured: item, Contract: example.Contract})
			}
		}
	}
	slices.SortStableFunc(s.Replaced, func(a, b *contract.Object) int { return strings.Compare(a.GetName(), b.GetName()) })
	return nil
}

// isFromClass excludes the bootstrap configurations of Machines, which inherit the labels. Templates of earlier releases have no hash.
func isFromClass(object *unstructured.Unstructured) bool {
	return topology.SpecHash(object) != "" || strings.HasSuffix(object.GetKind(), "Template") && object.GetAnnotations()[clusterv1.TemplateClonedFromNameAnnotation] != ""
}

// currentTemplates returns the templates of machines in the Cluster and its class, and the bootstrap configurations of pools.
func currentTemplates(s *Snapshot) []*contract.Object {
	current := []*contract.Object{s.ControlPlaneMachines}
	for _, workers := range s.Workers {
		current = append(current, workers.Bootstrap)
		if workers.Deployment != nil {
			current = append(current, workers.Infrastructure)
		}
	}
	for _, used := range topology.TemplatesOf(s.Class) {
		for _, template := range s.Templates {
			if template.Ref == used.Ref && (used.Role == roleMachineTemplate || used.Role == roleBootstrapTemplate) {
				current = append(current, template.Object)
			}
		}
	}
	return slices.DeleteFunc(current, func(object *contract.Object) bool { return object == nil })
}

func (o *observer) observeUsedTemplates() error {
	s := o.snapshot
	if len(s.Replaced) == 0 {
		return nil
	}
	sets := &clusterv1.MachineSetList{}
	if err := o.list(sets); err != nil {
		return fmt.Errorf("list MachineSets: %w", err)
	}
	add := func(spec *clusterv1.MachineSpec) {
		s.UsedTemplates = append(s.UsedTemplates, spec.Bootstrap.ConfigRef.Name, spec.InfrastructureRef.Name)
	}
	for i := range sets.Items {
		add(&sets.Items[i].Spec.Template.Spec)
	}
	for _, workers := range s.OtherWorkers {
		add(workers.MachineSpec())
	}
	slices.Sort(s.UsedTemplates)
	s.UsedTemplates = slices.Compact(s.UsedTemplates)
	return nil
}
