// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"errors"
	"os"
	"strings"
	"testing"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/test/eventually"
)

func TestReleaseAfterEachPartOfTheInstallation(t *testing.T) {
	h := newHost(t)
	empty, steps := h.tree(), h.installation("a")
	for last := range steps {
		for point, lost := 1, true; lost; point++ {
			h.do(steps[:last]...)
			h.preamble = killedAt(point)
			lost = errors.Is(h.try(steps[last]), errLost)
			h.preamble = ""
			h.do(steps[0], Clean{claimed("a")})
			if got := h.tree(); got != empty {
				t.Fatalf("%s, killed at %d, leaves\n%s", steps[last], point, got)
			}
		}
	}
}

func TestInterruptedReleaseContinues(t *testing.T) {
	h := newHost(t)
	empty, clean := h.tree(), Clean{claimed("a")}
	for point, lost := 1, true; lost; point++ {
		h.do(h.installation("a")...)
		h.write(h.root+"/var/lib/slipway/bootstrap/started", "")
		h.preamble = killedAt(point)
		lost = errors.Is(h.try(clean), errLost)
		h.preamble = ""
		// Without the claim nothing repeats the release. It may leave empty folders then.
		if contentOf(h.state("claim")) == "" {
			_, _ = os.Remove(h.state("")), os.Remove(h.root+"/var/lib/slipway")
		} else {
			if point > 1 {
				h.refuses(HandOver(clean), hostsv1.HostLostReason, "")
			}
			h.do(clean)
		}
		if got := h.tree(); got != empty {
			t.Fatalf("killed at %d, the release leaves\n%s", point, got)
		}
	}
}

func TestLinkOfAnEarlierReleaseDoesNotCount(t *testing.T) {
	h := newHost(t)
	empty := h.tree()
	h.write(h.state("releasing"), "earlier\n")
	if h.do(append(h.installation("a"), Clean{claimed("a")})...); h.tree() != empty {
		t.Errorf("the host has\n%s", h.tree())
	}
}

func TestFailedReleaseKeepsTheClaim(t *testing.T) {
	h := newHost(t)
	empty, on, agent := h.tree(), claimed("a"), h.root+"/opt/slipway-host/slipway-host"
	h.do(h.installation("a")...)
	h.write(h.control+"/fail-clean", "a volume is busy; unmount it")
	h.refuses(Clean{on}, hostsv1.CleanupFailedReason, "a volume is busy; unmount it")
	h.do(Stop{on})
	h.check(errors.Join(os.Remove(h.control+"/fail-clean"), os.Rename(agent, agent+".moved")))
	h.refuses(Clean{on}, hostsv1.CleanupFailedReason, "slipway-host is missing")
	if facts := must(h.client().Inspect(t.Context(), theHost)); facts.ClaimID != "a" || !facts.Stopped || !strings.Contains(h.tree(), "/opt/plugin") {
		t.Errorf("the facts are %+v, and the host has\n%s", facts, h.tree())
	}
	h.check(os.Rename(agent+".moved", agent))
	if h.do(Clean{on}); h.tree() != empty {
		t.Errorf("the host has\n%s", h.tree())
	}
}

// The commands of lost connections continue on the host: here an installation, and the first of three releases.
func TestReleasesWaitForEarlierCommands(t *testing.T) {
	h := newHost(t)
	empty, steps, results := h.tree(), h.installation("a"), make(chan error, 4)
	h.do(steps[:3]...)
	h.preamble = `flock() { echo >> "$CONTROL/locking"; command flock "$@"; }`
	h.write(h.control+"/slow-install", "")
	go func() { results <- h.try(steps[3]) }()
	eventually.True(h, "the installation runs", func() bool { return contentOf(h.control+"/log") != "" })
	for count := 2; count <= 4; count++ {
		go func() { results <- h.try(Clean{claimed("a")}) }()
		eventually.True(h, "the release waits", func() bool { return len(contentOf(h.control+"/locking")) == count })
	}
	h.check(os.Remove(h.control + "/slow-install"))
	h.check(errors.Join(<-results, <-results, <-results, <-results))
	if log := contentOf(h.control + "/log"); log != "install\nsystemctl stop slipway-host-job.service\nclean\n" || h.tree() != empty {
		t.Errorf("after\n%sthe host has\n%s", log, h.tree())
	}
}

// The record of the installation has the older values, so it must come last.
func TestReleaseUndoesSysctlsFirst(t *testing.T) {
	h := newHost(t)
	empty := h.tree()
	h.do(h.installation("a")...)
	h.write(h.root+protocol.KernelRecord, "{}")
	h.write(h.root+protocol.Program, agentStandIn)
	h.check(os.Chmod(h.root+protocol.Program, 0o755))
	h.do(Clean{claimed("a")})
	if log := contentOf(h.control + "/log"); !strings.Contains(log, "stop\nkernel remove\nclean") || h.tree() != empty {
		t.Errorf("the calls are\n%s\nand the host has\n%s", log, h.tree())
	}
}
