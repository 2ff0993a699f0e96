// SPDX-License-Identifier: Apache-2.0

// Package indexes defines by which values the cache finds objects: by their Cluster, and by the names
// in their references.
//
// It owns the index functions. The engine adds them to the cache of each kind that a controller watches.
package indexes

import (
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/machines"
)

var (
	byCluster   = &engine.Index{Name: "slipway.cluster", Covers: isClusterAPI, Values: clusterNames}
	byReference = &engine.Index{Name: "slipway.named", Covers: isClusterAPI, Values: referencedNames}
)

// All returns the indexes for engine.Options.
func All() []*engine.Index { return []*engine.Index{byCluster, byReference} }

// ForCluster narrows a list of a namespace to the objects of a Cluster: by spec.clusterName where the
// kind has it, otherwise by the label and the owner. It is a hint like engine.Index.Is.
func ForCluster(name string) client.ListOption { return byCluster.Is(name) }

// MatchingCluster selects the objects of a Cluster in a cache that has the indexes. Unlike ForCluster it is
// exact, and fails without the index.
func MatchingCluster(name string) client.ListOption {
	return client.MatchingFields{byCluster.Name: name}
}

// Referencing narrows a list to the objects that refer to an object of the given name and any kind. It
// is a hint like engine.Index.Is.
func Referencing(name string) client.ListOption { return byReference.Is(name) }

func isClusterAPI(kind schema.GroupKind) bool {
	return strings.HasSuffix(kind.Group, clusterv1.GroupVersion.Group) || kind.Group == hostsv1.GroupVersion.Group || kind.Kind == storagev1.VolumeTaskKind
}

func clusterNames(object client.Object) []string {
	if name := machines.SpecClusterName(object); name != "" {
		return []string{name}
	}
	names := []string{object.GetLabels()[clusterv1.ClusterNameLabel]}
	for _, owner := range engine.OwnerKeys(object, clusterv1.GroupVersion.WithKind("Cluster").GroupKind()) {
		if owner.Name != names[0] {
			names = append(names, owner.Name)
		}
	}
	return names
}

// referencedNames returns each referenced name once.
func referencedNames(object client.Object) []string {
	var first, second string
	switch object := object.(type) {
	case *clusterv1.Machine:
		first, second = object.Spec.Bootstrap.ConfigRef.Name, object.Spec.InfrastructureRef.Name
	case *clusterv1.Cluster:
		first, second = object.Spec.ControlPlaneRef.Name, object.Spec.InfrastructureRef.Name
	case *clusterv1.MachineSet:
		first, second = object.Spec.Template.Spec.Bootstrap.ConfigRef.Name, object.Spec.Template.Spec.InfrastructureRef.Name
	case *clusterv1.MachinePool:
		first, second = object.Spec.Template.Spec.Bootstrap.ConfigRef.Name, object.Spec.Template.Spec.InfrastructureRef.Name
	case *controlplanev1.KubeadmControlPlane:
		first, second = object.Spec.MachineTemplate.Spec.InfrastructureRef.Name, ""
	}
	if first == second {
		return []string{first}
	}
	return []string{first, second}
}
