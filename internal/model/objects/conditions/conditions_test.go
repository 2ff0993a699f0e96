// SPDX-License-Identifier: Apache-2.0

package conditions

import (
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

var (
	earlier = metav1.NewTime(time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC))
	now     = time.Date(2026, 1, 2, 3, 4, 5, 678, time.FixedZone("elsewhere", 3600))
)

func TestNext(t *testing.T) {
	observed := []metav1.Condition{
		{Type: "Same", Status: metav1.ConditionTrue, Reason: "Old", LastTransitionTime: earlier, ObservedGeneration: 1},
		{Type: "Turned", Status: metav1.ConditionTrue, LastTransitionTime: earlier},
		{Type: "Dropped", Status: metav1.ConditionTrue, LastTransitionTime: earlier},
	}
	at := metav1.NewTime(time.Date(2026, 1, 2, 2, 4, 5, 0, time.UTC))
	want := []metav1.Condition{
		{Type: "Turned", Status: metav1.ConditionFalse, Reason: "R", Message: "m", LastTransitionTime: at, ObservedGeneration: 7},
		{Type: "Same", Status: metav1.ConditionTrue, Reason: "New", LastTransitionTime: earlier, ObservedGeneration: 7},
		{Type: "New", Status: metav1.ConditionUnknown, Reason: "Unknown", LastTransitionTime: at, ObservedGeneration: 7},
	}
	wanted := []metav1.Condition{False("Turned", "R", "m"), True("Same", "New", ""), Unknown("New", "", "")}
	got := Update(observed, 7, now, wanted...)
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("conditions (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff(got, Update(got, 7, now.Add(time.Hour), wanted...)); diff != "" {
		t.Errorf("an hour later the conditions differ (-first +second):\n%s", diff)
	}
	if wanted[0].ObservedGeneration != 0 || observed[0].ObservedGeneration != 1 {
		t.Error("Update changed its input")
	}
}

func TestFind(t *testing.T) {
	list := []metav1.Condition{True("A", "R", ""), False("B", "R", "")}
	if got := Find(list, "B"); got != &list[1] {
		t.Errorf("found %v", got)
	}
	if Find(list, "C") != nil || Find(nil, "A") != nil {
		t.Error("Find returned a missing condition")
	}
	if !HasStatus(list, "A", metav1.ConditionTrue) || HasStatus(list, "B", metav1.ConditionTrue) || HasStatus(list, "C", metav1.ConditionFalse) {
		t.Error("HasStatus returned a wrong result")
	}
}

func part(condition metav1.Condition) Part { return Part{Type: condition.Type, Condition: &condition} }

func TestSummary(t *testing.T) {
	reasons := Reasons{True: "Yes", False: "No", Unknown: "Maybe"}
	deleting := part(True("Deleting", "Deleting", "waiting for drain"))
	deleting.Negative = true
	notDeleting := part(False("Deleting", "NotDeleting", ""))
	notDeleting.Negative = true
	info := part(False("Nice", "NotNice", "could be nicer"))
	info.InfoOnly = true
	for _, test := range []struct {
		name   string
		parts  []Part
		status metav1.ConditionStatus
		reason string
		text   string
	}{
		{"all healthy", []Part{part(True("A", "R", "ignored")), notDeleting}, "True", "Yes", ""},
		{"no parts", nil, "True", "Yes", ""},
		{"an issue", []Part{part(True("A", "R", "")), part(False("B", "R", "broken"))}, "False", "No", "B: broken"},
		{"reason instead of a message", []Part{part(False("B", "Broken", ""))}, "False", "No", "B: Broken"},
		{"negative polarity", []Part{deleting}, "False", "No", "Deleting: waiting for drain"},
		{"an unknown condition", []Part{part(Unknown("A", "R", "no answer"))}, "Unknown", "Maybe", "A: no answer"},
		{"an unknown condition with negative polarity", []Part{{Type: "D", Condition: &metav1.Condition{Status: "Unknown", Reason: "R"}, Negative: true}}, "Unknown", "Maybe", "D: R"},
		{"missing", []Part{{Type: "A"}}, "Unknown", "Maybe", "A: not reported yet"},
		{"missing and optional", []Part{{Type: "A", Optional: true}}, "True", "Yes", ""},
		{"issues first", []Part{info, {Type: "A"}, part(False("B", "R", "broken"))}, "False", "No", "* B: broken\n* A: not reported yet\n* Nice: could be nicer"},
		{"an InfoOnly part does not count", []Part{info}, "True", "Yes", "Nice: could be nicer"},
		{"a missing InfoOnly part does not count", []Part{{Type: "N", InfoOnly: true}}, "True", "Yes", "N: not reported yet"},
		{"a nested list", []Part{part(False("B", "R", "* C: one\n* D: two"))}, "False", "No", "* B:\n  * C: one\n  * D: two"},
		{"lines are indented", []Part{part(False("B", "R", "one\ntwo"))}, "False", "No", "* B: one\n  two"},
	} {
		t.Run(test.name, func(t *testing.T) {
			want := metav1.Condition{Type: "Ready", Status: test.status, Reason: test.reason, Message: test.text}
			if diff := cmp.Diff(want, Summary("Ready", reasons, test.parts...)); diff != "" {
				t.Errorf("summary (-want +got):\n%s", diff)
			}
		})
	}
}

