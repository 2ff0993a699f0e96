// SPDX-License-Identifier: Apache-2.0

package machines

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
)

// SpecClusterName returns spec.clusterName; empty for kinds without this field. It is more reliable than the
// cluster label, which is added later and can be edited.
func SpecClusterName(object metav1.Object) string {
	switch object := object.(type) {
	case *clusterv1.Machine:
		return object.Spec.ClusterName
	case *clusterv1.MachineSet:
		return object.Spec.ClusterName
	case *clusterv1.MachineDeployment:
		return object.Spec.ClusterName
	case *clusterv1.MachinePool:
		return object.Spec.ClusterName
	case *clusterv1.MachineHealthCheck:
		return object.Spec.ClusterName
	case *storagev1.VolumeTask:
		return object.Spec.ClusterName
	default:
		return ""
	}
}
