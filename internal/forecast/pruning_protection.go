// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"fmt"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/safety/protection"
)

// protectionIndex returns the index that the controllers would write for the copy, after an earlier one.
func (s *Simulator) protectionIndex(earlier protection.Index) protection.Index {
	return protection.NewIndex(protection.Fleet{
		Clusters: storedAs[clusterv1.Cluster](s, clusterGroupKind), Hosts: storedAs[hostsv1.Host](s, hostGroupKind),
		ControlPlanes:    storedAs[controlplanev1.KubeadmControlPlane](s, controlplanev1.GroupVersion.WithKind(controlplanev1.KubeadmControlPlaneKind).GroupKind()),
		SnapshotPolicies: storedAs[etcdv1.EtcdSnapshotPolicy](s, snapshotPolicyKind.GroupKind()), VolumePolicies: s.volumePolicies(),
	}, earlier)
}

func storedAs[T any](s *Simulator, kind schema.GroupKind) (all []T) {
	for _, object := range s.Store.All(kind) {
		if typed := new(T); fromUnstructured(object, typed) {
			all = append(all, *typed)
		}
	}
	return all
}

// neededByProtected explains why the API refuses to delete a key, a group, a machine or a Host; empty if it does not.
func neededByProtected(index protection.Index, object *unstructured.Unstructured) string {
	holder := index.Holder(object)
	if holder == "" {
		return ""
	}
	return fmt.Sprintf("Cluster %s/%s is protected from deletion, and needs it. To delete only this object, first give it the annotation %s.",
		object.GetNamespace(), holder, protection.Consent)
}
