// SPDX-License-Identifier: Apache-2.0

package hostmachine

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/machines/nodeimages"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
	"github.com/slipway-project/slipway/internal/providers/hosts/operations"
)

const defaultBootstrapTimeoutSeconds = 900

// headStart limits how long the first control plane has the controllers' network for itself. Workers cannot join before it has
// initialized the cluster, so they get their programs during that time.
const headStart = time.Minute

// planNode installs and bootstraps the node on the claimed host. It installs while the bootstrap data may still be missing.
func planNode(s Snapshot) plan.Decision {
	later := s.Now.Add(recheckInterval)
	if s.Problem != nil && s.Problem.Reason != hostsv1.HostUnreachableReason {
		later = s.Now.Add(time.Minute) // servers ban clients whose logins fail more often
	}
	if bootstrapped(s.HostMachine) {
		if hook, needed := addHandoverHook(s); needed {
			return plan.Act("Marking", "", hook)
		}
		if decided, needed := planImages(s); needed {
			return decided
		}
		if s.Problem != nil {
			return plan.Converge(clusterv1.ProvisionedReason).RecheckAt(later)
		}
		return plan.Converge(clusterv1.ProvisionedReason)
	}
	if s.Problem != nil {
		message := fmt.Sprintf("Host %s: %s. To use another Host, delete Machine %s", s.Host.Name, s.Problem, s.Machine.Name)
		return withoutAnswer(s, message).RecheckAt(later)
	}
	if s.ClosedPorts != "" {
		return plan.Block(hosts.PortsClosedReason, "the network drops "+s.ClosedPorts+"; allow these packets in the firewall between the servers").RecheckAt(later)
	}
	if !s.Progress.Installed {
		return planInstallation(s)
	}
	switch state := s.Progress.Bootstrap; {
	case state.Phase == cloudconfig.Running && state.KubeletError != "":
		return plan.Block("KubeletRestarting", fmt.Sprintf("%s; correct the kubelet's arguments or the host; \"journalctl -u kubelet\" on Host %s shows more",
			state, s.Host.Name)).RecheckAt(later)
	case state.Phase == cloudconfig.Running:
		return plan.Wait("Bootstrapping", state.String()).RecheckAt(later)
	case state.Phase == cloudconfig.Succeeded:
		return plan.Converge(clusterv1.ProvisionedReason)
	case state.Phase == cloudconfig.Failed:
		return plan.Block("BootstrapFailed", fmt.Sprintf("%s; delete Machine %s to replace it", state, s.Machine.Name))
	}
	if decided, needed := planImages(s); needed {
		return decided
	}
	// Before the bootstrap, because an older machine may be removed as soon as this one has joined.
	if next := operations.NextSupply(on(s), *s.Progress, s.Supplies); next != nil {
		return plan.Act("Sending", "sending the files of the controllers to Host "+s.Host.Name, operations.Do(next, "the controllers may run on this node"))
	}
	return startBootstrap(s)
}

func planInstallation(s Snapshot) plan.Decision {
	version, system := s.Machine.Spec.Version, s.Host.Status.System
	address := hosts.NodeAddress(system)
	if !reportsAddress(s.Host) {
		return plan.Wait("WaitingForHost", fmt.Sprintf("Host %s does not report its address yet", s.Host.Name))
	}
	bundle, found := s.Bundles[version]
	if !found {
		blocked := plan.Block(hostsv1.BundleNotAvailableReason, fmt.Sprintf("the controllers have no binaries of %s for %s hosts; run %s",
			version, system.Architecture, buildCommand(s, version))).RecheckAt(s.Now.Add(recheckInterval))
		return nodeimages.UnlessBuilt(blocked, s.Cluster, nodeimages.NeededSince(s.HostMachine.Status.Conditions, s.Now), s.Now)
	}
	if end := lifecycle.Created(s.HostMachine).Add(headStart); s.BeforeFirst && s.Now.Before(end) {
		return plan.Wait("WaitingForHost", "the first control plane gets its binaries first").RecheckAt(end)
	}
	if decided, needed := upload(s, bundle.Agent, bundle.Node); needed {
		return decided
	}
	settings := operations.Settings{
		Archive: bundle.Node.SHA256, NodeAddress: address.Addr().String(), Container: system.Container,
		AllowCgroupV1: slices.Contains(s.Host.Spec.IgnoreChecks, hostsv1.CheckCgroupV2),
	}
	if virtual := need(s).VirtualIP; virtual.IsValid() {
		settings.Endpoint = &operations.Endpoint{Address: virtual.String(), Port: hosts.APIServerPort(s.Cluster)}
	}
	return plan.Act("Installing", fmt.Sprintf("installing %s on Host %s", version, s.Host.Name),
		operations.Do(operations.Install{On: on(s), Agent: bundle.Agent.SHA256, Settings: settings}, "the host has received the binaries"))
}

