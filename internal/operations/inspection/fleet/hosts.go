// SPDX-License-Identifier: Apache-2.0

package fleet

import (
	"cmp"
	"fmt"

	"k8s.io/utils/ptr"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/operations/hosts/inventory"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/remedy"
)

// Host describes a Host.
type Host struct {
	Namespace     string `json:"namespace"`
	Name          string `json:"name"`
	Address       string `json:"address"`
	State         string `json:"state"`
	Tone          Tone   `json:"tone"`
	Cluster       string `json:"cluster,omitempty"`
	FailureDomain string `json:"failureDomain,omitempty"`
	System        string `json:"system,omitempty"`
	// Why is set for a Host with a problem.
	Why *Why `json:"why,omitempty"`
}

// Hosts returns all Hosts by "namespace/name".
func (f *Fleet) Hosts() map[string]Host {
	all := map[string]Host{}
	for key, host := range typedObjects[hostsv1.Host](f, hostKind) {
		h := Host{
			Namespace: host.Namespace, Name: host.Name, Address: host.Spec.Address, FailureDomain: host.Spec.FailureDomain,
			State: cmp.Or(string(host.Status.State), "Checking"), Tone: Good, Cluster: ptr.Deref(host.Spec.Claim, hostsv1.HostClaim{}).Cluster,
		}
		if system := host.Status.System; system.CPUs > 0 {
			h.System = fmt.Sprintf("%s, %s, %d CPUs, %.0f GiB", system.OperatingSystem, system.Architecture, system.CPUs, float64(system.Memory.Value())/(1<<30))
		}
		switch state, problem := host.Status.State, inventory.Problem(host); {
		case state == "" || state == hostsv1.HostCleaning:
			h.Tone = Busy
		case problem != "":
			h.Tone, h.Why = Bad, new(explain(remedy.Advisor{}, clustertree.OfUnstructured(plan.LiveObject(clustertree.HostKind, host))))
			h.Why.Cause = cmp.Or(h.Why.Cause, problem)
		case state == hostsv1.HostClaimed:
			h.Tone = Neutral
		}
		all[key] = h
	}
	return all
}
