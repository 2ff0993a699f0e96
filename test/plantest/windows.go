// SPDX-License-Identifier: Apache-2.0

package plantest

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
)

// Held is the outcome of a plan that waits for a maintenance window.
const Held = "Waiting " + maintenancev1.WaitingForWindowReason

// BetweenWindows plans each golden file with a closed gate. Exactly the files in changed get other actions or another outcome, whose kind
// and reason it states. gate returns the gate and the time of a snapshot.
func BetweenWindows[S, Status any](t *testing.T, decide func(S) plan.Plan[Status], gate func(*S) (*windows.Gate, time.Time), changed map[string]string) {
	t.Helper()
	files, _ := filepath.Glob("testdata/*.txtar") // the pattern is valid
	got := map[string]string{}
	for _, file := range files {
		name := strings.TrimSuffix(filepath.Base(file), ".txtar")
		snapshot := Load[S](t, name)
		open := decide(snapshot)
		field, now := gate(&snapshot)
		opens := now.Add(time.Second)
		*field = windows.Gate{Closed: true, Opens: opens, Recheck: opens, Message: "it opens soon"}
		closed := decide(snapshot)
		if open.Outcome != closed.Outcome || encode(t, open.Actions) != encode(t, closed.Actions) {
			got[name] = string(closed.Outcome.Kind) + " " + closed.Outcome.Reason
		}
		status := encode(t, closed.Status)
		reported := strings.Contains(status, field.Message) && strings.Contains(status, maintenancev1.WaitingForWindowReason)
		if got[name] == Held && (len(closed.Actions) > 0 || !closed.Recheck.Equal(opens) || !reported) {
			t.Errorf("%s must only report the opening, and wake then:\n%s", name, plan.PrintWithVariables(closed, now))
		}
	}
	if diff := cmp.Diff(changed, got); diff != "" {
		t.Errorf("plans that a closed gate changes (-want +got):\n%s", diff)
	}
}
