// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

func TestRefusedServiceIsAFinding(t *testing.T) {
	for _, warning := range []string{"", "Service shop/git gets no address"} {
		cluster := &clusterv1.Cluster{}
		cluster.Annotations = map[string]string{addons.SelectionAnnotation: addons.LoadBalancer}
		entries := map[string]addons.Entry{addons.LoadBalancer: {State: addons.Installed, Warning: warning}}
		cluster.Annotations[addons.ReportAnnotation] = addons.Report{Request: addons.RequestOf(cluster), Addons: entries}.Encode()
		found := Findings(clustertree.Tree{Cluster: cluster}, clustertree.OfCluster(cluster))
		if slices.ContainsFunc(found, func(f Finding) bool {
			return f.Level == Warning && f.Condition.Reason == ServiceRefusedReason && f.Condition.Message == warning
		}) != (warning != "") {
			t.Errorf("with the warning %q, the findings are %v", warning, found)
		}
	}
}

func TestPodsOfANewNodeAreANormalStep(t *testing.T) {
	now, cluster := time.Now(), &clusterv1.Cluster{}
	starting := conditions.False(addons.ReadyCondition, addons.StartingReason, "")
	starting.LastTransitionTime = metav1.NewTime(now)
	cluster.Status.Conditions = []metav1.Condition{starting}
	tree := clustertree.Tree{Cluster: cluster, Now: now}
	if until := OrdinaryUntil(tree, AddonProblems(tree)[0]); !until.After(now) || until.After(now.Add(addons.QuietPeriod)) {
		t.Errorf("the start is normal for %s", until.Sub(now))
	}
}
