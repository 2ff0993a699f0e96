// SPDX-License-Identifier: Apache-2.0

package adoption

import (
	"context"
	"errors"
	"fmt"
	"slices"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/settings"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

// Err returns an error if the report has obstacles.
func (r *Report) Err() error {
	if len(r.Obstacles) == 0 {
		return nil
	}
	if r.record != nil && r.record.phase != "" && r.record.phase != phaseAdopted {
		return fmt.Errorf("an interrupted switch cannot continue because of %s, and may have stopped all controllers; return with: slipway adopt --undo",
			phrase.Plural(len(r.Obstacles), "obstacle"))
	}
	return fmt.Errorf("Slipway cannot take over this management cluster, because of %s; nothing was changed", phrase.Plural(len(r.Obstacles), "obstacle"))
}

// Adopt makes the switch that Inspect has reported on.
func Adopt(ctx context.Context, o Options, report *Report) error {
	if err := report.Err(); err != nil {
		return err
	}
	if err := o.runSteps(ctx, report.record, step{"Recording the installation of Cluster API", o.begin}); err != nil {
		return err
	}
	steps := []step{{"Stopping Cluster API's managers", o.stopManagers}, {"Replacing their CRDs and webhooks", o.replaceAPI}}
	if len(o.Controllers) > 0 {
		steps = append(steps, step{"Starting Slipway's controllers", o.startControllers})
	}
	if err := o.runSteps(ctx, report.record, steps...); err != nil {
		return fmt.Errorf("the switch is incomplete (repeat the command, or return with: slipway adopt --undo): %w", err)
	}
	return nil
}

// begin stores the record before the first change.
func (o Options) begin(ctx context.Context, r *record) error {
	if _, err := o.replaceCRDs(ctx, client.DryRunAll); err != nil {
		return err
	}
	for _, object := range slices.Concat(fence(r), o.Objects, o.Controllers) {
		if _, isCRD := object.(*apiextensionsv1.CustomResourceDefinition); isCRD {
			continue
		}
		kind, err := o.Client.GroupVersionKindFor(object)
		if err != nil {
			return fmt.Errorf("find the kind of %s: %w", object.GetName(), err)
		}
		ref := referenceTo(kind, object)
		live, err := ref.get(ctx, o.Client)
		if err != nil {
			return err
		}
		if live == nil && !slices.Contains(r.Created, ref) {
			r.Created = append(r.Created, ref)
		}
	}
	if r.phase == phaseAdopted {
		return r.save(ctx, o.Client, phaseAdopted)
	}
	return r.save(ctx, o.Client, phaseSwitching)
}

func (o Options) stopManagers(ctx context.Context, r *record) error {
	if err := o.Install(ctx, fence(r)); err != nil || r.phase == phaseAdopted {
		return err
	}
	if err := o.stop(ctx, r.Managers...); err != nil {
		return err
	}
	obstacles, err := o.theirUpdates(ctx)
	if len(obstacles) > 0 {
		return errors.New(obstacles[0])
	}
	return err
}

// replaceAPI deletes the webhooks after Slipway's rules are in force. Until then they refuse all writes, because they have no server.
func (o Options) replaceAPI(ctx context.Context, r *record) error {
	remaining, err := o.replaceCRDs(ctx)
	if err != nil {
		return err
	}
	if err := o.Install(ctx, remaining); err != nil {
		return err
	}
	// Slipway's controllers add entries of their own to the inventory, and clusterctl refuses two for a provider.
	for _, object := range slices.Concat(r.Webhooks, r.Inventory) {
		if err := referenceOf(object).delete(ctx, o.Client); err != nil {
			return err
		}
	}
	if err := o.editAll(ctx, withoutFinalizers(theirFinalizers), deploymentKind, setKind); err != nil {
		return err
	}
	if r.phase != phaseAdopted {
		if err := o.keepBehavior(ctx); err != nil {
			return err
		}
	}
	if err := r.save(ctx, o.Client, phaseAdopted); err != nil {
		return err
	}
	return o.editAll(ctx, release, heldKinds...) // after an interrupted Undo
}

// keepBehavior gives each namespace with Clusters the switch for Cluster API's behavior, unless it has settings of that name.
func (o Options) keepBehavior(ctx context.Context) error {
	clusters, err := list(ctx, o.Client, clusterv1.GroupVersion.WithKind(clusterv1.ClusterKind))
	done := map[string]bool{}
	for _, cluster := range clusters {
		object := plan.IntentFor(settings.Kind, &metav1.ObjectMeta{Namespace: cluster.GetNamespace(), Name: "cluster-api"})
		object.Object["spec"] = map[string]any{
			"clusterSelector": map[string]any{}, effective.Behavior: effective.LikeClusterAPI, "rollout": map[string]any{"maxChangingClusters": "100%"},
		}
		if err == nil && !done[object.GetNamespace()] {
			done[object.GetNamespace()], err = true, client.IgnoreAlreadyExists(o.Client.Create(ctx, object))
		}
	}
	return err
}

func (o Options) startControllers(ctx context.Context, _ *record) error {
	if err := o.Install(ctx, o.Controllers); err != nil {
		return err
	}
	return o.awaitAvailable(ctx, ownControllers)
}
