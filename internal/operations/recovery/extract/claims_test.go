// SPDX-License-Identifier: Apache-2.0

package extract

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/data/etcd/contents"
	volumemodel "github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	volumeops "github.com/slipway-project/slipway/internal/operations/volumes"
)

func TestSourceOfData(t *testing.T) {
	volume := func(name string, annotations map[string]string) *corev1.PersistentVolume {
		return &corev1.PersistentVolume{ObjectMeta: metav1.ObjectMeta{Name: name, Annotations: annotations}}
	}
	backup := func(volume string, hour int) volumetasks.Backup {
		return volumetasks.Backup{ID: fmt.Sprint(volume, hour), Claim: "shop/data", Volume: volume, Bytes: 1 << 20, Time: time.Unix(int64(hour)*3600, 0)}
	}
	retained := volume("saved", nil)
	retained.Spec.PersistentVolumeReclaimPolicy = corev1.PersistentVolumeReclaimRetain
	both := []volumetasks.Backup{backup("new", 3), backup("saved", 2), backup("saved", 1)}
	own, emptied := volume("saved", nil), []volumetasks.Backup{backup("saved", 3), backup("saved", 2)}
	own.Spec.ClaimRef, emptied[0].Emptied, emptied[0].Provisional = &corev1.ObjectReference{Namespace: "shop", Name: "data"}, true, true
	refilled := own.DeepCopy()
	refilled.Annotations = map[string]string{volumemodel.RestoredAnnotation: "saved2 1970-01-01T04:00:00Z"}
	for name, c := range map[string]struct {
		state     volumeops.State
		present   *corev1.PersistentVolume
		retained  *corev1.PersistentVolume
		backups   []volumetasks.Backup
		overwrite bool
		unbound   bool
		want      string
	}{
		"the backup fits the snapshot's password": {backups: both, want: "create, with backup saved2"},
		"its volume was restored before":          {backups: both[:1], want: "create, with backup new3"},
		"no backup":                               {want: "create EMPTY"},
		"pending in the snapshot":                 {unbound: true, backups: both[:1], want: "create, with backup new3"},
		"pending, and created again since": {
			unbound: true, state: volumeops.HasData, present: volume("new", nil), backups: both[1:], overwrite: true, want: "OVERWRITE its data with backup saved2",
		},
		"pending, and retained since":    {unbound: true, retained: retained, backups: both[1:], want: "with its retained volume saved"},
		"never used":                     {unbound: true},
		"pending, and in use since":      {unbound: true, state: volumeops.HasData, present: volume("new", nil), backups: both, overwrite: true},
		"an interrupted task":            {state: volumeops.NoVolume, backups: both, want: "fill with backup saved2"},
		"its own data is never replaced": {state: volumeops.HasData, present: volume("saved", nil), backups: both, overwrite: true},
		"restored data is not replaced again": {
			state: volumeops.HasData, present: volume("new", map[string]string{volumemodel.RestoredAnnotation: "a"}), backups: both, overwrite: true,
		},
		"created again, and moved": {
			state: volumeops.HasData, present: volume("new", map[string]string{volumemodel.SwitchedAnnotation: "a"}), backups: both, want: "has a new volume",
		},
		"created again beside its retained volume": {
			state: volumeops.HasData, present: volume("new", nil), retained: retained, backups: both, overwrite: true, want: "on the retained volume saved",
		},
		"emptied": {state: volumeops.HasData, present: own, backups: emptied, want: "was emptied, and lacks"},
		"emptied, with the flag": {
			state: volumeops.HasData, present: own, backups: emptied, overwrite: true, want: "OVERWRITE its data with backup saved2",
		},
		"emptied, and restored since": {state: volumeops.HasData, present: refilled, backups: emptied, overwrite: true},
		"created again":               {state: volumeops.HasData, present: volume("new", nil), backups: both, want: "--overwrite replaces its data"},
		"created again, with the flag": {
			state: volumeops.HasData, present: volume("new", nil), backups: both, overwrite: true, want: "OVERWRITE its data with backup saved2",
		},
		"created again, and only that is saved": {
			state: volumeops.HasData, present: volume("new", nil), backups: both[:1], overwrite: true, want: "its earlier data has no backup",
		},
	} {
		t.Run(name, func(t *testing.T) {
			o := &object{state: same, claim: &claim{name: "shop/data", saved: volume("saved", nil)}}
			if o.Key = (contents.Key{Resource: claims, Namespace: "shop", Name: "data"}); c.state == "" {
				o.state = missing
			}
			if c.unbound {
				o.claim.saved.Name = ""
			}
			p := &Plan{Found: &Found{}, Target: targetOf(t, nil)}
			p.Overwrite = c.overwrite
			facts := storageFacts{states: map[string]volumeops.State{"shop/data": c.state}, bound: map[string]string{"shop/data": "present"},
				volumes: map[string]*corev1.PersistentVolume{"present": c.present, "saved": c.retained}}
			maps.DeleteFunc(facts.volumes, func(_ string, v *corev1.PersistentVolume) bool { return v == nil })
			o.claim.guessVolume(c.backups, facts)
			if p.needsBackup(o, c.backups, facts) {
				p.assignBackups([]*object{o}, c.backups)
			}
			got := o.claim.action
			if o.claim.shortfall != nil {
				got = cmp.Or(got, o.claim.shortfall.Error())
			}
			if !strings.Contains(got, c.want) || c.want == "" && got != "" {
				t.Errorf("the plan says %q; want %q", got, c.want)
			}
			copies := strings.Contains(c.want, "with backup")
			if (len(p.transfers) > 0) != copies || copies && p.transfers[0].options.Overwrite != strings.HasPrefix(c.want, "OVERWRITE") {
				t.Errorf("the transfers are %+v", p.transfers)
			}
		})
	}
}

