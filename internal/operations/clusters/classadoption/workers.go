// SPDX-License-Identifier: Apache-2.0

package classadoption

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/operations"
)

// WorkersAdoption describes existing workers as a part of a topology.
type WorkersAdoption struct {
	Cluster string
	Class   *clusterv1.ClusterClass
	// Chosen are the unused entries of --worker-class.
	Chosen map[string]string
	// labels make the controller find the objects.
	labels []*unstructured.Unstructured
}

func (a *WorkersAdoption) AddAll(deployments []clusterv1.MachineDeployment, pools []clusterv1.MachinePool) (clusterv1.WorkersTopology, error) {
	var workers clusterv1.WorkersTopology
	deploymentClasses, poolClasses := topology.WorkerClasses(a.Class)
	for i := range deployments {
		deployment := &deployments[i]
		if deployment.DeletionTimestamp != nil {
			continue
		}
		name, class, err := a.add(deployment, topology.DeploymentGroup, deploymentClasses)
		if err != nil {
			return workers, err
		}
		workers.MachineDeployments = append(workers.MachineDeployments, clusterv1.MachineDeploymentTopology{
			Class: class, Name: name, Replicas: fixedReplicas(deployment, deployment.Spec.Replicas), FailureDomain: deployment.Spec.Template.Spec.FailureDomain,
		})
	}
	for i := range pools {
		pool := &pools[i]
		if pool.Spec.ClusterName != a.Cluster || pool.DeletionTimestamp != nil {
			continue
		}
		name, class, err := a.add(pool, topology.PoolGroup, poolClasses)
		if err != nil {
			return workers, err
		}
		workers.MachinePools = append(workers.MachinePools, clusterv1.MachinePoolTopology{
			Class: class, Name: name, Replicas: fixedReplicas(pool, pool.Spec.Replicas), FailureDomains: pool.Spec.FailureDomains,
		})
	}
	if len(a.Chosen) > 0 {
		return workers, operations.UsageErrorf("--worker-class: Cluster %s has no MachineDeployment or MachinePool %s", a.Cluster, strings.Join(slices.Sorted(maps.Keys(a.Chosen)), ", "))
	}
	return workers, nil
}

// add returns the name of an object in the topology, and its class.
func (a *WorkersAdoption) add(object client.Object, groupOf func(string) topology.Group, classes []string) (name, class string, err error) {
	group := groupOf(strings.TrimPrefix(object.GetName(), a.Cluster+"-"))
	class, chosen := a.Chosen[object.GetName()]
	delete(a.Chosen, object.GetName())
	switch {
	case chosen:
	case len(classes) == 0:
		return "", "", fmt.Errorf("ClusterClass %s has no class for %s %s; add one to its spec.workers", a.Class.Name, group.Kind, object.GetName())
	case len(classes) > 1:
		return "", "", operations.UsageErrorf("%s %s needs one of the classes %s; add: --worker-class %[2]s=CLASS", group.Kind, object.GetName(), strings.Join(classes, ", "))
	default:
		class = classes[0]
	}
	labels := group.Labels()
	labels[clusterv1.ClusterNameLabel], labels[clusterv1.ClusterTopologyOwnedLabel] = a.Cluster, ""
	intent := plan.IntentFor(clusterv1.GroupVersion.WithKind(group.Kind), object)
	intent.SetLabels(labels)
	a.labels = append(a.labels, intent)
	return group.Name, class, nil
}

// fixedReplicas returns nil if an autoscaler sets the number, because the topology would revert each of its changes.
func fixedReplicas(object client.Object, replicas *int32) *int32 {
	_, bounded := object.GetAnnotations()[clusterv1.AutoscalerMaxSizeAnnotation]
	if manager, managed := object.GetAnnotations()[clusterv1.ReplicasManagedByAnnotation]; bounded || managed && manager != "false" {
		return nil
	}
	return replicas
}
