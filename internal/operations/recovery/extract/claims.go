// SPDX-License-Identifier: Apache-2.0

package extract

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	volumemodel "github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/recovery"
	volumeops "github.com/slipway-project/slipway/internal/operations/volumes"
)

// claim is the plan for the data of a PersistentVolumeClaim.
type claim struct {
	// name is NAMESPACE/NAME, and saved the volume that it had in the snapshot, which has no name if it had none; see guessVolume.
	name  string
	saved *corev1.PersistentVolume
	// At most one of these is the source of its data.
	retained bool
	backup   *volumetasks.Backup
	// successor is its present volume if the claim was created again, so that a backup would replace data.
	successor string
	// emptied is true if the successor is no other volume, but has lost its files.
	emptied bool
	// action is for the table; empty for the usual word.
	action    string
	shortfall error
}

// transfer is one batch of restores.
type transfer struct {
	groups  [][]volumetasks.Backup
	options storagev1.RestoreOptions
}

// storageFacts are the present claims and volumes of the cluster.
type storageFacts struct {
	states  map[string]volumeops.State
	bound   map[string]string
	volumes map[string]*corev1.PersistentVolume
}

func (p *Plan) planClaims(ctx context.Context) error {
	objects := p.inStage(storage)
	whole := p.where(func(o *object) bool { return o.Resource == namespaces && !o.implied })
	if len(objects)+len(whole) == 0 {
		return nil
	}
	facts, list := storageFacts{volumes: map[string]*corev1.PersistentVolume{}}, &corev1.PersistentVolumeList{}
	var err error
	if facts.states, facts.bound, err = p.Tasks.States(ctx, p.Workload); err != nil {
		return err
	}
	if err := p.Workload.List(ctx, list); err != nil {
		return fmt.Errorf("list the volumes of the cluster: %w", err)
	}
	for i := range list.Items {
		facts.volumes[list.Items[i].Name] = &list.Items[i]
	}
	for _, o := range objects {
		if o.claim, err = p.readClaim(ctx, o); err != nil {
			return err
		}
	}
	// The store may be out of reach, which matters only if a claim lacks its data.
	backups, _, err := recovery.VolumeBackups(ctx, p.Tasks.Client, p.Tasks.Cluster)
	backups = volumetasks.WithoutReplaced(backups)
	p.findNewer(whole, backups, facts)
	lacking := p.findLacking(backups, facts)
	isUnknown := func(o *object) bool { return o.state == missing && o.claim.saved.Name == "" }
	if err != nil && (len(lacking) > 0 || slices.ContainsFunc(objects, isUnknown)) {
		return err
	} else if err != nil {
		p.notes = append(p.notes, "Data that is newer than the snapshot cannot be found: "+operations.ErrorText(err))
	}
	p.assignBackups(lacking, backups)
	p.describeNewer()
	return p.choosePlaces(ctx, lacking)
}

func (p *Plan) findLacking(backups []volumetasks.Backup, facts storageFacts) (lacking []*object) {
	for _, o := range slices.Concat(p.inStage(storage), p.newer) {
		o.claim.guessVolume(backups, facts)
		if p.needsBackup(o, backups, facts) {
			lacking = append(lacking, o)
		}
	}
	return lacking
}

func (p *Plan) readClaim(ctx context.Context, o *object) (*claim, error) {
	c := &claim{name: o.Namespace + "/" + o.Name, saved: &corev1.PersistentVolume{}}
	saved, err := p.Object(ctx, o.Entry)
	if err != nil {
		return nil, err
	}
	entry, found := p.volumes[text(saved, "spec", "volumeName")]
	if !found {
		return c, nil
	}
	if saved, err = p.Object(ctx, entry); err != nil {
		return nil, fmt.Errorf("cannot read the volume of %s: %w", o, err)
	}
	return c, runtime.DefaultUnstructuredConverter.FromUnstructured(saved.Object, c.saved)
}

