// SPDX-License-Identifier: Apache-2.0

package machines

import (
	"cmp"
	"time"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
)

// HasJoined reports whether a Machine may hold data. The provider ID survives a lost status.
func HasJoined(machine *clusterv1.Machine) bool {
	return machine.Spec.ProviderID != "" || machine.Status.NodeRef.IsDefined()
}

// RolloutKey identifies the parts of a MachineDeployment on which the refusal of an update in place depends.
func RolloutKey(deployment *clusterv1.MachineDeployment, now time.Time) string {
	parts := []string{TemplateKey(deployment.Spec.Template), effective.Of(deployment).UpdateStrategy.Value}
	if after, due := RolloutDue(deployment, now); due {
		parts = append(parts, after.UTC().Format(time.RFC3339))
	}
	return StableSuffix(parts...)
}

// MachineDifferences compares one Machine with a template, for a MachineSet that updates in place. bootstrap and infrastructure name the
// templates of its objects; empty if they are unknown.
func MachineDifferences(machine *clusterv1.Machine, bootstrap, infrastructure string, want clusterv1.MachineTemplateSpec) []string {
	have := want
	have.Spec.Version = machine.Spec.Version
	if want.Spec.FailureDomain != "" { // otherwise the provider chooses
		have.Spec.FailureDomain = machine.Spec.FailureDomain
	}
	have.Spec.Bootstrap.ConfigRef.Name = cmp.Or(bootstrap, want.Spec.Bootstrap.ConfigRef.Name)
	have.Spec.InfrastructureRef.Name = cmp.Or(infrastructure, want.Spec.InfrastructureRef.Name)
	return TemplateDifferences(have, want)
}
