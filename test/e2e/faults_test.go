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
	expectComplete := func(t *testing.T) {
		t.Helper()
		m.waitForCluster(key, 3, 1)
		w.expectVoters(t, 3)
	}

	m.step("management process killed at random", func(t *testing.T) {
		upgraded := make(chan result, 1)
		newConnections, oneConnection := w.probeAPI(t), w.probeAPIConnection(t)
		go func() { upgraded <- m.slipway("upgrade", "cluster", key.Name, "--to", talkTo) }()
		for range 5 {
			time.Sleep(time.Duration(2+rand.IntN(12)) * time.Second)
			m.kill()
			m.startForeground()
			m.waitUntilReady()
		}
		<-upgraded // fails if the management cluster was down
		m.mustSlipway("upgrade", "cluster", key.Name, "--to", talkTo, "--wait")
		expectComplete(t)
		newConnections.expectAvailable()
		oneConnection.expectAvailable()
		w.expectAddons(t, talkTo)
		w.expectVersions(t, true, talkTo, talkTo, talkTo)
		w.expectVersions(t, false, talkTo)
	})
	m.step("etcd leader killed", func(t *testing.T) {
		awaitEnd := w.restartControlPlane(t)
		eventually(t, reportTimeout, "the rollout has started", func() string {
			if got := len(w.machineNames(t, true)); got < 4 {
				return fmt.Sprintf("%d Machines", got)
			}
			return ""
		})
		leader := w.etcdLeader(t)
		w.killMachine(t, leader)
		awaitEnd()
		w.waitForReplacement(t, 3, 1, leader)
		w.expectVoters(t, 3)
	})
	m.step("machine paused for a minute", func(t *testing.T) {
		awaitEnd := w.restartControlPlane(t)
		w.pauseMachine(t, w.machineNames(t, true)[1], time.Minute)
		awaitEnd()
		expectComplete(t)
	})
	m.step("load balancer restarted", func(t *testing.T) {
		awaitEnd := w.restartControlPlane(t)
		time.Sleep(5 * time.Second)
		name := containers.LoadBalancerName(m.id, key)
		if _, err := m.engine.ContainerRestart(t.Context(), name, dockerclient.ContainerRestartOptions{}); err != nil {
			t.Fatal(err)
		}
		awaitEnd()
		expectComplete(t)
	})
	m.recordVolumes()
	m.mustSlipway("delete", "cluster", key.Name, "--wait")
}
