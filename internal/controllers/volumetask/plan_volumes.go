// SPDX-License-Identifier: Apache-2.0

package volumetask

import (
	"cmp"
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/losses"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// side is one of the two folders of a volume. While a task runs, each has a keeper: a PersistentVolume without a claim, for which the guard
// of volumes holds its Machine.
type side string

const (
	oldCopy side = "old"
	newCopy side = "new"
	// selectedNode is the Node on which the provisioner removes a folder.
	selectedNode = "local.path.provisioner/selected-node"
)

func (of side) other() side {
	if of == newCopy {
		return oldCopy
	}
	return newCopy
}

func (s *state) place(of side) volumetasks.Place {
	if of == newCopy {
		return s.record.Target
	}
	return s.record.Source
}

func (s *state) describe(volume *corev1.PersistentVolume) (v volumetasks.Volume) {
	v.Old.Spec = *volume.Spec.DeepCopy()
	v.Old.ObjectMeta = metav1.ObjectMeta{Name: volume.Name, UID: volume.UID, Labels: volume.Labels, Annotations: volume.Annotations}
	if s.switches() {
		claim := volume.Spec.ClaimRef
		v.Folder = fmt.Sprintf("%s/pvc-%s-%d_%s_%.100s", volumes.Folder, s.id, len(s.record.Volumes), claim.Namespace, claim.Name)
	}
	return v
}

// firstVolume is for a claim that has none, or does not exist.
func (s *state) firstVolume(name string, claim *corev1.PersistentVolumeClaim) volumetasks.Volume {
	suffix := ""
	if name != s.spec.Claim {
		suffix = fmt.Sprint("-", len(s.record.Volumes))
	}
	volume := &corev1.PersistentVolume{
		ObjectMeta: metav1.ObjectMeta{
			Name: "pvc-" + string(lifecycle.FirstUID(s.Task)) + suffix, Annotations: map[string]string{"pv.kubernetes.io/provisioned-by": volumes.Provisioner},
		},
		Spec: corev1.PersistentVolumeSpec{
			ClaimRef: &corev1.ObjectReference{APIVersion: "v1", Kind: claimKind.Kind, Namespace: path.Dir(name), Name: path.Base(name)},

			PersistentVolumeReclaimPolicy: corev1.PersistentVolumeReclaimDelete,
		},
	}
	if claim != nil {
		spec := &volume.Spec
		spec.ClaimRef.UID = claim.UID
		spec.StorageClassName = ptr.Deref(claim.Spec.StorageClassName, "")
		spec.Capacity, spec.AccessModes = claim.Spec.Resources.Requests, claim.Spec.AccessModes
		volume.Name = cmp.Or(claim.Spec.VolumeName, volume.Name) // a Lost claim waits for this name
	}
	return s.describe(volume)
}

// manifest returns the volume of a claim on one side; nil if it has no folder there.
func (s *state) manifest(v volumetasks.Volume, of side) *corev1.PersistentVolume {
	if of == oldCopy && v.Old.UID == "" || of == newCopy && v.Folder == "" {
		return nil
	}
	volume := v.Old.DeepCopy()
	volume.APIVersion = "v1"
	volume.Kind = volumeKind.Kind
	volume.UID = ""
	if of == newCopy {
		metav1.SetMetaDataAnnotation(&volume.ObjectMeta, selectedNode, s.record.Target.Node)
		metav1.SetMetaDataAnnotation(&volume.ObjectMeta, volumes.SwitchedAnnotation, s.record.Since.Format(time.RFC3339))
		if s.isRestore() {
			metav1.SetMetaDataAnnotation(&volume.ObjectMeta, volumes.RestoredAnnotation, cmp.Or(v.From, s.record.From.ID)+" "+s.record.Since.Format(time.RFC3339))
		}
		setFolder(volume, v.Folder)
		volume.Spec.NodeAffinity = &corev1.VolumeNodeAffinity{Required: &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{{
			MatchExpressions: []corev1.NodeSelectorRequirement{{Key: corev1.LabelHostname, Operator: corev1.NodeSelectorOpIn, Values: []string{s.record.Target.Host}}},
		}}}}
	}
	return volume
}

