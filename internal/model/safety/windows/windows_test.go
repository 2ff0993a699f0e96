// SPDX-License-Identifier: Apache-2.0

package windows

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
)

type spec = maintenancev1.MaintenancePolicySpec

func policiesOf(specs ...spec) (list []maintenancev1.MaintenancePolicy) {
	for i, one := range specs {
		list = append(list, maintenancev1.MaintenancePolicy{ObjectMeta: metav1.ObjectMeta{Name: fmt.Sprint("p", i)}, Spec: one})
	}
	return list
}

func berlin(start, end string, days ...string) spec {
	return spec{TimeZone: "Europe/Berlin", Windows: []maintenancev1.Window{{Days: days, Start: start, End: end}}}
}

func frozen(from, to string) spec {
	return spec{TimeZone: "Europe/Berlin", Freezes: []maintenancev1.Freeze{{From: from, To: to}}}
}

func utc(text string) time.Time {
	at, err := time.Parse("2006-01-02 15:04", text)
	if err != nil {
		panic(err)
	}
	return at
}

func TestGate(t *testing.T) {
	const friday, open = "2026-01-09 12:00", ""
	night, unknown := berlin("22:00", "04:00", "Friday"), spec{TimeZone: "Europe/Berln"}
	selects := func(key string) spec {
		return spec{ClusterSelector: metav1.LabelSelector{MatchLabels: map[string]string{key: "a"}}, Windows: night.Windows}
	}
	for name, c := range map[string]struct {
		specs         []spec
		now, override string
		kind          plan.OutcomeKind
		message       string
	}{
		"before":           {[]spec{night}, friday, "", plan.Waiting, "opens on Fri 2026-01-09 22:00 CET (MaintenancePolicy p0)"},
		"after midnight":   {[]spec{night}, "2026-01-10 02:59", "", open, "until Sat 2026-01-10 04:00 CET"},
		"at the end":       {[]spec{night}, "2026-01-10 03:00", "", plan.Waiting, "Fri 2026-01-16 22:00"},
		"skipped start":    {[]spec{berlin("02:30", "04:00")}, "2026-03-29 00:00", "", plan.Waiting, "2026-03-29 03:00 CEST"},
		"skipped window":   {[]spec{berlin("02:00", "03:00")}, "2026-03-29 00:00", "", plan.Waiting, "2026-03-30 02:00 CEST"},
		"repeated window":  {[]spec{berlin("02:10", "02:20")}, "2026-10-25 00:30", "", plan.Waiting, "2026-10-25 02:10 CET"},
		"freeze ends it":   {[]spec{night, frozen("2026-01-10", "")}, "2026-01-09 22:00", "", open, "until Sat 2026-01-10 00:00"},
		"freeze delays it": {[]spec{night, frozen("2026-01-01", "2026-01-16")}, friday, "", plan.Waiting, "Sat 2026-01-17 00:00"},
		"no windows":       {[]spec{{}}, friday, "", open, "at any time"},
		"other clusters":   {[]spec{selects("stage")}, friday, "", open, ""},
		"disjoint":         {[]spec{night, berlin("10:00", "11:00")}, friday, "", plan.Blocked, "p0 and p1, which must be open at the same time"},
		"endless freeze":   {[]spec{frozen("0001-01-01", "9999-12-31")}, friday, "", plan.Blocked, "within a year"},
		"unknown zone":     {[]spec{{}, unknown}, friday, "", plan.Blocked, `p1 is invalid: spec.timeZone "Europe/Berln"`},
		"local zone":       {[]spec{{TimeZone: "Local"}}, friday, "", plan.Blocked, "spec.timeZone"},
		"unknown day":      {[]spec{berlin("00:00", "24:00", "Fri")}, friday, "", plan.Blocked, "spec.windows[0]"},
		"unknown date":     {[]spec{frozen("2026-02-30", "")}, friday, "", plan.Blocked, "spec.freezes[0]"},
		"invalid selector": {[]spec{selects("a b")}, friday, "", plan.Blocked, "spec.clusterSelector"},
		"override":         {[]spec{night, unknown}, friday, "2026-01-09T13:00:00Z", open, "until Fri 2026-01-09 14:00 CET"},
		"expired override": {[]spec{night}, friday, "2026-01-09T12:00:00Z", plan.Waiting, "22:00"},
		"invalid override": {[]spec{night}, friday, "true", plan.Waiting, "has no effect"},
	} {
		gate := Of(policiesOf(c.specs...), &metav1.ObjectMeta{Annotations: map[string]string{maintenancev1.OpenUntilAnnotation: c.override}}, utc(c.now))
		if got := cmp.Or(gate.Hold(), &plan.Decision{}).Outcome.Kind; got != c.kind || !strings.Contains(gate.Message, c.message) {
			t.Errorf("%s: %q with %q, want %q with %q", name, got, gate.Message, c.kind, c.message)
		}
	}
}

