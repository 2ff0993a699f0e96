// SPDX-License-Identifier: Apache-2.0

package windows

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"sync"
	"time"
	_ "time/tzdata" // the controllers' image and Windows have no zone files

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
)

const day = 24 * time.Hour

// schedule is a parsed policy. It converts instants to local times and never the reverse, because a local time may exist twice or not at all.
type schedule struct {
	zone    *time.Location
	windows []window
	freezes []freeze
}

// window has times since midnight.
type window struct {
	days       [7]bool
	start, end time.Duration
}

// freeze has local dates as if they were in UTC.
type freeze struct{ first, last time.Time }

// Validate returns the first mistake in the selector, zone, windows or freezes of a policy.
func Validate(policy *maintenancev1.MaintenancePolicy) error {
	_, err := parse(&policy.Spec)
	return err
}

func parse(spec *maintenancev1.MaintenancePolicySpec) (schedule, error) {
	s := schedule{zone: Zone(spec.TimeZone)}
	if s.zone == nil {
		return s, fmt.Errorf("spec.timeZone %q is unknown; set a name such as Europe/Berlin or UTC", spec.TimeZone)
	}
	if _, err := metav1.LabelSelectorAsSelector(&spec.ClusterSelector); err != nil {
		return s, fmt.Errorf("correct spec.clusterSelector: %w", err)
	}
	for i, stated := range spec.Windows {
		parsed, ok := parseWindow(stated)
		if !ok {
			return s, fmt.Errorf("set days such as Monday, and a different start and end such as 22:00 and 04:00, in spec.windows[%d]", i)
		}
		s.windows = append(s.windows, parsed)
	}
	for i, stated := range spec.Freezes {
		first, firstErr := time.Parse(time.DateOnly, stated.From)
		last, lastErr := time.Parse(time.DateOnly, cmp.Or(stated.To, stated.From))
		if firstErr != nil || lastErr != nil || last.Before(first) {
			return s, fmt.Errorf("set the first and the last day, such as 2027-12-20 and 2028-01-02, in spec.freezes[%d]", i)
		}
		s.freezes = append(s.freezes, freeze{first, last})
	}
	return s, nil
}

func parseWindow(stated maintenancev1.Window) (window, bool) {
	w, unknown := window{start: parseClock(stated.Start), end: parseClock(stated.End)}, slices.Clone(stated.Days)
	for weekday := range time.Weekday(len(w.days)) {
		w.days[weekday] = len(stated.Days) == 0 || slices.Contains(stated.Days, weekday.String())
		unknown = slices.DeleteFunc(unknown, func(name string) bool { return name == weekday.String() })
	}
	return w, len(unknown) == 0 && w.start >= 0 && w.start < day && w.end >= 0 && w.start != w.end
}

// parseClock is negative for a text that is no time of day.
func parseClock(text string) time.Duration {
	if text == "24:00" {
		return day
	}
	clock, err := time.Parse("15:04", text)
	if err != nil {
		return -1
	}
	return time.Duration(clock.Hour())*time.Hour + time.Duration(clock.Minute())*time.Minute
}

var (
	// zoneName excludes the other files among a system's zones, such as localtime.
	zoneName = regexp.MustCompile(`^[A-Z][\w+-]*(/[A-Z][\w+-]*)*$`)
	zones    sync.Map
)

// Zone returns nil for an unknown name, and for Local, which differs between the controllers and the commands.
func Zone(name string) *time.Location {
	name = cmp.Or(name, "UTC")
	if zone, known := zones.Load(name); known {
		return zone.(*time.Location)
	}
	if name == "Local" || !zoneName.MatchString(name) {
		return nil
	}
	zone, err := time.LoadLocation(name)
	if err != nil {
		return nil
	}
	zones.Store(name, zone)
	return zone
}

// local returns the date, as if it were in UTC, and the time that the clock shows.
func (s schedule) local(at time.Time) (date time.Time, clock time.Duration) {
	_, offset := at.In(s.zone).Zone()
	shifted := at.UTC().Add(time.Duration(offset) * time.Second)
	date = shifted.Truncate(day)
	return date, shifted.Sub(date)
}

func (s schedule) isFrozen(at time.Time) bool {
	date, _ := s.local(at)
	return slices.ContainsFunc(s.freezes, func(f freeze) bool { return !date.Before(f.first) && !date.After(f.last) })
}

func (s schedule) isOpen(at time.Time) bool {
	date, clock := s.local(at)
	today, yesterday := date.Weekday(), date.Add(-day).Weekday()
	return (len(s.windows) == 0 || slices.ContainsFunc(s.windows, func(w window) bool {
		if w.start < w.end {
			return w.days[today] && w.start <= clock && clock < w.end
		}
		return w.days[today] && w.start <= clock || w.days[yesterday] && clock < w.end
	})) && !s.isFrozen(at)
}

// nextEdge returns the next instant at which isOpen may change: a start, an end, midnight, or a change of the clock.
func (s schedule) nextEdge(after time.Time) time.Time {
	_, clock := s.local(after)
	next := day
	for _, w := range s.windows {
		for _, edge := range []time.Duration{w.start, w.end} {
			if edge > clock {
				next = min(next, edge)
			}
		}
	}
	edge := after.Add(next - clock)
	if _, change := after.In(s.zone).ZoneBounds(); change.After(after) && change.Before(edge) {
		return change
	}
	return edge
}

// next returns the first instant, not before from, at which the schedule is open or closed as wanted; limit if there is none before that.
func (s schedule) next(open bool, from, limit time.Time) time.Time {
	for at := from; at.Before(limit); at = s.nextEdge(at) {
		if s.isOpen(at) == open {
			return at
		}
	}
	return limit
}
