// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/util/duration"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/hosts/inventory"
	volumeops "github.com/slipway-project/slipway/internal/operations/volumes"
	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// Plan is a Proposal of the controllers, with the volumes and the Hosts that it concerns.
type Plan struct {
	restore.Proposal
	// Management is the time of the backup from which the management cluster was restored; zero if that is unknown.
	Management time.Time

	namespace string
	machines  []*clusterv1.Machine
	// groups are the backups that return, and unsaved the known claims without one.
	groups     [][]volumetasks.Backup
	unsaved    []string
	successors inventory.Successors
	// leaving names the addresses of the deleted Machines.
	leaving []string
}

// NewPlan takes the backups from the store, because the notes of the Machines may be from an old backup of the management cluster.
func NewPlan(ctx context.Context, c client.Reader, cluster *clusterv1.Cluster, proposal restore.Proposal) (Plan, error) {
	p, list := Plan{Proposal: proposal, namespace: cluster.Namespace}, &clusterv1.MachineList{}
	if err := c.List(ctx, list, client.InNamespace(cluster.Namespace)); err != nil {
		return p, fmt.Errorf("list Machines: %w", err)
	}
	for i := range list.Items {
		if list.Items[i].Spec.ClusterName == cluster.Name {
			p.machines = append(p.machines, &list.Items[i])
		}
	}
	var err error
	if p.successors, err = inventory.ForecastSuccessors(ctx, c, cluster, p.named(p.Lost, p.Workers)); err != nil && !apierrors.IsForbidden(err) {
		return p, err
	}
	deleted := slices.DeleteFunc(p.named(p.Lost, p.Workers, p.Survivors), func(machine *clusterv1.Machine) bool { return machine.Name == p.Target })
	if p.leaving, err = inventory.LeavingAddresses(ctx, c, cluster, deleted); err != nil && !apierrors.IsForbidden(err) {
		return p, err
	}
	// The condition may be from a backup, or within its grace period.
	allLost := len(p.Lost) > 0 && len(p.Survivors) == 0
	answers := meta.IsStatusConditionTrue(cluster.Status.Conditions, clusterv1.RemoteConnectionProbeCondition) && !allLost
	if answers && p.Snapshot != nil && !restore.InProgress(cluster) {
		save := shell.Command("slipway snapshot create %s%s", cluster.Name, operations.NamespaceFlag(cluster.Namespace))
		p.Notes = append(p.Notes, "The cluster's API still answers, and a restore cannot be undone. To save the present state first, run: "+save)
	}
	if len(p.Disks) == 0 {
		return p, nil
	}
	backups, hasPolicy, err := VolumeBackups(ctx, c, cluster)
	switch known := slices.ContainsFunc(p.named(p.Disks), volumes.HasData); {
	case err != nil && known:
		return p, err
	case err != nil:
		p.Notes = append(p.Notes, "The age of the volumes is unknown: "+operations.ErrorText(err))
	case !hasPolicy && known:
		p.Notes = append(p.Notes, "No VolumePolicy has backups. If there was one, first restore a backup of the management cluster that has it.")
	}
	p.assign(volumeops.Newest(backups))
	for _, split := range (volumeops.Tasks{Cluster: cluster}).Splits(backups, p.groups, "") {
		p.Notes = append(p.Notes, split+".")
	}
	key := client.ObjectKey{Namespace: cluster.Namespace, Name: volumetasks.KeyName(cluster.Name)}
	if len(p.groups) > 0 && apierrors.IsNotFound(c.Get(ctx, key, &corev1.Secret{})) {
		p.Notes = append(p.Notes, "No volume can return yet: "+volumetasks.MissingKey(cluster.Name)+".")
	}
	return p, nil
}

func (p Plan) named(lists ...[]string) []*clusterv1.Machine {
	names := slices.Concat(lists...)
	return slices.DeleteFunc(slices.Clone(p.machines), func(machine *clusterv1.Machine) bool { return !slices.Contains(names, machine.Name) })
}

// assign keeps the backups of claims that no Machine lists, because they may be younger than the management cluster's data.
func (p *Plan) assign(groups [][]volumetasks.Backup) {
	stays, lost := map[string]bool{}, map[string]bool{}
	deleted := slices.Concat(p.Lost, p.Workers, p.Survivors)
	for _, machine := range p.machines {
		for _, volume := range volumes.Guarded(machine) {
			if slices.Contains(p.Disks, machine.Name) && !volume.Copy {
				lost[volume.String()] = true
			} else if volume.InUse() && (machine.Name == p.Target || !slices.Contains(deleted, machine.Name)) {
				stays[volume.Claim] = true
			}
		}
	}
	p.groups = onlyClaims(groups, func(claim string) bool { return !stays[claim] })
	for _, claim := range volumeops.Claims(slices.Concat(p.groups...)) {
		delete(lost, claim)
	}
	p.unsaved = slices.Sorted(maps.Keys(lost))
}

