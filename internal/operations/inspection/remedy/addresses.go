// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/operations/hosts/inventory"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

// withNewAddresses puts the way to a server's new address before each command that changes something. A server that has
// moved looks like one that is lost, and the remedies for that give up the newest data.
func (a Advisor) withNewAddresses(cause diagnosis.Problem, steps []Suggestion) []Suggestion {
	var ways, following []Suggestion
	var isAnyEmpty bool
	for _, name := range a.hostsBehind(cause, slices.ContainsFunc(steps, Suggestion.losesData)) {
		host := a.host(cause.GetNamespace(), name)
		isAnyEmpty = isAnyEmpty || hosts.Reinstalled(host)
		switch {
		case !isInUse(host) || len(ways) >= 2*maxOffered:
		case isSilent(host):
			ways = append(ways, newAddress(host)...)
		case hosts.HasCause(host, hosts.CauseAddressLost):
			ways = append(ways, advice(fmt.Sprintf("if the Node of Host %s is to have another address, name that; it returns with its data:", name)),
				Suggestion{Text: hosts.AddCommand(host, host.Spec.Address) + " --node-address NEW-ADDRESS", Command: true})
		case hosts.HasCause(host, hosts.CauseAddressChanging):
			following = []Suggestion{advice(fmt.Sprintf("the Node of Host %s is taking a new address, and keeps its data; follow that with:", name)),
				{Text: inventory.Command("check", host), Command: true}}
		}
	}
	if len(following) > 0 && len(ways) == 0 && !isAnyEmpty { // all servers answer, and have their disks
		steps = beforeLoss(steps)
	}
	return insertBefore(steps, Suggestion.changes, append(ways, following...)) // following may wait for the other control planes
}

func isInUse(host *hostsv1.Host) bool {
	return host.Spec.Claim != nil && host.Spec.Claim.Phase == hostsv1.ClaimActive
}

func isSilent(host *hostsv1.Host) bool {
	return hasError(host, hostsv1.CheckConnection, hostsv1.CheckHostKey) && !hosts.HasCause(host, hostsv1.CauseJumpHostFails)
}

func newAddress(host *hostsv1.Host) []Suggestion {
	return []Suggestion{
		advice(fmt.Sprintf("if Host %s has a new address, add that; its Node returns with its data:", host.Name)),
		{Text: hosts.AddCommand(host, "NEW-ADDRESS"), Command: true},
	}
}

// hostsBehind returns the Hosts whose silence can explain a cause. For a cause without a Machine, they count only before a loss of data.
func (a Advisor) hostsBehind(cause diagnosis.Problem, losesData bool) (names []string) {
	name := cause.GetName()
	if owner := metav1.GetControllerOf(cause); owner != nil && owner.Kind == clusterv1.MachineKind {
		name = owner.Name
	} else if cause.Kind == hostsv1.HostKind {
		return []string{name}
	} else if cause.Kind != clustertree.MachineKind.Kind {
		name = ""
	}
	isOfControlPlane := slices.ContainsFunc(a.Tree.ControlPlaneMachines(), func(m clusterv1.Machine) bool { return m.Name == name })
	held := diagnosis.HeldMachine(a.Tree, cause)
	for _, machine := range a.Tree.Machines {
		_, isControlPlane := machine.Labels[clusterv1.MachineControlPlaneLabel]
		concerns := machine.Name == name || held != nil && held.Name == machine.Name || isControlPlane && (name == "" && losesData || isOfControlPlane)
		if host := a.Tree.HostOf(machine.Name); host != "" && concerns {
			names = append(names, host)
		}
	}
	return names
}