func setFolder(volume *corev1.PersistentVolume, folder string) {
	if volume.Spec.HostPath != nil {
		volume.Spec.HostPath.Path = folder
	} else {
		volume.Spec.Local = &corev1.LocalVolumeSource{Path: folder}
	}
}

func (s *state) keeperName(v volumetasks.Volume, of side) string {
	return fmt.Sprintf("%s-%s-%s", v.Old.Name, of, s.id)
}

// keeper returns nil if it is missing, or left to the provisioner.
func (s *state) keeper(v volumetasks.Volume, of side) *corev1.PersistentVolume {
	found := named(s.live.Volumes, s.keeperName(v, of))
	if found == nil || found.Spec.PersistentVolumeReclaimPolicy != corev1.PersistentVolumeReclaimRetain {
		return nil
	}
	return found
}

// keepCopies also proves, before anything stops, that the cluster accepts such volumes.
func (s *state) keepCopies() *plan.Decision {
	var actions []plan.Action
	for _, v := range s.record.Volumes {
		for _, of := range []side{oldCopy, newCopy} {
			keeper := s.manifest(v, of)
			if keeper == nil || !s.stopsPods() || named(s.live.Volumes, s.keeperName(v, of)) != nil {
				continue
			}
			original, _ := json.Marshal(s.manifest(v, oldCopy)) // it was JSON before
			metav1.SetMetaDataAnnotation(&keeper.ObjectMeta, volumes.CopyAnnotation, string(original))
			keeper.Name = s.keeperName(v, of)
			keeper.Labels = nil
			keeper.Spec.PersistentVolumeReclaimPolicy = corev1.PersistentVolumeReclaimRetain
			keeper.Spec.ClaimRef.UID = types.UID(s.id) // no claim has it, so Kubernetes binds none
			actions = append(actions, plan.Create{Object: plan.Intent(volumeKind, keeper), Cluster: s.clusterKey(), Reason: "it holds the Machine of a copy"})
		}
	}
	return s.act("", actions...)
}

// detach deletes a volume, which may be nil, and leaves its folder: the provisioner removes only released volumes with the policy Delete.
func (s *state) detach(volume *corev1.PersistentVolume, reason string) []plan.Action {
	switch {
	case volume == nil:
		return nil
	case volume.DeletionTimestamp == nil:
		return []plan.Action{plan.Delete{Ref: s.ref(volumeKind, volume), Takes: plan.Nothing, Reason: reason}}
	}
	return []plan.Action{s.patch(volume, plan.PatchOperation{Op: "add", Path: "/metadata/finalizers", Value: []any{}}, reason)}
}

func (s *state) patch(volume *corev1.PersistentVolume, change plan.PatchOperation, reason string) plan.Patch {
	return plan.Patch{Ref: s.ref(volumeKind, volume), Reason: reason, Operations: []plan.PatchOperation{
		{Op: "test", Path: "/metadata/uid", Value: string(volume.UID)}, change,
	}}
}

// detachAll returns nil when no claim has a volume.
func (s *state) detachAll(reason string) *plan.Decision {
	var actions []plan.Action
	for _, v := range s.record.Volumes {
		actions = append(actions, s.detach(s.liveVolume(v), reason)...)
	}
	return s.act("", actions...)
}

// strangeVolume returns the name of a PersistentVolume that the record has no right to; empty if there is none.
func (s *state) strangeVolume() string {
	for _, v := range s.record.Volumes {
		if live := s.liveVolume(v); live != nil {
			if described, _ := volumes.From(live); described.Foreign && (live.UID == v.Old.UID || volumes.FolderOf(live) == v.Folder) {
				return live.Name
			}
		}
	}
	return ""
}

// has reports whether a side has a folder of any claim, and keeps whether one of them still has its keeper.
func (s *state) has(of side) bool {
	return slices.ContainsFunc(s.record.Volumes, func(v volumetasks.Volume) bool { return s.manifest(v, of) != nil })
}

