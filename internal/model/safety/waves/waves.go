// SPDX-License-Identifier: Apache-2.0

// Package waves is the state machine by which classes, settings, charts and patch versions reach many Clusters (docs/adr/0097-waves.md).
package waves

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/slipway-project/slipway/internal/model/plan"
)

// Stage is the progress of a Cluster in a change.
type Stage int

const (
	// Done has the change and is healthy, or a person has passed it over.
	Done Stage = iota
	// Later lacks the change and cannot get it now, as during a pause. The others do not wait for it.
	Later
	// Waiting lacks the change.
	Waiting
	// Broken has not completed an earlier change. It gets the current one first, which may be the correction.
	Broken
	// Changing has the change and is not healthy, paused or not. It holds the next wave, and stays in the record if it leaves.
	Changing
	// Unknown holds the next wave, which could otherwise pass a canary or a failure.
	Unknown
)

// Member is a Cluster with the owner's own description of it.
type Member[T any] struct {
	Value  T
	Name   string
	Labels map[string]string
	Stage  Stage
	// Change identifies the change that it has or waits for.
	Change string
	// Unhealthy members come early in their wave, so that a change that repairs them reaches them soon.
	Unhealthy bool
	// HealthySince is the member's own last change of health, which finds an outage between two plans. It may be zero.
	HealthySince time.Time
	// Begun members complete their change before others start, and Broken ones get their correction regardless of the size.
	// Delayed ones cannot start now, but keep their place as canaries.
	Begun, Delayed bool
}

// Rollout is the input of Step.
type Rollout[T any] struct {
	Kind  schema.GroupVersionKind
	Owner metav1.Object
	// Changes are the ones that the owner rolls out. The failure of any other is corrected.
	Changes []string
	Limits  Limits
	Members []Member[T]
	// Dropped are entries of the record whose Cluster is still a member, but has lost that change for good. It proves nothing about it.
	Dropped []string
	Now     time.Time
}

// Step is the next move of a rollout.
type Step[T any] struct {
	// Next change now. Holding keep the others waiting, of which First have their turn before the rest.
	Next, Holding, First []T
	// Left counts the members that lack the change and could get it.
	Left int
	// Lost explains that a Cluster has left without completing the change, and how to continue; empty if none has.
	Lost string
	// Proving explains that the last wave must stay healthy until Proven; empty if no wave waits for that.
	Proving string
	Proven  time.Time
	// Continue is the command that passes over the Changing members.
	Continue string
	// Record must be written before the change reaches Next.
	Record  []plan.Action
	Warning plan.Warning
}

// Step decides which members change now.
func (r Rollout[T]) Step() (step Step[T]) {
	in, excused := map[Stage][]Member[T]{}, r.entries(ContinueAnnotation)
	for _, m := range r.Members {
		if m.Stage != Changing || !slices.Contains(excused, m.entry()) {
			in[m.Stage] = append(in[m.Stage], m)
		}
	}
	step.Holding, step.Left = values(slices.Concat(in[Changing], in[Unknown])), len(in[Waiting])+len(in[Broken])
	if r.Limits.Err != nil {
		return step
	}
	size, first, lost := r.Limits.Size, prefer(in[Waiting], r.isCanary), r.lost()
	if r.Limits.Limited && len(r.Members) > 0 && !slices.ContainsFunc(r.Members, r.isCanary) {
		step.Warning = plan.Warning{Reason: NoCanaryReason, Message: NoCanary(r.Limits)}
		if size >= len(r.Members) {
			size = 1
		}
	}
	proof := r.prove(in)
	step.Proving, step.Proven = proof.message, proof.until
	var next []Member[T]
	switch {
	case !r.Limits.Limited:
		next = slices.Concat(in[Broken], in[Waiting])
	case slices.ContainsFunc(in[Broken], isBegun):
		next = in[Broken]
	case len(in[Broken]) > 0:
		again := where(in[Waiting], func(m Member[T]) bool { return slices.Contains(r.entries(RecordAnnotation), m.entry()) })
		next = r.take(append(again, prefer(in[Broken], r.isCanary)...), size-len(in[Changing])-len(lost)-len(r.stillRecorded(in[Unknown])))
	case len(step.Holding)+len(lost)+len(proof.entries) == 0:
		next = r.take(first, min(size, cmp.Or(r.Limits.Most, size)))
	}
	step.Next, step.First, step.Continue = values(next), values(first), r.continueCommand(entriesOf(in[Changing]))
	var open []string
	if r.Limits.Limited {
		open = lost // also while no Cluster waits, because a mistyped selector hides them all
	}
	if r.Limits.Limited && step.Left+len(in[Later])+len(in[Unknown]) > len(next) {
		open = slices.Concat(proof.entries, lost, entriesOf(in[Changing]), entriesOf(next), r.stillRecorded(in[Unknown]),
			r.stillRecorded(where(in[Waiting], func(m Member[T]) bool { return m.Unhealthy })))
		if len(lost) > 0 && step.Left > 0 {
			step.Lost = r.lostMessage(lost)
		}
	}
	step.Record = r.record(open)
	return step
}

// NoCanaryReason is the reason of the warning NoCanary.
const NoCanaryReason = "NoCanary"

// NoCanary describes the effect of a selector that is probably mistyped.
func NoCanary(limits Limits) string {
	return fmt.Sprintf("no Cluster has the labels %s that change first, so no canary tests a change; correct the selector or the labels", limits.First)
}

func (r Rollout[T]) isCanary(m Member[T]) bool {
	return r.Limits.First == nil || r.Limits.First.Matches(labels.Set(m.Labels))
}

func (r Rollout[T]) take(candidates []Member[T], size int) []Member[T] {
	ready := prefer(where(candidates, func(m Member[T]) bool { return !m.Delayed }), isBegun)
	ready = prefer(ready, func(m Member[T]) bool { return m.Begun && m.Unhealthy && Recorded(r.Owner, m.Name) })
	ordered := append(where(ready, func(m Member[T]) bool { return m.Unhealthy }), where(ready, func(m Member[T]) bool { return !m.Unhealthy })...)
	return ordered[:max(0, min(size, len(ordered)))]
}

func isBegun[T any](m Member[T]) bool { return m.Begun }

func where[E any](list []E, matches func(E) bool) []E {
	return slices.DeleteFunc(slices.Clone(list), func(e E) bool { return !matches(e) })
}

// prefer returns the elements that match; all if none does.
func prefer[E any](list []E, matches func(E) bool) []E {
	if found := where(list, matches); len(found) > 0 {
		return found
	}
	return list
}

func values[T any](members []Member[T]) (list []T) {
	for _, m := range members {
		list = append(list, m.Value)
	}
	return list
}