func TestClaimThatIsNewerThanTheSnapshotReturns(t *testing.T) {
	p := &Plan{Found: &Found{Snapshot: &contents.Snapshot{}}, Target: targetOf(t, nil)}
	p.Time = time.Unix(1000, 0)
	var backups []volumetasks.Backup
	for i, name := range []string{"shop/deleted", "shop/young", "shop/young", "shop/running", "other/young", "shop/scratch", "shop/again", "shop/kept"} {
		b := volumetasks.Backup{ID: fmt.Sprint("b", i), Claim: name, Volume: path.Base(name), Time: time.Unix(int64(1+i)*900, 0)}
		b.Ephemeral = name == "shop/scratch"
		backups = slices.Insert(backups, 0, b)
	}
	namespace := &object{}
	facts := storageFacts{bound: map[string]string{"shop/running": "running", "shop/again": "new"}, volumes: map[string]*corev1.PersistentVolume{}}
	namespace.Name = "shop"
	for _, name := range []string{"running", "new", "kept"} {
		facts.volumes[name] = &corev1.PersistentVolume{ObjectMeta: metav1.ObjectMeta{Name: name}}
	}
	facts.volumes["kept"].Spec.PersistentVolumeReclaimPolicy = corev1.PersistentVolumeReclaimRetain
	facts.states = map[string]volumeops.State{"shop/running": volumeops.HasData, "shop/again": volumeops.HasData}
	p.findNewer([]*object{namespace}, backups, facts)
	p.assignBackups(p.findLacking(backups, facts), backups)
	p.describeNewer()
	expectParts(t, printed(p), "shop/persistentvolumeclaim/young | missing | create, with backup b2", "shop/young is newer than the snapshot")
	expectParts(t, errors.Join(p.Shortfalls()...), "again has a new volume", "on the retained volume kept")
	if !p.HasWork() || len(p.Rows()) != 4 || len(p.transfers) != 1 || len(p.transfers[0].groups) != 1 || p.transfers[0].options.Overwrite {
		t.Errorf("the plan is\n%s\nwith the transfers %+v", printed(p), p.transfers)
	}
}
