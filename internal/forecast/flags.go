// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/bootstrap"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
)

// kubeadmUse is an object with settings for kubeadm, and the group of machines that gets them.
type kubeadmUse struct {
	group, config *unstructured.Unstructured
	version       string
}

// flagWarnings names the doubtful flags that the applied objects leave their Clusters with, and that the Clusters of changed classes get.
// The built-in classes refuse such flags instead.
func (s *Simulator) flagWarnings(runs []DryRunResult, ofClasses []types.NamespacedName) (warnings []string) {
	name := func(object client.Object, kind string) string {
		return displayName(kind, client.ObjectKeyFromObject(object))
	}
	applied, used := map[string]bool{}, map[string]bool{}
	for _, run := range runs {
		applied[name(run.After, run.After.GetKind())] = true
	}
	for _, key := range ofClasses {
		applied[displayName(clusterv1.ClusterKind, key)] = true
	}
	var found byCluster
	uses := s.kubeadmUses()
	for _, cluster := range s.clusterObjects() {
		key := client.ObjectKeyFromObject(cluster)
		if model, isEqual := s.simulatedAs[key]; isEqual {
			key = model
		}
		for _, use := range uses[key] {
			config := name(use.config, use.config.GetKind())
			used[config] = true
			isApplied := applied[name(cluster, clusterv1.ClusterKind)] || applied[name(use.group, use.group.GetKind())] || applied[config]
			if !isApplied || builtin.ClassOf(cluster) != "" {
				continue
			}
			for _, doubt := range bootstrap.DoubtfulFlags(use.config, use.version) {
				// The objects of a topology have generated names, and their flags come from the class or the variables.
				if cluster.Spec.Topology.IsDefined() {
					found.addOnce(cluster, use.config.GetKind()+" "+doubt)
				} else if warning := config + ": " + doubt; !slices.Contains(warnings, warning) {
					warnings = append(warnings, warning)
				}
			}
		}
	}
	// No version is known for a template that no group uses.
	for _, run := range runs {
		if config := name(run.After, run.After.GetKind()); !used[config] {
			for _, doubt := range bootstrap.DoubtfulFlags(run.After, "") {
				warnings = append(warnings, config+": "+doubt)
			}
		}
	}
	return append(warnings, found.lines()...)
}

func (b *byCluster) addOnce(cluster *clusterv1.Cluster, text string) {
	if !slices.Contains(b.clusters[text], cluster.Namespace+"/"+cluster.Name) {
		b.add(cluster, text)
	}
}

// kubeadmUses returns the control planes and the bootstrap objects of the groups, by their Cluster.
func (s *Simulator) kubeadmUses() map[types.NamespacedName][]kubeadmUse {
	uses := map[types.NamespacedName][]kubeadmUse{}
	find := func(ref clusterv1.ContractVersionedObjectReference, namespace string) *unstructured.Unstructured {
		return s.Store.Find(contract.RefFrom(ref).GroupKind(), client.ObjectKey{Namespace: namespace, Name: ref.Name})
	}
	for _, cluster := range s.clusterObjects() {
		if config := find(cluster.Spec.ControlPlaneRef, cluster.Namespace); config != nil {
			uses[client.ObjectKeyFromObject(cluster)] = []kubeadmUse{{config, config, textAt(config, "spec", "version")}}
		}
	}
	for _, kind := range []string{clusterv1.MachineDeploymentKind, "MachinePool"} {
		for _, group := range s.Store.All(clusterv1.GroupVersion.WithKind(kind).GroupKind()) {
			field := func(name string) string {
				return textAt(group, "spec", "template", "spec", "bootstrap", "configRef", name)
			}
			ref := clusterv1.ContractVersionedObjectReference{APIGroup: field("apiGroup"), Kind: field("kind"), Name: field("name")}
			if config := find(ref, group.GetNamespace()); config != nil && group.GetDeletionTimestamp() == nil {
				key := types.NamespacedName{Namespace: group.GetNamespace(), Name: textAt(group, "spec", "clusterName")}
				uses[key] = append(uses[key], kubeadmUse{group, config, textAt(group, "spec", "template", "spec", "version")})
			}
		}
	}
	return uses
}

func textAt(object *unstructured.Unstructured, path ...string) string {
	text, _, _ := unstructured.NestedString(object.Object, path...)
	return text
}