// needsBackup prefers a volume that has outlived its claim, because its data is newer than any backup.
func (p *Plan) needsBackup(o *object, backups []volumetasks.Backup, facts storageFacts) bool {
	c := o.claim
	if c.saved.Name == "" { // nothing shows that it has ever had data
		return false
	}
	present := facts.volumes[facts.bound[c.name]]
	switch state := facts.states[c.name]; {
	case o.state == missing && isRetained(c, facts.volumes[c.saved.Name]):
		c.retained, c.action = true, "create, with its retained volume "+c.saved.Name
		return false
	case o.state == missing || state == volumeops.NoVolume || state.IsLost():
		return true
	case present != nil && wasEmptied(present, backups):
		c.emptied = true
	case present == nil || present.Name == c.saved.Name || present.Annotations[volumemodel.RestoredAnnotation] != "":
		// It has its own data, or a restore has given it that. The task of an interrupted run has left no mark on its claim.
		isRestored := present != nil && present.Name != c.saved.Name
		o.ours = o.ours || isRestored && slices.ContainsFunc(p.objects, func(other *object) bool { return other.ours })
		return false
	case isRetained(c, facts.volumes[c.saved.Name]):
		c.shortfall = fmt.Errorf("%s has a new volume, and its data is on the retained volume %s; to return to that and lose the writes to the "+
			"new volume, delete the claim and the workloads that use it, and repeat the command", o, c.saved.Name)
		return false
	}
	c.successor = present.Name
	return true
}

func wasEmptied(volume *corev1.PersistentVolume, backups []volumetasks.Backup) bool {
	described, _ := volumemodel.From(volume)
	return volumetasks.EarlierOf(backups, described).Emptied
}

// isRetained also trusts a deleted PersistentVolume of another provisioner, because Kubernetes leaves the storage behind it alone.
func isRetained(c *claim, live *corev1.PersistentVolume) bool {
	if live == nil {
		described, _ := volumemodel.From(c.saved)
		return described.Foreign && c.saved.Spec.PersistentVolumeReclaimPolicy == corev1.PersistentVolumeReclaimRetain
	}
	described, _ := volumemodel.From(live)
	isFree := described.Claim == c.name || described.Claim == ""
	return isFree && live.DeletionTimestamp == nil && live.Spec.PersistentVolumeReclaimPolicy == corev1.PersistentVolumeReclaimRetain
}

// assignBackups takes the backups of the volume that a claim had in the snapshot if there are any, because that data fits the snapshot's passwords.
func (p *Plan) assignBackups(lacking []*object, all []volumetasks.Backup) {
	byName, hasOwn := map[string]*claim{}, map[string]bool{}
	for _, o := range lacking {
		byName[o.claim.name] = o.claim
	}
	isOwn := func(b volumetasks.Backup) bool {
		return byName[b.Claim] != nil && b.Volume == byName[b.Claim].saved.Name
	}
	for _, b := range all {
		hasOwn[b.Claim] = hasOwn[b.Claim] || isOwn(b)
	}
	list := slices.DeleteFunc(slices.Clone(all), func(b volumetasks.Backup) bool {
		c := byName[b.Claim]
		return c != nil && !isOwn(b) && (hasOwn[b.Claim] || b.Volume == c.successor && !c.emptied)
	})
	fill, replace := transfer{options: storagev1.RestoreOptions{IfMissing: true}}, transfer{options: storagev1.RestoreOptions{Overwrite: true}}
	for _, group := range volumeops.Newest(list) {
		group = slices.DeleteFunc(group, func(b volumetasks.Backup) bool { return byName[b.Claim] == nil })
		overwrites := slices.ContainsFunc(group, func(b volumetasks.Backup) bool { return byName[b.Claim].successor != "" })
		for i := range group {
			byName[group[i].Claim].backup = &group[i]
		}
		if overwrites && p.Overwrite {
			replace.groups = append(replace.groups, group)
		} else if rest := slices.DeleteFunc(slices.Clone(group), func(b volumetasks.Backup) bool { return byName[b.Claim].successor != "" }); len(rest) > 0 {
			fill.groups = append(fill.groups, rest)
		}
	}
	for _, t := range []transfer{fill, replace} {
		if len(t.groups) > 0 {
			p.transfers, p.notes = append(p.transfers, t), append(p.notes, p.Tasks.Splits(list, t.groups, "")...)
		}
	}
	for _, o := range lacking {
		p.describeData(o, all)
	}
}

