// SPDX-License-Identifier: Apache-2.0

package webui

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/operations/changes"
	"github.com/slipway-project/slipway/internal/operations/changes/gitops"
)

// PlanRequest has one change.
type PlanRequest struct {
	Edit     *changes.Edit       `json:"edit,omitempty"`
	Create   *changes.NewCluster `json:"create,omitempty"`
	Manifest *Manifest           `json:"manifest,omitempty"`
}

// Manifest is a file.
type Manifest struct {
	Name string `json:"name"`
	// Content has the bytes, because a browser would decode them differently than the commands.
	Content        []byte `json:"content"`
	Namespace      string `json:"namespace"`
	ForceConflicts bool   `json:"forceConflicts"`
}

// Plan is a forecast. Its writes stay in the server, because they can contain secret values of the present objects.
type Plan struct {
	ID       string            `json:"id"`
	Forecast forecast.Forecast `json:"forecast"`
	// Steps are the actions of the forecast in words.
	Steps   []string `json:"steps,omitempty"`
	Blocked bool     `json:"blocked"`
}

const (
	maxProposals = 16
	applyTimeout = 5 * time.Minute
)

// proposals are the latest plans.
type proposals struct {
	// Forecasts change the setting of the garbage collector, so they run one by one.
	planning, applying sync.Mutex

	mutex  sync.Mutex
	latest []proposal
}

type proposal struct {
	id string
	*changes.Proposal
}

func (p *proposals) add(next *changes.Proposal) string {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	p.latest = slices.Insert(p.latest[:min(len(p.latest), maxProposals-1)], 0, proposal{rand.Text(), next})
	return p.latest[0].id
}

// take returns a proposal only once.
func (p *proposals) take(id string) (found *changes.Proposal) {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if at := slices.IndexFunc(p.latest, func(one proposal) bool { return one.id == id }); at >= 0 {
		found = p.latest[at].Proposal
		p.latest = slices.Delete(p.latest, at, at+1)
	}
	return found
}

func (s *Server) plan(ctx context.Context, request PlanRequest) (result Plan, err error) {
	s.proposals.planning.Lock()
	defer s.proposals.planning.Unlock()
	var planned *changes.Proposal
	var warnings []string
	planner := s.Planner
	planner.Client = gitops.Collect(planner.Client, &warnings)
	switch file := request.Manifest; {
	case request.Edit != nil:
		planned, err = planner.PlanEdit(ctx, *request.Edit)
	case request.Create != nil:
		planned, err = planner.PlanCluster(ctx, *request.Create)
	case file != nil:
		planner.Namespace, planner.ForceConflicts = cmp.Or(file.Namespace, planner.Namespace), file.ForceConflicts
		planned, err = planner.PlanManifest(ctx, file.Name, file.Content)
	default:
		err = errors.New("the request has no change")
	}
	if err != nil {
		return result, err
	}
	planned.Forecast.Warnings = slices.Concat(warnings, planned.Forecast.Warnings)
	result = Plan{ID: s.proposals.add(planned), Forecast: planned.Forecast, Blocked: len(changes.BlockedObjects(planned.Forecast)) > 0}
	result.Forecast.Changes = make([]forecast.Change, len(planned.Forecast.Changes))
	for i, change := range planned.Forecast.Changes {
		result.Forecast.Changes[i] = change.ByLines()
	}
	for _, action := range planned.Forecast.Actions {
		result.Steps = append(result.Steps, action.String())
	}
	return result, nil
}

func (s *Server) apply(ctx context.Context, id string) (none struct{}, err error) {
	if !s.Session.AllowWrites {
		return none, errReadOnly
	}
	s.proposals.applying.Lock()
	defer s.proposals.applying.Unlock()
	if ctx.Err() != nil {
		return none, ctx.Err()
	}
	planned := s.proposals.take(id)
	if planned == nil {
		return none, fmt.Errorf("this plan is used or too old; %w", changes.ErrOutdated)
	}
	// Neither a closed tab nor Ctrl-C leaves half of a change.
	ctx, done := context.WithTimeout(context.WithoutCancel(ctx), applyTimeout)
	defer done()
	return none, planned.Apply(ctx)
}
