// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"context"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/conditions"
	"github.com/slipway-project/slipway/internal/model/contract"
	"github.com/slipway-project/slipway/internal/model/machines"
)

// observeAddonImages returns the workers whose provider has yet to deliver the add-on images of spec.version.
func observeAddonImages(ctx context.Context, reader engine.Reader, s Snapshot) (without []string, _ error) {
	// Simulated clusters run no Pods, and get no images.
	if _, inspects := reader.Workloads().(engine.Inspector); !inspects || !s.Addons.Observed || !allAtVersion(s) {
		return nil, nil
	}
	list := &clusterv1.MachineList{}
	if err := reader.List(ctx, list, client.InNamespace(s.Cluster.Namespace), indexes.ForCluster(s.Cluster.Name), client.UnsafeDisableDeepCopy); err != nil {
		return nil, fmt.Errorf("list Machines: %w", err)
	}
	for i := range list.Items {
		if worker := &list.Items[i]; getsAddonImages(worker, s.Machines[0]) {
			infrastructure, err := reader.Contract(ctx, "InfraMachine", contract.RefFrom(worker.Spec.InfrastructureRef), worker.Namespace)
			if err != nil || !addons.HasImages(infrastructure, s.ControlPlane.Spec.Version) {
				without = append(without, worker.Name)
			}
		}
	}
	slices.Sort(without)
	return without, nil
}

// getsAddonImages leaves out workers that are down or being deleted, so that they delay nothing.
func getsAddonImages(worker, controlPlane *clusterv1.Machine) bool {
	workerKind := worker.Spec.InfrastructureRef.Kind
	delivers := workerKind == hostsv1.HostMachineKind ||
		workerKind == controlPlane.Spec.InfrastructureRef.Kind && strings.HasPrefix(worker.Spec.ProviderID, "docker://")
	return delivers && worker.Spec.ClusterName == controlPlane.Spec.ClusterName && worker.Spec.Version != controlPlane.Spec.Version &&
		!machines.IsControlPlane(worker) && !machines.Deleting(worker) && worker.Status.NodeRef.IsDefined() &&
		// Not NodeReady, which is unknown for all Machines after the only API server has restarted.
		!conditions.HasStatus(worker.Status.Conditions, clusterv1.InfrastructureReadyCondition, metav1.ConditionFalse)
}
