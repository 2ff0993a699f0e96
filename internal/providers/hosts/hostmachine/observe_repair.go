// SPDX-License-Identifier: Apache-2.0

package hostmachine

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/machines/repair"
	"github.com/slipway-project/slipway/internal/model/safety/quorum"
)

// Repair has the facts about the possible successor of a failed Machine.
type Repair struct {
	// Answers is true if the machine's own host runs commands now. The status of its Host may be a minute old.
	Answers bool
	// Spare is a free Host that fits, and that no other machine takes first; nil if there is none. Shortage then explains it.
	Spare    *hostsv1.Host
	Shortage string
	// HasBundle is by architecture.
	HasBundle map[string]bool
}

// Recovery has the facts for the steps that keep a failed Machine.
type Recovery struct {
	// BootID is read when the next step is due. It is empty if the host does not answer, or has lost the node.
	BootID string
	// MayReboot is false for a control plane that the quorum may need.
	MayReboot bool
}

func (o *observer) observeRecovery(ctx context.Context, reader engine.Reader, s *Snapshot) error {
	if !triesRecovery(*s) {
		return nil
	}
	all := &clusterv1.MachineList{}
	if err := reader.List(ctx, all, inCluster(s.Machine.Namespace, s.Machine.Spec.ClusterName)...); err != nil {
		return err
	}
	listed := slices.ContainsFunc(all.Items, func(m clusterv1.Machine) bool { return m.UID == s.Machine.UID }) // the list depends on a label
	s.Recovery = &Recovery{MayReboot: !machines.IsControlPlane(s.Machine) || listed && quorum.OfMachines(all.Items).StopRefusal(s.Machine.Name) == ""}
	last := repair.LastAttempt(s.Machine)
	due := last.Step == "" || last.Step == repair.RestartingServices && s.Recovery.MayReboot && !s.Now.Before(last.Deadline())
	if due && !isUnreachable(s.Host) {
		if progress, err := o.remote.Progress(ctx, s.Host); err == nil && progress.ClaimID == s.Host.Spec.Claim.ID {
			s.Recovery.BootID = progress.BootID
		}
	}
	return nil
}

func (o *observer) observeRepair(ctx context.Context, reader engine.Reader, s *Snapshot) error {
	if !repair.Asked(s.Machine) || machines.Deleting(s.Machine) {
		return nil
	}
	all := &hostsv1.HostList{}
	rivals, err := observeRivals(ctx, reader, *s)
	if err := cmp.Or(err, observeOtherClusters(ctx, reader, s), reader.List(ctx, all, client.InNamespace(s.Machine.Namespace))); err != nil {
		return err
	}
	s.Hosts = all.Items
	spare := successorNeed(*s).Spare(hosts.Unreserved(all.Items, s.OtherClusters), rivals)
	s.Repair = &Repair{Spare: spare, Shortage: successorNeed(*s).Among(all.Items).Explain(all.Items), HasBundle: map[string]bool{}}
	for _, host := range []*hostsv1.Host{s.Host, s.Repair.Spare} {
		if host != nil {
			_, err := o.remote.Bundle(s.Machine.Spec.Version, host.Status.System.Architecture)
			s.Repair.HasBundle[host.Status.System.Architecture] = err == nil
		}
	}
	if attempt, _ := currentAttempt(*s); attempt.Step == "" && s.Repair.Spare == nil && !isUnreachable(s.Host) {
		_, err := o.remote.Progress(ctx, s.Host)
		s.Repair.Answers = err == nil
	}
	return nil
}

// observeRivals returns the needs of the machines of all clusters that get a free Host before this machine's successor.
func observeRivals(ctx context.Context, reader engine.Reader, s Snapshot) ([]hosts.Need, error) {
	siblings := &hostsv1.HostMachineList{}
	if err := reader.List(ctx, siblings, client.InNamespace(s.Machine.Namespace)); err != nil {
		return nil, err
	}
	slices.SortFunc(siblings.Items, func(a, b hostsv1.HostMachine) int { return strings.Compare(a.Name, b.Name) })
	var rivals []hosts.Need
	for i := range siblings.Items {
		other := Snapshot{HostMachine: &siblings.Items[i]}
		if err := cmp.Or(observeOwners(ctx, reader, &other), observeFiles(ctx, reader, &other)); err != nil {
			return nil, err
		}
		if other.Cluster != nil && goesFirst(other, s.Machine) {
			other.NeedsFiles = other.NeedsFiles || other.SuccessorNeedsFiles
			rivals = append(rivals, need(other))
		}
	}
	return rivals, nil
}
