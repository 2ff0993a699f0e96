// SPDX-License-Identifier: Apache-2.0

// Package windows decides from MaintenancePolicies whether planned work on a cluster may start (docs/adr/0086-maintenance-windows.md).
package windows

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// horizon limits the search for the next change.
const horizon = 370 * day

// Gate is the verdict of a cluster's policies at one time. The zero value, for a cluster without any, is always open.
type Gate struct {
	// Policies are the sorted names of the policies.
	Policies []string
	Closed   bool
	// Opens is the next opening of a closed gate, and Closes the end of an open one; zero if there is none within a year.
	Opens, Closes time.Time
	// OverriddenUntil is the end of an override that is in effect.
	OverriddenUntil time.Time
	// Message names the next opening, the end of the window, or the mistake. It does not change with the mere passage of time.
	Message string
	// Recheck is the time at which the gate has to be evaluated again.
	Recheck time.Time
	// MaxAge is the lowest maximum age of Machines; 0 for none.
	MaxAge time.Duration
	// AwaitsSettings is true if no window closes the gate, but a setting that decides how the work is done.
	AwaitsSettings bool
	// WithoutRefusal is set if Hosts that do not allow files close the gate. It is the gate without them.
	WithoutRefusal *Gate `json:",omitempty"`
	// OnlySuccessors is true if those Hosts have no Machine of the group yet, so that no update in place concerns them.
	OnlySuccessors bool `json:",omitempty"`
}

// Refusing closes the gate because of Hosts that do not allow files.
func (g Gate) Refusing(message string) Gate {
	refused := g
	refused.Closed, refused.Message, refused.WithoutRefusal = true, message, &g
	return refused
}

// ForUpdate returns the gate for an update in place, which needs the permission of Hosts only for new files.
func (g Gate) ForUpdate(bringsFiles bool) Gate {
	if g.WithoutRefusal != nil && (!bringsFiles || g.OnlySuccessors) {
		return *g.WithoutRefusal
	}
	return g
}

// Selects reports whether a policy applies to a Cluster. With an invalid selector it applies to its whole namespace, and keeps that closed.
func Selects(policy *maintenancev1.MaintenancePolicy, cluster metav1.Object) bool {
	selector, err := metav1.LabelSelectorAsSelector(&policy.Spec.ClusterSelector)
	return policy.Namespace == cluster.GetNamespace() && (err != nil || selector.Matches(labels.Set(cluster.GetLabels())))
}

// Selecting returns the policies of a Cluster, sorted by name.
func Selecting(policies []maintenancev1.MaintenancePolicy, cluster metav1.Object) []*maintenancev1.MaintenancePolicy {
	var found []*maintenancev1.MaintenancePolicy
	for i := range policies {
		if Selects(&policies[i], cluster) {
			found = append(found, &policies[i])
		}
	}
	slices.SortFunc(found, func(a, b *maintenancev1.MaintenancePolicy) int { return cmp.Compare(a.Name, b.Name) })
	return found
}

// Of returns the gate of a Cluster. It is open while all policies that select the Cluster are, and during an override.
func Of(policies []maintenancev1.MaintenancePolicy, cluster metav1.Object, now time.Time) Gate {
	selecting := Selecting(policies, cluster)
	if len(selecting) == 0 {
		return Gate{}
	}
	until, err := Override(cluster)
	if !until.After(now) {
		gate := evaluate(selecting, now)
		if err != nil && gate.Closed {
			gate.Message += "; " + err.Error()
		}
		return gate
	}
	gate := evaluate(selecting, until)
	if gate.Closed {
		gate.Closed, gate.Opens, gate.Closes = false, time.Time{}, until
	}
	gate.OverriddenUntil, gate.Recheck = until, until
	gate.Message = "an override allows planned work until " + format(until, cmp.Or(Zone(selecting[0].Spec.TimeZone), time.UTC))
	return gate
}

// OfPolicy returns the gate of a Cluster that has only this policy, and no override.
func OfPolicy(policy *maintenancev1.MaintenancePolicy, now time.Time) Gate {
	return evaluate([]*maintenancev1.MaintenancePolicy{policy}, now)
}

