// SPDX-License-Identifier: Apache-2.0

package clustertree

import (
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
)

// AddressUse returns the address of a Machine on a Host with its use, which is empty if no client needs it.
func (t Tree) AddressUse(machine *clusterv1.Machine) (address string, use hosts.AddressUse) {
	at := slices.IndexFunc(machine.Status.Addresses, func(a clusterv1.MachineAddress) bool { return a.Type == clusterv1.MachineInternalIP })
	if at < 0 || t.Cluster == nil || t.Infrastructure == nil || t.HostOf(machine.Name) == "" || !machine.Status.NodeRef.IsDefined() {
		return "", use
	}
	endpointType, _, _ := unstructured.NestedString(t.Infrastructure.Object, "spec", "endpointType")
	return machine.Status.Addresses[at].Address, hosts.UseOf(t.Cluster, hostsv1.EndpointType(endpointType), machine)
}

// AddressesLeftSince has a sentence for each address that has left the API or the Services since an earlier reading.
func (t Tree) AddressesLeftSince(earlier Tree) (sentences []string) {
	now := map[string]hosts.AddressUse{}
	for i := range t.Machines {
		address, use := t.AddressUse(&t.Machines[i])
		now[address] = use
	}
	for i := range earlier.Machines {
		address, use := earlier.AddressUse(&earlier.Machines[i])
		if ended := (hosts.AddressUse{API: use.API && !now[address].API, Services: use.Services && !now[address].Services}); ended.Any() {
			sentences = append(sentences, fmt.Sprintf("%s (Host %s) no longer leads to %s.", address, earlier.HostOf(earlier.Machines[i].Name), ended))
		}
	}
	return sentences
}
