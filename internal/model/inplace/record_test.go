// SPDX-License-Identifier: Apache-2.0

package inplace

import (
	"regexp"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
)

// The ID reaches scripts on nodes, and the name of a Secret.
func FuzzRecordOf(f *testing.F) {
	for _, seed := range []string{`{"id":"a","change":"2","step":"Updating"}`, `{"id":"a/../b","change":"b","step":"Updating"}`, `{"step":"Later"}`, `null`, `{`} {
		f.Add(seed)
	}
	tokens := regexp.MustCompile(`^[a-z0-9]+ [a-z0-9]+$`)
	f.Fuzz(func(t *testing.T, text string) {
		record := RecordOf(&metav1.ObjectMeta{Annotations: map[string]string{RecordAnnotation: text}})
		if (record.Step == "") != (text == "") || record.OutOfService() && record.Step != Unknown && !tokens.MatchString(record.ID+" "+record.Change) {
			t.Errorf("%q is read as %+v", text, record)
		}
	})
}

func TestFactOutlastsTheRecord(t *testing.T) {
	machine := &clusterv1.Machine{}
	machine.Status.Conditions = []metav1.Condition{{Type: clusterv1.UpdatingCondition, Status: metav1.ConditionTrue}}
	if step := RecordOf(machine).Step; step != "" {
		t.Errorf("without the fact, the step is %s", step)
	}
	machine.Status.Conditions = append(machine.Status.Conditions, Unfinished.Condition(facts.Subject{}, ""))
	if step := RecordOf(machine).Step; step != Unknown {
		t.Errorf("with the fact, the step is %q", step)
	}
}