func (p *Plan) describeData(o *object, all []volumetasks.Backup) {
	c := o.claim
	switch {
	case c.emptied && !p.Overwrite:
		c.backup = nil
		c.shortfall = fmt.Errorf("%s was emptied, and lacks the earlier data; --overwrite replaces its data with the backup", o)
	case c.successor != "" && c.backup == nil:
		c.shortfall = fmt.Errorf("%s has a new volume, and its earlier data has no backup", o)
	case c.successor != "" && !p.Overwrite:
		c.backup = nil
		c.shortfall = fmt.Errorf("%s has a new volume, which lacks the earlier data; --overwrite replaces its data with the backup", o)
	case c.backup == nil && o.state == missing:
		c.action, c.shortfall = "create EMPTY: it has no backup", fmt.Errorf("%s has no backup, so its data does not return", o)
	case c.backup == nil:
		c.shortfall = fmt.Errorf("%s lacks its data, and has no backup", o)
	default:
		verb := "create, with"
		if c.successor != "" {
			verb = "OVERWRITE its data with"
		} else if o.state != missing {
			verb = "fill with"
		}
		c.action = fmt.Sprintf("%s backup %.8s of %s (%s)", verb, c.backup.ID, c.backup.Time.UTC().Format(time.RFC3339), volumemodel.Size(c.backup.Bytes))
		if others := slices.DeleteFunc(slices.Clone(c.backup.With), p.selectsClaim); len(others) > 0 {
			p.notes = append(p.notes, fmt.Sprintf("%s was saved together with %s, which returns too if it has no data", c.name, strings.Join(others, ", ")))
		}
		if usual, _ := volumetasks.Default(all, c.name); usual.ID != c.backup.ID {
			p.notes = append(p.notes, fmt.Sprintf("slipway volume restore would give %s the backup %.8s of %s, which may need another snapshot",
				c.name, usual.ID, usual.Time.UTC().Format(time.RFC3339)))
		}
	}
}

func (p *Plan) selectsClaim(name string) bool {
	return slices.ContainsFunc(p.withNewer(), func(o *object) bool { return o.claim != nil && o.claim.name == name })
}

// choosePlaces returns each volume to its Node if that can take Pods. A restore chooses by the Pods of a claim, which do not exist yet.
func (p *Plan) choosePlaces(ctx context.Context, lacking []*object) error {
	nodes := &corev1.NodeList{}
	if err := p.Workload.List(ctx, nodes); err != nil {
		return fmt.Errorf("list the Nodes of the cluster: %w", err)
	}
	p.Tasks.Places = map[string]string{}
	for _, o := range lacking {
		for _, node := range nodes.Items {
			isReady := slices.ContainsFunc(node.Status.Conditions, func(c corev1.NodeCondition) bool {
				return c.Type == corev1.NodeReady && c.Status == corev1.ConditionTrue
			})
			wasItsNode := cmp.Or(node.Labels[corev1.LabelHostname], node.Name) == volumemodel.HostOf(o.claim.saved)
			if wasItsNode && isReady && !node.Spec.Unschedulable && o.claim.successor == "" {
				p.Tasks.Places[o.claim.name] = node.Name
			}
		}
	}
	return nil
}

// reserve keeps a retained volume for the claim of its name, whose UID will be new.
func (p *Plan) reserve(ctx context.Context, o *object) error {
	saved, live := o.claim.saved, &corev1.PersistentVolume{}
	reference := &corev1.ObjectReference{APIVersion: "v1", Kind: claimKind, Namespace: o.Namespace, Name: o.Name}
	if err := p.Workload.Get(ctx, client.ObjectKeyFromObject(saved), live); client.IgnoreNotFound(err) != nil {
		return err
	} else if err != nil {
		live.Name, live.Labels, live.Annotations, live.Spec = saved.Name, saved.Labels, saved.Annotations, saved.Spec
		live.Spec.ClaimRef = reference
		return p.Workload.Create(ctx, live, finisher)
	}
	if !isRetained(o.claim, live) {
		return fmt.Errorf("its volume %s has changed since the plan", live.Name)
	}
	live.Spec.ClaimRef = reference
	return p.Workload.Update(ctx, live, finisher)
}
