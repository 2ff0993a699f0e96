// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/test/long"
)

// TestUpgrade applies the unchanged files of examples/talk: three control-plane machines and a worker at one version. It
// upgrades first the control plane, then the workers.
func TestUpgrade(t *testing.T) {
	long.Case(t)
	m := startManagementCluster(t)
	before := m.mustListObjects()
	m.mustKubectl("", "apply", "--server-side", "-f", talkPath("1-cluster.yaml"), "-f", talkPath("2-docker-cluster.yaml"), "-f", talkPath("3-control-plane.yaml"),
		"-f", talkPath("4-workers.yaml"), "-f", talkPath("5-network.yaml"))
	w := m.waitForCluster(keyOf("demo"), 3, 1)
	w.expectVoters(t, 3)
	m.mustKubectl("", "scale", "machinedeployment", "demo-workers", "--replicas=3")
	m.waitForCluster(w.key, 3, 3)
	service := w.startPods(t, 3)

	m.step("control plane", func(t *testing.T) {
		planned := m.plannedMachineActions(talkPath("6-upgrade.yaml"))
		machineActions := m.recordMachineActions()
		probes := []*probe{w.probeService(t, service), w.probeAPI(t), w.probeAPIConnection(t)}
		m.mustKubectl("", "apply", "--server-side", "--field-manager=upgrade", "--force-conflicts", "-f", talkPath("6-upgrade.yaml"))
		w.waitForRollout(t, talkTo, nil)
		m.waitForCluster(w.key, 3, 3)
		w.expectVoters(t, 3)
		w.expectAddons(t, talkTo)
		for _, probe := range probes {
			probe.expectAvailable()
		}
		w.expectVersions(t, true, talkTo, talkTo, talkTo)
		w.expectVersions(t, false, talkFrom, talkFrom, talkFrom)
		if got := machineActions(); !slices.Equal(planned, got) {
			t.Errorf("slipway plan predicted\n  %s\nbut the controllers did\n  %s", strings.Join(planned, "\n  "), strings.Join(got, "\n  "))
		}
	})
	retained := append(unownedObjects(m.mustListObjects()), before...)
	m.step("workers", func(t *testing.T) {
		m.mustSlipway("upgrade", "cluster", "demo", "--to", talkTo, "--wait")
		m.waitForCluster(w.key, 3, 3)
		w.expectVersions(t, false, talkTo, talkTo, talkTo)
		w.expectAddons(t, talkTo)
	})
	m.step("settled", w.testSettled)
	m.recordVolumes()
	m.mustKubectl("", "delete", "cluster", "demo", "--timeout=4m")
	m.expectNothingLeft(retained)
}

// expectVersions compares the kubelet versions, either of the control plane or of the workers.
func (w *workloadCluster) expectVersions(t *testing.T, controlPlane bool, want ...string) {
	t.Helper()
	if got := w.nodeVersions(t, controlPlane); !slices.Equal(got, want) {
		role := "the workers"
		if controlPlane {
			role = "the control plane"
		}
		t.Errorf("the versions of %s are %v; want %v", role, got, want)
	}
}

// plannedMachineActions returns the creations and deletions of Machines that slipway plan predicts, in order. The file must
// be applied with the same field manager.
func (m *managementCluster) plannedMachineActions(file string) []string {
	m.t.Helper()
	var forecast struct {
		Actions []struct {
			Do, Target string
			Invented   bool
		}
		Reached []struct {
			Text    string
			Settled bool
		}
		Notes []string
	}
	output := m.mustSlipway("plan", "-f", file, "--field-manager", "upgrade", "--force-conflicts", "-o", "json")
	if err := json.Unmarshal([]byte(output), &forecast); err != nil {
		m.t.Fatal(err)
	}
	var planned []string
	for _, action := range forecast.Actions {
		name, isMachine := strings.CutPrefix(action.Target, "Machine default/")
		if !isMachine || (action.Do != "create" && action.Do != "delete") {
			continue
		}
		planned = append(planned, action.Do+" "+name)
		if action.Invented {
			m.t.Errorf("slipway plan does not predict the name of %s, although its owner exists", name)
		}
	}
	for _, summary := range forecast.Reached {
		if !summary.Settled {
			m.t.Errorf("slipway plan does not predict the end: %s", summary.Text)
		}
	}
	// Only a workload cluster that slipway plan cannot read is named in the notes.
	for _, note := range forecast.Notes {
		if strings.Contains(note, "cluster default/demo") {
			m.t.Errorf("slipway plan did not read the workload cluster: %s", note)
		}
	}
	// The upgrade creates and deletes three Machines each. An empty list would match an empty log.
	if len(planned) != 6 {
		m.t.Errorf("slipway plan predicts %d creations and deletions of Machines; want 6:\n%s", len(planned), output)
	}
	return planned
}

// machineAction matches the creation or deletion of a Machine in the controllers' log.
var machineAction = regexp.MustCompile(`(create|delete) Machine [a-z0-9.-]+/([a-z0-9.-]+)`)

// recordMachineActions returns a function that lists the creations and deletions of Machines since this call, in order.
func (m *managementCluster) recordMachineActions() func() []string {
	m.t.Helper()
	logged := len(m.actionLines(m.t))
	return func() []string {
		m.t.Helper()
		var actions []string
		for _, line := range m.actionLines(m.t)[logged:] {
			for _, match := range machineAction.FindAllStringSubmatch(line, -1) {
				// Failed actions are logged again when they are repeated.
				if action := match[1] + " " + match[2]; !slices.Contains(actions, action) {
					actions = append(actions, action)
				}
			}
		}
		return actions
	}
}
