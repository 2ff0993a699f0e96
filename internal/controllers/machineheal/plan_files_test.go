// SPDX-License-Identifier: Apache-2.0

package machineheal

import (
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/model/machines/healing"
	"github.com/slipway-project/slipway/internal/model/plan"
)

func TestRepairOfFiles(t *testing.T) {
	missing, edited := healing.Report{Damage: healing.Damage{Missing: []string{"/a"}}}, healing.Report{Damage: healing.Damage{Edited: []string{"/a"}}}
	lost := healing.Report{Damage: missing.Damage, NeedsBundle: true}
	const user, restored = `,"byUser":true`, `,"byUser":true,"started":true,"restored":true`
	for _, c := range []struct {
		step, flags string
		report      healing.Report
		want        string
	}{
		{"Done", "", missing, "are missing: /a; the repair needs a request"},
		{"Done", "", edited, "NoStepDue"},
		{"Requested", user, edited, "were changed: /a; starting its services"},
		{"Starting", restored, edited, "restore / on"},
		{"Starting", `,"started":true`, missing, "start / false on"},
		{"Verifying", `,"started":true`, edited, "(repaired)"},
		{"Verifying", user + `,"started":true`, missing, "starting its services"},
		{"Verifying", restored, lost, "sending intact programs"},
		{"Fetching", restored, lost, "fetch on"},
		{"Fetching", restored, missing, "starting its services"},
		{"Verifying", restored + `,"fetched":true`, lost, "not repaired: files or settings"},
		{"Verifying", restored, healing.Report{TestsPods: true}, "starting a test Pod"},
		{"Requested", user, healing.Report{TestsPods: true}, "starting a test Pod"},
		{"Testing", user, healing.Report{TestsPods: true}, "test-pod on"},
		{"Testing", user + `,"tested":true`, healing.Report{}, "(repaired)"},
		{"Requested", user, healing.Report{Damage: edited.Damage, Stopped: []string{"kubelet"}}, "were changed: /a; services do not run"},
	} {
		s := damaged(1)
		s.Machines[0].Report = &c.report
		s.Machines[0].Annotations[healing.RecordAnnotation] = `{"id":1,"step":"` + c.step + `"` + c.flags + "}"
		if got := strings.Join(strings.Fields(plan.Print(Plan(s), s.Now)), " "); !strings.Contains(got, c.want) {
			t.Errorf("%+v: the plan is %s", c, got)
		}
	}
}

func TestPodThatDoesNotStart(t *testing.T) {
	for started, want := range map[string]string{"false": "starting its services", "true": "not repaired: no runc"} {
		s := damaged(1)
		m := s.Machines[0]
		*m.Report = healing.Report{TestsPods: true}
		m.Annotations[healing.RecordAnnotation] = `{"id":1,"step":"Testing","byUser":true,"started":` + started + "}"
		s.LastFailure = &plan.Failure{Key: plan.KeyOf(command(m, m, "test-pod")), Message: "no runc"}
		if got := strings.Join(strings.Fields(plan.Print(Plan(s), s.Now)), " "); !strings.Contains(got, want) {
			t.Errorf("the plan lacks %q: %s", want, got)
		}
	}
}
