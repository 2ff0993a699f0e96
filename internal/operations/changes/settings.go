// SPDX-License-Identifier: Apache-2.0

package changes

import (
	"context"
	"fmt"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/settings"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// settingsGrace is the time for which a refusal must last to end a wait. It may be about objects that the same files correct.
const settingsGrace = 5 * time.Second

// settingsLag is the time in which the condition of ClusterSettings may still describe a Cluster as it was before it became ready.
const settingsLag = 2 * time.Second

// AwaitSettings returns when the written ClusterSettings have taken effect in all their Clusters. It reports each new state.
func (p *Proposal) AwaitSettings(ctx context.Context, deadline time.Time, report func(string)) error {
	for _, result := range p.results {
		if result.After.GroupVersionKind() != settings.Kind {
			continue
		}
		key := client.ObjectKeyFromObject(result.After)
		why, wellAt := shell.Command("slipway why clustersettings/%s%s", key.Name, operations.NamespaceFlag(key.Namespace)), p.planner.Now()
		late := func(pending string) error {
			return fmt.Errorf("ClusterSettings %s are not applied: %s; see: %s", key, pending, why)
		}
		reported := false
		err := operations.Wait{
			Limit: deadline.Sub(wellAt), Late: late, Advice: fmt.Sprintf("the controllers continue with ClusterSettings %s, see: %s", key, why),
			Quiet: settingsLag,
			Report: func(pending string) {
				reported = true
				report("ClusterSettings " + key.String() + ": " + pending)
			},
		}.Until(ctx, func(ctx context.Context) (string, error) {
			pending, failed := p.planner.settingsState(ctx, key)
			if !failed {
				wellAt = p.planner.Now()
			} else if p.planner.Now().Sub(wellAt) > settingsGrace {
				return "", late(pending)
			}
			return pending, nil
		})
		if err != nil {
			return err
		}
		if reported { // the last line must not be a problem that has passed
			report("ClusterSettings " + key.String() + ": applied")
		}
	}
	return nil
}

func (p Planner) settingsState(ctx context.Context, key client.ObjectKey) (pending string, failed bool) {
	object := &configv1.ClusterSettings{}
	if err := p.Client.Get(ctx, key, object); err != nil {
		return err.Error(), true
	}
	switch applied := conditions.Find(object.Status.Conditions, configv1.SettingsAppliedCondition); {
	case applied == nil || applied.ObservedGeneration != object.Generation:
		return "waiting for its controller", false
	case applied.Status == metav1.ConditionTrue || applied.Reason == configv1.NoClustersReason: // the plan has warned of that
		return "", false
	default:
		return phrase.OneLine(applied.Message), diagnosis.IsBlocked(object.Status.Conditions) || applied.Reason == clusterv1.PausedReason
	}
}

// missingSecrets names the registries' Secrets that neither exist nor are in the files. Without one, new machines do not start.
func (p Planner) missingSecrets(ctx context.Context, results []forecast.DryRunResult) (warnings []string) {
	for _, result := range results {
		name, _, _ := unstructured.NestedString(result.After.Object, "spec", "registries", "secretName")
		key := client.ObjectKey{Namespace: result.After.GetNamespace(), Name: name}
		isTheSecret := func(other forecast.DryRunResult) bool {
			return other.After.GetKind() == "Secret" && client.ObjectKeyFromObject(other.After) == key
		}
		if name == "" || result.After.GroupVersionKind() != settings.Kind || slices.ContainsFunc(results, isTheSecret) {
			continue
		}
		secret := &metav1.PartialObjectMetadata{TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "Secret"}}
		if apierrors.IsNotFound(p.Client.Get(ctx, key, secret)) {
			warnings = append(warnings, fmt.Sprintf("ClusterSettings %s/%s: the Secret %s of registries.secretName does not exist, and new machines "+
				"wait for it; create it, or correct the name", key.Namespace, result.After.GetName(), name))
		}
	}
	return warnings
}
