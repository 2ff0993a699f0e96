// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"math/rand/v2"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/util/sets"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/test/long"
)

// TestMoveFaults moves a cluster there and back, and kills slipway move ten times at random moments. No container may be replaced or
// orphaned. In the end slipway reset removes both management clusters.
func TestMoveFaults(t *testing.T) {
	long.Case(t)
	m := &moveFaults{moveTest: newMoveTest(t), random: seededRandom(t)}
	before := m.identities()
	m.rollBackBlockedMove()
	m.expectHeld(1)

	start := time.Now()
	m.holder.mustSlipway(m.moveArguments()...)
	m.duration = time.Since(start)
	m.swap()
	m.expectHeld(1)
	if left, want := m.other.mustListObjects(), append(slices.Clone(m.retained), defaultResourceSet, fenceRecord); !sameSet(left, want) {
		t.Errorf("the source has kept %q; want %q", left, want)
	}
	for round := 0; m.kills < 9; round++ {
		m.expectHeld(1)
		m.expectKept(before, 0)
		m.moveWithKill(round%3 == 2)
	}
	m.expectHeld(1)
	m.expectKept(before, 0)
	m.moveDuringRollout()

	if m.holder == m.creator {
		m.holder.mustSlipway(m.moveArguments()...)
		m.swap()
	}
	before = m.identities()
	m.holder.mustKubectl(fmt.Sprintf(emptyDockerCluster, m.key.Name), "replace", "-f", "-")
	m.waitForManagementID()
	m.holder.mustKubectl("", "wait", "dockercluster", m.key.Name, "--for=jsonpath={.spec.controlPlaneEndpoint.host}", "--timeout=2m")
	m.expectHeld(1)

	m.creator.recordVolumes()
	t.Log(m.other.mustSlipway("reset", "--yes"))
	m.expectKept(before, 0)
	t.Log(m.holder.mustSlipway("reset", "--yes")) // the end of the test checks that nothing is left
}

const emptyDockerCluster = "{apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: DockerCluster, metadata: {name: %s}, spec: {}}"

type moveFaults struct {
	*moveTest
	random *rand.Rand
	// duration is the time that a move takes.
	duration time.Duration
	kills    int
}

// killMove starts slipway move, and kills it when wait returns. It reports whether the command was still running.
func (m *moveFaults) killMove(wait func()) bool {
	m.t.Helper()
	var output strings.Builder
	command := exec.CommandContext(m.t.Context(), slipwayPath, m.moveArguments()...)
	command.Env, command.Stdout, command.Stderr = commandEnv(m.holder.home), &output, &output
	if err := command.Start(); err != nil {
		m.t.Fatal(err)
	}
	wait()
	_ = command.Process.Kill() // it may have ended
	if err := command.Wait(); err != nil && command.ProcessState.Exited() {
		m.t.Fatalf("slipway move: %v\n%s", err, &output)
	}
	logf(m.t, "slipway move, %s:\n%s", command.ProcessState, &output)
	return !command.ProcessState.Exited()
}

// rollBackBlockedMove rolls back a move that cannot have been committed.
func (m *moveFaults) rollBackBlockedMove() {
	m.t.Helper()
	m.holder.mustKubectl("", "annotate", "dockercluster", m.key.Name, clusterv1.BlockMoveAnnotation+"=")
	m.killMove(func() {
		eventually(m.t, reportTimeout, "the source has released the containers", func() string {
			if custody, err := m.holder.docker.Custody(m.t.Context(), m.key); err != nil || !custody.Moving {
				return fmt.Sprintf("the engine has recorded %+v: %v", custody, err)
			}
			return ""
		})
	})
	m.holder.mustSlipway(m.moveArguments("--rollback")...)
	m.holder.mustKubectl("", "annotate", "dockercluster", m.key.Name, clusterv1.BlockMoveAnnotation+"-")
}

// moveWithKill kills a move at a random moment. It then completes the move, or rolls it back if that is desired and still possible.
func (m *moveFaults) moveWithKill(rollBack bool) {
	m.t.Helper()
	delay := time.Duration(m.random.Int64N(int64(m.duration)))
	if !m.killMove(func() { time.Sleep(delay) }) {
		m.duration = delay
		m.swap()
		return
	}
	m.kills++
	logf(m.t, "kill %d after %.2f s", m.kills, delay.Seconds())
	if rollBack {
		got := m.holder.slipway(m.moveArguments("--rollback")...)
		logf(m.t, "rollback: %s", got)
		if _, err := m.holder.getObject("Cluster", m.key); err == nil && got.exitCode == 0 {
			return
		}
	}
	m.holder.mustSlipway(m.moveArguments()...)
	m.swap()
}

// moveDuringRollout moves the cluster while its new worker has a container and no Node. That container must become the worker.
func (m *moveFaults) moveDuringRollout() {
	m.t.Helper()
	want := m.identities()
	old := m.workload.nodes(m.t)[1].Name
	m.holder.mustSlipway("rollout", "restart", "machinedeployment/"+m.key.Name+"-workers")
	var successor containers.Machine
	eventually(m.t, creationTimeout, "the new worker has a container", func() string {
		found, err := m.holder.docker.Machines(m.t.Context(), m.key)
		// The provider creates a container again, with fewer privileges, if the engine refuses to start it.
		at := slices.IndexFunc(found, func(c containers.Machine) bool {
			return c.State == containers.StateRunning && want["container "+c.Name] == ""
		})
		if at < 0 {
			return fmt.Sprintf("there is none (%v)", err)
		}
		successor = found[at]
		return ""
	})
	for kills := m.kills; m.kills == kills; {
		m.moveWithKill(false)
	}
	delete(want, "container "+old)
	delete(want, "Node "+old)
	m.expectHeld(1)
	m.expectKept(want, 1)
	if got := m.identities()["container "+successor.Name]; !strings.HasPrefix(got, successor.ID) {
		m.t.Fatalf("container %s of the new worker was replaced: %v", successor.ID, m.identities())
	}
}

func sameSet(a, b []string) bool { return sets.New(a...).Equal(sets.New(b...)) }
