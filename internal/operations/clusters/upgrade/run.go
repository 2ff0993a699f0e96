// SPDX-License-Identifier: Apache-2.0

package upgrade

import (
	"cmp"
	"context"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// DefaultWait is long because machines are replaced one by one, and some infrastructure needs minutes for each.
const DefaultWait = time.Hour

// Upgrader upgrades one cluster.
type Upgrader struct {
	Client client.Client
	Key    client.ObjectKey
	// ReadTree fails if the Cluster does not exist.
	ReadTree func(context.Context) (clustertree.Tree, error)
	// Wait returns when all steps of a phase are done, or with the problem that stops them.
	Wait func(context.Context, Phase) error
	// Report shows a sentence to the user.
	Report func(format string, values ...any)
	Now    func() time.Time
}

// Phase is a part of an upgrade in which the controllers replace machines.
type Phase struct {
	Timeout  time.Duration
	Steps    func(clustertree.Tree) []diagnosis.Step
	Problems func(clustertree.Tree) []diagnosis.Problem
}

// withAddons also waits until kube-proxy and CoreDNS run in the new version. Their problems count only after the other steps, because
// new machines may solve them.
func (p Phase) withAddons() Phase {
	return Phase{
		Timeout: p.Timeout,
		Steps: func(tree clustertree.Tree) []diagnosis.Step {
			return append(p.Steps(tree), diagnosis.AddonSteps(tree)...)
		},
		Problems: func(tree clustertree.Tree) []diagnosis.Problem {
			if !diagnosis.AllDone(p.Steps(tree)) {
				return p.Problems(tree)
			}
			return diagnosis.ActionFirst(diagnosis.AddonProblems(tree), p.Problems(tree))
		},
	}
}

// Plan reads the cluster and returns the edits for the same or the next minor version.
func (u Upgrader) Plan(ctx context.Context, request Request) (Plan, error) {
	tree, err := u.ReadTree(ctx)
	if err != nil {
		return Plan{}, err
	}
	return request.PlanEdits(tree, clustertree.NewTemplateReader(ctx, u.Client, u.Key.Namespace))
}

// Run upgrades the control plane, waits for it, and then upgrades the workers. It waits for these too if wait, the limit of the
// whole stage, is not zero.
func (u Upgrader) Run(ctx context.Context, stage Stage, edits Plan, wait time.Duration) error {
	began, to, limit := u.Now(), stage.Request.Version, cmp.Or(wait, DefaultWait)
	took := func() string { return phrase.Duration(u.Now().Sub(began)) }
	if err := u.upgradeControlPlane(ctx, stage, edits, limit); err != nil {
		return err
	}
	switch {
	case len(stage.Later) > 0:
		u.Report("The control plane of Cluster %s is at %s after %s; next is %s.", u.Key, to, took(), stage.Later[0])
		return nil
	case stage.Request.ControlPlaneOnly:
		u.Report("The control plane of Cluster %s is at %s after %s; the workers are not upgraded.", u.Key, to, took())
		return nil
	}
	// The cluster may have changed during the wait.
	edits, err := u.Plan(ctx, stage.Request)
	if err != nil {
		return err
	}
	for _, edit := range edits.Workers {
		if err := u.applyEdit(ctx, edit, false); err != nil {
			return err
		}
		if edit.Needed() {
			u.Report("%s", edit.Summary())
		}
	}
	if wait == 0 {
		u.Report("The control plane of Cluster %s is at %s after %s, and the workers follow%s; see the progress with: slipway describe cluster %s%s --watch",
			u.Key, to, took(), edits.ExceptSkipped(), shell.Quote(u.Key.Name), operations.NamespaceFlag(u.Key.Namespace))
		return nil
	}
	var last clustertree.Tree
	err = u.Wait(ctx, Phase{
		Timeout: max(limit-u.Now().Sub(began), time.Second),
		Steps: func(tree clustertree.Tree) []diagnosis.Step {
			last = tree
			return Steps(tree, to)
		},
		Problems: func(tree clustertree.Tree) []diagnosis.Problem {
			return diagnosis.ActionFirst(diagnosis.ClusterProblems(tree), diagnosis.WorkerProblems(WithoutReplacedMachines(withoutPinnedWorkers(tree, to))))
		},
	}.withAddons())
	if edits.OfClass() {
		edits.skipWorkersBehind(last, to)
	}
	if err == nil {
		u.Report("Cluster %s is at %s after %s%s.", u.Key, to, took(), edits.ExceptSkipped())
	}
	return err
}

func (u Upgrader) upgradeControlPlane(ctx context.Context, stage Stage, edits Plan, limit time.Duration) error {
	to := stage.Request.Version
	if err := u.applyEdit(ctx, edits.ControlPlane, false); err != nil {
		return err
	}
	if len(edits.Objects()) == 0 {
		u.Report("Cluster %s is already set to %s.", u.Key, to)
	}
	if edits.ControlPlane.Needed() {
		u.Report("%s", edits.ControlPlane.Summary())
	}
	for _, edit := range edits.strategiesOfWorkers() {
		if err := u.applyEdit(ctx, edit, false); err != nil {
			return err
		}
		u.Report("%s follows the control plane.%s", edit.ObjectName(), edit.strategyText())
	}
	phase := Phase{
		Timeout: limit,
		Steps: func(tree clustertree.Tree) []diagnosis.Step {
			if len(stage.Later) > 0 {
				return []diagnosis.Step{ControlPlaneStep(tree, to), settledStep(tree, to)}
			}
			return []diagnosis.Step{ControlPlaneStep(tree, to)}
		},
		Problems: func(tree clustertree.Tree) []diagnosis.Problem {
			return diagnosis.ActionFirst(diagnosis.ClusterProblems(tree), diagnosis.ControlPlaneProblems(WithoutReplacedMachines(tree)))
		},
	}
	if stage.Request.ControlPlaneOnly {
		phase = phase.withAddons()
	}
	return u.Wait(ctx, phase)
}