// oracle lists each minute of the week that a window covers, and looks up the text that a clock shows.
func oracle(stated spec) func(time.Time) bool {
	const layout = "Monday 15:04"
	minutes, zone := map[string]bool{}, Zone(stated.TimeZone)
	for _, w := range stated.Windows {
		for date := range 7 {
			at := utc(fmt.Sprintf("2026-06-0%d %s", date+1, w.Start))
			if len(w.Days) > 0 && !slices.Contains(w.Days, at.Format("Monday")) {
				continue
			}
			for more := true; more; more = at.Format("15:04") != strings.Replace(w.End, "24:", "00:", 1) {
				minutes[at.Format(layout)], at = true, at.Add(time.Minute)
			}
		}
	}
	return func(at time.Time) bool {
		date := at.In(zone).Format(time.DateOnly)
		return (len(minutes) == 0 || minutes[at.In(zone).Format(layout)]) &&
			!slices.ContainsFunc(stated.Freezes, func(f maintenancev1.Freeze) bool { return f.From <= date && date <= f.To })
	}
}

func randomSpec(random *rand.Rand, zone string, from time.Time) spec {
	stated := spec{TimeZone: zone}
	clocks := strings.Fields("00:00 00:30 01:00 01:45 02:00 02:15 02:59 03:00 04:00 12:07 23:00 23:30 24:00")
	for range random.IntN(4) {
		w := maintenancev1.Window{Start: clocks[random.IntN(len(clocks)-1)], End: clocks[random.IntN(len(clocks))]}
		for range random.IntN(5) {
			w.Days = append(w.Days, time.Weekday(random.IntN(7)).String())
		}
		if w.Start != w.End {
			stated.Windows = append(stated.Windows, w)
		}
	}
	if first := from.AddDate(0, 0, random.IntN(4)); random.IntN(3) == 0 {
		stated.Freezes = []maintenancev1.Freeze{{From: first.Format(time.DateOnly), To: first.AddDate(0, 0, random.IntN(2)).Format(time.DateOnly)}}
	}
	return stated
}

func TestGateMatchesEachMinute(t *testing.T) {
	// Clocks change by an hour, by half an hour, at midnight and by a whole day. The last date ends a leap year.
	changes := [][2]string{
		{"Europe/Berlin", "2026-03-29"}, {"Europe/Berlin", "2026-10-25"}, {"Australia/Lord_Howe", "2026-04-05"}, {"Australia/Lord_Howe", "2026-10-04"},
		{"America/Santiago", "2026-04-05"}, {"America/Santiago", "2026-09-06"}, {"Pacific/Apia", "2011-12-30"}, {"America/New_York", "2040-12-31"},
	}
	for seed := range 96 {
		random, change := rand.New(rand.NewPCG(uint64(seed), 0)), changes[seed%len(changes)]
		from := utc(change[1] + " 00:00").Add(-day)
		specs := []spec{randomSpec(random, change[0], from), randomSpec(random, "Asia/Kathmandu", from)}[:1+random.IntN(2)]
		first, last := oracle(specs[0]), oracle(specs[len(specs)-1])
		var gate Gate
		for at := from; at.Before(from.Add(3 * day)); at = at.Add(time.Minute) {
			if due := !at.Before(gate.Recheck); due || random.IntN(500) == 0 {
				next := Of(policiesOf(specs...), &metav1.ObjectMeta{}, at.Add(time.Duration(random.Int64N(int64(time.Minute)))))
				if at.After(from) && (due == (next.Closed == gate.Closed) || !due && next.Message != gate.Message) {
					t.Fatalf("%+v at %s: %+v follows %+v", specs, at, next, gate)
				}
				gate = next
			}
			if gate.Closed == (first(at) && last(at)) {
				t.Fatalf("%+v at %s: the oracle contradicts %+v", specs, at, gate)
			}
		}
	}
}

func TestAgeIsSpreadAndSurvivesAMove(t *testing.T) {
	created, days := utc("2026-01-01 00:00"), map[int]bool{}
	gate := Of(policiesOf(spec{MaxMachineAgeDays: 200}, spec{MaxMachineAgeDays: 100}, spec{}), &metav1.ObjectMeta{}, created)
	for i := range 100 {
		machine := &metav1.ObjectMeta{UID: types.UID(fmt.Sprint("uid", i)), CreationTimestamp: metav1.NewTime(created)}
		moved := &metav1.ObjectMeta{UID: "other", Annotations: map[string]string{clusterv1.OriginAnnotation: lifecycle.Origin(machine)}}
		_, due := gate.Aged(machine, created)
		early, _ := gate.Aged(moved, due.Add(-time.Second))
		if aged, _ := gate.Aged(moved, due); early || !aged || due.Sub(created) < 90*day || due.Sub(created) > 100*day {
			t.Fatalf("due at %s; its copy is aged before: %t, and then: %t", due, early, aged)
		}
		days[due.YearDay()] = true
	}
	if len(days) < 10 {
		t.Errorf("100 Machines of one age are due on %d days", len(days))
	}
}

func FuzzPolicy(f *testing.F) {
	f.Add("Europe/Berlin", "Friday", "22:00", "04:00", "2026-01-09", "2026-01-09T13:00:00Z")
	f.Fuzz(func(t *testing.T, zone, weekday, start, end, date, override string) {
		stated, now := berlin(start, end, weekday), utc("2026-01-09 12:00")
		stated.TimeZone, stated.Freezes = zone, frozen(date, "").Freezes
		policies := policiesOf(stated)
		gate := Of(policies, &metav1.ObjectMeta{Annotations: map[string]string{maintenancev1.OpenUntilAnnotation: override}}, now)
		invalid := Validate(&policies[0]) != nil && gate.OverriddenUntil.IsZero()
		if gate.Message == "" || invalid && !gate.Closed || !invalid && !gate.Recheck.After(now) {
			t.Errorf("%+v", gate)
		}
	})
}
