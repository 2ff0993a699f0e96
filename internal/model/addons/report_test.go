// SPDX-License-Identifier: Apache-2.0

package addons

import (
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestConditionCoversTheSelection(t *testing.T) {
	now, running := time.Now(), Addon{Name: "slipway-local-path", Labelled: true}
	failing := Addon{Name: running.Name, Labelled: true, Desired: 1, Trouble: Trouble{Pod: running.Name + "-a", Node: "n", Cause: ProbeFails}}
	for _, c := range []struct {
		request      string
		entry        Entry
		seen         Addon
		reason, text string
	}{
		{Storage, Entry{State: Installed}, running, "Ready", "with storage"},
		{Metrics, Entry{State: Installed}, running, StartingReason, "storage"},
		{Storage, Entry{State: Installed}, Addon{}, StartingReason, "storage"},
		{Storage, Entry{State: Installed}, failing, FailingReason, "Pod slipway-storage/slipway-local-path-a"},
		{Storage, Entry{State: Changing, Detail: "denied"}, running, FailingReason, "denied"},
		{Storage, Entry{State: Lacking, Detail: "no image"}, Addon{}, LackingReason, "no image"},
		{Storage, Entry{State: Aside, Detail: "theirs"}, Addon{}, "Ready", "steps aside: theirs"},
	} {
		stored := Report{c.request, map[string]Entry{Storage: c.entry}}.Encode()
		report := ReportOf(&metav1.ObjectMeta{Annotations: map[string]string{SelectionAnnotation: Storage, ReportAnnotation: stored}})
		all, _ := View{Read: true, Addons: []Addon{c.seen}}.Conditions(Circumstances{Now: now, NotReadySince: now.Add(-time.Hour), Report: report})
		if got := all[0]; got.Reason != c.reason || !strings.Contains(got.Message, c.text) || FindingIn(all).Pod != c.seen.Trouble.Pod {
			t.Errorf("%s: got %v", stored, got)
		}
	}
}

func FuzzParseRanges(f *testing.F) {
	for _, text := range []string{"10.0.0.1 - 10.0.0.9, 10.0.1.0/28", "10.0.0.1", "10.0.0.9-10.0.0.1", "::/0", ","} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		ranges, _ := ParseRanges(text)
		for _, one := range ranges {
			if again, err := ParseRanges(one.String()); err != nil || again[0] != one || !one.Overlaps(one) {
				t.Errorf("%q has the range %s: %v", text, one, err)
			}
		}
	})
}
