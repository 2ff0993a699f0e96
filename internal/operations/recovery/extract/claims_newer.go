// SPDX-License-Identifier: Apache-2.0

package extract

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/slipway-project/slipway/internal/data/etcd/contents"
	volumemodel "github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// findNewer finds the claims of whole namespaces that the snapshot lacks. A later backup proves that a claim is newer; with only earlier
// ones, it was deleted.
func (p *Plan) findNewer(whole []*object, backups []volumetasks.Backup, facts storageFacts) {
	known := map[contents.Key]bool{}
	for _, o := range slices.Concat(p.inStage(storage), p.leftOut) {
		known[o.Key] = true
	}
	for _, b := range backups {
		namespace, name, _ := strings.Cut(b.Claim, "/")
		key := contents.Key{Resource: claims, Namespace: namespace, Name: name}
		if !b.Time.After(p.Time) || b.Ephemeral || known[key] || !slices.ContainsFunc(whole, func(o *object) bool { return o.Name == namespace }) {
			continue
		}
		o := &object{kind: corev1.SchemeGroupVersion.WithKind(claimKind), state: missing, claim: &claim{name: b.Claim, saved: &corev1.PersistentVolume{}}}
		if _, exists := facts.bound[b.Claim]; exists {
			o.state = same
		}
		o.Key, known[key], p.newer = key, true, append(p.newer, o)
	}
}

// guessVolume names the volume that a claim has got after the snapshot: that of its default backup, or else one that was retained from it.
func (c *claim) guessVolume(backups []volumetasks.Backup, facts storageFacts) {
	if c.saved.Name != "" {
		return
	}
	if b, found := volumetasks.Default(backups, c.name); found {
		c.saved.Name = b.Volume
		return
	}
	for _, name := range slices.Sorted(maps.Keys(facts.volumes)) {
		if described, _ := volumemodel.From(facts.volumes[name]); described.Released && described.Claim == c.name && facts.bound[c.name] == "" {
			c.saved.Name = name
		}
	}
}

// describeNewer drops the newer claims that have their data.
func (p *Plan) describeNewer() {
	for _, o := range p.newer {
		if c := o.claim; c.retained { // no manifest says how to create the claim
			c.action, c.shortfall = "NOT RESTORED", fmt.Errorf("%s is newer than the snapshot, and its data is on the retained volume %s; "+
				"remove that volume's claimRef, and create the claim with its volumeName", o, c.saved.Name)
		} else if c.backup != nil {
			p.notes = append(p.notes, c.name+" is newer than the snapshot, so only its data returns, and no workload that is as new")
		}
	}
	p.newer = slices.DeleteFunc(p.newer, func(o *object) bool { return o.claim.backup == nil && o.claim.shortfall == nil })
}

func (p *Plan) withNewer() []*object { return slices.Concat(p.objects, p.newer) }

// newerRestores counts the newer claims that get a backup.
func (p *Plan) newerRestores() int {
	return len(slices.DeleteFunc(slices.Clone(p.newer), func(o *object) bool { return o.claim.backup == nil }))
}
