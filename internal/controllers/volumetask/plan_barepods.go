// SPDX-License-Identifier: Apache-2.0

package volumetask

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	"github.com/slipway-project/slipway/internal/model/plan"
)

// keptName is a Secret, because a Pod can have passwords, and in a namespace in which the users of the claim cannot change it.
func (s *state) keptName() types.NamespacedName {
	return types.NamespacedName{Namespace: metav1.NamespaceSystem, Name: "slipway-stopped-pods-" + s.id}
}

func (s *state) keptPods() map[string][]byte { return ptr.Deref(s.live.Kept, corev1.Secret{}).Data }

// barePodWarning is empty unless the task stops a Pod whose successor it can create only after the end of that Pod.
func (s *state) barePodWarning() string {
	for _, pod := range s.returning() {
		if metav1.GetControllerOfNoCopy(pod) == nil {
			return fmt.Sprintf("if the controllers are killed while Pod %s terminates, it stays away until they return; use a StatefulSet%s", pod.Name, s.orFreeze())
		}
	}
	return ""
}

// keepBarePods saves the Pods without a controller before they stop.
func (s *state) keepBarePods() *plan.Decision {
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: s.keptName().Namespace, Name: s.keptName().Name}, Data: map[string][]byte{}}
	for _, pod := range s.users {
		if isPlaced(pod) && metav1.GetControllerOfNoCopy(pod) == nil && pod.DeletionTimestamp == nil {
			secret.Data[pod.Name], _ = json.Marshal(successorOf(pod)) // it was JSON before
		}
	}
	maps.Copy(secret.Data, s.keptPods())
	if len(secret.Data) == len(s.keptPods()) {
		return nil
	}
	return s.act("", plan.Apply{Object: plan.Intent(secretKind, secret), MayCreate: true, Cluster: s.clusterKey(),
		Reason: "no controller would start these Pods again"})
}

// startBarePods comes before the last pass too, so that the Pods wait for the end of the hold like any others.
func (s *state) startBarePods() *plan.Decision {
	if !s.hasClaims() {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(s.keptPods())) {
		next := &unstructured.Unstructured{}
		create := plan.Create{Object: next, Cluster: s.clusterKey(), Reason: "it has no controller"}
		switch pod := named(s.live.Pods, name); {
		case next.UnmarshalJSON(s.keptPods()[name]) != nil:
		case pod == nil && s.age() < startTimeout || pod == nil && !s.LastFailure.Of(create):
			return s.act("", create)
		case pod != nil && pod.DeletionTimestamp != nil:
			return s.wait("waiting for the end of Pod %s", name)
		}
	}
	return nil
}

func (s *state) forgetBarePods() *plan.Decision {
	if s.live.Kept == nil {
		return nil
	}
	for name := range s.keptPods() {
		if pod := named(s.live.Pods, name); s.hasClaims() && (pod == nil || pod.DeletionTimestamp != nil) {
			s.record.Problem = strings.TrimPrefix(fmt.Sprintf("%s; create the Pods in Secret %s again yourself", s.record.Problem, s.keptName()), "; ")
			return nil
		}
	}
	return s.act("", plan.Delete{Ref: s.ref(secretKind, s.live.Kept), Takes: plan.Nothing, Reason: "its Pods exist again", NoEvent: true})
}
