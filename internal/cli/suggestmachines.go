// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/operations/clustertree"
	"github.com/slipway-project/slipway/internal/operations/diagnosis"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/internal/providers/docker/policy"
)

// runInWorkload returns the commands to run kubectl in the workload cluster itself.
func (a advisor) runInWorkload(arguments string, values ...any) []suggestion {
	if a.tree.Cluster == nil {
		return nil
	}
	name := a.tree.Cluster.Name
	return []suggestion{
		run("slipway get kubeconfig %s%s --output-file %s", name, namespaceFlag(a.tree.Cluster.Namespace), name+".kubeconfig"),
		run("kubectl --kubeconfig %s "+arguments, append([]any{name + ".kubeconfig"}, values...)...),
	}
}

func (a advisor) forConnection(diagnosis.Problem) []suggestion {
	return append([]suggestion{advice("no connection to the workload cluster; check whether its API server answers:")}, a.runInWorkload("get --raw '/readyz?verbose'")...)
}

// componentPods are the static pods whose logs explain a condition of a control-plane Machine.
var componentPods = map[string]string{
	controlplanev1.APIServerPodHealthyCondition:         "kube-apiserver",
	controlplanev1.ControllerManagerPodHealthyCondition: "kube-controller-manager",
	controlplanev1.SchedulerPodHealthyCondition:         "kube-scheduler",
	controlplanev1.EtcdPodHealthyCondition:              "etcd",
	controlplanev1.EtcdMemberHealthyCondition:           "etcd",
}

// forMachine handles a Machine that is not ready although the objects that it refers to are.
func (a advisor) forMachine(cause diagnosis.Problem) []suggestion {
	if node := nodeName(cause.Object); node != "" {
		if pod := componentPods[cause.Condition.Type]; pod != "" {
			return a.runInWorkload("-n kube-system logs %s --tail 50", pod+"-"+node)
		}
		return a.runInWorkload("describe node %s", node)
	}
	infra := a.tree.InfraMachines[cause.GetName()]
	if infra == nil || !usesContainers(clustertree.Of(infra)) {
		return nil
	}
	steps := a.forContainer(diagnosis.Problem{Object: clustertree.Of(infra)})
	if diagnosis.ContainerDeleted(clustertree.Of(infra)) {
		return steps
	}
	return append([]suggestion{advice("the machine has no node yet; check its logs:")}, steps...)
}

func nodeName(object clustertree.Object) string {
	if machine, ok := object.Object.(*clusterv1.Machine); ok {
		return machine.Status.NodeRef.Name
	}
	return ""
}

// forDeletion handles an object whose deletion does not finish.
func (a advisor) forDeletion(cause diagnosis.Problem) []suggestion {
	switch cause.Condition.Reason {
	case clusterv1.DrainingNodeReason:
		return append([]suggestion{advice("the pods above must leave the node first; often a PodDisruptionBudget prevents that:")},
			a.runInWorkload("get poddisruptionbudgets --all-namespaces")...)
	case clusterv1.WaitingForVolumeDetachReason:
		node := nodeName(cause.Object)
		if node == "" {
			node = "the node"
		}
		return append([]suggestion{advice("volumes are still attached to " + node + ":")}, a.runInWorkload("get volumeattachments")...)
	case clusterv1.WaitingForPreDrainHookReason, clusterv1.WaitingForPreTerminateHookReason:
		return a.forHooks(cause)
	}
	if cause.Kind == clustertree.DockerMachineKind.Kind || cause.Kind == clustertree.DevMachineKind.Kind {
		return a.forContainer(cause)
	}
	return nil
}

func (a advisor) forHooks(cause diagnosis.Problem) []suggestion {
	own, others := diagnosis.DeletionHooks(cause, cause.Condition.Reason)
	switch {
	case len(others) == 0 && slices.Contains(own, controlplanev1.PreTerminateHookCleanupAnnotation):
		return a.forEtcdRemoval(cause.GetNamespace())
	case len(others) == 0 && len(own) > 0:
		return []suggestion{advice("Slipway removes its own hooks after its work; check that its controllers run:"), run("slipway status")}
	}
	return []suggestion{
		advice("the owner of the hook removes its annotation after its work; if the owner no longer exists, remove the annotation yourself:"),
		run("kubectl get %s %s%s -o jsonpath='{.metadata.annotations}'", kubectlResource(cause.Object), cause.GetName(), namespaceFlag(cause.GetNamespace())),
	}
}

