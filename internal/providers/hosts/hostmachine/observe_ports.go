// SPDX-License-Identifier: Apache-2.0

package hostmachine

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
	"github.com/slipway-project/slipway/internal/providers/hosts/operations"
)

const (
	// mostTrials are enough to see on which side a fault is.
	mostTrials = 3
	// trialsTimeout includes the time for sending the agent.
	trialsTimeout = time.Minute
)

// portsVerdict is the last result of a machine's trials.
type portsVerdict struct {
	claim, closed string
	at            time.Time
}

// observePorts tries the ports between the host and the cluster's nodes until they have worked once, or no trial could be made.
// The Pod network checks a new node again before it takes Pods.
func (o *observer) observePorts(ctx context.Context, reader engine.Reader, s *Snapshot) error {
	key := client.ObjectKeyFromObject(s.HostMachine)
	prober, canTry := o.remote.(operations.JoinProber)
	beforeBootstrap := s.Progress != nil && bootstrapPhase(*s) == cloudconfig.NotStarted && !machines.Deleting(s.Machine)
	if !canTry || !beforeBootstrap || !hosts.MayOpen(s.Host) || !reportsAddress(s.Host) {
		o.ports.Delete(key)
		return nil
	}
	if value, found := o.ports.Load(key); found {
		last := value.(portsVerdict)
		if last.claim == s.Host.Spec.Claim.ID && (last.closed == "" || s.Now.Sub(last.at) < recheckInterval/2) {
			s.ClosedPorts = last.closed
			return nil
		}
	}
	peers, err := readPeers(ctx, reader, *s)
	// Workers must not delay the recovery of a cluster that has lost its control planes.
	if len(peers) == 0 || machines.IsControlPlane(s.Machine) && peers[0].APIPort == 0 {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, trialsTimeout)
	defer cancel()
	network, own := readPodNetwork(limited, reader, s.Cluster), sideOf(s.Cluster, s.Host, machines.IsControlPlane(s.Machine))
	own.Etcd = own.APIPort != 0 // it counts only beside a peer with a member
	var trials []hosts.JoinTrial
	for _, peer := range peers[:min(len(peers), mostTrials)] {
		trial := hosts.NewJoinTrial(network, own, peer.Side)
		if trial.Closed, err = prober.TryJoin(limited, s.Host, peer.host, trial); err != nil {
			continue
		}
		trials = append(trials, trial)
		s.ClosedPorts = hosts.ClosedPorts(trials)
		if s.ClosedPorts == "" {
			break
		}
	}
	if ctx.Err() == nil {
		o.ports.Store(key, portsVerdict{s.Host.Spec.Claim.ID, s.ClosedPorts, reader.Now()})
	}
	return nil
}

type peer struct {
	hosts.Side
	host *hostsv1.Host
}

func sideOf(cluster *clusterv1.Cluster, host *hostsv1.Host, controlPlane bool) hosts.Side {
	side := hosts.Side{Host: host.Name, Address: hosts.NodeAddress(host.Status.System)}
	if controlPlane {
		side.APIPort = int(hosts.APIServerPort(cluster))
	}
	return side
}

// readPeers returns the cluster's other Hosts that answer and whose bootstrap has begun, control planes first.
func readPeers(ctx context.Context, reader engine.Reader, s Snapshot) (peers []peer, _ error) {
	siblings, owners, selection := &hostsv1.HostMachineList{}, &clusterv1.MachineList{}, inCluster(s.Host.Namespace, s.Cluster.Name)
	if err := cmp.Or(reader.List(ctx, siblings, selection...), reader.List(ctx, owners, selection...)); err != nil {
		return nil, err
	}
	s.Machines = owners.Items
	for i := range siblings.Items {
		sibling := &siblings.Items[i]
		machine, started := machineOn(s, sibling), ptr.Deref(sibling.Status.Initialization.Provisioned, false)
		if machine == nil || machines.Deleting(machine) || !started || sibling.Spec.Claim == nil || sibling.Name == s.HostMachine.Name {
			continue
		}
		host, err := get[hostsv1.Host](ctx, reader, sibling.Namespace, sibling.Spec.Claim.Host)
		if err != nil {
			return nil, err
		}
		// A Node that has stopped reporting may have lost its address, or the network.
		isSilent := machine.Status.NodeRef.IsDefined() && conditions.HasStatus(machine.Status.Conditions, clusterv1.NodeReadyCondition, metav1.ConditionUnknown)
		if hosts.Holds(sibling, host) && !isUnreachable(host) && hosts.NodeAddress(host.Status.System).IsValid() && !isSilent {
			side := sideOf(s.Cluster, host, machines.IsControlPlane(machine))
			side.Etcd = conditions.Find(machine.Status.Conditions, controlplanev1.EtcdMemberHealthyCondition) != nil
			peers = append(peers, peer{side, host})
		}
	}
	slices.SortFunc(peers, func(a, b peer) int { return cmp.Or(b.APIPort-a.APIPort, cmp.Compare(a.Host, b.Host)) })
	return peers, nil
}

// readPodNetwork returns no tunnel if it cannot read the settings of a running cluster.
func readPodNetwork(ctx context.Context, reader engine.Reader, cluster *clusterv1.Cluster) hosts.PodNetwork {
	if !addons.HasDefaultNetwork(cluster) {
		return hosts.PodNetwork{}
	}
	network := hosts.PodNetwork{Encrypts: addons.StartsEncrypted(cluster) || addons.Encrypts(cluster), TunnelPort: hosts.DefaultTunnelPort}
	direct, isReal := reader.Workloads().(interface {
		AddonReader(engine.Key) (client.Reader, error)
	})
	if network.Encrypts || !controlPlaneInitialized(cluster) || !isReal {
		return network
	}
	agents := &appsv1.DaemonSet{}
	workload, err := direct.AddonReader(client.ObjectKeyFromObject(cluster))
	if err == nil {
		err = workload.Get(ctx, engine.Key{Namespace: metav1.NamespaceSystem, Name: addons.Network}, agents)
	}
	if err != nil && !apierrors.IsNotFound(err) {
		return hosts.PodNetwork{}
	}
	return withTunnelSettings(network, agents)
}

func withTunnelSettings(network hosts.PodNetwork, agents *appsv1.DaemonSet) hosts.PodNetwork {
	settings := map[string]string{}
	for _, container := range agents.Spec.Template.Spec.Containers {
		for _, variable := range container.Env {
			settings[variable.Name] = variable.Value
			if len(container.EnvFrom) > 0 || variable.ValueFrom != nil && (variable.Name == "TUNNEL" || variable.Name == "TUNNEL_PORT") {
				return hosts.PodNetwork{} // the values are elsewhere
			}
		}
	}
	if port, err := strconv.Atoi(settings["TUNNEL_PORT"]); err == nil {
		network.TunnelPort = port
	}
	if settings["TUNNEL"] == "never" {
		network.TunnelPort = 0
	}
	network.TunnelAlways = settings["TUNNEL"] == "always"
	return network
}
