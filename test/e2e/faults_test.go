// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	dockerclient "github.com/moby/moby/client"

	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/test/long"
)

// TestLoseTwoOfFive kills two of five control-plane machines at the same time.
func TestLoseTwoOfFive(t *testing.T) {
	long.Case(t)
	m := startManagementCluster(t)
	key := keyOf("five")
	m.mustSlipway("create", "cluster", key.Name, "--kubernetes-version", version, "--control-plane-machine-count", "5", "--worker-machine-count", "0", "--wait")
	w := m.waitForCluster(key, 5, 0)
	w.expectVoters(t, 5)
	m.mustKubectl(fmt.Sprintf(healthChecks, key.Name), "apply", "-f", "-")
	probe := w.probeAPI(t)
	killed := w.machineNames(t, true)[:2]
	for _, machine := range killed {
		w.killMachine(t, machine)
	}
	w.waitForReplacement(t, 5, 0, killed...)
	w.expectVoters(t, 5)
	probe.stopAndLog()
	m.recordVolumes()
	m.mustSlipway("delete", "cluster", key.Name, "--wait")
}

// TestFaultsDuringRollouts causes one fault in each of several rollouts of a control plane.
func TestFaultsDuringRollouts(t *testing.T) {
	long.Case(t)
	m := startInForeground(t)
	key := keyOf("faults")
	m.mustSlipway("create", "cluster", key.Name, "--kubernetes-version", talkFrom, "--control-plane-machine-count", "3", "--worker-machine-count", "1", "--wait")
	w := m.waitForCluster(key, 3, 1)
	m.mustKubectl(fmt.Sprintf(healthChecks, key.Name), "apply", "-f", "-")
	controlPlane := "kubeadmcontrolplane/" + w.controlPlane(t).Name
	expectComplete := func(t *testing.T) {
		t.Helper()
		m.waitForCluster(key, 3, 1)
		w.expectVoters(t, 3)
	}

	m.step("management process killed at random", func(t *testing.T) {
		upgraded := make(chan result, 1)
		probe := w.probeAPI(t)
		go func() { upgraded <- m.slipway("upgrade", "cluster", key.Name, "--to", talkTo, "--control-plane-only") }()
		for range 5 {
			time.Sleep(time.Duration(2+rand.IntN(12)) * time.Second)
			m.kill()
			m.startForeground()
			m.waitUntilReady()
		}
		<-upgraded // fails if the management cluster was down
		m.mustSlipway("upgrade", "cluster", key.Name, "--to", talkTo, "--wait")
		expectComplete(t)
		probe.expectAvailable()
	})
	m.step("etcd leader killed", func(t *testing.T) {
		m.mustSlipway("rollout", "restart", controlPlane)
		eventually(t, reportTimeout, "the rollout has started", func() string {
			if got := len(w.machineNames(t, true)); got < 4 {
				return fmt.Sprintf("%d Machines", got)
			}
			return ""
		})
		leader := w.etcdLeader(t)
		w.killMachine(t, leader)
		w.waitForRollout(t, talkTo, nil)
		w.waitForReplacement(t, 3, 1, leader)
		w.expectVoters(t, 3)
	})
	m.step("machine paused for a minute", func(t *testing.T) {
		m.mustSlipway("rollout", "restart", controlPlane)
		w.pauseMachine(t, w.machineNames(t, true)[1], time.Minute)
		w.waitForRollout(t, talkTo, nil)
		expectComplete(t)
	})
	m.step("load balancer restarted", func(t *testing.T) {
		m.mustSlipway("rollout", "restart", controlPlane)
		time.Sleep(5 * time.Second)
		name := containers.LoadBalancerName(m.id, key)
		if _, err := m.engine.ContainerRestart(t.Context(), name, dockerclient.ContainerRestartOptions{}); err != nil {
			t.Fatal(err)
		}
		w.waitForRollout(t, talkTo, nil)
		expectComplete(t)
	})
	m.recordVolumes()
	m.mustSlipway("delete", "cluster", key.Name, "--wait")
}
