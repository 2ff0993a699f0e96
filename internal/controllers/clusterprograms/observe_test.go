// SPDX-License-Identifier: Apache-2.0

package clusterprograms

import (
	"context"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
)

func TestHeldPatchNeedsTheImageThatTheGroupWouldGet(t *testing.T) {
	group := &controlplanev1.KubeadmControlPlane{}
	group.Spec.Version = "v1.36.3"
	group.Status.UpToDateReplicas, group.Status.ReadyReplicas = new(int32(1)), new(int32(1))
	demands := groupDemands(group, []string{"v1.36.8"})
	if len(demands) != 1 || demands[0].version != "v1.36.8" {
		t.Fatalf("got %+v, want only the patch", demands)
	}
	// The default image is no substitute for one of the user, so it must not be built.
	for present, want := range map[string]string{"": "", "slipway/node:v1.36.3": "slipway/node:v1.36.8", "example.com/node:v1.36.3": "example.com/node:v1.36.8"} {
		if got := demands[0].image(present); got != want {
			t.Errorf("%q becomes %q, want %q", present, got, want)
		}
	}
}

// oneCluster has only this object, so any other read panics.
type oneCluster struct {
	engine.Reader
	cluster *clusterv1.Cluster
}

func (oneCluster) Now() time.Time { return time.Time{} }

func (r oneCluster) Get(_ context.Context, _ client.ObjectKey, into client.Object, _ ...client.GetOption) error {
	r.cluster.DeepCopyInto(into.(*clusterv1.Cluster))
	return nil
}

func TestDisabledBuildsWithdrawTheirFailure(t *testing.T) {
	cluster := &clusterv1.Cluster{}
	cluster.Status.Conditions = []metav1.Condition{conditions.False(configv1.ProgramsAvailableCondition, configv1.BuildFailedReason, "no route")}
	s, err := Controller(nil, false).Observe(t.Context(), oneCluster{cluster: cluster}, engine.Key{})
	if err != nil || s.Cluster == nil {
		t.Fatalf("the Cluster gets no plan: %v", err)
	}
	if planned := Plan(s); planned.Outcome.Kind != plan.Converged || len(planned.Status.Conditions) > 0 {
		t.Errorf("got %+v", planned)
	}
}
