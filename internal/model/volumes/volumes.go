// SPDX-License-Identifier: Apache-2.0

// Package volumes keeps Machines with local PersistentVolumes until a user consents to their loss (docs/adr/0065-guard-of-volumes.md).
package volumes

import (
	"cmp"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Provisioner is the name of Slipway's provisioner in StorageClasses and PersistentVolumes. Its volumes hold their Machine.
const Provisioner = "slipway.dev/local-path"

// Folder has the volumes of that provisioner on a node.
const Folder = "/var/lib/slipway-volumes"

// CopyAnnotation marks a PersistentVolume that keeps the Machine of a folder while a VolumeTask needs it. Its value is the manifest of the
// claim's volume from before the task.
const CopyAnnotation = "storage.slipway.dev/copy-of"

// SwitchedAnnotation on a PersistentVolume is the time at which a move or a restore has given it its present folder.
const SwitchedAnnotation = "storage.slipway.dev/switched"

// RestoredAnnotation on a PersistentVolume is the ID of the last backup that was restored into it, and the time of that restore.
const RestoredAnnotation = "storage.slipway.dev/restored-from"

// CheckClaim is the claim of `slipway check cluster`, and starts the name of its namespace. A killed check must not hold a Machine.
const CheckClaim = "slipway-check"

// Volume is a PersistentVolume on the disk of a Node.
type Volume struct {
	Name string `json:"name"`
	// Claim is NAMESPACE/NAME, and empty without one.
	Claim string `json:"claim,omitempty"`
	// Released is true if the claim is deleted, and the reclaim policy keeps the data.
	Released bool `json:"released,omitempty"`
	// Copy is true for the old or the new folder of a claim, while a VolumeTask works on it.
	Copy     bool      `json:"copy,omitempty"`
	Switched time.Time `json:"switched,omitzero"`
	// Restored is true if the volume has got the data of a backup. Unlike Switched, RestoredAt outlasts a move.
	Restored   bool      `json:"restored,omitempty"`
	RestoredAt time.Time `json:"restoredAt,omitzero"`
	// Foreign is true for other provisioners, whose volumes only cause warnings.
	Foreign bool `json:"foreign,omitempty"`
}

func (v Volume) String() string {
	if v.Released {
		return v.Name + " (retained from " + v.Claim + ")"
	}
	return cmp.Or(v.Claim, v.Name)
}

// HostOf returns the name of the only host that can use a volume; empty if there may be several.
func HostOf(volume *corev1.PersistentVolume) string {
	affinity := volume.Spec.NodeAffinity
	if affinity == nil || affinity.Required == nil || len(affinity.Required.NodeSelectorTerms) != 1 {
		return ""
	}
	term := affinity.Required.NodeSelectorTerms[0]
	for _, rule := range slices.Concat(term.MatchExpressions, term.MatchFields) {
		// CSI drivers for local disks have labels of their own, such as topology.topolvm.io/node.
		_, label, _ := strings.Cut(rule.Key, "/")
		namesHost := rule.Key == metav1.ObjectNameField || slices.Contains([]string{"hostname", "node", "nodename"}, label)
		if namesHost && rule.Operator == corev1.NodeSelectorOpIn && len(rule.Values) == 1 {
			return rule.Values[0]
		}
	}
	return ""
}

// From describes a PersistentVolume. hasData is false if it was never used, or if its provisioner is about to delete it.
func From(object *corev1.PersistentVolume) (volume Volume, hasData bool) {
	volume = Volume{Name: object.Name, Foreign: object.Annotations["pv.kubernetes.io/provisioned-by"] != Provisioner}
	volume.Restored = object.Annotations[RestoredAnnotation] != ""
	_, at, _ := strings.Cut(object.Annotations[RestoredAnnotation], " ")
	if restored, err := time.Parse(time.RFC3339, at); err == nil {
		volume.RestoredAt = restored.UTC()
	}
	if switched, err := time.Parse(time.RFC3339, object.Annotations[SwitchedAnnotation]); err == nil {
		volume.Switched = switched.UTC()
	}
	claim := object.Spec.ClaimRef
	if claim == nil {
		return volume, !volume.Foreign // a user has removed the reference, to bind the data to another claim
	}
	if claim.Name == CheckClaim && strings.HasPrefix(claim.Namespace, CheckClaim+"-") {
		return volume, false
	}
	volume.Claim = claim.Namespace + "/" + claim.Name
	if object.Annotations[CopyAnnotation] != "" {
		volume.Copy = true
		return volume, object.Spec.PersistentVolumeReclaimPolicy != corev1.PersistentVolumeReclaimDelete
	}
	volume.Released = object.Status.Phase == corev1.VolumeReleased || object.Status.Phase == corev1.VolumeFailed
	return volume, !volume.Released || object.Spec.PersistentVolumeReclaimPolicy != corev1.PersistentVolumeReclaimDelete
}

// OnHost returns the volumes with data on a host.
func OnHost(list []corev1.PersistentVolume, host string) (found []Volume) {
	for i := range list {
		if volume, hasData := From(&list[i]); hasData && HostOf(&list[i]) == host {
			found = append(found, volume)
		}
	}
	return found
}

// FolderOf returns the path of a volume, which may be nil, on its host.
func FolderOf(volume *corev1.PersistentVolume) string {
	switch {
	case volume == nil:
	case volume.Spec.Local != nil:
		return volume.Spec.Local.Path
	case volume.Spec.HostPath != nil:
		return volume.Spec.HostPath.Path
	}
	return ""
}

// ClaimNames returns the names of the PersistentVolumeClaims that a Pod uses.
func ClaimNames(pod *corev1.Pod) (names []string) {
	for _, volume := range pod.Spec.Volumes {
		switch {
		case volume.PersistentVolumeClaim != nil:
			names = append(names, volume.PersistentVolumeClaim.ClaimName)
		case volume.Ephemeral != nil:
			names = append(names, pod.Name+"-"+volume.Name)
		}
	}
	return names
}
