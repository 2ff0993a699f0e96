// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
)

// maxOpenings limits the windows of one forecast. With a maximum age, each window can have work.
const maxOpenings = 10

// awaitedWindow is a closed gate for which a controller waits.
type awaitedWindow struct {
	windows.Gate
	// cluster is nil for a policy, whose patch versions no override starts.
	cluster *clusterv1.Cluster
}

func (w awaitedWindow) warning() string {
	return fmt.Sprintf("Planned work on Cluster %s/%s waits: %s. To start it now: %s",
		w.cluster.Namespace, w.cluster.Name, w.Message, windows.OverrideCommand(w.cluster))
}

// IsPolicy reports whether a dry run is of a MaintenancePolicy.
func (r DryRunResult) IsPolicy() bool {
	return r.After.GroupVersionKind().GroupKind() == windows.PolicyKind.GroupKind()
}

func (s *Simulator) policies() (all []maintenancev1.MaintenancePolicy) {
	for _, policy := range apistore.TypedObjects[maintenancev1.MaintenancePolicy](s.Store, windows.PolicyKind) {
		all = append(all, *policy)
	}
	return all
}

// awaitedBy returns the next opening for an object whose plan is held; nil if there is none.
func (s *Simulator) awaitedBy(id reconcileKey, outcome plan.Outcome) (next *awaitedWindow) {
	if !s.awaitsWindows || outcome.Reason != maintenancev1.WaitingForWindowReason {
		return nil
	}
	kind, policies := s.steppers[id.controller].Kind(), s.policies()
	object := s.Store.Find(kind.GroupKind(), id.key)
	for _, cluster := range s.clusterObjects() {
		switch {
		case object == nil || cluster.Namespace != id.key.Namespace:
		case kind == windows.PolicyKind:
			gate := windows.Scheduled(policies, cluster, s.now)
			if slices.Contains(gate.Policies, id.key.Name) && !gate.Opens.IsZero() && (next == nil || gate.Opens.Before(next.Opens)) {
				next = &awaitedWindow{Gate: gate}
			}
		case belongsTo(object, cluster):
			if gate := windows.Of(policies, cluster, s.now); !gate.Opens.IsZero() {
				return &awaitedWindow{gate, cluster}
			}
		}
	}
	return next
}

// awaitedWindows begins with the next opening.
func (s *Simulator) awaitedWindows() (all []*awaitedWindow) {
	for _, last := range s.reconciles {
		if last.window != nil {
			all = append(all, last.window)
		}
	}
	slices.SortFunc(all, func(a, b *awaitedWindow) int {
		return cmp.Or(a.Opens.Compare(b.Opens), cmp.Compare(a.Message, b.Message))
	})
	return all
}

// skipToOpening moves the clock to the next window for which work waits, and reports whether there is one.
func (s *Simulator) skipToOpening() bool {
	awaited := s.awaitedWindows()
	if len(awaited) == 0 || s.openings >= maxOpenings || !awaited[0].Opens.After(s.now) {
		return false
	}
	s.now, s.openings = awaited[0].Opens, s.openings+1
	return true
}

// recordOpenings adds a step for each awaited window that has opened since the last round.
func (s *Simulator) recordOpenings() {
	if !s.awaitsWindows {
		return
	}
	for _, window := range s.awaitedWindows() {
		if window.Opens.After(s.now) {
			break
		}
		if step := (Action{Subject: "Maintenance window", Verb: "wait", Target: "for the window", Reason: window.Message}); !slices.Contains(s.actions, step) {
			s.actions = append(s.actions, step)
		}
		if window.cluster != nil {
			s.windowWarnings = append(s.windowWarnings, window.warning())
		}
	}
}

func firstWindowWarnings(all []string) []string {
	const most = 5
	all = slices.Compact(slices.Sorted(slices.Values(all)))
	if len(all) > most {
		return append(all[:most:most], fmt.Sprintf("Planned work on %d more Clusters waits for a maintenance window.", len(all)-most))
	}
	return all
}

// policySummaries describes the applied policies at the start of the forecast.
func (s *Simulator) policySummaries(dryRuns []DryRunResult) (summaries []Summary) {
	for _, run := range dryRuns {
		policy := &maintenancev1.MaintenancePolicy{}
		if !run.IsPolicy() || !fromUnstructured(run.After, policy) {
			continue
		}
		var names []string
		for _, cluster := range s.clusterObjects() {
			if windows.Selects(policy, cluster) {
				names = append(names, cluster.Name)
			}
		}
		summaries = append(summaries, Summary{
			Object: displayName(run.After.GetKind(), client.ObjectKeyFromObject(policy)), Settled: windows.Validate(policy) == nil,
			Text: fmt.Sprintf("selects %s; %s", cmp.Or(plan.JoinFirst(names, 10, ", "), "no Cluster"), windows.OfPolicy(policy, s.options.Start).Message),
		})
	}
	return summaries
}

// removePolicies opens all windows for the forecast of classes, which has no clock. It returns the policies.
func (s *Simulator) removePolicies(ctx context.Context) (policies []maintenancev1.MaintenancePolicy, err error) {
	policies = s.policies()
	for i := range policies {
		err = cmp.Or(err, s.Store.Delete(ctx, &policies[i]))
	}
	return policies, err
}

// addWindows names the Clusters whose machines would change only later.
func (s *Simulator) addWindows(forecast *ClassForecast, policies []maintenancev1.MaintenancePolicy) {
	disrupted := map[string]bool{}
	for _, effect := range forecast.Effects {
		disrupted[effect.Cluster] = effect.ControlPlaneMachines+effect.Workers > 0 || len(effect.Ways) > 0
	}
	var warnings []string
	for _, cluster := range s.clusterObjects() {
		key := client.ObjectKeyFromObject(cluster).String()
		if gate := windows.Of(policies, cluster, s.options.Start); gate.Closed && disrupted[key] {
			warnings = append(warnings, awaitedWindow{gate, cluster}.warning())
			if gate.Opens.IsZero() {
				forecast.Held = append(forecast.Held, key)
			}
		}
	}
	forecast.Warnings = append(forecast.Warnings, firstWindowWarnings(warnings)...)
}
