// SPDX-License-Identifier: Apache-2.0

package scaling

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/changes"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// Scaler carries out requests for one cluster.
type Scaler struct {
	Planner  changes.Planner
	ReadTree func(context.Context) (clustertree.Tree, error)
	DryRun   bool
	// Announce gets the warnings before each attempt to write; may be nil.
	Announce func(warnings []string)
}

// Run checks and writes a request. The forecast is nil unless one was needed. Unlike a planned change, a request is decided again if
// objects change meanwhile, so it also works during a rollout.
func (s Scaler) Run(ctx context.Context, r Request) (p Plan, predicted *forecast.Forecast, err error) {
	for range operations.MaxWriteAttempts {
		if p, predicted, err = s.try(ctx, r); !errors.Is(err, changes.ErrOutdated) {
			break
		}
	}
	return p, predicted, err
}

func (s Scaler) try(ctx context.Context, r Request) (p Plan, predicted *forecast.Forecast, err error) {
	tree, err := s.ReadTree(ctx)
	if err != nil {
		return p, nil, err
	}
	class := &clusterv1.ClusterClass{}
	if !tree.Cluster.Spec.Topology.IsDefined() || s.Planner.Client.Get(ctx, topology.ClassOf(tree.Cluster), class) != nil {
		class = nil // only a new group needs it
	}
	if p, err = r.Plan(tree, class); err != nil || len(p.writes) == 0 {
		return p, nil, err
	}
	planner := s.Planner.ForCluster(tree.Cluster)
	for _, change := range p.Changes {
		if change.isNew {
			continue
		}
		// A topology accepts numbers that the rules of the group's kind refuse later.
		if err := planner.Client.Patch(ctx, change.patch().Object, client.Merge, client.DryRunAll, operations.FieldOwner); apierrors.IsInvalid(err) {
			return p, nil, err
		}
	}
	proposal, err := planner.Validate(ctx, p.writes)
	if err != nil {
		return p, nil, err
	}
	if s.DryRun || p.needsForecast(tree) {
		// Scaling needs fewer rights than a forecast, so it continues without one.
		if planned, err := planner.Plan(ctx, p.writes); errors.Is(err, changes.ErrOutdated) {
			return p, nil, err
		} else if err != nil {
			p.Warnings = append(p.Warnings, "Hosts and volumes are not checked: "+operations.ErrorText(err))
		} else {
			predicted = &planned.Forecast
		}
	}
	if predicted != nil {
		err = p.checkForecast(tree, *predicted, r.Force)
	}
	if err != nil || s.DryRun {
		return p, predicted, err
	}
	if s.Announce != nil {
		s.Announce(p.Warnings)
	}
	return p, predicted, proposal.Apply(ctx)
}

// needsForecast reports whether new machines need Hosts, or deleted ones may have data or addresses, be etcd members, or be the last workers.
func (p Plan) needsForecast(tree clustertree.Tree) bool {
	return p.needsHosts(tree) || slices.ContainsFunc(p.Changes, func(c Change) bool {
		hasData := func(m clusterv1.Machine) bool { return volumes.Held(&m) || volumes.LossWarning(&m) != "" }
		onHosts := tree.Cluster.Spec.InfrastructureRef.Kind == hostsv1.HostClusterKind
		return c.To < c.From && (c.To == 0 || c.ControlPlane || onHosts || slices.ContainsFunc(c.Machines, hasData))
	})
}

func (p Plan) needsHosts(tree clustertree.Tree) bool {
	return tree.Cluster.Spec.InfrastructureRef.Kind == hostsv1.HostClusterKind && slices.ContainsFunc(p.Changes, func(c Change) bool { return c.To > c.From })
}

func (p *Plan) checkForecast(tree clustertree.Tree, predicted forecast.Forecast, force bool) error {
	// Fewer workers are the request itself.
	lost := slices.DeleteFunc(slices.Clone(predicted.Losses), func(loss string) bool { return slices.Contains(predicted.Shrinkage.Workers, loss) })
	p.Warnings = slices.Concat(lost, p.Warnings, predicted.Warnings)
	seen := map[string]bool{}
	for _, pending := range predicted.Pending {
		if pending.Reason == hostsv1.NoHostFitsReason && p.needsHosts(tree) && !force {
			return fmt.Errorf("there are too few free Hosts: %s; with --force, the new machines wait for Hosts", pending.Message)
		}
		if changes.NeedsPerson(pending.Outcome) && !seen[pending.Reason] && !strings.HasPrefix(pending.Object, clusterv1.ClusterClassKind+" ") {
			seen[pending.Reason], p.Warnings = true, append(p.Warnings, pending.Object+" will wait: "+pending.Message)
		}
	}
	if predicted.IncompleteReason != "" && p.needsHosts(tree) && !force {
		return fmt.Errorf("cannot check that there are enough free Hosts: %s; to scale anyway, add --force", predicted.IncompleteReason)
	} else if predicted.IncompleteReason != "" {
		p.Warnings = append(p.Warnings, "the check of Hosts and volumes is incomplete: "+predicted.IncompleteReason)
	}
	return nil
}
