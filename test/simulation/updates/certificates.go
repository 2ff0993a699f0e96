// SPDX-License-Identifier: Apache-2.0

package updates

import (
	"time"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/test/simulation/core"
)

const renewalDays = 30

// ageCertificates brings the control planes into the time of their renewal, because a run of a year would take too long.
func (u *Run) ageCertificates() {
	sim, soon := u.Sim, u.Sim.Now.Add(20*24*time.Hour).Truncate(time.Second)
	sim.SetField(core.ControlPlaneKind, core.ControlPlaneName, int64(renewalDays), "spec", "rollout", "before", "certificatesExpiryDays")
	for _, i := range sim.Cloud.RunningInstances(func(i *core.Instance) bool { return i.Registered && i.ControlPlane }) {
		u.expiries[i.Name], u.Node(i.Name).previousExpiry = soon, soon
		sim.SetField(core.MachineKind, i.Name, soon.UTC().Format(time.RFC3339), "metadata", "annotations", clusterv1.MachineCertificatesExpiryDateAnnotation)
	}
}

// checkRenewal checks an update that begins.
func (u *Run) checkRenewal(n *Node, record inplace.Record) {
	if record.Renew && n.renewed {
		u.Sim.ReportViolation(invariantOneRenewal, "%s renews the certificates of %s again", u.Sim.Actor, n.Name)
	}
}

// hasLastingCertificates reports whether a node has certificates that are not due, and its Machine records that.
func (u *Run) hasLastingCertificates(machine string, annotations map[string]string) bool {
	actual := u.expiries[machine]
	recorded, _ := time.Parse(time.RFC3339, annotations[clusterv1.MachineCertificatesExpiryDateAnnotation])
	due := u.Sim.Now.Add(renewalDays * 24 * time.Hour)
	return actual.IsZero() || actual.After(due) && recorded.After(due)
}
