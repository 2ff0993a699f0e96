// SPDX-License-Identifier: Apache-2.0

package machines

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
)

// Descendants are the workers and Machines of a Cluster.
type Descendants struct {
	MachineDeployments []*clusterv1.MachineDeployment
	MachineSets        []*clusterv1.MachineSet
	MachinePools       []*clusterv1.MachinePool
	Machines           []*clusterv1.Machine
}

// DescendantsOf selects the descendants of a Cluster from the objects whose spec names it. While the Cluster is being
// deleted, they are the objects that are deleted with it. An object with a controller belongs to the Cluster exactly if its
// controller does. The control plane is the object that the Cluster refers to; it may be nil.
func DescendantsOf(cluster *clusterv1.Cluster, controlPlane metav1.Object, candidates Descendants) Descendants {
	if cluster.DeletionTimestamp == nil {
		return candidates
	}
	// excluded holds the objects that outlive the Cluster.
	excluded := map[types.UID]bool{}
	if controlPlane != nil && !Owns(cluster, controlPlane) {
		excluded[controlPlane.GetUID()] = true
	}
	return Descendants{
		MachineDeployments: filterDescendants(cluster, candidates.MachineDeployments, excluded),
		MachineSets:        filterDescendants(cluster, candidates.MachineSets, excluded),
		MachinePools:       filterDescendants(cluster, candidates.MachinePools, excluded),
		Machines:           filterDescendants(cluster, candidates.Machines, excluded),
	}
}

// filterDescendants adds the objects that it leaves out to excluded.
func filterDescendants[T metav1.Object](cluster *clusterv1.Cluster, objects []T, excluded map[types.UID]bool) []T {
	var descendants []T
	for _, object := range objects {
		controller := metav1.GetControllerOf(object)
		standalone := controller == nil || controller.UID == cluster.UID
		if standalone && !belongsToCluster(cluster, object) || !standalone && excluded[controller.UID] {
			excluded[object.GetUID()] = true
			continue
		}
		descendants = append(descendants, object)
	}
	return descendants
}

// belongsToCluster decides for an object without a controller. A Cluster that is being deleted adopts no more objects: it
// takes the ones that it owns and the ones that no Cluster has adopted yet. Adoption sets the cluster label and the owner
// reference in one write, so a label without a reference means that the object was orphaned.
func belongsToCluster(cluster *clusterv1.Cluster, object metav1.Object) bool {
	if cluster.DeletionTimestamp == nil || Owns(cluster, object) {
		return true
	}
	_, adopted := object.GetLabels()[clusterv1.ClusterNameLabel]
	return !adopted && !lifecycle.OrphansDependents(cluster)
}

// Owns reports whether an object is an owner of another one. A Cluster may only delete an object that it refers to if it
// owns it, because other objects may refer to the same one.
func Owns(owner, object metav1.Object) bool {
	return !lifecycle.OrphansDependents(owner) && slices.ContainsFunc(object.GetOwnerReferences(), func(r metav1.OwnerReference) bool { return r.UID == owner.GetUID() })
}
