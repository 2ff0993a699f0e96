// SPDX-License-Identifier: Apache-2.0

package clustertree

import (
	"fmt"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
)

func TestSetIsBlockedOnlyForTheClusterThatRefusesIt(t *testing.T) {
	set := addonsv1.ClusterResourceSet{ObjectMeta: metav1.ObjectMeta{Name: "addons"}}
	set.Spec.Resources = []addonsv1.ResourceRef{{Kind: "ConfigMap", Name: "a"}, {Kind: "ConfigMap", Name: "b"}}
	set.Status.Conditions = []metav1.Condition{
		conditions.False(addonsv1.ResourcesAppliedCondition, addonsv1.NotAppliedReason, "any"),
		outcomes.New("clusterresourceset", outcomes.Blocked, facts.Subject{Kind: "ConfigMap", Name: "a"}, addonsv1.NotAppliedReason, "any").Condition,
	}
	for notes, want := range map[string]string{
		`{}`: "", `{"addons/ConfigMap/b":{"cause":"any"}}`: "", `{"addons/ConfigMap/b":{"cause":"any","needsAction":true}}`: "Blocked ConfigMap b",
	} {
		tree, got := Tree{Cluster: &clusterv1.Cluster{}, ResourceSetBinding: &addonsv1.ClusterResourceSetBinding{}}, ""
		tree.ResourceSetBinding.Annotations = map[string]string{addonsv1.NotAppliedAnnotation: notes}
		for _, outcome := range OfResourceSet(tree.forCluster(set)).Outcomes {
			got += fmt.Sprintf("%s %s", outcome.State, outcome.Awaited)
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", notes, got, want)
		}
	}
}
