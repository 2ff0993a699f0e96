// SPDX-License-Identifier: Apache-2.0

package volumes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// State describes a claim and its data before a restore.
type State string

// The values of State.
const (
	Absent      State = "no claim"
	NoVolume    State = "no volume"
	NoMachine   State = "no machine"
	NoFolder    State = "no folder"
	Unreachable State = "machine not ready"
	HasData     State = "has data"
	// NewVolume has data too, but not that of the claim's backups.
	NewVolume State = "new volume"
	// Emptied is the claim's own volume, in which a backup has found no file. That may be intended, as for a queue.
	Emptied State = "emptied"
)

func (s State) keepsData() bool {
	return s == HasData || s == NewVolume || s == Emptied || s == Unreachable
}

// IsLost reports whether a claim has a volume whose data was seen to be gone.
func (s State) IsLost() bool { return s == NoMachine || s == NoFolder }

var validPattern = regexp.MustCompile(`^[a-z0-9*-]+/[a-z0-9.*-]+$`)

// Selection names the claims of a restore of many.
type Selection struct {
	// Pattern is NAMESPACE/NAME, in which * matches any part of a name.
	Pattern string
	// Missing leaves out the claims that the cluster lacks, which a user may have deleted on purpose.
	Missing     bool
	FromCluster string
	Overwrite   bool
}

// Check refuses a pattern that can match no claim.
func (s Selection) Check() error {
	if !validPattern.MatchString(s.Pattern) {
		return operations.UsageErrorf("%.100q names no claims; write NAMESPACE/NAME with * for any part, such as 'shop/*'", s.Pattern)
	}
	return nil
}

func (s Selection) matches(claim string) bool {
	return volumetasks.Matches(storagev1.ClaimRule{Match: s.Pattern}, claim)
}

// Restore is the plan of a restore of many claims.
type Restore struct {
	Groups [][]volumetasks.Backup
	States map[string]State
	// Notes are about the claims that stay as they are, and about the choice of backups. Refusals name the lost data that does not return.
	Notes    []string
	Refusals []error
	options  storagev1.RestoreOptions
}

// StateOf is Absent for an unknown claim.
func (r Restore) StateOf(claim string) State { return cmp.Or(r.States[claim], Absent) }

// PlanRestore reads the backups and the claims.
func (t Tasks) PlanRestore(ctx context.Context, workload client.Reader, wanted Selection) (Restore, error) {
	from := client.ObjectKey{Namespace: t.Cluster.Namespace, Name: cmp.Or(wanted.FromCluster, t.Cluster.Name)}
	list, err := Backups(ctx, t.Client, nil, from)
	if err != nil {
		return Restore{}, err
	}
	list = volumetasks.WithoutReplaced(list)
	if !wanted.Missing && !slices.ContainsFunc(Claims(list), wanted.matches) {
		return Restore{}, fmt.Errorf("no claim with a backup matches %s; see: %s", wanted.Pattern, backupsCommand(from))
	}
	states, bound, err := t.States(ctx, workload)
	if err == nil && from.Name == t.Cluster.Name { // the volumes of another cluster always differ
		err = t.MarkNewVolumes(ctx, list, states)
	}
	if err != nil {
		return Restore{}, err
	}
	if wanted.Missing { // a claim gets the data of its own volume, if that has a good backup
		own := map[string]bool{}
		for _, b := range list {
			own[b.Claim] = own[b.Claim] || b.Volume == bound[b.Claim] && !b.Provisional
		}
		list = slices.DeleteFunc(list, func(b volumetasks.Backup) bool { return own[b.Claim] && b.Volume != bound[b.Claim] })
	}
	return t.planRestore(list, states, wanted), nil
}

// States returns the state of each claim of the cluster, and the name of its volume.
func (t Tasks) States(ctx context.Context, workload client.Reader) (states map[string]State, bound map[string]string, _ error) {
	machines, err := t.machines(ctx)
	claims, all := &corev1.PersistentVolumeClaimList{}, &corev1.PersistentVolumeList{}
	if err := cmp.Or(err, workload.List(ctx, claims), workload.List(ctx, all)); err != nil {
		return nil, nil, fmt.Errorf("read the claims of Cluster %s: %w", t.Cluster.Name, err)
	}
	states, bound = map[string]State{}, map[string]string{}
	for _, claim := range claims.Items {
		if claim.DeletionTimestamp == nil {
			name := claim.Namespace + "/" + claim.Name
			states[name], bound[name] = stateOf(name, claim.Spec.VolumeName, all.Items, machines), claim.Spec.VolumeName
		}
	}
	return states, bound, nil
}

func backupsCommand(cluster client.ObjectKey) string {
	return shell.Command("slipway volume backups %s%s", cluster.Name, operations.NamespaceFlag(cluster.Namespace))
}

func (t Tasks) machines(ctx context.Context) ([]clusterv1.Machine, error) {
	list := &clusterv1.MachineList{}
	err := t.Client.List(ctx, list, client.InNamespace(t.Cluster.Namespace), client.MatchingLabels{clusterv1.ClusterNameLabel: t.Cluster.Name})
	return list.Items, err
}

