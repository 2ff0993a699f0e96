// SPDX-License-Identifier: Apache-2.0

package selfmanaged

import (
	"strings"

	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
)

// slipway pivot sets these variables in the controllers' Pods.
const (
	// ClusterVariable has the form NAMESPACE/NAME.
	ClusterVariable = "SLIPWAY_OWN_CLUSTER"
	// ImageVariable is empty if the nodes pull the image from a registry.
	ImageVariable = "SLIPWAY_OWN_IMAGE"
)

// Cluster is the zero value for controllers that do not manage their own cluster.
type Cluster struct {
	Key   types.NamespacedName
	Image string
}

// Read returns the Cluster that the variables name.
func Read(variable func(name string) string) Cluster {
	namespace, name, _ := strings.Cut(variable(ClusterVariable), "/")
	return Cluster{Key: types.NamespacedName{Namespace: namespace, Name: name}, Image: variable(ImageVariable)}
}

// MayRunControllers reports whether a Machine, which may be nil, is one of the Cluster's control planes.
func (c Cluster) MayRunControllers(machine *clusterv1.Machine) bool {
	return machine != nil && c.Key == types.NamespacedName{Namespace: machine.Namespace, Name: machine.Spec.ClusterName} && machines.IsControlPlane(machine)
}
