// SPDX-License-Identifier: Apache-2.0

package volumetasks

import (
	"cmp"
	"encoding/json"
	"maps"
	"path"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
)

// DescriptionsFolder is below the folder of a cluster in a store.
const DescriptionsFolder = "volume-backups"

// Backup describes a verified snapshot of restic. The store has it as JSON beside the repository, so a list needs neither a key nor a machine.
type Backup struct {
	ID          string                `json:"id"`
	Claim       string                `json:"claim"`
	Time        time.Time             `json:"time"`
	Consistency storagev1.Consistency `json:"consistency"`
	Bytes       int64                 `json:"bytes"`
	// Files is nil in the descriptions of earlier versions. Bytes counts folders too.
	Files *int64 `json:"files,omitempty"`
	// Volume distinguishes claims that have had the same name. The other fields are for a new claim.
	Volume       string                              `json:"volume"`
	StorageClass string                              `json:"storageClass"`
	Capacity     corev1.ResourceList                 `json:"capacity"`
	AccessModes  []corev1.PersistentVolumeAccessMode `json:"accessModes"`
	Metadata
	// Repaired is true if restic has rewritten the snapshot, which may then lack files.
	Repaired bool `json:"repaired,omitempty"`
	// With names the claims that were saved together with this one. The descriptions of earlier versions lack it; see FillWith.
	With []string `json:"with,omitempty"`
	// Provisional is true if this claim, or one that was saved with it, had a new or emptied volume that a user had neither restored nor accepted.
	// Intended is true if a user had done so for this volume. Earlier versions set neither.
	Provisional bool `json:"provisional,omitempty"`
	Intended    bool `json:"intended,omitempty"`
	// Emptied is true if this backup, or one since the last good one, has found the volume without its files. MayBeEmpty is true once a user
	// has accepted that for this volume.
	Emptied    bool `json:"emptied,omitempty"`
	MayBeEmpty bool `json:"mayBeEmpty,omitempty"`
	// Replaced is true for the data that a restore has replaced. Only its ID selects it. It is provisional too, so that earlier versions
	// pass it over, and so that it proves nothing about its volume.
	Replaced bool `json:"replaced,omitempty"`
}

// WithoutReplaced returns the backups from which a restore may choose by itself.
func WithoutReplaced(list []Backup) []Backup {
	return slices.DeleteFunc(slices.Clone(list), func(b Backup) bool { return b.Replaced })
}

// Metadata has the labels and annotations that users and their tools have given a claim.
type Metadata struct {
	Labels      map[string]string `json:"labels,omitempty"`
	Annotations map[string]string `json:"annotations,omitempty"`
	// Ephemeral is true if the claim ends with its Pod.
	Ephemeral bool `json:"ephemeral,omitempty"`
}

// maxMetadata leaves room in a record for many claims.
const maxMetadata = 16 << 10

// MetadataOf leaves out the keys that describe the present binding, and then the longest annotations until the rest fits.
func MetadataOf(claim *corev1.PersistentVolumeClaim) Metadata {
	m := Metadata{Labels: maps.Clone(claim.Labels), Annotations: maps.Clone(claim.Annotations)}
	maps.DeleteFunc(m.Annotations, func(key, _ string) bool {
		return slices.Contains([]string{"pv.kubernetes.io", "volume.kubernetes.io", "volume.beta.kubernetes.io", storagev1.GroupVersion.Group}, path.Dir(key))
	})
	longestLast := slices.SortedFunc(maps.Keys(m.Annotations), func(a, b string) int {
		return cmp.Or(cmp.Compare(len(m.Annotations[a]), len(m.Annotations[b])), cmp.Compare(a, b))
	})
	size := sizeOf(m.Labels)
	if size > maxMetadata {
		return Metadata{}
	}
	for _, key := range longestLast {
		size += sizeOf(map[string]string{key: m.Annotations[key]})
		if size > maxMetadata {
			delete(m.Annotations, key)
		}
	}
	return m
}

func sizeOf(entries map[string]string) int {
	text, _ := json.Marshal(entries) // strings never fail
	return len(text)
}

// Together reports whether one task has saved two backups. It gives them one time, to the millisecond.
func Together(a, b Backup) bool {
	return a.Time.Equal(b.Time) && path.Dir(a.Claim) == path.Dir(b.Claim) && a.Consistency == b.Consistency &&
		(a.Claim == b.Claim || a.Consistency != storagev1.ConsistencyNone)
}

// FillWith completes With in the backups of a cluster.
func FillWith(list []Backup) {
	byTime := map[int64][]Backup{}
	for _, b := range list {
		byTime[b.Time.UnixNano()] = append(byTime[b.Time.UnixNano()], b)
	}
	for i, b := range list {
		with := slices.Clone(b.With)
		for _, other := range byTime[b.Time.UnixNano()] {
			if other.Claim != b.Claim && Together(b, other) {
				with = append(with, other.Claim)
			}
		}
		slices.Sort(with)
		list[i].With = slices.Compact(with)
	}
}

// BackupOf describes the backup of a volume in a task.
func BackupOf(record Record, volume Volume) Backup {
	var with []string
	for _, other := range record.Volumes {
		if other.Claim() != volume.Claim() {
			with = append(with, other.Claim())
		}
	}
	spec := volume.Old.Spec
	return Backup{
		ID: volume.Backup, Claim: volume.Claim(), Time: record.Saved, Consistency: record.Consistency, Bytes: volume.Bytes, Files: volume.Files, With: with,
		Volume: volume.Old.Name, StorageClass: spec.StorageClassName, Capacity: spec.Capacity, AccessModes: spec.AccessModes, Metadata: volume.Metadata,
	}
}

// Expired returns the IDs to remove from a list that is newest first. The rule is that of etcd's snapshots, so an empty successor of a volume
// displaces none of its backups. A provisional backup displaces only provisional ones, so the last good group stays whole.
// Replaced data may be damaged, or the only copy of its rows. So it displaces nothing, and stays for the days of the retention.
func Expired(list []Backup, verified Backup, retention etcdv1.Retention) []string {
	asSnapshot := func(b Backup) snapshots.Info {
		return snapshots.Info{Name: b.ID, Time: b.Time, ClusterUID: types.UID(b.Volume)}
	}
	var all []snapshots.Info
	var replaced []string
	for _, backup := range list {
		switch {
		case backup.Replaced && backup.Volume == verified.Volume && verified.Time.After(backup.Time.AddDate(0, 0, max(int(retention.Daily), 1))):
			replaced = append(replaced, backup.ID)
		case backup.Replaced:
		case backup.Provisional || !verified.Provisional:
			all = append(all, asSnapshot(backup))
		}
	}
	return append(snapshots.Expired(all, asSnapshot(verified), retention), replaced...)
}
