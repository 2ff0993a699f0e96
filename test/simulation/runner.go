// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"context"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/inmemory/apistore/rules"
	"github.com/slipway-project/slipway/internal/simulate"
)

// Options configure a Runner.
type Options struct {
	// Scheme has the Go types that the controllers read.
	Scheme *runtime.Scheme
	// CRDs are installed in the management cluster.
	CRDs []*apiextensionsv1.CustomResourceDefinition
	// Controllers returns new controllers for a process, without any state of earlier ones. If next is
	// true, they are the next version.
	Controllers func(next bool) []simulate.Controller
	// ClassControllers returns the additional controllers for a cluster of a ClusterClass.
	ClassControllers func(next bool) []simulate.Controller
}

// Runner runs simulations one after the other and caches their common start: schemas and settled
// clusters. It is not safe for concurrent use.
type Runner struct {
	options    Options
	ctx        context.Context
	emptyStore *apistore.Store
	settled    map[initialCluster]*simulation
	// hostRules validate the kinds of the provider for hosts; nil unless the seeds are runs of that provider.
	hostRules *rules.Rules
	// extensions is true if the seeds are runs with a runtime extension.
	extensions bool
	// moves is true if the seeds are runs with two management clusters.
	moves bool
	// restores is true if the seeds are runs in which etcd is restored.
	restores bool
	// updates is true if the seeds are runs with updates in place.
	updates bool
}

// NewRunner parses the CRD schemas once for all runs.
func NewRunner(ctx context.Context, options Options) (*Runner, error) {
	empty, err := apistore.New("management", options.Scheme, func() time.Time { return epoch }, options.CRDs)
	if err != nil {
		return nil, err
	}
	return &Runner{options: options, ctx: ctx, emptyStore: empty, settled: map[initialCluster]*simulation{}}, nil
}

// convergenceTimeout limits the time to converge after the last fault.
const convergenceTimeout = 90 * time.Minute

// Run runs the simulation of a seed. The same seed gives the same run, including its log, which makes
// the run slightly slower.
func (r *Runner) Run(seed uint64, withLog bool) (Result, error) {
	start, steps := r.draw(seed)
	return r.run(seed, start, steps, withLog)
}

func (r *Runner) draw(seed uint64) (initialCluster, []Step) {
	if r.extensions {
		return drawExtensionScenario(seed)
	}
	if r.hostRules != nil {
		return drawHostScenario(seed)
	}
	if r.moves {
		return drawMoveScenario(seed)
	}
	if r.updates {
		return drawUpdateScenario(seed)
	}
	if r.restores {
		return drawRestoreScenario(seed)
	}
	return drawScenario(seed)
}

func (r *Runner) run(seed uint64, start initialCluster, steps []Step, withLog bool) (result Result, err error) {
	sim, err := r.prepare(seed, start)
	if err != nil {
		return Result{}, err
	}
	result = Result{Seed: seed, InitialCluster: start.String(), Steps: steps}
	if withLog {
		sim.log = &strings.Builder{}
	}
	func() {
		defer func() {
			if reason := recover(); reason != nil {
				sim.reportViolation(invariantNoPanic, "%v\n%s", reason, debug.Stack())
			}
		}()
		if start.sites > 0 {
			newDatacenter(sim, start).run(seed, steps)
			return
		}
		if r.extensions {
			sim.runWithExtension(start, steps)
		} else if r.moves {
			newPair(sim, start).run(seed, steps)
		} else if r.updates {
			sim.runWithUpdates(seed, steps)
		} else if r.restores {
			sim.runWithRestores(seed, steps)
		} else {
			sim.run(seed, start, steps)
		}
		if withLog { // as slow as a part of the run
			if altered := sim.store.FindMutated(); altered != "" {
				sim.reportViolation(invariantCacheUnmodified, "%s was modified in a cache", altered)
			}
		}
	}()
	result.Violation, result.Reconciles, result.Writes, result.Duration = sim.violation, sim.reconciles, sim.writes, sim.now.Sub(sim.startedAt)
	if withLog {
		result.Log = sim.log.String()
	}
	return result, nil
}

// run plays the steps in one management cluster, which must then converge.
func (sim *simulation) run(seed uint64, start initialCluster, steps []Step) {
	if start.createdInRun {
		sim.applyManifests(start)
	}
	sim.startProcess()
	end := sim.scheduleSteps(steps)
	sim.checkWakeups(seed, end)
	sim.runUntil(end)
	sim.upgradeWorkers()
	sim.checkConvergence(convergenceTimeout)
	if start.ofClass {
		sim.invariants.checkNoOrphans()
	}
}

// Shrink removes steps as long as the run violates the same invariant, and returns the smallest run
// with its log.
func (r *Runner) Shrink(found Result) (Result, error) {
	start, _ := r.draw(found.Seed)
	return r.shrink(found, start)
}

func (r *Runner) shrink(found Result, start initialCluster) (Result, error) {
	if found.Violation == nil {
		return found, nil
	}
	steps := found.Steps
	for again := true; again; {
		again = false
		for i := range steps {
			fewer := slices.Delete(slices.Clone(steps), i, i+1)
			attempt, err := r.run(found.Seed, start, fewer, false)
			if err != nil {
				return Result{}, err
			}
			if attempt.Violation != nil && attempt.Violation.Invariant == found.Violation.Invariant {
				steps, again = fewer, true
				break
			}
		}
	}
	return r.run(found.Seed, start, steps, true)
}

// PrepareClusters creates the settled clusters that runs start with, using the controllers as they are
// now. Otherwise the first run of each kind creates its cluster. Mutation tests call it before they
// activate a mutant.
func (r *Runner) PrepareClusters() error {
	for _, s := range []initialCluster{small, large, ofClass, inFleet, withPool} {
		if _, err := r.prepare(0, s); err != nil {
			return err
		}
	}
	return nil
}
