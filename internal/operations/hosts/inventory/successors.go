// SPDX-License-Identifier: Apache-2.0

package inventory

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"
	"strings"

	"sigs.k8s.io/controller-runtime/pkg/client"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/safety/nodefiles"
	"github.com/slipway-project/slipway/internal/operations"
)

// AwaitsRecovery reports whether a Host was installed again, and is fit for a new machine as soon as the old one is deleted.
func AwaitsRecovery(host hostsv1.Host) bool {
	return hosts.Reinstalled(&host) && !slices.ContainsFunc(host.Status.Findings, func(f hostsv1.Finding) bool {
		return f.Severity == hostsv1.SeverityError && f.Check != hostsv1.CheckClaim
	})
}

// Successors is the forecast of Hosts for the successors of lost Machines.
type Successors struct {
	// Hosts are the ones that they could take. Shortage explains why these are too few; empty if they are not.
	Hosts    []string
	Shortage string
	// Endpoint explains why the empty Hosts cannot have the cluster's endpoint; empty if one can, or there are none.
	Endpoint string
	// ChangedKeys has the logins of the hosts that may have been installed again, by Machine.
	ChangedKeys map[string]string
}

// ForecastSuccessors leaves out the Machines of other providers.
func ForecastSuccessors(ctx context.Context, c client.Reader, cluster *clusterv1.Cluster, lost []*clusterv1.Machine) (Successors, error) {
	lost = slices.DeleteFunc(slices.Clone(lost), func(m *clusterv1.Machine) bool { return m.Spec.InfrastructureRef.Kind != hostsv1.HostMachineKind })
	if len(lost) == 0 || cluster.Spec.InfrastructureRef.Kind != hostsv1.HostClusterKind {
		return Successors{}, nil
	}
	infrastructure, objects := &hostsv1.HostCluster{}, &hostsv1.HostMachineList{}
	all, err := List(ctx, c, cluster.Namespace)
	err = cmp.Or(err, c.List(ctx, objects, client.InNamespace(cluster.Namespace)),
		c.Get(ctx, client.ObjectKey{Namespace: cluster.Namespace, Name: cluster.Spec.InfrastructureRef.Name}, infrastructure))
	if err != nil {
		return Successors{}, err
	}
	forecast := Successors{ChangedKeys: map[string]string{}}
	var controlPlanes, workers []hosts.Need
	for _, machine := range lost {
		at := slices.IndexFunc(objects.Items, func(object hostsv1.HostMachine) bool { return object.Name == machine.Spec.InfrastructureRef.Name })
		if at < 0 {
			continue
		}
		object := &objects.Items[at]
		if at := slices.IndexFunc(all, func(host hostsv1.Host) bool { return hosts.Holds(object, &host) }); at >= 0 {
			forecast.vacate(&all[at], machine.Name)
		}
		need := hosts.NeedOf(cluster, infrastructure.Spec, object.Spec.HostMachineSettings, machines.IsControlPlane(machine), "")
		need.Files = hasFiles(ctx, c, machine)
		if need.ControlPlane {
			controlPlanes = append(controlPlanes, need)
		} else {
			workers = append(workers, need)
		}
	}
	if len(controlPlanes) > 0 {
		forecast.Endpoint = endpointProblem(controlPlanes[0], all)
	}
	forecast.place(slices.Concat(controlPlanes, workers), all)
	return forecast, nil
}

// hasFiles reports whether a Machine has files that the Host of its successor has to allow.
func hasFiles(ctx context.Context, c client.Reader, machine *clusterv1.Machine) bool {
	config, key := &bootstrapv1.KubeadmConfig{}, client.ObjectKey{Namespace: machine.Namespace, Name: machine.Spec.Bootstrap.ConfigRef.Name}
	return key.Name != "" && c.Get(ctx, key, config) == nil && nodefiles.Marked(config.Spec.Files)
}

