// SPDX-License-Identifier: Apache-2.0

package volumetask

import (
	"cmp"
	"fmt"
	"math"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// waitForLock returns nil unless another task works on a claim, which may be nil.
func (s *state) waitForLock(claim *corev1.PersistentVolumeClaim) *plan.Decision {
	if claim == nil || s.Others[holderOf(claim)].Name == "" {
		return nil
	}
	return new(s.wait("waiting for VolumeTask %s, which works on the claim %s", s.Others[holderOf(claim)].Name, claim.Name).AsPlanned())
}

func holderOf(claim *corev1.PersistentVolumeClaim) string {
	id, _, _ := strings.Cut(claim.Annotations[volumetasks.LockAnnotation], " ")
	return id
}

func (s *state) mark(claim *corev1.PersistentVolumeClaim, value, reason string) *plan.Decision {
	patch := inplace.Swap(claimKind, claim, volumetasks.LockAnnotation, value, reason)
	patch.Ref = s.ref(claimKind, claim)
	return s.act("", patch)
}

// lock returns nil when the task has all its claims. A new claim names its volume from the start, so that it gets no empty one.
func (s *state) lock() *plan.Decision {
	for _, v := range s.record.Volumes {
		switch claim, spec := s.liveClaim(v), v.Old.Spec; {
		case claim == nil && s.live.Namespace == nil && cmp.Or(s.spec.Restore.FromClaim, s.spec.Claim) == s.spec.Claim: // with another name, it may be a typo
			namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: spec.ClaimRef.Namespace}}
			return s.act("", plan.Create{Cluster: s.clusterKey(), Reason: "it gets the restored claims", Object: plan.Intent(namespaceKind, namespace)})
		case claim == nil:
			return s.act("", plan.Create{Cluster: s.clusterKey(), Reason: "it gets the backup", Object: plan.Intent(claimKind, &corev1.PersistentVolumeClaim{
				ObjectMeta: metav1.ObjectMeta{Namespace: spec.ClaimRef.Namespace, Name: spec.ClaimRef.Name, Labels: v.Labels, Annotations: v.Annotations},
				Spec: corev1.PersistentVolumeClaimSpec{
					VolumeName: v.Old.Name, StorageClassName: &spec.StorageClassName, AccessModes: spec.AccessModes,
					Resources: corev1.VolumeResourceRequirements{Requests: spec.Capacity},
				},
			})})
		case holderOf(claim) != s.id:
			return cmp.Or(s.waitForLock(claim), s.mark(claim, s.id, "VolumeTask "+s.Task.Name+" works on it"))
		}
	}
	return nil
}

// awaitBinding changes the claims, because Kubernetes otherwise looks at a Lost one only every 15 seconds.
func (s *state) awaitBinding() *plan.Decision {
	for _, v := range s.record.Volumes {
		claim, value := s.liveClaim(v), fmt.Sprint(s.id, " ", s.record.Step, " ", int(math.Sqrt(max(s.age().Seconds(), 0)*4)))
		switch {
		case claim == nil || claim.Status.Phase == corev1.ClaimBound || s.liveVolume(v) == nil:
		case holderOf(claim) == s.id && claim.Annotations[volumetasks.LockAnnotation] != value && s.age() < 15*time.Second:
			return s.mark(claim, value, "it has a volume again")
		default:
			return s.wait("waiting until Kubernetes binds the claim %s", claim.Name)
		}
	}
	return nil
}

func (s *state) deleteNewClaims() *plan.Decision {
	var actions []plan.Action
	for _, v := range s.record.Volumes {
		claim := s.liveClaim(v)
		createdByTask := v.Old.Spec.ClaimRef.UID == "" && claim != nil && claim.Spec.VolumeName == v.Old.Name
		if createdByTask && claim.DeletionTimestamp == nil && s.liveVolume(v) == nil {
			actions = append(actions, plan.Delete{Ref: s.ref(claimKind, claim), Takes: plan.Nothing, Reason: "it would wait for the volume of a failed restore"})
		}
	}
	return s.act("", actions...)
}
