// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/clusters/rollout"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/operations/management/move"
	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// problemGracePeriod is the time for which a problem must persist before it ends a wait. A stale cache or a restarting
// container engine recovers earlier.
const problemGracePeriod = 3 * time.Second

// clusterWait describes the desired state of a Cluster.
type clusterWait struct {
	key     client.ObjectKey
	timeout time.Duration
	// operation is "creation", "upgrade" or "deletion"; targetState is "ready" or "upgraded". Both are for messages.
	operation, targetState string
	kinds                  []schema.GroupKind
	steps                  func(clustertree.Tree) []diagnosis.Step
	problems               func(clustertree.Tree) []diagnosis.Problem
	// planned is true for work that waits for maintenance windows.
	planned bool
}

// waitForCluster shows the creation of a cluster until its nodes and add-ons are ready. It returns early if a problem needs
// action.
func (t *tool) waitForCluster(ctx context.Context, m *managementCluster, key client.ObjectKey, limit time.Duration, p *progress,
	references ...clusterv1.ContractVersionedObjectReference,
) error {
	began := t.now()
	err := t.waitFor(ctx, m, clusterWait{
		key: key, timeout: limit, operation: "creation", targetState: "ready",
		kinds: clustertree.Kinds(references...), steps: creation.Steps, problems: creation.Problems,
	}, p)
	if err == nil {
		p.println("Cluster %s is ready after %s.", key, phrase.Duration(t.now().Sub(began)))
	}
	return err
}

// waitFor shows the steps until all are done. It returns early if a problem needs action, the Cluster is deleted, or
// the management cluster does not answer.
func (t *tool) waitFor(ctx context.Context, m *managementCluster, a clusterWait, p *progress) error {
	waiting, cancel := context.WithTimeout(ctx, a.timeout)
	defer cancel()
	w, err := m.watchClusterTree(waiting, a.operation, a.key, a.kinds)
	if err != nil {
		return a.waitError(ctx, waiting, nil, err)
	}
	defer func() { w.close() }()
	probe := m.newLivenessProbe(a.operation, a.key, t.now)
	watcher := &problemTracker{gracePeriod: problemGracePeriod, firstSeen: map[string]time.Time{}, replaced: map[string]bool{}}
	var current clustertree.Tree
	var list []diagnosis.Step
	probe.after = func() { showSteps(p, list) } // a step that stalls causes no event
	for graceLeft := time.Duration(0); ; {
		read, err := w.next(waiting, probe, p, graceLeft)
		if err != nil {
			p.failed()
			if probe.connectionLost() != nil && ctx.Err() == nil {
				return err
			}
			return a.waitError(ctx, waiting, &current, err)
		}
		current = read
		current.Now = t.now()
		if current.Cluster == nil || current.Cluster.DeletionTimestamp != nil {
			p.failed()
			return cmp.Or(move.Whereabouts(ctx, m.client, a.key), fmt.Errorf("Cluster %s was deleted; create it again with: slipway create cluster %s%s",
				a.key, shell.Quote(a.key.Name), operations.NamespaceFlag(a.key.Namespace)))
		}
		// Without the objects of its providers, the wait would not see their failures.
		if more := current.KindsBesides(a.kinds); len(more) > 0 {
			a.kinds = slices.Concat(a.kinds, more)
			wider, err := m.watchClusterTree(waiting, a.operation, a.key, a.kinds)
			if err != nil {
				p.failed()
				return a.waitError(ctx, waiting, &current, err)
			}
			w.close()
			w = wider
			continue
		}
		list = a.steps(current)
		showSteps(p, list)
		if diagnosis.AllDone(list) {
			p.done("")
			t.warnOfBlock(current)
			return nil
		}
		deadline, _ := waiting.Deadline()
		problems := diagnosis.WithoutOutdated(current, a.lastingProblems(current, deadline), nil)
		watcher.reportReplacements(p, problems)
		stuck, next := watcher.persistentProblem(problems, t.now())
		if stuck != nil {
			stuck, _ = watcher.persistentProblem(t.confirmedProblems(waiting, m, a), t.now())
			next = problemGracePeriod
		}
		if stuck != nil {
			p.failed()
			return a.stuckError(*stuck)
		}
		if err := t.reportHold(a, current, problems, deadline, p); err != nil {
			return err
		}
		graceLeft = cmp.Or(next, time.Minute) // a failure or a wait that lasts causes no event
	}
}

// stuckError ends a wait with its cause.
func (a clusterWait) stuckError(stuck diagnosis.Problem) error {
	why := shell.Command("slipway why %s/%s%s", strings.ToLower(stuck.Kind), stuck.GetName(), operations.NamespaceFlag(a.key.Namespace))
	if stuck.Replacement != nil {
		return withHint(fmt.Errorf("Cluster %s cannot become %s before this wait ends: %s", a.key, a.targetState, diagnosis.ProblemDetails(stuck)),
			"Unless you act first, %s. For details, run: %s", stuck.Replacement, why)
	}
	return withHint(fmt.Errorf("Cluster %s cannot become %s until you fix this problem: %s", a.key, a.targetState, diagnosis.ProblemDetails(stuck)),
		"The controllers then continue. For details, run: %s", why)
}

