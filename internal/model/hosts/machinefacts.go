// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
)

// The facts of a HostMachine.
const (
	// ServicesStopped is the finding that a repair of the Machine solves.
	ServicesStopped facts.Name = "ServicesStopped"
	// JumpHostFails is the finding that proves nothing about the host itself.
	JumpHostFails facts.Name = "JumpHostFails"
	// EndpointHostTaken belongs to a control plane that no further Host would help.
	EndpointHostTaken facts.Name = "EndpointHostTaken"
)

// FactsOf returns the facts of a Host's HostMachine.
func FactsOf(host *hostsv1.Host) (list []metav1.Condition) {
	add := func(fact facts.Name, matches func(hostsv1.Finding) bool) {
		if slices.ContainsFunc(host.Status.Findings, matches) {
			list = append(list, fact.Condition(facts.Subject{}, ""))
		}
	}
	add(ServicesStopped, IsRepairable)
	add(JumpHostFails, func(f hostsv1.Finding) bool { return f.Cause == hostsv1.CauseJumpHostFails })
	return list
}