func stateOf(claim, volume string, all []corev1.PersistentVolume, machines []clusterv1.Machine) State {
	at := slices.IndexFunc(all, func(v corev1.PersistentVolume) bool { return v.Name == volume })
	if at < 0 {
		return NoVolume
	}
	if described, _ := volumes.From(&all[at]); described.Foreign {
		return HasData
	}
	host := volumes.HostOf(&all[at])
	switch at := slices.IndexFunc(machines, func(m clusterv1.Machine) bool {
		return volumes.RecordOf(&m).Host == host || m.Status.NodeRef.Name == host
	}); {
	case at < 0:
		return NoMachine
	case volumes.NotesOf(&machines[at]).Claims[claim].Missing:
		return NoFolder
	case !volumes.Answers(&machines[at]):
		return Unreachable
	}
	return HasData
}

func (t Tasks) planRestore(list []volumetasks.Backup, states map[string]State, wanted Selection) Restore {
	r := Restore{States: states, options: storagev1.RestoreOptions{FromCluster: wanted.FromCluster, Overwrite: wanted.Overwrite, IfMissing: !wanted.Overwrite}}
	for _, group := range Newest(list) {
		if wanted.Missing {
			group = slices.DeleteFunc(group, func(b volumetasks.Backup) bool { return r.StateOf(b.Claim) == Absent })
		}
		if slices.ContainsFunc(Claims(group), wanted.matches) {
			t.planGroup(&r, group, wanted)
		}
	}
	r.Notes = append(r.Notes, t.Splits(list, r.Groups, wanted.FromCluster)...)
	for _, b := range slices.Concat(r.Groups...) {
		ofOtherVolume := func(old volumetasks.Backup) bool {
			return old.Claim == b.Claim && old.Volume != b.Volume && !old.Provisional
		}
		if at := slices.IndexFunc(list, ofOtherVolume); at >= 0 {
			r.Notes = append(r.Notes, fmt.Sprintf("%s has had another volume, whose last backup is %.8s (%s)", b.Claim, list[at].ID, volumes.Size(list[at].Bytes)))
		}
	}
	saved := Claims(list)
	for _, claim := range slices.Sorted(maps.Keys(states)) {
		if state := states[claim]; state.IsLost() && wanted.matches(claim) && !slices.Contains(saved, claim) {
			r.Refusals = append(r.Refusals, fmt.Errorf("%s has %s, and no backup", claim, state))
		}
	}
	return r
}

func (t Tasks) planGroup(r *Restore, group []volumetasks.Backup, wanted Selection) {
	claims := Claims(group)
	kept := slices.DeleteFunc(slices.Clone(claims), func(claim string) bool { return !r.StateOf(claim).keepsData() })
	lost := slices.DeleteFunc(slices.Clone(claims), func(claim string) bool { return r.StateOf(claim).keepsData() })
	fresh := slices.DeleteFunc(slices.Clone(claims), func(claim string) bool { return r.StateOf(claim) != NewVolume })
	emptied := slices.DeleteFunc(slices.Clone(claims), func(claim string) bool { return r.StateOf(claim) != Emptied })
	overwrite := t.togetherCommand(group[0], wanted.FromCluster)
	switch {
	case wanted.Overwrite || len(kept) == 0:
		r.Groups = append(r.Groups, group)
	case len(lost) > 0:
		r.Refusals = append(r.Refusals, errors.New(unfit(lost, kept, overwrite)))
	case len(fresh) > 0:
		r.Refusals = append(r.Refusals, t.NewVolumeError(fresh, group[0], wanted.FromCluster))
	case r.StateOf(kept[0]) == Unreachable:
		r.Refusals = append(r.Refusals, fmt.Errorf("the machine of %s is not ready, and may still have the data. If it answers, `%s` keeps that. "+
			"To give it up, run: %s", strings.Join(kept, ", "), t.command("move", kept[0]), overwrite))
	case len(emptied) > 0:
		r.Notes = append(r.Notes, t.emptiedNote(kept, emptied, group[0], wanted.FromCluster))
	case !wanted.Missing:
		r.Notes = append(r.Notes, skippedNote(kept))
	}
}

// Restore carries out a plan.
func (t Tasks) Restore(ctx context.Context, r Restore, done func(summary string)) error {
	return errors.Join(append(r.Refusals, t.RestoreAll(ctx, r.Groups, r.options, done))...)
}

// AloneWarning is empty unless a restore overwrites one claim of a group whose others keep their data. It is also empty if this machine
// cannot read the store; the task then has the warning in its status.
func (t Tasks) AloneWarning(ctx context.Context, spec storagev1.VolumeTaskSpec) string {
	options := spec.Restore
	if !options.Overwrite || options.Together || cmp.Or(options.FromClaim, spec.Claim) != spec.Claim {
		return ""
	}
	list, _ := Backups(ctx, t.Client, nil, client.ObjectKey{Namespace: t.Cluster.Namespace, Name: cmp.Or(options.FromCluster, t.Cluster.Name)})
	machines, _ := t.machines(ctx)
	standard, _ := volumetasks.Default(list, spec.Claim)
	at := slices.IndexFunc(list, func(b volumetasks.Backup) bool {
		return b.Claim == spec.Claim && strings.HasPrefix(b.ID, cmp.Or(options.ID, standard.ID))
	})
	if at < 0 {
		return ""
	}
	var others []string
	for _, entry := range List(machines...) {
		if entry.InUse() && slices.Contains(list[at].With, entry.Claim) {
			others = append(others, path.Base(entry.Claim))
		}
	}
	spec.Restore.Together = true
	if len(others) == 0 {
		return ""
	}
	return fmt.Sprintf("%s was saved together with %s. Restored alone, it does not fit the present data there, and a database may not start. "+
		"To restore all, run: %s", spec.Claim, plan.JoinFirst(others, 10, ", "), t.RestoreCommand(spec))
}