// Parts returns a table with the source and the age of each part of the cluster; nil if only etcd is restored.
func (p Plan) Parts(now time.Time) [][]string {
	if len(p.Disks) == 0 {
		return nil
	}
	rows := [][]string{{"PART", "AGE", "SOURCE"}}
	add := func(part, source string, saved time.Time) {
		rows = append(rows, []string{part, duration.HumanDuration(max(now.Sub(saved), 0)), source + " of " + saved.UTC().Format(time.RFC3339)})
	}
	if !p.Management.IsZero() && len(p.Survivors) == 0 {
		add("management cluster", "restored from the backup", p.Management)
	}
	if p.Snapshot != nil {
		add("etcd", "snapshot "+p.Snapshot.Name, p.Snapshot.Time)
	} else {
		rows = append(rows, []string{"etcd", "-", "the surviving member with the highest revision"})
	}
	for _, group := range p.groups {
		add(strings.Join(volumeops.Claims(group), ", "), "volume backup", group[0].Time)
	}
	for _, claim := range p.unsaved {
		rows = append(rows, []string{claim, "-", "LOST: it has no backup"})
	}
	return rows
}

// Consequences returns the source of the data and the losses, as lines.
func (p Plan) Consequences(now time.Time) []string {
	lines := []string{"The data comes from the surviving member with the highest revision. Recent writes may be lost."}
	switch source := p.Snapshot; {
	case len(p.Disks) > 0:
		lines = []string{"Later writes are lost. A volume returns unless its claim had been deleted; the end names each claim."}
	case source != nil:
		lines = []string{
			fmt.Sprintf("The data comes from snapshot %s of %s, %s ago.",
				source.Name, source.Time.UTC().Format(time.RFC3339), phrase.Duration(now.Sub(source.Time))),
			"All later writes are lost: younger Pods stop, and deleted objects return. Volumes do not change.",
		}
	case p.Manual:
		lines = []string{"You supply the data. Recent writes may be lost."}
	}
	for _, machine := range p.named(p.Silent) {
		if volumes.HasData(machine) {
			lines = append(lines, fmt.Sprintf("The disk of %s may still have newer data, which is given up: %s",
				withNode(machine), volumes.Names(volumes.Guarded(machine))))
		}
	}
	if len(p.machines) > len(p.Lost)+len(p.Workers) {
		workers := "Workers"
		if len(p.Workers) > 0 {
			workers = "The other workers"
		}
		lines = append(lines, "The API is down meanwhile. "+workers+" stay: their kubelets restart, and their containers keep running.")
	}
	if list := p.successors.Hosts; len(list) > 0 {
		lines = append(lines, "These Hosts are empty, and can take the new Machines: "+strings.Join(list, ", "))
	}
	if p.successors.Shortage != "" {
		lines = append(lines, "Some new Machines will wait, because "+p.successors.Shortage+".")
	}
	return slices.Concat(lines, p.leaving, p.Notes)
}

func withNode(machine *clusterv1.Machine) string {
	if node := machine.Status.NodeRef.Name; node != "" && node != machine.Name {
		return machine.Name + " (" + node + ")"
	}
	return machine.Name
}

// Check returns why the restore must not begin. asks is true if the user gets the Question.
func (p Plan) Check(fenced []string, asks bool) error {
	var logins []string
	for _, name := range p.Unfenced {
		if login := p.successors.ChangedKeys[name]; login != "" {
			logins = append(logins, shell.Quote(login))
		}
	}
	switch {
	case p.Manual:
		return checkFence(p.Proposal, fenced)
	case len(logins) > 0:
		return fmt.Errorf("some hosts have new SSH keys. If they were installed again, run slipway host add%s %s, and repeat the command. "+
			"If other machines have their addresses now, name the old ones with --fenced %s",
			operations.NamespaceFlag(p.namespace), strings.Join(logins, " "), fencedFlag(p.Proposal, fenced))
	case p.Target == "" && p.successors.Endpoint != "":
		return errors.New(p.successors.Endpoint + ". Nothing was changed")
	case asks:
		return p.checkDisks()
	}
	return cmp.Or(p.checkDisks(), checkFence(p.Proposal, fenced))
}

// checkDisks needs a consent of its own for the only copy of data that may still exist. A total loss of hosts needs none: their quarantine
// keeps the disks.
func (p Plan) checkDisks() error {
	held := slices.DeleteFunc(p.named(p.Silent), func(machine *clusterv1.Machine) bool {
		return len(p.Survivors) == 0 && machine.Spec.InfrastructureRef.Kind == hostsv1.HostMachineKind ||
			!slices.ContainsFunc(volumes.AtRisk(machine), func(volume volumes.Volume) bool { return slices.Contains(p.unsaved, volume.String()) })
	})
	if message := volumes.Message("start the machine again", held...); message != "" {
		return errors.New(message + ". Volumes with a backup return in either case")
	}
	return nil
}

// FenceNote takes the place of the Question in a dry run.
func (p Plan) FenceNote(fenced []string) string {
	return "Machines that do not answer must be off and stay off. Confirm that at the question, or with --fenced " + fencedFlag(p.Proposal, fenced)
}

// Question also covers the machines that may only be cut off.
func (p Plan) Question(cluster string) string {
	question := "Restore etcd of Cluster " + cluster + "?"
	if len(p.groups) > 0 {
		question = "Restore etcd and the volumes of Cluster " + cluster + "?"
	}
	if len(p.Unfenced) == 0 {
		return question
	}
	var names []string
	for _, machine := range p.named(p.Unfenced) {
		names = append(names, withNode(machine))
	}
	return fmt.Sprintf("These Machines do not answer: %s. If they still run, two clusters accept writes.\n"+
		"With yes, you confirm that they are off and stay off. %s", strings.Join(names, ", "), question)
}
