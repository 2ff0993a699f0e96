// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/clusters/upgrade"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/operations/inspection/remedy"
)

func TestWaitsAndWhyRespectAddons(t *testing.T) {
	const name = addons.ReadyCondition
	one := func(c metav1.Condition) []metav1.Condition { return []metav1.Condition{c} }
	troubled := func(trouble addons.Trouble) []metav1.Condition {
		trouble.Pod, trouble.Node, trouble.Cause = "dns", "far", "a cause"
		view := addons.View{Read: true, DNSServed: true, Addons: []addons.Addon{{Name: addons.CoreDNS, Desired: 2, Ready: 1, Trouble: trouble}}}
		all, _ := view.Conditions(addons.Circumstances{Now: time.Now()})
		return all
	}
	forEachRecordedTree(t, func(t *testing.T, recorded string, tree clustertree.Tree, _ time.Time) {
		why := func() remedy.Explanation {
			return remedy.Advisor{Tree: tree}.Explain(clustertree.OfCluster(tree.Cluster))
		}
		others, before, problems := slices.Clip(tree.Cluster.Status.Conditions), why(), len(diagnosis.Problems(tree))
		for _, c := range []struct {
			conditions []metav1.Condition
			done       bool
			advice     string
		}{
			{one(conditions.True(name, "Ready", "")), true, ""},
			{one(conditions.True(name, addons.UpgradePendingReason, "")), false, ""},
			{one(conditions.Unknown(name, addons.ForbiddenReason, "forbidden")), true, ""},
			{one(conditions.False(name, addons.StartingReason, "coredns is rolling out")), false, "get pods"},
			{troubled(addons.Trouble{NodeSilent: true}), true, "describe node far"},
			{troubled(addons.Trouble{Fault: addons.Unready}), false, "logs dns"},
			{troubled(addons.Trouble{Fault: addons.NoImage}), false, "delete pod dns"},
		} {
			tree.Cluster.Status.Conditions = append(others, c.conditions...)
			reason := c.conditions[0].Reason
			got, failing := why(), reason == addons.FailingReason
			stops := slices.ContainsFunc(creation.Problems(tree), func(p diagnosis.Problem) bool { return p.NeedsAction })
			switch {
			case len(diagnosis.Problems(tree)) != problems:
				t.Errorf("%s concerns other waits", reason)
			case recorded != "ready":
				if (!failing || before.NeedsAction) && got.RootCause != before.RootCause {
					t.Errorf("%s hides %s", got.RootCause, before.RootCause)
				}
			case diagnosis.AllDone(creation.Steps(tree)) != c.done || upgradeEnds(t, tree) != c.done || stops != failing:
				t.Errorf("%s: steps %+v, stops %t, upgraded %t", reason, creation.Steps(tree), stops, upgradeEnds(t, tree))
			case (addonsHint(*tree.Cluster) == "") != got.Ready:
				t.Errorf("%s: the list of add-ons has the hint %q", reason, addonsHint(*tree.Cluster))
			case got.Ready != (c.advice == "") || got.NeedsAction != failing || !strings.Contains(fmt.Sprint(got.Next), c.advice):
				t.Errorf("%s: %+v", reason, got)
			}
		}
	})
}

func TestWhyNamesWorkersWithoutImages(t *testing.T) {
	forEachRecordedTree(t, func(t *testing.T, recorded string, tree clustertree.Tree, _ time.Time) {
		if recorded != "ready" {
			return
		}
		worker, status := tree.Machines[len(tree.Machines)-1], tree.ControlPlane.Object["status"].(map[string]any)
		status["conditions"] = append(status["conditions"].([]any), map[string]any{
			"type": addons.UpToDateCondition, "status": "False", "reason": "AddonImagesNotDelivered", "message": "no images",
		}, map[string]any{"type": addons.UndeliveredImages.Condition(facts.Subject{Kind: "Machine", Name: worker.Name}, "").Type, "status": "True"})
		want := fmt.Sprintf("%s %s=%s", worker.Spec.InfrastructureRef.Name, addons.ImagesAnnotation, tree.ControlPlane.DesiredVersion())
		for _, start := range []clustertree.Object{clustertree.OfCluster(tree.Cluster), clustertree.Of(tree.ControlPlane)} {
			if got := (remedy.Advisor{Tree: tree}).Explain(start); !got.NeedsAction || len(got.Next) != 4 || !strings.HasSuffix(got.Next[3].Text, want) {
				t.Errorf("%s: %+v; want %s", start.Kind, got, want)
			}
		}
	})
}

// upgradeEnds reports whether an upgrade of the control plane to its present version has nothing to wait for.
func upgradeEnds(t *testing.T, tree clustertree.Tree) (done bool) {
	u := upgrade.Upgrader{Now: time.Now, Report: func(string, ...any) {}, Wait: func(_ context.Context, phase upgrade.Phase) error {
		done = diagnosis.AllDone(phase.Steps(tree))
		return nil
	}}
	stage := upgrade.Stage{Request: upgrade.Request{Version: tree.ControlPlane.DesiredVersion(), ControlPlaneOnly: true}}
	if err := u.Run(t.Context(), stage, upgrade.Plan{}, 0); err != nil {
		t.Fatal(err)
	}
	return done
}
