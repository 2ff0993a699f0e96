// SPDX-License-Identifier: Apache-2.0

package hostreboot

import (
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
)

func acceptsOutage(s state, m member) bool {
	return m.host.Annotations[hostsv1.MaintenanceAnnotation] == hostcare.AllowOutage && s.isSingleControlPlane(m)
}

// beginMaintenance obeys no window and no budget of workers: a user is waiting, and the drain keeps the budgets of Pods.
func beginMaintenance(s state, m member) plan.Decision {
	const reason = "a user asks for the maintenance of its Host"
	record := hostcare.Record{Host: m.host.Name, Maintenance: true, Outage: acceptsOutage(s, m)}
	switch cause := obstacle(m); {
	case cause == "":
		return begin(s, m, record, reason)
	case m.record.Maintenance || m.record.OutOfService():
		return hostcare.Stay(m, cause)
	}
	return m.write(record.At(hostcare.Waiting, s.Now), reason)
}

func maintain(s state, m member) plan.Decision {
	const ready = "it is ready for the maintenance of its Host"
	switch record := m.record; {
	case !m.wantsMaintenance():
		return handBack(s, m)
	case record.In(hostcare.Waiting, hostcare.Verifying, hostcare.Failed):
		return beginMaintenance(s, m)
	case record.Step == hostcare.Returning:
		return handBack(s, m) // a new drain must not rely on a cordon that is being lifted
	case record.In(hostcare.Asking, hostcare.HandingOver) && record.Outage != acceptsOutage(s, m):
		record.Outage = !record.Outage
		return m.write(record, "the consent to an outage has changed")
	case record.Step == hostcare.Admitted:
		return drainIfAdmitted(s, m)
	case record.In(hostcare.Drained, hostcare.Away) && lostCordon(m):
		return s.advance(m, hostcare.Draining, "its Node has lost its cordon")
	case record.Step == hostcare.Drained && machines.IsControlPlane(m.Machine):
		return s.advance(m, hostcare.HandingOver, "it is drained")
	case record.Step == hostcare.Drained:
		return s.advance(m, hostcare.Away, ready)
	case record.Step != hostcare.Stopping:
		return m.wait()
	case s.permissionExpired(m):
		return s.advance(m, hostcare.HandingOver, "its permission has expired")
	case record.Outage, !m.Report.OK() && m.Node.OK() && !conditions.NodeReady(m.Node.Value): // no other host could take its clients, or it has none
		return s.advance(m, hostcare.Away, ready)
	case !m.Report.OK():
		return hostcare.Stay(m, m.Report.Err)
	}
	return s.operate(m, hostcare.Withdraw{On: m.on()}, "its Host may be switched off", s.advance(m, hostcare.Away, ready))
}

// handBack continues after a failure, which only ends the protection from repairs.
func handBack(s state, m member) plan.Decision {
	const reason = "its Host was handed back"
	switch record := m.record; {
	case record.Step == hostcare.Returning && !isInService(m) && m.age <= readyTimeout:
		return m.wait()
	case !record.OutOfService():
		return m.write(hostcare.Record{}, reason)
	case !record.In(hostcare.Verifying, hostcare.Failed):
		record.Rejoin = machines.IsControlPlane(m.Machine)
		return m.write(record.At(hostcare.Verifying, s.Now), reason)
	case !record.Rejoin && notBack(m) == "":
		return s.advance(m, hostcare.Returning, "its Node is Ready")
	case record.Step == hostcare.Verifying && m.age > hostcare.BootTimeout:
		return s.advance(m, hostcare.Failed, "its Host has not returned")
	case record.Rejoin && m.Report.OK():
		record.Rejoin = false
		return s.operate(m, hostcare.Rejoin{On: m.on()}, reason, m.write(record, reason))
	}
	return hostcare.Stay(m, notBack(m))
}
