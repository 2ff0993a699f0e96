// SPDX-License-Identifier: Apache-2.0

package core

import (
	"context"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"time"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"

	"github.com/slipway-project/slipway/deploy"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
)

// Runner runs simulations, also at the same time, and keeps their common start: schemas and settled clusters.
type Runner struct {
	Context context.Context
	CRDs    []*apiextensionsv1.CustomResourceDefinition
	// Controllers returns new controllers for a process. If next is true, they are the next version.
	Controllers func(next bool) []forecast.Controller
	emptyStore  *apistore.Store
	// Settled holds a func() *simulation for each InitialCluster, which creates it once.
	Settled *sync.Map
}

// NewRunner returns a Runner for the controllers that Slipway ships.
func NewRunner() (*Runner, error) { return NewRunnerOf(ShippedControllers) }

// NewRunnerOf takes a function that returns new core controllers for one process, of the next version if next is true.
func NewRunnerOf(controllers func(next bool) []forecast.Controller) (*Runner, error) {
	scheme, err := newScheme()
	if err != nil {
		return nil, err
	}
	crds, err := deploy.CRDs()
	if err != nil {
		return nil, err
	}
	empty, err := apistore.New("management", scheme, func() time.Time { return Epoch }, crds)
	if err != nil {
		return nil, err
	}
	return &Runner{
		Context: context.Background(), CRDs: crds, Controllers: controllers, emptyStore: empty, Settled: &sync.Map{},
	}, nil
}

// ConvergenceTimeout limits the time to converge after the last fault.
const ConvergenceTimeout = 90 * time.Minute

// Run runs the simulation of a seed. The same seed gives the same run, including its log, which makes
// the run slower.
func (r *Runner) Run(kind *Kind, seed uint64, withLog bool) Result {
	return r.RunScenario(kind, seed, kind.Draw(seed), withLog)
}

// Settle creates the cluster that a seed starts with, unless an earlier run has. Mutation tests call it before they activate a mutant.
func (r *Runner) Settle(kind *Kind, seed uint64) { r.Prepare(seed, kind.Draw(seed).Start) }

func (r *Runner) RunScenario(kind *Kind, seed uint64, s Scenario, withLog bool) Result {
	sim := r.Prepare(seed, s.Start)
	if withLog {
		sim.Log = &strings.Builder{}
	}
	if sim.Violation == nil {
		sim.catchPanic(func() { kind.Play(sim, seed, s.Start, s.Steps) })
	}
	sim.CheckCachesUnmodified()
	result := Result{
		Kind: kind, Seed: seed, InitialCluster: s.Start.String(), Steps: s.Steps,
		Violation: sim.Violation, Reconciles: sim.reconciles, Writes: sim.Writes, Duration: sim.Now.Sub(sim.startedAt),
	}
	if withLog {
		result.Log = sim.Log.String()
	}
	return result
}

func (sim *Simulation) catchPanic(do func()) {
	defer func() {
		if reason := recover(); reason != nil {
			sim.ReportViolation(invariantNoPanic, "%v\n%s", reason, debug.Stack())
		}
	}()
	do()
}

// CheckCachesUnmodified is as slow as a part of the run, so only runs with a log have it.
func (sim *Simulation) CheckCachesUnmodified() {
	if sim.Log == nil {
		return
	}
	if altered := sim.Store.FindMutated(); altered != "" {
		sim.ReportViolation(invariantCacheUnmodified, "%s was modified in a cache", altered)
	}
}

// Play plays the steps in one management cluster, which must then converge.
func (sim *Simulation) Play(seed uint64, start InitialCluster, steps []Step) {
	if start.CreatedInRun {
		sim.ApplyManifests(start)
	}
	sim.StartProcess()
	end := sim.ScheduleSteps(steps)
	sim.CheckWakeups(seed, end)
	sim.RunUntil(end)
	sim.UpgradeWorkers()
	sim.CheckConvergence(ConvergenceTimeout)
	if start.OfClass {
		sim.Invariants.CheckNoOrphans()
	}
}

// Shrink removes steps as long as the run violates the same invariant, and returns the smallest run
// with its log.
func (r *Runner) Shrink(found Result) Result {
	return r.ShrinkFrom(found, found.Kind.Draw(found.Seed).Start)
}

func (r *Runner) ShrinkFrom(found Result, start InitialCluster) Result {
	if found.Violation == nil {
		return found
	}
	steps := found.Steps
	for again := true; again; {
		again = false
		for i := range steps {
			fewer := slices.Delete(slices.Clone(steps), i, i+1)
			if r.RunScenario(found.Kind, found.Seed, Scenario{Start: start, Steps: fewer}, false).Violates(found.Violation.Invariant) {
				steps, again = fewer, true
				break
			}
		}
	}
	return r.RunScenario(found.Kind, found.Seed, Scenario{Start: start, Steps: steps}, true)
}
