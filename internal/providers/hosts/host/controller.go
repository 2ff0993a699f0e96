// SPDX-License-Identifier: Apache-2.0

package host

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/hosts/operations"
)

// Controller returns the controller for Hosts.
func Controller(remote operations.Reader) engine.Controller[Snapshot, hostsv1.HostStatus] {
	observer := &observer{remote: remote}
	return engine.Controller[Snapshot, hostsv1.HostStatus]{
		Name: "host", Kind: hosts.HostKind,
		Inputs: append([]engine.Input{
			engine.For(&hostsv1.Host{}),
			engine.Watches(&hostsv1.Host{}, comparedHosts).WhenChanged(func(host client.Object) string { return identity(host.(*hostsv1.Host)) }),
			engine.Watches(&hostsv1.HostMachine{}, func(_ context.Context, _ engine.Reader, object client.Object) []engine.Key {
				if claim := object.(*hostsv1.HostMachine).Spec.Claim; claim != nil {
					return []engine.Key{{Namespace: object.GetNamespace(), Name: claim.Host}}
				}
				return nil
			}).WhenChanged(func(machine client.Object) string { return fmt.Sprint(machine.GetGeneration()) }),
			// Keys, which the operations read.
			engine.ReadsUncached(&corev1.Secret{}),
		}, append(firewallInputs(), apiInputs()...)...),
		Outputs: []engine.Output{engine.Writes(hosts.HostKind, "patch", "patch status"), engine.Operates(operations.System)},
		Observe: observer.observe,
		Object: func(s Snapshot) client.Object {
			if s.Host == nil {
				return nil
			}
			return s.Host
		},
		Plan: Plan, Invariants: invariants,
		// Workers mostly wait for hosts, and hosts that are off must not delay the others.
		Concurrency: 100,
	}
}

// identity has the fields that the checks compare among Hosts.
func identity(host *hostsv1.Host) string {
	system := host.Status.System
	return fmt.Sprint(system.Hostname, " ", system.MachineID, " ", system.MACAddress, " ", system.ProductUUID, " ", system.NodeAddress, " ", system.MTU,
		hosts.HasFirewall(host), host.Spec.Site)
}

// comparedHosts returns the free Hosts, whose checks compare them with one. Its earlier identity is unknown here, and rarely changes.
func comparedHosts(ctx context.Context, reader engine.Reader, object client.Object) []engine.Key {
	inspected := object.(*hostsv1.Host).Status.System.Hostname != ""
	return engine.KeysWhere(ctx, reader, &hostsv1.HostList{}, func(other *hostsv1.Host) bool {
		return other.Spec.Claim == nil && (inspected || other.Status.State == hostsv1.HostUnfit)
	}, client.InNamespace(object.GetNamespace()))
}

// invariants returns the rules that a plan violates.
func invariants(s Snapshot, decided plan.Plan[hostsv1.HostStatus]) []string {
	var violations []string
	for _, action := range decided.Actions {
		operate, operates := action.(plan.Operate)
		_, admits := operate.Operation.(operations.SetFirewall)
		_, leads := operate.Operation.(operations.SetAPIServers)
		_, moves := operate.Operation.(operations.SetAddress)
		stopsOrCleans := operates && !admits && !leads && !moves
		assignmentEnded := s.Host.Spec.Claim != nil && s.Host.Spec.Claim.Phase != hostsv1.ClaimActive
		if stopsOrCleans && !assignmentEnded {
			violations = append(violations, fmt.Sprintf("%s: stop or clean only a host whose assignment has ended", action))
		}
	}
	return violations
}