// The API would reject the whole status because of one message that is too long.
func TestLongMessagesAreTruncated(t *testing.T) {
	parts := make([]Part, 100)
	for i := range parts {
		parts[i] = part(False("B", "R", strings.Repeat("x", 1000)))
	}
	many := Summary("Many", Reasons{False: "No"}, parts...)
	one := Summary("One", Reasons{False: "No"}, part(False("B", "R", strings.Repeat("ä", 20000))))
	for _, condition := range Update(nil, 1, now, many, one) {
		if message := condition.Message; len(message) > 32768 || len(message) < 32000 || !strings.HasSuffix(message, "...") || !utf8.ValidString(message) {
			t.Errorf("message of %s has %d bytes and ends in %q", condition.Type, len(message), message[len(message)-20:])
		}
	}
}

func TestAggregate(t *testing.T) {
	reasons := Reasons{True: "Yes", False: "No", Unknown: "Maybe"}
	member := func(name string, condition metav1.Condition) Member { return Member{Name: name, Condition: &condition} }
	broken, fine := False("Ready", "R", "broken"), True("Ready", "R", "")
	for _, test := range []struct {
		name    string
		members []Member
		status  metav1.ConditionStatus
		text    string
	}{
		{"no members", nil, "True", ""},
		{"all healthy", []Member{member("a", fine), member("b", fine)}, "True", ""},
		{"one", []Member{member("a", fine), member("b", broken)}, "False", "Machine b: Ready: broken"},
		{"same problem, sorted names", []Member{member("b", broken), member("a", broken)}, "False", "Machines a, b: Ready: broken"},
		{"more than three", []Member{member("e", broken), member("b", broken), member("c", broken), member("d", broken), member("a", broken)}, "False", "Machines a, b, c, ... (2 more): Ready: broken"},
		{"not reported", []Member{{Name: "a"}}, "Unknown", "Machine a: Ready: not reported yet"},
		{"issues first", []Member{{Name: "a"}, member("b", broken)}, "False", "* Machine b: Ready: broken\n* Machine a: Ready: not reported yet"},
	} {
		t.Run(test.name, func(t *testing.T) {
			got := Aggregate("MachinesReady", reasons, "Machine", "Ready", test.members)
			if got.Type != "MachinesReady" || got.Status != test.status || got.Message != test.text {
				t.Errorf("aggregate is %+v", got)
			}
		})
	}
}

// An object counts when it reports the condition or is older than ten seconds.
func TestReporting(t *testing.T) {
	newObject := func(name string, ago time.Duration) *metav1.ObjectMeta {
		return &metav1.ObjectMeta{Name: name, CreationTimestamp: metav1.NewTime(now.Add(-ago))}
	}
	of := func(object *metav1.ObjectMeta) []metav1.Condition {
		if strings.HasPrefix(object.Name, "reports") {
			return []metav1.Condition{True("A", "R", "")}
		}
		return []metav1.Condition{True("B", "R", "")}
	}
	all := []*metav1.ObjectMeta{
		newObject("reports", 0), newObject("silent, new", 2*time.Second), newObject("silent, newer", time.Second), newObject("silent, old", 10*time.Second), {Name: "silent, without a creation time"},
	}
	counting, recheck := Reporting(all, of, "A", now)
	var names []string
	for _, object := range counting {
		names = append(names, object.Name)
	}
	if diff := cmp.Diff([]string{"reports", "silent, old", "silent, without a creation time"}, names); diff != "" {
		t.Errorf("objects that count (-want +got):\n%s", diff)
	}
	if want := now.Add(8 * time.Second); !recheck.Equal(want) {
		t.Errorf("recheck at %s, want %s", recheck, want)
	}
	if counting, recheck := Reporting(all[:1], of, "A", now); len(counting) != 1 || !recheck.IsZero() {
		t.Errorf("with one reporting object: %d count, recheck at %s", len(counting), recheck)
	}
}