// reportsAddress is false until the status of a claimed Host has the address that was chosen for its node.
func reportsAddress(host *hostsv1.Host) bool {
	address, chosen := hosts.NodeAddress(host.Status.System), cmp.Or(host.Spec.NodeAddress, host.Spec.Claim.NodeAddress)
	return address.IsValid() && (chosen == "" || chosen == address.Addr().String())
}

func buildCommand(s Snapshot, version string) string {
	command := fmt.Sprintf("slipway image build --hosts --kubernetes-version %s --architecture %s", version, s.Host.Status.System.Architecture)
	if s.OwnCluster != "" {
		command += ", and then slipway pivot " + s.OwnCluster
	}
	return command
}

// upload continues with the first file that the host has not received completely.
func upload(s Snapshot, files ...operations.File) (decided plan.Decision, needed bool) {
	for _, file := range files {
		if received := s.Progress.Received[file.SHA256]; received < file.Size {
			action := operations.Do(operations.Upload{On: on(s), File: file, Offset: received}, "hosts download nothing themselves")
			action.NoEvent = received > 0
			return plan.Act("Sending", fmt.Sprintf("sending %s to Host %s: %d%%", file.Name, s.Host.Name, 100*received/file.Size), action), true
		}
	}
	return plan.Decision{}, false
}

func startBootstrap(s Snapshot) plan.Decision {
	secret, hostname := ptr.Deref(s.Machine.Spec.Bootstrap.DataSecretName, ""), s.Host.Status.System.Hostname
	switch {
	case s.NeedsFiles && !s.Host.Spec.AllowFiles:
		return plan.Block(hostsv1.FilesNotAllowedReason, hosts.FilesRefusal(s.Host.Namespace, []string{s.Host.Name}))
	case secret == "":
		return plan.Wait(clusterv1.WaitingForBootstrapDataReason, fmt.Sprintf("the bootstrap data of Machine %s does not exist yet", s.Machine.Name))
	case hostname == "":
		return plan.Wait("WaitingForHost", fmt.Sprintf("Host %s does not report its name yet", s.Host.Name))
	case s.NotAdmitting != "":
		return plan.Wait("WaitingForFirewall", fmt.Sprintf("Host %s does not admit the node yet", s.NotAdmitting)).RecheckAt(s.Now.Add(2 * time.Second))
	case nodesLeadEndpoint(s) && !s.Progress.HasAPIServers:
		return plan.Wait("WaitingForHost", fmt.Sprintf("Host %s does not lead %s to the control planes yet; see slipway host check %[1]s",
			s.Host.Name, s.HostCluster.Spec.ControlPlaneEndpoint.Host)).RecheckAt(s.Now.Add(2 * time.Second))
	case s.NodeNameHolder != "":
		// The deletion of that Machine would remove the new Node.
		return plan.Wait("WaitingForNodeName", fmt.Sprintf("Node %s still belongs to Machine %s", hostname, s.NodeNameHolder)).RecheckAt(s.Now.Add(time.Second))
	case !s.EarlierNodes.OK():
		return plan.Wait("WaitingForNodeName", "the cluster's Nodes cannot be read: "+s.EarlierNodes.Err).RecheckAt(s.Now.Add(recheckInterval))
	case slices.ContainsFunc(s.EarlierNodes.Value, func(node corev1.Node) bool { return hosts.HostOfNode(&node) != s.Host.Name && !hosts.Silent(&node) }):
		return plan.Wait("WaitingForNodeName", fmt.Sprintf("Node %s runs on another Host; if it stays, give one of them another host name", hostname)).
			RecheckAt(s.Now.Add(recheckInterval))
	case len(s.EarlierNodes.Value) > 0:
		return plan.Act("DeletingNode", "", hosts.DeleteNodes(s.Cluster, s.EarlierNodes.Value)...).RecheckAt(s.Now.Add(recheckInterval))
	}
	return plan.Act("Bootstrapping", "", operations.Do(operations.StartBootstrap{
		On: on(s), Secret: secret, ProviderID: s.HostMachine.Spec.ProviderID, Hostname: hostname, Settings: s.Progress.Settings,
		IgnoreSize: slices.Contains(s.Host.Spec.IgnoreChecks, hostsv1.CheckSize), AllowFiles: s.Host.Spec.AllowFiles,
		Timeout: time.Duration(cmp.Or(s.HostMachine.Spec.BootstrapTimeoutSeconds, defaultBootstrapTimeoutSeconds)) * time.Second,
	}, "the node is installed and its bootstrap data exists"))
}