func evaluate(policies []*maintenancev1.MaintenancePolicy, now time.Time) (gate Gate) {
	var schedules []schedule
	for _, policy := range policies {
		gate.Policies = append(gate.Policies, policy.Name)
		if age := time.Duration(policy.Spec.MaxMachineAgeDays) * day; age > 0 {
			gate.MaxAge = min(cmp.Or(gate.MaxAge, age), age)
		}
		parsed, err := parse(&policy.Spec)
		if err != nil && !gate.Closed {
			gate.Closed, gate.Message = true, fmt.Sprintf("no maintenance window opens while MaintenancePolicy %s is invalid: %v", policy.Name, err)
		}
		schedules = append(schedules, parsed)
	}
	if !gate.Closed {
		gate.findChange(schedules, now.UTC())
	}
	return gate
}

func (g *Gate) findChange(schedules []schedule, now time.Time) {
	names, limit := "MaintenancePolicy "+plan.JoinFirst(g.Policies, 3, " and "), now.Add(horizon)
	change, zone := nextClosing(schedules, now, limit)
	g.Closed = change.Equal(now)
	if g.Closed {
		change, zone = nextOpening(schedules, now, limit)
	}
	g.Recheck = change.UTC()
	switch found := change.Before(limit); {
	case found && g.Closed:
		g.Opens, g.Message = g.Recheck, fmt.Sprintf("the next maintenance window opens on %s (%s)", format(change, zone), names)
	case found:
		g.Closes, g.Message = g.Recheck, fmt.Sprintf("the maintenance window is open until %s (%s)", format(change, zone), names)
	case g.Closed:
		g.Message = "no maintenance window opens within a year; change the windows or freezes of " + names
		if len(schedules) > 1 {
			g.Message += ", which must be open at the same time"
		}
	default:
		g.Message = fmt.Sprintf("planned work may start at any time (%s)", names)
	}
}

// nextClosing also returns the zone of the schedule that closes first.
func nextClosing(schedules []schedule, now, limit time.Time) (first time.Time, zone *time.Location) {
	first = limit
	for _, s := range schedules {
		if at := s.next(false, now, first); at.Before(first) {
			first, zone = at, s.zone
		}
	}
	return first, zone
}

// nextOpening also returns the zone of the schedule that opens last.
func nextOpening(schedules []schedule, now, limit time.Time) (time.Time, *time.Location) {
	closedAt := func(at time.Time) int {
		return slices.IndexFunc(schedules, func(s schedule) bool { return !s.isOpen(at) })
	}
	for at := now; at.Before(limit); {
		closed := closedAt(at)
		if closed < 0 {
			return at, schedules[max(closedAt(at.Add(-time.Second)), 0)].zone
		}
		at = schedules[closed].next(true, at, limit)
	}
	return limit, nil
}

func format(at time.Time, zone *time.Location) string {
	return at.In(zone).Format("Mon 2006-01-02 15:04 MST")
}

// Hold returns the decision of a controller that is about to start planned work; nil if it may.
func (g Gate) Hold() *plan.Decision {
	switch {
	case !g.Closed:
		return nil
	case g.WithoutRefusal != nil:
		return new(plan.Block(hostsv1.FilesNotAllowedReason, g.Message).RecheckAt(g.Recheck))
	case g.AwaitsSettings:
		return new(plan.Wait(configv1.WaitingForSettingsReason, g.Message).AsPlanned().RecheckAt(g.Recheck))
	case g.Opens.IsZero():
		return new(plan.Block(maintenancev1.NoWindowReason, g.Message).RecheckAt(g.Recheck))
	}
	return new(plan.Wait(maintenancev1.WaitingForWindowReason, g.Message).AsPlanned().RecheckAt(g.Opens))
}

// IsHold reports whether the reason of an outcome or a condition is from Hold.
func IsHold(reason string) bool {
	return reason == maintenancev1.WaitingForWindowReason || reason == maintenancev1.NoWindowReason
}

// ReasonOr passes the reason of a hold on to a condition, which otherwise has its usual one.
func ReasonOr(reason, usual string) string {
	if IsHold(reason) || reason == configv1.WaitingForSettingsReason || reason == hostsv1.FilesNotAllowedReason {
		return reason
	}
	return usual
}