func (s *state) keeps(of side) bool {
	return slices.ContainsFunc(s.record.Volumes, func(v volumetasks.Volume) bool { return s.keeper(v, of) != nil })
}

// attach returns nil when the claims have their volumes on one side.
func (s *state) attach(on side) *plan.Decision {
	const reason = "the Pods of its claim may start again"
	var actions []plan.Action
	for _, v := range s.record.Volumes {
		switch live, wanted := s.liveVolume(v), s.manifest(v, on); {
		case wanted == nil, live == nil && s.liveClaim(v) == nil: // the keepers of a deleted claim stay
		case live == nil:
			actions = append(actions, plan.Create{Object: plan.Intent(volumeKind, wanted), Cluster: s.clusterKey(), Reason: reason})
		case volumes.FolderOf(live) != volumes.FolderOf(wanted):
			return s.wait("PersistentVolume %s has another folder than expected, as after a restore of etcd", live.Name)
		case live.DeletionTimestamp != nil:
			actions = append(actions, s.detach(live, reason)...)
		}
	}
	return s.act("", actions...)
}

// removeCopies leaves the folders on a failed machine to the provisioner, which tries until the Node returns or is gone.
func (s *state) removeCopies(of side) *plan.Decision {
	loss, verb := plan.Nothing, map[side]volumetasks.Verb{oldCopy: volumetasks.RemoveOld, newCopy: volumetasks.RemoveNew}[of]
	var drop, handOver []plan.Action
	for _, v := range s.record.Volumes {
		if keeper := s.keeper(v, of); keeper != nil {
			patch := s.patch(keeper, plan.PatchOperation{Op: "add", Path: "/spec/persistentVolumeReclaimPolicy", Value: "Delete"}, "its machine does not answer")
			patch.Takes = losses.OfCopy(volumes.FolderOf(keeper), s.liveVolume(v))
			if !losses.Allowed(patch.Takes) {
				loss = patch.Takes
			}
			drop = append(drop, s.detach(keeper, "its folder is removed")...)
			handOver = append(handOver, patch)
		}
	}
	if len(drop) > 0 && s.record.Switched && s.Job.Verb != verb {
		if unconfirmed := s.confirm(of.other()); unconfirmed != nil && s.confirmationFailed(unconfirmed) && s.age() > startTimeout {
			return s.keepBoth(fmt.Sprintf("the %s copy, which the claim uses, is not available: %s", of.other(), s.Job.Err))
		} else if unconfirmed != nil {
			return unconfirmed
		}
	}
	if len(drop) == 0 || !s.isReady(s.place(of).Node) {
		return s.act("", handOver...)
	}
	if running := s.await(volumetasks.Run{Verb: verb}, loss, fmt.Sprintf("removing the %s copy from %s", of, s.place(of).Machine)); running != nil {
		return running
	}
	if s.Job.Err != "" {
		return s.act("", handOver...)
	}
	return s.act("", drop...)
}

// dropKeepers deletes the keepers of folders that are in use. Others become ordinary retained volumes, which wait for a user.
func (s *state) dropKeepers() *plan.Decision {
	var actions []plan.Action
	for _, v := range s.record.Volumes {
		for _, of := range []side{oldCopy, newCopy} {
			switch keeper := s.keeper(v, of); {
			case keeper == nil:
			case volumes.FolderOf(keeper) == volumes.FolderOf(s.liveVolume(v)), !s.mayBeDetached() && s.liveClaim(v) == nil:
				actions = append(actions, s.detach(keeper, "the claim's own volume has its folder")...)
			case keeper.Annotations[volumes.CopyAnnotation] != "":
				actions = append(actions, s.patch(keeper, plan.PatchOperation{Op: "remove", Path: inplace.AnnotationPath(volumes.CopyAnnotation)}, "its task ends"))
			}
		}
	}
	return s.act("", actions...)
}

const retained = "; the unused copy stays as a retained volume, which slipway volume list shows"

func (s *state) keepBoth(cause string) *plan.Decision {
	s.record.Problem = cause + retained
	return s.end(volumetasks.Failed)
}
