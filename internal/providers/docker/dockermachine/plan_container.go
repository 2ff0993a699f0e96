// SPDX-License-Identifier: Apache-2.0

package dockermachine

import (
	"cmp"
	"fmt"
	"slices"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/machines/nodeimages"
	"github.com/slipway-project/slipway/internal/model/objects/fixed"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/internal/providers/docker/operations"
	"github.com/slipway-project/slipway/internal/providers/pools/hosts"
)

// kubeadmServiceNetwork is kubeadm's default.
const kubeadmServiceNetwork = "10.96.0.0/12"

const containerDeletedReason, goneClause = "ContainerDeleted", ", so the machine cannot return"

// planContainer creates and starts the machine's container. It is ready when the container runs and the DockerMachine
// has its provider ID.
func planContainer(s state) (decided plan.Decision, ready bool) {
	// If the name is taken, create the container anyway: CreateMachine reports the name's owner.
	missing, taken := !s.container.Exists, s.container.TakenBy != ""
	switch {
	case s.DockerMachine.Spec.ProviderID != "" && missing && !taken:
		deleted := fmt.Sprintf("the container of machine %s was deleted", s.DockerMachine.Name)
		if s.Gone {
			deleted += goneClause
		}
		return plan.Block(containerDeletedReason, fmt.Sprintf("%s; delete Machine %s to replace it", deleted, s.Machine.Name)), false
	case (missing || s.container.NeverStarted()) && !taken && s.Diagnosis.Value.Cause != "":
		// There is an event for a new image, but none for a raised kernel limit.
		blocked := plan.Block(s.Diagnosis.Value.Reason, s.Diagnosis.Value.Cause).RecheckAt(s.Now.Add(bootRecheck))
		return nodeimages.UnlessBuilt(blocked, s.Cluster, lifecycle.Created(s.DockerMachine).Time, s.Now), false
	case missing && !taken && s.WaitForControlPlane:
		return plan.Wait("WaitingForControlPlane",
			"the container of the first control plane is created first, because the rest of the cluster waits for it").RecheckAt(s.Now.Add(progressRecheck)), false
	case !s.ownsContainer || s.container.NeverStarted():
		create := operations.CreateMachine{ManagementID: s.id, Ref: s.target, Spec: machineSpec(s.Snapshot)}
		return plan.Act("CreatingContainer", "", operate(create, "the machine has no container")), false
	case s.container.State == containers.StatePaused:
		return plan.Block("ContainerPaused", fmt.Sprintf("the container is paused; resume it with: docker unpause %s", s.container.Name)), false
	case s.stopped:
		return restartContainer(s, "it has stopped"), false
	case !s.referenced:
		intent := plan.IntentFor(s.kind, s.DockerMachine)
		intent.Object["spec"] = s.Kinds.SpecWith("providerID", s.ProviderID)
		return plan.Act("SettingProviderID", "", plan.Apply{Object: intent, Reason: "the container runs"}), false
	default:
		return plan.Decision{}, true
	}
}

// restartContainer starts a stopped container, after a pause if its last run was short. If the cause of a short run is
// known, the outcome is Blocked, because restarts do not help until the user fixes it.
func restartContainer(s state, reason string) plan.Decision {
	stopped := fmt.Sprintf("it stopped with exit code %d", s.container.ExitCode)
	restart := s.container.RestartTime(s.Now)
	if !restart.After(s.Now) {
		return plan.Act("StartingContainer", stopped, operate(operations.StartMachine{ManagementID: s.id, Ref: s.target, Machine: s.key}, reason))
	}
	if s.container.State == containers.StateRestarting {
		stopped += ", and the container engine is about to restart it"
	} else {
		stopped += " soon after its start and will be restarted after a pause"
	}
	if diagnosis := s.Diagnosis.Value; diagnosis.Cause != "" {
		return plan.Block(cmp.Or(diagnosis.Reason, nodeDoesNotBootReason), fmt.Sprintf("%s: %s", stopped, diagnosis.Cause)).RecheckAt(restart)
	}
	return plan.Wait("ContainerStops", fmt.Sprintf("%s; see \"docker logs %s\"", stopped, s.container.Name)).RecheckAt(restart)
}

// machineSpec returns the specification of the machine's container.
func machineSpec(s Snapshot) containers.MachineSpec {
	role := containers.RoleWorker
	if machines.IsControlPlane(s.Machine) {
		role = containers.RoleControlPlane
	}
	spec := containers.MachineSpec{
		Key: keyOf(s.DockerMachine), Cluster: keyOf(s.Cluster), OwnerUID: string(lifecycle.FirstUID(s.DockerMachine)), Role: role,
		Image: cmp.Or(s.DockerMachine.Spec.CustomImage, containers.NodeImage(s.Machine.Spec.Version)), FailureDomain: hosts.FailureDomain(s.Machine, s.DockerMachine),
		NoProxy:    directAddresses(s.Cluster),
		IPFamilies: containers.IPFamilies(slices.Concat(serviceNetworks(s.Cluster), fixed.Network(s.Cluster).Pods.CIDRBlocks)),
	}
	for _, mount := range s.DockerMachine.Spec.ExtraMounts {
		spec.Mounts = append(spec.Mounts, containers.Mount{HostPath: mount.HostPath, ContainerPath: mount.ContainerPath, ReadOnly: mount.Readonly})
	}
	return spec
}

func serviceNetworks(cluster *clusterv1.Cluster) []string {
	if stated := fixed.Network(cluster).Services.CIDRBlocks; len(stated) > 0 {
		return stated
	}
	return []string{kubeadmServiceNetwork}
}

// directAddresses returns the networks, domains and hosts of a cluster that its nodes reach without a proxy.
func directAddresses(cluster *clusterv1.Cluster) []string {
	network := fixed.Network(cluster)
	domain := cmp.Or(network.ServiceDomain, "cluster.local")
	direct := slices.Concat(network.Pods.CIDRBlocks, serviceNetworks(cluster), []string{".svc", "." + domain})
	if host := fixed.Endpoint(cluster).Host; host != "" {
		direct = append(direct, host)
	}
	return direct
}