// forEtcdRemoval handles a Machine whose control plane must first remove its etcd member. If a user removes the hook, etcd may
// lose its quorum.
func (a advisor) forEtcdRemoval(namespace string) []suggestion {
	if a.tree.ControlPlane == nil {
		return []suggestion{advice("the control plane, which would remove the hook " + controlplanev1.PreTerminateHookCleanupAnnotation +
			", no longer exists; check that the etcd member was removed, then remove the hook yourself")}
	}
	return []suggestion{
		advice("the control plane keeps it until its etcd member is removed; do not remove the hook, but check the control plane:"),
		run("slipway why %s/%s%s", strings.ToLower(a.tree.ControlPlane.GetKind()), a.tree.ControlPlane.GetName(), namespaceFlag(namespace)),
	}
}

// findContainer is for an unknown managementID, which is a part of container names.
func findContainer(object clustertree.Object) suggestion {
	return run("docker ps --all --filter name=%s", object.GetName())
}

func (a advisor) machineContainer(object clustertree.Object) string {
	return containers.MachineName(a.managementID, containers.Key{Namespace: object.GetNamespace(), Name: object.GetName()})
}

func (a advisor) forContainerEngine(diagnosis.Problem) []suggestion {
	return []suggestion{advice("start the container engine, and check that it answers:"), run("docker info")}
}

func (a advisor) forPausedContainer(cause diagnosis.Problem) []suggestion {
	if a.managementID == "" {
		return []suggestion{advice("resume the container with docker unpause; find its name:"), findContainer(cause.Object)}
	}
	return []suggestion{run("docker unpause %s", a.machineContainer(cause.Object))}
}

// forDockerPolicy names the lists of the administrator. There is no container whose log could help.
func (a advisor) forDockerPolicy(diagnosis.Problem) []suggestion {
	return []suggestion{advice("as an administrator, edit the lists of allowed host paths and images:"), run("kubectl edit configmap --namespace kube-system %s", policy.ConfigMapName)}
}

func (a advisor) forLoadBalancer(cause diagnosis.Problem) []suggestion {
	switch {
	case !usesContainers(cause.Object):
		return nil
	case a.managementID == "":
		return []suggestion{findContainer(cause.Object)}
	}
	return []suggestion{run("docker logs --tail 50 %s", containers.LoadBalancerName(a.managementID, containers.Key{Namespace: cause.GetNamespace(), Name: cause.GetName()}))}
}

// forContainer handles a machine that is a container.
func (a advisor) forContainer(cause diagnosis.Problem) []suggestion {
	if !usesContainers(cause.Object) {
		return nil
	}
	deleted := diagnosis.ContainerDeleted(cause.Object)
	var steps []suggestion
	switch {
	case deleted: // it has no logs
	case a.managementID == "":
		return []suggestion{findContainer(cause.Object)}
	default:
		name := a.machineContainer(cause.Object)
		steps = append(steps, run("docker logs --tail 50 %s", name))
		if cause.Condition.Type == infrav1.BootstrapCompletedCondition || cause.Condition.Type == "" {
			steps = append(steps, run("docker exec %s journalctl --no-pager -u kubelet -n 50", name))
		}
	}
	owner := metav1.GetControllerOf(cause)
	failed := cause.Condition.Type == infrav1.BootstrapCompletedCondition && cause.Condition.Reason == infrav1.FailedReason
	if owner == nil || !deleted && !failed {
		return steps
	}
	reason := "a failed bootstrap is not repeated; replace the Machine:"
	if deleted {
		reason = "the container was deleted; replace the Machine:"
	}
	if cause.Replacement != nil {
		reason = "to replace the Machine now:"
	}
	return append(steps, advice(reason), deleteMachine(cause.GetNamespace(), owner.Name))
}
