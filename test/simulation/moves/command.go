// SPDX-License-Identifier: Apache-2.0

package moves

import (
	"context"
	"fmt"
	"strings"
	"time"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/operations/management/move"
	"github.com/slipway-project/slipway/test/simulation/core"
)

// command is one process of slipway move.
type command struct {
	source    *core.Simulation
	selection move.Selection
	rollback  bool
	fault     commandFault
	// hit is true once the fault has occurred. Afterwards the command is dead, or has no connection to lost until lostUntil.
	hit, dead bool
	lost      *core.Simulation
	lostUntil time.Time
}

// commandFault kills a command or ends a connection at one of its writes. A fault at a read has the same effect.
type commandFault struct {
	// write is the number of the write, from 1; 0 for no fault. Refused writes do not count, and with ofCluster only writes of
	// Clusters and fences do.
	write     int
	ofCluster bool
	// applied is true if the write takes effect.
	applied bool
	// outage is the time without a connection; 0 kills the command.
	outage time.Duration
}

// faultOf aims half of the faults at the few writes that change the state of a move.
func faultOf(step core.Step) commandFault {
	fault := commandFault{write: 1 + step.Choice/4%160, applied: step.Choice&1 > 0, ofCluster: step.Choice&2 > 0, outage: step.Duration}
	if fault.ofCluster {
		fault.write = 1 + step.Choice/4%12
	}
	return fault
}

// typeMove continues the last command if it is unfinished. Otherwise it moves the selection away from the side that has it.
func (p *Pair) typeMove(selection move.Selection) {
	p.typed = append(p.typed, func() {
		c := command{source: p.sim.Home(), selection: selection}
		other := types.NamespacedName{Namespace: selection.Namespace, Name: selection.Name}
		if selection.Namespace == core.FleetNamespace {
			other.Name = "hosted-0"
		}
		if p.unfinished != nil {
			c = command{source: p.unfinished.source, selection: p.unfinished.selection}
		} else if p.other(c.source).Store.Find(core.ClusterKind.GroupKind(), other) != nil {
			c.source = p.other(c.source)
		}
		p.execute(c)
	})
}

func (p *Pair) typeRollback() {
	p.typed = append(p.typed, func() {
		if last := p.unfinished; last != nil {
			p.execute(command{source: last.source, selection: last.selection, rollback: true})
		}
	})
}

// execute runs a command to its end, and returns the reasons why it has not done its work.
func (p *Pair) execute(c command) (problems []string) {
	sim, target := p.sim, p.other(c.source)
	c.fault, p.nextFault = p.nextFault, commandFault{}
	run, name := move.Run, "move"
	if c.rollback {
		run, name = move.Rollback, "rollback"
	}
	sim.Logf("%s: of %v, from %s to %s", name, c.selection, c.source.Side, target.Side)
	from, to := &commandClient{Client: c.source.Store, command: &c, side: c.source}, &commandClient{Client: target.Store, command: &c, side: target}
	report, err := run(sim.Runner.Context, move.Options{
		Source: from, Target: to, Fence: from, TargetFence: to, Selection: c.selection, Kinds: movedKinds(sim.Runner.CRDs), Workers: 1,
		Progress: func(line string) { sim.Logf("%s: %s", name, line) },
		Sleep:    func(_ context.Context, pause time.Duration) error { return c.wait(pause) },
	})
	for _, result := range report.Results {
		sim.Logf("%s: %s: %s", name, result.Root, result.State)
		if result.Problem != nil || result.State == move.Interrupted {
			problems = append(problems, fmt.Sprintf("%s is %s: %v", result.Root, result.State, result.Problem))
		}
	}
	if c.hit || err != nil && !strings.Contains(err.Error(), "it may have moved already") {
		problems = append(problems, fmt.Sprint("it stops: ", err))
	}
	p.unfinished = nil
	for _, problem := range problems {
		sim.Logf("%s: %s", name, problem)
		sim.Invariants.CheckNoSecret(problem, "an error")
		p.unfinished = &c
	}
	return problems
}

// wait runs the events that occur while the command waits.
func (c *command) wait(pause time.Duration) error {
	if !c.dead {
		c.source.RunUntil(c.source.Now.Add(pause))
	}
	if c.dead || c.source.Violation != nil {
		return context.Canceled
	}
	return nil
}

// movedKinds returns the kinds as a move finds them on a server. The store does not have the specs of CRDs.
func movedKinds(crds []*apiextensionsv1.CustomResourceDefinition) []move.Kind {
	var kinds []move.Kind
	for _, crd := range crds {
		_, alone := crd.Labels[clusterv1.ClusterctlMoveLabel]
		_, withDependents := crd.Labels[clusterv1.ClusterctlMoveHierarchyLabel]
		for _, version := range crd.Spec.Versions {
			if version.Storage {
				kinds = append(kinds, move.Kind{
					GroupVersionKind: schema.GroupVersionKind{Group: crd.Spec.Group, Version: version.Name, Kind: crd.Spec.Names.Kind},
					Namespaced:       crd.Spec.Scope == apiextensionsv1.NamespaceScoped,
					Status:           version.Subresources != nil && version.Subresources.Status != nil, Labelled: alone || withDependents,
				})
			}
		}
	}
	return kinds
}
