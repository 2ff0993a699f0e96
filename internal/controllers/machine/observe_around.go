// SPDX-License-Identifier: Apache-2.0

package machine

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/machines/drains"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
)

// joinLimit is the age up to which a Machine that is not Ready counts as starting.
const joinLimit = 15 * time.Minute

// readAround reads what decides whether evicted Pods can run elsewhere.
func readAround(ctx context.Context, reader, workload client.Reader, s *Snapshot) (around drains.Around, _ error) {
	nodes, pods := &corev1.NodeList{}, &corev1.PodList{}
	if err := workload.List(ctx, nodes); err != nil {
		return around, fmt.Errorf("list the Nodes of Cluster %s: %w", s.Cluster.Name, err)
	}
	if err := workload.List(ctx, pods); err != nil {
		return around, fmt.Errorf("list the Pods of Cluster %s: %w", s.Cluster.Name, err)
	}
	all, groups := &clusterv1.MachineList{}, &clusterv1.MachineDeploymentList{}
	options := []client.ListOption{client.InNamespace(s.Machine.Namespace), indexes.ForCluster(s.Cluster.Name), client.UnsafeDisableDeepCopy}
	for _, list := range []client.ObjectList{all, groups} {
		if err := reader.List(ctx, list, options...); err != nil {
			return around, fmt.Errorf("list the Machines of Cluster %s: %w", s.Cluster.Name, err)
		}
	}
	around.Nodes, around.Pods = nodes.Items, pods.Items
	around.Joining = slices.ContainsFunc(all.Items, func(other clusterv1.Machine) bool {
		inService := !machines.Deleting(&other) && inplace.RecordOf(&other).Step == "" && hostcare.RecordOf(&other).Step == ""
		return other.Spec.ClusterName == s.Cluster.Name && inService && s.Now.Sub(lifecycle.Created(&other).Time) < joinLimit &&
			!conditions.HasStatus(other.Status.Conditions, clusterv1.ReadyCondition, metav1.ConditionTrue)
	})
	around.Autoscaled = slices.ContainsFunc(groups.Items, func(group clusterv1.MachineDeployment) bool {
		limit, err := strconv.Atoi(group.Annotations[clusterv1.AutoscalerMaxSizeAnnotation])
		return group.Spec.ClusterName == s.Cluster.Name && err == nil && limit > int(ptr.Deref(group.Spec.Replicas, 1))
	})
	return around, nil
}
