// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
)

// observeAddonImages returns the workers whose provider has yet to deliver the add-on images of spec.version.
func observeAddonImages(ctx context.Context, reader engine.Reader, s Snapshot) (without []string, _ error) {
	// Simulated clusters and clusters in memory run no Pods, and get no images.
	_, inspects := reader.Workloads().(engine.Inspector)
	if !inspects || !s.Addons.Observed || !allAtVersion(s) || !addons.RunsPods(s.Machines[0].Spec.ProviderID) {
		return nil, nil
	}
	list := &clusterv1.MachineList{}
	if err := reader.List(ctx, list, client.InNamespace(s.Cluster.Namespace), indexes.ForCluster(s.Cluster.Name), client.UnsafeDisableDeepCopy); err != nil {
		return nil, fmt.Errorf("list Machines: %w", err)
	}
	for i := range list.Items {
		if worker := &list.Items[i]; getsAddonImages(worker, s.Machines[0]) && !isWorkerDown(worker, s.Now) {
			infrastructure, err := reader.Contract(ctx, "InfraMachine", contract.RefFrom(worker.Spec.InfrastructureRef), worker.Namespace)
			if err != nil || !addons.HasImages(infrastructure, s.ControlPlane.Spec.Version) {
				without = append(without, worker.Name)
			}
		}
	}
	slices.Sort(without)
	return without, nil
}

// getsAddonImages leaves out workers that are being deleted, so that they delay nothing.
func getsAddonImages(worker, controlPlane *clusterv1.Machine) bool {
	workerKind := worker.Spec.InfrastructureRef.Kind
	delivers := workerKind == hostsv1.HostMachineKind ||
		workerKind == controlPlane.Spec.InfrastructureRef.Kind && strings.HasPrefix(worker.Spec.ProviderID, "docker://")
	return delivers && worker.Spec.ClusterName == controlPlane.Spec.ClusterName && worker.Spec.Version != controlPlane.Spec.Version &&
		!machines.IsControlPlane(worker) && !machines.Deleting(worker) && worker.Status.NodeRef.IsDefined()
}

// isWorkerDown also asks the Node, because the HostMachine of a host that is off stays ready. After a restart of the only API server,
// NodeReady is unknown with another reason, or for a short time.
func isWorkerDown(worker *clusterv1.Machine, now time.Time) bool {
	node := conditions.Find(worker.Status.Conditions, clusterv1.NodeReadyCondition)
	silent := node != nil && (node.Reason == clusterv1.NodeReadyUnknownReason || node.Reason == clusterv1.NodeDeletedReason)
	return silent && now.Sub(node.LastTransitionTime.Time) >= time.Minute ||
		conditions.HasStatus(worker.Status.Conditions, clusterv1.InfrastructureReadyCondition, metav1.ConditionFalse)
}
