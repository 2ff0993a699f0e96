// SPDX-License-Identifier: Apache-2.0

package clustercheck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// checkVolume uses the default StorageClass, as an application would.
func (r *run) checkVolume(ctx context.Context) Result {
	claims, advice := r.api.CoreV1().PersistentVolumeClaims(r.namespace), "The provisioner of the default StorageClass does not work. "+r.seeWhy()
	claim := &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: corev1.PersistentVolumeClaimSpec{
		AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
		Resources:   corev1.VolumeResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("1Gi")}},
	}}
	var volumes *corev1.PersistentVolumeList
	if err := retry(ctx, func() error {
		tried, err := claims.Create(ctx, claim, metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}})
		if err != nil || tried.Spec.StorageClassName == nil {
			return cmp.Or(err, errors.New("the cluster has no default StorageClass"))
		}
		claim.Spec.StorageClassName = tried.Spec.StorageClassName
		volumes, err = r.api.CoreV1().PersistentVolumes().List(ctx, metav1.ListOptions{})
		return err
	}); err != nil {
		return failed(err, r.seeWhy())
	}
	class := *claim.Spec.StorageClassName
	for _, volume := range volumes.Items {
		if volume.Spec.StorageClassName == class && volume.Spec.ClaimRef == nil {
			message := fmt.Sprintf("a claim could get the free PersistentVolume %s, which may have data", volume.Name)
			return Result{Status: Skipped, Message: message, Advice: "Reserve that volume with spec.claimRef."}
		}
	}
	if err := create(ctx, claims.Create, claim); err != nil {
		return failed(err, advice)
	}
	source := corev1.VolumeSource{PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: name}}
	for _, pod := range []*corev1.Pod{r.newPod("writer", source, `echo "$1" >"$1"`, r.namespace), r.newPod("reader", source, `grep "$1" "$1"`, r.namespace)} {
		pod.Spec.Tolerations = []corev1.Toleration{{Key: "node-role.kubernetes.io/control-plane", Operator: corev1.TolerationOpExists}}
		if last, err := r.runPod(ctx, pod, corev1.PodSucceeded); err != nil {
			if last.Spec.NodeName == "" && last.UID != "" {
				err = errors.New("it waits for its volume or a node")
			}
			err = r.withWarning(ctx, fmt.Errorf("Pod %s with a claim of StorageClass %s: %w", last.Name, class, err), "PersistentVolumeClaim", name)
			return failed(r.withWarning(ctx, err, "Pod", last.Name), advice)
		}
	}
	return passed("one Pod reads the file of another on a volume of StorageClass %s", class)
}

// volumesRemoved returns nil when the check's claim in a namespace has no volume. It overrides the policy Retain, but only for a volume
// that was provisioned for this claim.
func (r *run) volumesRemoved(ctx context.Context, namespace string) error {
	volumes := r.api.CoreV1().PersistentVolumes()
	list, err := volumes.List(ctx, metav1.ListOptions{})
	if err != nil {
		return err
	}
	for _, volume := range list.Items {
		claim := volume.Spec.ClaimRef
		if claim == nil || claim.Namespace != namespace || claim.Name != name {
			continue
		}
		if strings.HasSuffix(volume.Name, "-"+string(claim.UID)) && volume.Spec.PersistentVolumeReclaimPolicy != corev1.PersistentVolumeReclaimDelete {
			_, err = volumes.Patch(ctx, volume.Name, types.MergePatchType, []byte(`{"spec":{"persistentVolumeReclaimPolicy":"Delete"}}`), metav1.PatchOptions{})
		}
		return cmp.Or(err, fmt.Errorf("PersistentVolume %s remains", volume.Name))
	}
	return nil
}
