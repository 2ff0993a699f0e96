// SPDX-License-Identifier: Apache-2.0

package move

import (
	"context"
	"slices"

	"k8s.io/apimachinery/pkg/api/equality"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
)

// checkHosts compares the Hosts of both sides, from which all clusters of a namespace choose.
func (m *mover) checkHosts(ctx context.Context, u *unit) error {
	// Versions without this kind would replace the Machine of a host that is off on purpose, and would never lift its cordon.
	if at := slices.IndexFunc(u.members, isInCare); at >= 0 && !m.target.served[windows.PolicyKind.GroupKind()] {
		return m.refuseChange("the target is too old to continue the reboot or maintenance of %s; end that first, or update Slipway there", refTo(u.members[at]))
	}
	for _, host := range ofKind(u.members, hostKind) {
		for _, other := range m.target.hosts {
			if keyOf(host) != keyOf(other) && isSameHost(host, other) {
				return m.refuseChange("the target has %s already, as %s; remove that one", refTo(host), refTo(other))
			}
		}
	}
	switch {
	case m.HostsFollow:
		return nil
	case is(u.root, hostKind):
		return m.checkSpare(ctx, u.root)
	}
	for _, machine := range ofKind(u.members, hostMachineKind) {
		fits := func(host *object) bool { return mayClaim(u, machine, host) }
		here, there := slices.ContainsFunc(m.source.hosts, fits), slices.IndexFunc(m.target.hosts, fits)
		if here && there < 0 && m.Selection.Name != "" {
			return m.refuseChange("its free Hosts would stay, and the target has none for its rollouts and repairs; move the whole namespace, or add a Host there")
		}
		if there >= 0 && !here && hostOf(u, machine.GetName()) == nil {
			return m.refuseChange("%s waits for a Host, and would take %s of the target; scale the cluster down", refTo(machine), refTo(m.target.hosts[there]))
		}
	}
	return nil
}

func isInCare(o *object) bool {
	return hostcare.RunOf(o).Active() || hasAnnotation(o, hostcare.RecordAnnotation) || is(o, hostKind) && hasAnnotation(o, hostsv1.MaintenanceAnnotation)
}

// checkSpare refuses a free Host that a cluster of the target would claim at once, unless it follows that cluster, as after an interruption.
func (m *mover) checkSpare(ctx context.Context, host *object) error {
	for _, resident := range m.residents(host.GetNamespace()) {
		if slices.ContainsFunc(m.jobs, func(j *job) bool { return keyOf(j.root) == keyOf(resident.root) }) {
			continue
		}
		waits := func(machine *object) bool {
			return mayClaim(resident, machine, host) && hostOf(resident, machine.GetName()) == nil
		}
		if !slices.ContainsFunc(ofKind(resident.members, hostMachineKind), waits) {
			continue
		}
		follows, err := m.cameFromSource(ctx, resident.root)
		if err != nil {
			return err
		}
		if !follows {
			return m.refuseChange("%s of the target waits for a Host, and would take this one; add another Host there", refTo(resident.root))
		}
	}
	return nil
}

// isSameHost compares more than the keys, which clones of one image may share.
func isSameHost(a, b *object) bool {
	return !slices.ContainsFunc([]string{"address", "port", "hostKey", "site"}, func(name string) bool {
		return !equality.Semantic.DeepEqual(field(a.Object, "spec", name), field(b.Object, "spec", name))
	})
}

// mayClaim reports whether a Host is free, and selected by a HostMachine and its HostCluster.
func mayClaim(u *unit, machine, host *object) bool {
	if host.GetNamespace() != machine.GetNamespace() || field(host.Object, "spec", "claim") != nil || machine.GetDeletionTimestamp() != nil {
		return false
	}
	cluster := infrastructureOf(u)
	if cluster != nil && text(cluster.Object, "spec", "site") != text(host.Object, "spec", "site") {
		return false
	}
	return matches(field(machine.Object, "spec", "hostSelector"), host) && (cluster == nil || matches(field(cluster.Object, "spec", "hostSelector"), host))
}

// hostOf returns nil for a HostMachine without a Host.
func hostOf(u *unit, machine string) *object {
	for _, o := range u.members {
		if is(o, hostKind) && text(o.Object, "spec", "claim", "machine") == machine {
			return o
		}
	}
	return nil
}