// warnOfBlock is for a change that is complete although a controller of its cluster is stopped. A wait in several phases warns once.
func (t *tool) warnOfBlock(tree clustertree.Tree) {
	stopped := diagnosis.Stopped(tree, clustertree.OfCluster(tree.Cluster))
	if len(stopped) == 0 || t.warnedOf == stopped[0].Outcome {
		return
	}
	t.warnedOf = stopped[0].Outcome
	t.warnf("Cluster %s needs action: %s; see: %s", tree.Cluster.Name, diagnosis.ProblemSummary(stopped[0]),
		shell.Command("slipway why cluster/%s%s", tree.Cluster.Name, operations.NamespaceFlag(tree.Cluster.Namespace)))
}

// confirmedProblems reads without a cache, whose kinds can lag behind each other. After a failed read, the wait asks again.
func (t *tool) confirmedProblems(ctx context.Context, m *managementCluster, a clusterWait) []diagnosis.Problem {
	plans := t.plansIfAllowed(ctx, m, a.key, rollout.PassingControllers...)
	tree, err := m.treeReader(a.key)(ctx)
	if err != nil || ctx.Err() != nil {
		return nil
	}
	deadline, _ := ctx.Deadline()
	tree.Now = t.now()
	return rollout.Confirmed(ctx, m.client, tree, a.lastingProblems(tree, deadline), plans)
}

// plansIfAllowed returns no plans for a user without the rights. The statuses alone decide then.
func (t *tool) plansIfAllowed(ctx context.Context, m *managementCluster, key client.ObjectKey, controllers ...string) []forecast.ControllerPlan {
	if t.wiring.SimulatedControllers == nil {
		return nil
	}
	plans, _ := t.planControllers(ctx, m, key, controllers...)
	return plans
}

// lastingProblems also marks problems for action whose Machine is replaced only after the wait. Otherwise the wait would end
// without the cause.
func (a clusterWait) lastingProblems(tree clustertree.Tree, deadline time.Time) []diagnosis.Problem {
	list := diagnosis.WithOverdue(tree, a.problems(tree))
	for i, problem := range list {
		if problem.Replacement != nil && problem.Replacement.Due.After(deadline) {
			list[i].NeedsAction = true
		}
	}
	return diagnosis.ActionFirst(list)
}

// problemTracker records when each problem was first seen.
type problemTracker struct {
	gracePeriod time.Duration
	firstSeen   map[string]time.Time
	// replaced are the Machines whose replacement was reported.
	replaced map[string]bool
}

// reportReplacements prints once for each failed Machine how it is replaced, because the wait continues in silence
// otherwise.
func (c *problemTracker) reportReplacements(p *progress, list []diagnosis.Problem) {
	for _, problem := range list {
		if replacement := problem.Replacement; replacement != nil && !problem.NeedsAction && !c.replaced[replacement.Machine] {
			c.replaced[replacement.Machine] = true
			p.println("%s. No action is needed: %s.", diagnosis.ProblemSummary(problem), replacement)
		}
	}
}

// persistentProblem returns the first problem that needs action and has outlasted the grace period. next is the time
// until the next check; 0 means at the next event.
func (c *problemTracker) persistentProblem(list []diagnosis.Problem, now time.Time) (found *diagnosis.Problem, next time.Duration) {
	present := map[string]time.Time{}
	for _, problem := range list {
		if !problem.NeedsAction {
			continue
		}
		key := strings.Join([]string{problem.String(), problem.Condition.Type, problem.Condition.Reason}, "/")
		began, known := c.firstSeen[key]
		if !known {
			began = now
		}
		present[key] = began
		left := max(c.gracePeriod, problem.Lag()) - now.Sub(began)
		if left <= 0 && found == nil {
			found = &problem
		}
		if left > 0 && (next == 0 || left < next) {
			next = left
		}
	}
	c.firstSeen = present
	return found, next
}

// showSteps prints the finished steps up to the first open one, and the details of that one.
func showSteps(p *progress, list []diagnosis.Step) {
	for _, step := range list {
		if step.Done {
			p.finish(step.Title)
			continue
		}
		p.start(step.Title)
		p.setDetail(step.Detail)
		p.setCause(step.Cause)
		return
	}
}

// waitError explains why a wait ended early.
func (a clusterWait) waitError(ctx, waiting context.Context, last *clustertree.Tree, err error) error {
	explain := shell.Command("slipway why cluster/%s%s", a.key.Name, operations.NamespaceFlag(a.key.Namespace))
	switch {
	case ctx.Err() != nil:
		return fmt.Errorf("interrupted; the controllers continue with Cluster %s, see: %s", a.key, explain)
	case waiting.Err() == nil:
		return err
	case last == nil || last.Cluster == nil:
		return fmt.Errorf("Cluster %s is not %s after %s; see: %s", a.key, a.targetState, a.timeout, explain)
	}
	if list := a.problems(*last); len(list) > 0 {
		return withHint(fmt.Errorf("Cluster %s is not %s after %s: %s", a.key, a.targetState, a.timeout, diagnosis.ProblemDetails(list[0])), "The controllers continue; for details, run: %s", explain)
	}
	return fmt.Errorf("Cluster %s is not %s after %s; the controllers continue, see: %s", a.key, a.targetState, a.timeout, explain)
}
