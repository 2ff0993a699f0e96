// SPDX-License-Identifier: Apache-2.0

package waves

import (
	"fmt"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/plan"
)

func since(minutes string) string { return "healthy-since=2027-01-01T00:" + minutes + "Z" }

var now = time.Date(2027, 1, 1, 0, 10, 0, 0, time.UTC)

func TestAnOutageBetweenTwoPlansRestartsTheTime(t *testing.T) {
	owner := &metav1.ObjectMeta{Annotations: map[string]string{MinHealthyAnnotation: "60", RecordAnnotation: "a@new," + since("01:00")}}
	step := Rollout[string]{Owner: owner, Changes: []string{"new"}, Limits: LimitsOf(owner, 2), Now: now, Members: []Member[string]{
		{Name: "a", Change: "new", HealthySince: now.Add(-time.Second)}, {Name: "b", Change: "new", Stage: Waiting},
	}}.Step()
	if len(step.Next) > 0 || step.Proven != now.Add(59*time.Second) || !strings.Contains(step.Proving, "continue-without="+since("09:59")) {
		t.Errorf("got %+v", step)
	}
}

func TestStep(t *testing.T) {
	stages := map[byte]Stage{'d': Done, 'l': Later, 'w': Waiting, 'b': Broken, 'c': Changing, 'u': Unknown}
	// Each letter of members is the stage of the Cluster 0, 1 and so on. x has left.
	for _, c := range []struct{ name, members, annotations, next, record string }{
		{"no limits", "wcb", "", "2 0", ""},
		{"the canary is first", "www", "change-first=n=1", "1", "1@new"},
		{"a paused canary is skipped", "wlw", "change-first=n=1", "0 2", "0@new,2@new"},
		{"a selector without a match", "www", "change-first=m=1", "0", "0@new"},
		{"a misspelled key", "www", "max-changing-cluster=1", "", ""},
		{"a failure holds", "cww", "max-changing-clusters=2", "", "0@new"},
		{"a correction comes first", "wbw", "max-changing-clusters=2", "1", "1@new"},
		{"the failed Cluster has left", "ww", "max-changing-clusters=1 open-wave=x@new", "", "x@new"},
		{"a failed correction has left", "bw", "max-changing-clusters=1 open-wave=x@new", "", "x@new"},
		{"it is created again", "lw", "max-changing-clusters=1 open-wave=0@new", "", "0@new"},
		{"it moves", "uw", "max-changing-clusters=1 open-wave=0@new", "", "0@new"},
		{"it is healthy", "dww", "max-changing-clusters=1 open-wave=0@new", "1", "1@new"},
		{"the change is corrected", "ww", "max-changing-clusters=1 open-wave=x@old", "0", "0@new"},
		{"a person continues", "cww", "max-changing-clusters=1 open-wave=x@new continue-without=x@new,0@new", "1", "1@new"},
		{"a person has continued earlier", "cw", "max-changing-clusters=1 continue-without=0@old", "", "0@new"},
		{"a wave must stay healthy", "dww", "min-healthy-seconds=60 open-wave=0@new", "", "0@new,healthy-since=2027-01-01T00:10:00Z"},
		{"its time is not over", "dww", "min-healthy-seconds=60 open-wave=0@new," + since("09:01"), "", "0@new," + since("09:01")},
		{"its time is over", "dww", "min-healthy-seconds=60 open-wave=0@new," + since("09:00"), "1", "1@new"},
		{"a failure takes the time back", "dcw", "min-healthy-seconds=60 open-wave=0@new,1@new," + since("09:30"), "", "0@new,1@new"},
		{"a clock was ahead", "dw", "min-healthy-seconds=60 open-wave=0@new," + since("59:00"), "", "0@new," + since("10:00")},
		{"a person does not wait", "dww", "min-healthy-seconds=60 open-wave=0@new continue-without=0@new", "1", "1@new"},
		{"a person skips the time", "dww", "min-healthy-seconds=60 open-wave=0@new," + since("09:30") + " continue-without=" + since("09:30"), "1", "1@new"},
		{"which passes no failure", "cww", "min-healthy-seconds=60 open-wave=0@new continue-without=" + since("09:30"), "", "0@new"},
		{"a time with a unit", "ww", "min-healthy-seconds=10m", "", ""},
		{"the last wave", "dw", "max-changing-clusters=1 open-wave=0@new", "1", ""},
	} {
		owner := &metav1.ObjectMeta{Name: "owner"}
		for annotation := range strings.FieldsSeq(c.annotations) {
			key, value, _ := strings.Cut(annotation, "=")
			metav1.SetMetaDataAnnotation(owner, "slipway.dev/"+key, value)
		}
		r := Rollout[string]{Owner: owner, Changes: []string{"new"}, Limits: LimitsOf(owner, len(c.members)), Now: now}
		for i := range len(c.members) {
			name := fmt.Sprint(i)
			r.Members = append(r.Members, Member[string]{Value: name, Name: name, Labels: map[string]string{"n": name}, Stage: stages[c.members[i]], Change: "new"})
		}
		step, record := r.Step(), owner.Annotations[RecordAnnotation]
		for _, action := range step.Record {
			record = ""
			if apply, ok := action.(plan.Apply); ok {
				record = apply.Object.GetAnnotations()[RecordAnnotation]
			}
		}
		if next := strings.Join(step.Next, " "); next != c.next || record != c.record {
			t.Errorf("%s: %q change with the record %q, want %q and %q", c.name, next, record, c.next, c.record)
		}
	}
}
