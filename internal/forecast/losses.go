// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"context"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/losses"
)

// addSettings adds the effects of the applied objects that no simulated controller shows.
func (f *Forecast) addSettings(ctx context.Context, options ForecastOptions) {
	for _, run := range options.DryRuns {
		name := displayName(run.After.GetKind(), client.ObjectKeyFromObject(run.After))
		for _, mistake := range keys.MistakesIn(run.After) {
			f.Warnings = append(f.Warnings, name+": "+mistake)
		}
		switch {
		case run.Before == nil:
		case run.Before.GetDeletionTimestamp() != nil:
			const message = "it is being deleted, and no change stops that"
			f.Losses = append(f.Losses, name+": "+message+".")
			f.Pending = append(f.Pending, PendingObject{Object: name, Outcome: string(plan.Blocked), Reason: clusterv1.DeletingReason, Message: message})
		case run.After.GetKind() == clusterv1.ClusterKind:
			f.Losses = append(f.Losses, SettingLosses(ctx, func() engine.Workloads { return options.Source.Workloads }, run.Before, run.After)...)
		}
	}
}

// SettingLosses describes the losses by new annotations of a Cluster. connect may return nil.
func SettingLosses(ctx context.Context, connect func() engine.Workloads, before, after client.Object) []string {
	return losses.Sentences(losses.OfSettings(before, after, func() ([]corev1.Service, error) {
		workloads, list := connect(), &corev1.ServiceList{}
		if workloads == nil {
			return nil, engine.ErrNotConnected
		}
		ctx, done := context.WithTimeout(ctx, 10*time.Second)
		defer done()
		reader, err := workloads.Reader(ctx, client.ObjectKeyFromObject(after))
		if err == nil {
			err = reader.List(ctx, list)
		}
		return list.Items, err
	}))
}

func (f Forecast) lossesText() string {
	if len(f.Losses) == 0 {
		return ""
	}
	return "Losses:\n  " + strings.Join(f.Losses, "\n  ") + "\n\n"
}