// vacate gives a copy of a Host the state that it has after the deletion of its Machine.
func (s *Successors) vacate(host *hostsv1.Host, machine string) {
	switch {
	case AwaitsRecovery(*host):
		host.Spec.Claim, host.Status.State = nil, hostsv1.HostAvailable
	case hosts.Reinstalled(host):
		host.Spec.Claim, host.Status.State = nil, hostsv1.HostUnfit
	default:
		host.Spec.Claim.Phase = hostsv1.ClaimQuarantined
	}
	if slices.ContainsFunc(host.Status.Findings, func(f hostsv1.Finding) bool { return f.Check == hostsv1.CheckHostKey }) {
		address := net.JoinHostPort(host.Spec.Address, fmt.Sprint(cmp.Or(host.Spec.Port, 22)))
		s.ChangedKeys[machine] = cmp.Or(host.Spec.User, "root") + "@" + strings.TrimSuffix(address, ":22")
	}
}

func (s *Successors) place(needs []hosts.Need, all []hostsv1.Host) {
	pool, peers := slices.Clone(all), map[string]int{}
	for _, need := range needs {
		if !take(pool, need, peers) && s.Shortage == "" {
			s.Shortage = need.Among(pool).Explain(pool)
		}
	}
	for i := range pool {
		if hosts.Free(&all[i]) && !hosts.Free(&pool[i]) {
			s.Hosts = append(s.Hosts, pool[i].Name)
		}
	}
}

// endpointProblem covers a virtual IP. It is in the certificates and in each kubeconfig, so a restore cannot change it.
func endpointProblem(need hosts.Need, all []hostsv1.Host) string {
	if !need.VirtualIP.IsValid() || need.Among(all).Choose(all, nil, "") != nil {
		return ""
	}
	var outside []string
	for i := range all {
		if hosts.Free(&all[i]) && need.OutsideEndpoint(&all[i]) {
			outside = append(outside, all[i].Name)
		}
	}
	if len(outside) == 0 {
		return ""
	}
	return fmt.Sprintf("the API must keep its address %[1]s, and these Hosts are in another subnet: %[2]s. Give the servers of the control plane "+
		"a second address in the subnet of %[1]s, route that subnet to them from the management cluster and from your clients, "+
		"run slipway host check%[3]s %[2]s, and repeat the command", need.VirtualIP, strings.Join(outside, " "), operations.NamespaceFlag(all[0].Namespace))
}

// LeavingAddresses has the sentences of a plan about the addresses of Machines that a recovery deletes.
func LeavingAddresses(ctx context.Context, c client.Reader, cluster *clusterv1.Cluster, deleted []*clusterv1.Machine) ([]string, error) {
	if len(deleted) == 0 || cluster.Spec.InfrastructureRef.Kind != hostsv1.HostClusterKind {
		return nil, nil
	}
	infrastructure := &hostsv1.HostCluster{}
	all, err := List(ctx, c, cluster.Namespace)
	if err := cmp.Or(err, c.Get(ctx, client.ObjectKey{Namespace: cluster.Namespace, Name: cluster.Spec.InfrastructureRef.Name}, infrastructure)); err != nil {
		return nil, client.IgnoreNotFound(err)
	}
	var departures []hosts.Departure
	for _, machine := range deleted {
		ref, endpointType := machine.Spec.InfrastructureRef, infrastructure.Spec.EndpointType
		at := slices.IndexFunc(all, func(host hostsv1.Host) bool { return host.Spec.Claim != nil && host.Spec.Claim.Machine == ref.Name })
		isFixed := endpointType == hostsv1.EndpointHost && machines.IsControlPlane(machine) // the successor needs this address
		if at < 0 || ref.Kind != hostsv1.HostMachineKind || !machine.Status.NodeRef.IsDefined() || isFixed {
			continue
		}
		host := &all[at]
		departure := hosts.Departure{
			Host: host.Name, Address: hosts.OuterAddress(host), Use: hosts.UseOf(cluster, endpointType, machine), MayReturn: !hosts.Unreachable(host),
		}
		if departure.Matters() {
			departures = append(departures, departure)
		}
	}
	return hosts.DepartureLines(departures), nil
}
