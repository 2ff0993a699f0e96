// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"time"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
)

const (
	certificateValidity = 365 * 24 * time.Hour
	renewalDays         = 30
)

// ageCertificates brings the control planes into the time of their renewal, because a run of a year would take too long.
func (u *updates) ageCertificates() {
	sim, soon := u.sim, u.sim.now.Add(20*24*time.Hour).Truncate(time.Second)
	sim.setField(controlPlaneKind, controlPlaneName, int64(renewalDays), "spec", "rollout", "before", "certificatesExpiryDays")
	for _, i := range sim.cloud.runningInstances(func(i *instance) bool { return i.registered && i.controlPlane }) {
		u.expiries[i.name], u.node(i.name).previousExpiry = soon, soon
		sim.setField(machineKind, i.name, soon.UTC().Format(time.RFC3339), "metadata", "annotations", clusterv1.MachineCertificatesExpiryDateAnnotation)
	}
}

// checkRenewal checks an update that begins.
func (u *updates) checkRenewal(n *updatedNode, record inplace.Record) {
	if record.Renew && n.renewed {
		u.sim.reportViolation(invariantOneRenewal, "%s renews the certificates of %s again", u.sim.actor, n.name)
	}
}

// hasLastingCertificates reports whether a node has certificates that are not due, and its Machine says so.
func (u *updates) hasLastingCertificates(machine string, annotations map[string]string) bool {
	actual := u.expiries[machine]
	recorded, _ := time.Parse(time.RFC3339, annotations[clusterv1.MachineCertificatesExpiryDateAnnotation])
	due := u.sim.now.Add(renewalDays * 24 * time.Hour)
	return actual.IsZero() || actual.After(due) && recorded.After(due)
}
