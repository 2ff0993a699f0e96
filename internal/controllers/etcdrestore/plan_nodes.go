// SPDX-License-Identifier: Apache-2.0

package etcdrestore

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
)

const (
	// controlPlaneRole is the label and the default taint that kubeadm sets.
	controlPlaneRole = "node-role.kubernetes.io/control-plane"

	// heartbeatTimeout includes the 45 seconds in which a kubelet notices that its connection is dead.
	heartbeatTimeout = time.Minute

	// registrationTimeout is how long health checks wait for Nodes. A person needs longer to restart the kubelets.
	registrationTimeout       = 5 * time.Minute
	manualRegistrationTimeout = time.Hour
)

// removeOldNodes runs when the restored API answers, so the data on the other survivors is not needed any more.
func removeOldNodes(s state) plan.Decision {
	if removal := remove(s, otherMachines(s), "its etcd member belongs to the old cluster"); removal != nil {
		return *removal
	}
	actions := deleteStale(s)
	if !s.running.Manual {
		restart := restore.RestartKubelets{Cluster: plan.RefTo(kind, s.Cluster), ID: s.running.ID}
		for _, machine := range nodeMachines(s) {
			restart.Machines = append(restart.Machines, plan.RefTo(machineKind, machine))
		}
		actions = append(actions, operate(restart, "a kubelet registers its Node only at its start"))
	}
	return act("removing old Nodes", append(actions, advance(s, restore.Registering, "the old Nodes are removed"))...)
}

func deleteStale(s state) []plan.Action {
	var actions []plan.Action
	for _, node := range staleNodes(s, s.Workload.Value) {
		actions = append(actions, plan.Delete{Ref: s.inWorkload(nodeKind, &node), Takes: plan.Nothing, Reason: "its machine is gone"})
	}
	for _, pod := range s.Workload.Value.StalePods {
		actions = append(actions, plan.Delete{Ref: pod, Immediately: true, Takes: plan.Nothing, Reason: "its machine is gone", NoEvent: true})
	}
	return actions
}

// nodeMachines returns the Machines that should have a Node.
func nodeMachines(s state) []*clusterv1.Machine {
	return slices.DeleteFunc(slices.Clone(s.Machines), func(machine *clusterv1.Machine) bool {
		return machine != s.target && (machines.Deleting(machine) || !isProvisioned(machine))
	})
}

// staleNodes returns the Nodes of earlier machines, also if a present one has the same name. Workers that never had a Machine stay.
// Other workers count only in the last step and without a heartbeat: the management cluster may be from a backup that lacks their Machines.
func staleNodes(s state, workload Workload) []corev1.Node {
	present, names := map[string]bool{}, map[string]bool{}
	for _, machine := range s.Machines {
		if !isHostDeleted(machine) {
			present[machine.Spec.ProviderID], names[machine.Status.NodeRef.Name] = true, true
		}
	}
	return slices.DeleteFunc(slices.Clone(workload.Nodes), func(node corev1.Node) bool {
		_, controlPlane := node.Labels[controlPlaneRole]
		silent := s.running.Step == restore.Registering && !slices.Contains(workload.Alive, node.Name)
		owner := node.Annotations[clusterv1.MachineAnnotation]
		ours := controlPlane || names[node.Name] || slices.Contains(s.running.Workers, owner) || silent && owner != ""
		// A cloud's controller sets the provider ID some time after the registration.
		return !ours || node.Spec.ProviderID == "" || present[node.Spec.ProviderID]
	})
}

func awaitNodes(s state) plan.Decision {
	nodes := map[string]*corev1.Node{}
	for i, node := range s.Workload.Value.Nodes {
		nodes[node.Spec.ProviderID] = &s.Workload.Value.Nodes[i]
	}
	if mark := markControlPlane(s, nodes[s.target.Spec.ProviderID]); mark != nil {
		return act("", mark)
	}
	var missing []string
	restart := restore.RestartKubelets{Cluster: plan.RefTo(kind, s.Cluster), ID: s.running.ID}
	for _, machine := range nodeMachines(s) {
		if node := nodes[machine.Spec.ProviderID]; node == nil || !hasReturned(s.Workload.Value, node) {
			missing = append(missing, machine.Name)
		}
		if nodes[machine.Spec.ProviderID] == nil {
			restart.Machines = append(restart.Machines, plan.RefTo(machineKind, machine))
		}
	}
	deadline := s.running.Since.Add(registrationTimeout)
	if s.running.Manual {
		deadline = s.running.Since.Add(manualRegistrationTimeout)
	}
	if len(missing) > 0 && s.Now.Before(deadline) {
		message := fmt.Sprintf("waiting for the Nodes of %s, until %s", plan.JoinFirst(missing, 5, ", "), deadline.UTC().Format(time.RFC3339))
		if len(restart.Machines) > 0 && !s.running.Manual && s.Now.Sub(s.running.Since) > recheckLater {
			return act(message, plan.Operate{System: restore.System, Operation: restart, Reason: "a machine may have missed the command", NoEvent: true})
		}
		return wait(s, message)
	}
	if len(staleNodes(s, s.Workload.Value)) > 0 && s.Now.Sub(s.running.Since) < heartbeatTimeout {
		return wait(s, "waiting a minute for heartbeats of Nodes without a Machine")
	}
	return act("", append(slices.Concat(deleteStale(s), forgetKeys(s)), advance(s, restore.Done, "etcd is restored"))...)
}

// hasReturned requires a heartbeat, because the restored data also shows Nodes as Ready that have failed since. A rollout would count them
// as available, and delete a Machine that runs.
func hasReturned(workload Workload, node *corev1.Node) bool {
	return conditions.NodeReady(node) && slices.Contains(workload.ReadyInCache, node.Name) && slices.Contains(workload.Alive, node.Name)
}

// markControlPlane repeats the last step of kubeadm for a Node that has registered again. It returns nil if there is nothing to do.
func markControlPlane(s state, node *corev1.Node) plan.Action {
	if node == nil {
		return nil
	}
	if _, marked := node.Labels[controlPlaneRole]; marked {
		return nil
	}
	wanted := &[]corev1.Taint{{Key: controlPlaneRole, Effect: corev1.TaintEffectNoSchedule}}
	if config := s.TargetConfig; config != nil {
		wanted = cmp.Or(config.Spec.InitConfiguration.NodeRegistration.Taints, config.Spec.JoinConfiguration.NodeRegistration.Taints, wanted)
	}
	taints := append([]corev1.Taint{}, node.Spec.Taints...)
	for _, taint := range *wanted {
		if !slices.ContainsFunc(taints, func(present corev1.Taint) bool { return present.MatchTaint(&taint) }) {
			taints = append(taints, taint)
		}
	}
	labels := map[string]string{controlPlaneRole: "", corev1.LabelNodeExcludeBalancers: ""}
	maps.Copy(labels, node.Labels)
	return plan.Patch{Ref: s.inWorkload(nodeKind, node), Reason: "it has registered again", Operations: []plan.PatchOperation{
		{Op: "test", Path: "/metadata/resourceVersion", Value: node.ResourceVersion},
		{Op: "add", Path: "/metadata/labels", Value: labels},
		{Op: "add", Path: "/spec/taints", Value: taints},
	}}
}
