// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"context"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"time"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"

	"github.com/slipway-project/slipway/deploy"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/inmemory/apistore/rules"
	"github.com/slipway-project/slipway/internal/simulate"
)

// Runner runs simulations, also at the same time, and keeps their common start: schemas and settled clusters.
type Runner struct {
	ctx  context.Context
	crds []*apiextensionsv1.CustomResourceDefinition
	// controllers returns new controllers for a process. If next is true, they are the next version.
	controllers func(next bool) []simulate.Controller
	// hostRules validate the kinds of the provider for hosts.
	hostRules  func() (*rules.Rules, error)
	emptyStore *apistore.Store
	// settled holds a func() *simulation for each initialCluster, which creates it once.
	settled *sync.Map
}

// NewRunner returns a Runner for the controllers that Slipway ships.
func NewRunner() (*Runner, error) { return NewRunnerOf(shippedControllers) }

// NewRunnerOf takes a function that returns new core controllers for one process, of the next version if next is true.
func NewRunnerOf(controllers func(next bool) []simulate.Controller) (*Runner, error) {
	scheme, err := newScheme()
	if err != nil {
		return nil, err
	}
	crds, err := deploy.CRDs()
	if err != nil {
		return nil, err
	}
	empty, err := apistore.New("management", scheme, func() time.Time { return epoch }, crds)
	if err != nil {
		return nil, err
	}
	return &Runner{
		ctx: context.Background(), crds: crds, controllers: controllers, emptyStore: empty, settled: &sync.Map{},
		hostRules: sync.OnceValues(func() (*rules.Rules, error) { return compileHostRules(crds) }),
	}, nil
}

// convergenceTimeout limits the time to converge after the last fault.
const convergenceTimeout = 90 * time.Minute

// Run runs the simulation of a seed. The same seed gives the same run, including its log, which makes
// the run slower.
func (r *Runner) Run(kind *Kind, seed uint64, withLog bool) Result {
	return r.run(kind, seed, kind.draw(seed), withLog)
}

// Settle creates the cluster that a seed starts with, unless an earlier run has. Mutation tests call it before they activate a mutant.
func (r *Runner) Settle(kind *Kind, seed uint64) { r.prepare(seed, kind.draw(seed).start) }

func (r *Runner) run(kind *Kind, seed uint64, s scenario, withLog bool) Result {
	sim := r.prepare(seed, s.start)
	if withLog {
		sim.log = &strings.Builder{}
	}
	if sim.violation == nil {
		sim.catchPanic(func() { kind.play(sim, seed, s.start, s.steps) })
	}
	sim.checkCachesUnmodified()
	result := Result{
		Kind: kind, Seed: seed, InitialCluster: s.start.String(), Steps: s.steps,
		Violation: sim.violation, Reconciles: sim.reconciles, Writes: sim.writes, Duration: sim.now.Sub(sim.startedAt),
	}
	if withLog {
		result.Log = sim.log.String()
	}
	return result
}

func (sim *simulation) catchPanic(do func()) {
	defer func() {
		if reason := recover(); reason != nil {
			sim.reportViolation(invariantNoPanic, "%v\n%s", reason, debug.Stack())
		}
	}()
	do()
}

// checkCachesUnmodified is as slow as a part of the run, so only runs with a log have it.
func (sim *simulation) checkCachesUnmodified() {
	if sim.log == nil {
		return
	}
	if altered := sim.store.FindMutated(); altered != "" {
		sim.reportViolation(invariantCacheUnmodified, "%s was modified in a cache", altered)
	}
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
func (r *Runner) Shrink(found Result) Result {
	return r.shrink(found, found.Kind.draw(found.Seed).start)
}

func (r *Runner) shrink(found Result, start initialCluster) Result {
	if found.Violation == nil {
		return found
	}
	steps := found.Steps
	for again := true; again; {
		again = false
		for i := range steps {
			fewer := slices.Delete(slices.Clone(steps), i, i+1)
			if r.run(found.Kind, found.Seed, scenario{start: start, steps: fewer}, false).Violates(found.Violation.Invariant) {
				steps, again = fewer, true
				break
			}
		}
	}
	return r.run(found.Kind, found.Seed, scenario{start: start, steps: steps}, true)
}
