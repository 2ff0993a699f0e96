// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
)

// testAvailability scales a control plane to three machines, kills one of them and the worker, and scales it down again.
func (w *workloadCluster) testAvailability(t *testing.T) {
	m, controlPlane := w.management, w.controlPlane(t).Name
	stopRequests := w.expectAllAnswered(t)
	m.mustSlipway("scale", "cluster", w.key.Name, "--control-planes=3")
	m.mustSlipway("rollout", "status", "kcp/"+controlPlane, "--timeout=8m")
	m.waitForCluster(w.key, 3, 1)
	w.expectVoters(t, 3)
	stopRequests()

	leader, worker := w.etcdLeader(t), w.machineNames(t, false)[0]
	w.killMachine(t, worker)
	w.expectRepairWithoutTimeout(t, worker)
	m.mustKubectl(fmt.Sprintf(healthChecks, w.key.Name), "apply", "-f", "-")
	w.killMachine(t, leader)
	w.waitForReplacement(t, 3, 1, leader, worker)
	w.expectVoters(t, 3)

	stopRequests = w.expectAllAnswered(t)
	m.mustKubectl("", "scale", "kubeadmcontrolplane", controlPlane, "--replicas=1")
	m.waitForCluster(w.key, 1, 1)
	w.expectVoters(t, 1)
	stopRequests()
}

// expectRepairWithoutTimeout logs the time until the default health check marks a killed Machine. Its timeouts are far beyond reportTimeout.
func (w *workloadCluster) expectRepairWithoutTimeout(t *testing.T, killed string) {
	t.Helper()
	eventually(t, reportTimeout, "the default health check marks the Machine without a container", func() string {
		all, err := w.listMachines(t.Context())
		if err != nil {
			return err.Error()
		}
		for _, machine := range all {
			if machine.Name == killed && machine.DeletionTimestamp == nil && !meta.IsStatusConditionFalse(machine.Status.Conditions, "OwnerRemediated") {
				return formatConditions(machine.Status.Conditions)
			}
		}
		return ""
	})
}

// restartControlPlane begins a rollout of the same version. The result waits until it has replaced all Machines.
func (w *workloadCluster) restartControlPlane(t *testing.T) (awaitEnd func()) {
	t.Helper()
	old, controlPlane := w.machineNames(t, true), w.controlPlane(t)
	w.management.mustSlipway("rollout", "restart", "kubeadmcontrolplane/"+controlPlane.Name)
	return func() {
		t.Helper()
		w.waitForRollout(t, controlPlane.Spec.Version, func(machines []string) string {
			if remaining := slices.DeleteFunc(machines, func(name string) bool { return !slices.Contains(old, name) }); len(remaining) > 0 {
				return "old Machines still exist: " + strings.Join(remaining, ", ")
			}
			return ""
		})
	}
}
