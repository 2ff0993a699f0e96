// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

const scaleWorkers = "{apiVersion: cluster.x-k8s.io/v1beta2, kind: MachineDeployment, metadata: {namespace: default, name: demo-workers}, spec: {replicas: %d}}"

// The work of a forecast is proportional to the number of machines.
func TestReconcilesPerMachine(t *testing.T) {
	// A Machine and its objects need about twenty reconciles until the Machine is available.
	const passesEach, count = 22, 150
	s := demoSimulator(t)
	s.forceApply(t, fmt.Sprintf(scaleWorkers, count))
	before := s.reconcileCount
	s.run(t)
	if summary := s.summary(t, "MachineDeployment default/demo-workers"); !summary.Settled || summary.Available != count {
		t.Errorf("reached: %s", summary.Text)
	}
	if passes := s.reconcileCount - before; passes > passesEach*count {
		t.Errorf("%d reconciles for %d machines, want at most %d each", passes, count, passesEach)
	}
	if altered := s.Store.FindMutated(); altered != "" {
		t.Errorf("%s was changed by a reader of a shared object", altered)
	}
	text := s.Report(false).Text()
	if lines := strings.Count(text, "\n"); lines > 60 || !strings.Contains(text, fmt.Sprintf("... and %d more like these", count-1-similarShown)) {
		t.Errorf("the report has %d lines:\n%s", lines, text)
	}
}

// After a timeout the forecast contains the state so far, and mentions the timeout.
func TestForecastTimeout(t *testing.T) {
	source := demoSimulator(t)
	question := forecastOptions(t, source, workloadConnections{source}, fmt.Sprintf(scaleWorkers, 500))
	question.Timeout = time.Millisecond
	forecast, err := RunForecast(t.Context(), question)
	if err != nil {
		t.Fatal(err)
	}
	if text := forecast.Text(); !strings.Contains(text, "the time limit of 1ms was reached") || len(forecast.Summaries) != 3 {
		t.Errorf("the forecast does not mention the timeout:\n%s", text)
	}
}

func TestSecondAttemptGetsNoNewTime(t *testing.T) {
	source := demoSimulator(t)
	question := forecastOptions(t, source, workloadConnections{source}, fmt.Sprintf(scaleWorkers, 3))
	question.Timeout, question.inFull = time.Hour, true
	forecast, err := forecastOnce(t.Context(), question, func() time.Time { return time.Now().Add(-time.Hour) })
	if want := "the time limit of 1h0m0s was reached"; err != nil || forecast.IncompleteReason != want {
		t.Errorf("got %q (%v), want %q", forecast.IncompleteReason, err, want)
	}
}
