// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"errors"
	"testing"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
)

var podKind = corev1.SchemeGroupVersion.WithKind("Pod")

func evictWeb(seconds *int64) plan.Evict {
	return plan.Evict{
		Ref:                plan.Ref{GroupVersionKind: podKind, Namespace: "shop", Name: "web", UID: "web-uid", Cluster: types.NamespacedName{Namespace: "default", Name: "demo"}},
		GracePeriodSeconds: seconds, Reason: "the Node is being drained",
	}
}

// evictionClient records evictions and answers them with an error.
func evictionClient(answer error, requested *[]*policyv1.Eviction) client.Client {
	return fake.NewClientBuilder().WithScheme(testScheme()).WithInterceptorFuncs(interceptor.Funcs{
		SubResourceCreate: func(_ context.Context, _ client.Client, subresource string, object, body client.Object, _ ...client.SubResourceCreateOption) error {
			eviction, ok := body.(*policyv1.Eviction)
			if _, isPod := object.(*corev1.Pod); !ok || !isPod || subresource != "eviction" {
				return errors.New("the request is not an eviction of a Pod")
			}
			*requested = append(*requested, eviction)
			return answer
		},
	}).Build()
}

func TestEvictHasUIDAndGracePeriod(t *testing.T) {
	for name, seconds := range map[string]*int64{"default grace period": nil, "one second": new(int64(1))} {
		t.Run(name, func(t *testing.T) {
			var requested []*policyv1.Eviction
			result, err := request(t.Context(), evictionClient(nil, &requested), evictWeb(seconds), client.FieldOwner("x"))
			if err != nil || result != nil || len(requested) != 1 {
				t.Fatalf("%d evictions, pending write %v, error %v; want one eviction only", len(requested), result, err)
			}
			sent := requested[0]
			if sent.Namespace != "shop" || sent.Name != "web" || *sent.DeleteOptions.Preconditions.UID != "web-uid" {
				t.Errorf("the eviction is %+v", sent)
			}
			if got := sent.DeleteOptions.GracePeriodSeconds; (got == nil) != (seconds == nil) || got != nil && *got != *seconds {
				t.Errorf("the grace period is %v", got)
			}
		})
	}
}

// The next plan sees these situations in the cluster, so they are no failures.
func TestEvictionErrors(t *testing.T) {
	pods := schema.GroupResource{Resource: "pods"}
	terminating := apierrors.NewForbidden(pods, "web", errors.New("namespace shop is being terminated"))
	terminating.ErrStatus.Details.Causes = []metav1.StatusCause{{Type: corev1.NamespaceTerminatingCause}}
	for name, test := range map[string]struct {
		answer error
		fails  bool
	}{
		"disruption budget":                 {apierrors.NewTooManyRequests("Cannot evict pod as it would violate the pod's disruption budget.", 0), false},
		"other Pod with the same name":      {apierrors.NewConflict(pods, "web", errors.New("the UID in the precondition differs")), false},
		"gone":                              {apierrors.NewNotFound(pods, "web"), false},
		"terminating namespace":             {terminating, false},
		"missing permission":                {apierrors.NewForbidden(pods, "web", errors.New("forbidden")), true},
		"server error, such as two budgets": {apierrors.NewInternalError(errors.New("more than one PodDisruptionBudget")), true},
	} {
		t.Run(name, func(t *testing.T) {
			var requested []*policyv1.Eviction
			if _, err := request(t.Context(), evictionClient(test.answer, &requested), evictWeb(nil), client.FieldOwner("x")); (err != nil) != test.fails {
				t.Errorf("unexpected error %v", err)
			}
		})
	}
}

type evictionWorkloads struct {
	Workloads
	cluster client.Client
}

func (e evictionWorkloads) Writer(context.Context, Key) (client.Client, error) { return e.cluster, nil }

// A refused eviction neither stops the plan nor counts as a failure, but slows down the next attempts.
func TestRefusedEvictions(t *testing.T) {
	var requested []*policyv1.Eviction
	refuses := apierrors.NewTooManyRequests("budget", 0)
	decide := func(snapshot) plan.Plan[clusterv1.MachineStatus] {
		second := evictWeb(nil)
		second.Ref.Name, second.Ref.UID = "web-2", "web-2-uid"
		return plan.New(plan.Act("DrainingNode", "", evictWeb(nil), second), clusterv1.MachineStatus{})
	}
	options := Options{Workloads: evictionWorkloads{cluster: evictionClient(refuses, &requested)}}
	env := newTestEnv(t, options, []Output{WritesWorkload(podKind, "evict")}, decide, testMachine())
	first, _ := env.reconcile()
	if len(requested) != 2 || env.reconciler.state(subjectKey).failure != nil {
		t.Errorf("%d evictions were requested, failure %v; want 2 and none", len(requested), env.reconciler.state(subjectKey).failure)
	}
	again, _ := env.reconcile()
	if again.RequeueAfter <= first.RequeueAfter {
		t.Errorf("the same evictions are repeated after %s and %s, want a growing pause", first.RequeueAfter, again.RequeueAfter)
	}

	requested = nil
	undeclared := newTestEnv(t, options, []Output{WritesWorkload(podKind, "delete"), Writes(podKind, "evict")}, decide, testMachine())
	undeclared.reconcile()
	if len(requested) != 0 {
		t.Error("an eviction without a declared output was requested")
	}
}
