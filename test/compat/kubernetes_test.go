// SPDX-License-Identifier: Apache-2.0

package compat

import (
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	apischema "k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/model/volumes"
)

// The claim of the application.
const claimNamespace, claimName, claimClass = "shop", "data", "slipway-local"

var (
	claimSize  = corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("2Gi")}
	claimModes = []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce}

	volumeKind = apischema.GroupKind{Kind: "PersistentVolume"}
	claimKind  = apischema.GroupKind{Kind: "PersistentVolumeClaim"}
	podKind    = apischema.GroupKind{Kind: "Pod"}
)

// runKubernetes does one step of each part of a workload cluster that a VolumeTask depends on.
func (b *volumeBench) runKubernetes() {
	for _, object := range slices.Clone(b.workload.All(volumeKind)) {
		b.syncVolume(object)
	}
	for _, object := range slices.Clone(b.workload.All(claimKind)) {
		claim, phase := typed[corev1.PersistentVolumeClaim](object), corev1.ClaimLost
		if b.volumeOf(claim) != nil {
			phase = corev1.ClaimBound
		} else if claim.Status.Phase == "" || claim.Status.Phase == corev1.ClaimPending {
			phase = corev1.ClaimPending
		}
		b.set(object, string(phase), "status", "phase")
	}
	wanted := b.disks.Replicated
	for _, object := range slices.Clone(b.workload.All(podKind)) {
		if object.GetNamespace() == claimNamespace {
			wanted = wanted && object.GetDeletionTimestamp() != nil
			b.syncPod(object)
		} else if typed[corev1.Pod](object).Status.StartTime == nil {
			b.set(object, b.now.UTC().Format(time.RFC3339), "status", "startTime")
		}
	}
	if wanted {
		b.createPod(fmt.Sprint("db-", b.now.Unix()), metav1.OwnerReference{APIVersion: "apps/v1", Kind: "ReplicaSet", Name: "db", UID: "db", Controller: new(true)})
	}
}

// set returns the new state of an object of the workload cluster.
func (b *volumeBench) set(object *unstructured.Unstructured, value any, path ...string) *unstructured.Unstructured {
	if old, _, _ := unstructured.NestedFieldNoCopy(object.Object, path...); asJSON(old) == asJSON(value) {
		return object
	}
	changed := object.DeepCopy()
	must(b.T, unstructured.SetNestedField(changed.Object, value, path...))
	subresource := map[bool]string{true: "status"}[path[0] == "status"]
	return b.workload.MustModify(object, subresource, func(content map[string]any) { content[path[0]] = changed.Object[path[0]] })
}

// volumeOf returns nil unless a volume is bound to the claim.
func (b *volumeBench) volumeOf(claim *corev1.PersistentVolumeClaim) *corev1.PersistentVolume {
	if object := b.workload.Find(volumeKind, client.ObjectKey{Name: claim.Spec.VolumeName}); object != nil {
		if volume := typed[corev1.PersistentVolume](object); volume.Spec.ClaimRef != nil && volume.Spec.ClaimRef.UID == claim.UID {
			return volume
		}
	}
	return nil
}

// syncVolume is the binder, the protection of bound volumes, and the provisioner.
func (b *volumeBench) syncVolume(object *unstructured.Unstructured) {
	volume, phase := typed[corev1.PersistentVolume](object), corev1.VolumeAvailable
	if ref := volume.Spec.ClaimRef; ref != nil {
		switch claim := b.workload.Find(claimKind, client.ObjectKey{Namespace: ref.Namespace, Name: ref.Name}); {
		case claim != nil && (ref.UID == "" || ref.UID == claim.GetUID()) && typed[corev1.PersistentVolumeClaim](claim).Spec.VolumeName == volume.Name:
			object, phase = b.set(object, string(claim.GetUID()), "spec", "claimRef", "uid"), corev1.VolumeBound
		case ref.UID != "":
			phase = corev1.VolumeReleased
		}
	}
	switch object = b.set(object, string(phase), "status", "phase"); {
	case phase == corev1.VolumeReleased && volume.Spec.PersistentVolumeReclaimPolicy == corev1.PersistentVolumeReclaimDelete:
		delete(b.disks.Folders, placeOf(volume))
		b.workload.Remove(object)
	case volume.DeletionTimestamp == nil:
		b.set(object, []any{"kubernetes.io/pv-protection"}, "metadata", "finalizers")
	case phase != corev1.VolumeBound:
		b.workload.Remove(object)
	}
}

// syncPod is the scheduler, the kubelet and the application. A finalizer takes the place of the grace period, in which a Pod still writes.
func (b *volumeBench) syncPod(object *unstructured.Unstructured) {
	pod := typed[corev1.Pod](object)
	var volume *corev1.PersistentVolume
	if claim := b.workload.Find(claimKind, client.ObjectKey{Namespace: pod.Namespace, Name: volumes.ClaimNames(pod)[0]}); claim != nil {
		if bound := typed[corev1.PersistentVolumeClaim](claim); bound.Status.Phase == corev1.ClaimBound {
			volume = b.volumeOf(bound)
		}
	}
	place, running := b.disks.Mounts[pod.Name]
	if running {
		b.writeRow(place)
	}
	switch {
	case pod.DeletionTimestamp != nil:
		delete(b.disks.Mounts, pod.Name)
		b.workload.Remove(object)
	case running, volume == nil:
	case pod.Spec.NodeName == "" && b.repels(volumes.HostOf(volume)):
	case pod.Spec.NodeName == "":
		b.set(object, volumes.HostOf(volume), "spec", "nodeName")
	case pod.Spec.NodeName == volumes.HostOf(volume) && b.disks.Folders[placeOf(volume)].Complete:
		object = b.set(object, []any{"example.com/kubelet"}, "metadata", "finalizers")
		b.disks.Mounts[pod.Name] = placeOf(volume)
		b.set(object, map[string]any{"phase": "Running", "conditions": []any{map[string]any{"type": "Ready", "status": "True"}}}, "status")
	}
}

// repels reports whether a Pod on a Node has an anti-affinity to the namespace of the claim.
func (b *volumeBench) repels(node string) bool {
	return slices.ContainsFunc(b.workload.All(podKind), func(object *unstructured.Unstructured) bool {
		spec := typed[corev1.Pod](object).Spec
		return spec.NodeName == node && spec.Affinity != nil &&
			slices.Contains(spec.Affinity.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution[0].Namespaces, claimNamespace)
	})
}

func (b *volumeBench) writeRow(place string) {
	if len(b.disks.Mounts) > 1 {
		b.problems = append(b.problems, "two Pods write")
	}
	if !b.disks.isWhole(place) {
		b.problems = append(b.problems, "a Pod runs on a folder with missing rows")
		return
	}
	data := b.disks.Folders[place]
	data.Rows++
	b.disks.Folders[place], b.disks.Rows[data.Origin] = data, data.Rows
}

func (b *volumeBench) createPod(name string, owners ...metav1.OwnerReference) {
	source := corev1.VolumeSource{PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: claimName}}
	must(b.T, b.workload.Create(b.Context(), &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: claimNamespace, Name: name, OwnerReferences: owners},
		Spec:       corev1.PodSpec{Containers: []corev1.Container{{Name: "db", Image: "db"}}, Volumes: []corev1.Volume{{Name: "data", VolumeSource: source}}},
	}))
}
