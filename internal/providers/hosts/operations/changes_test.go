// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
)

func TestOneOfManyClaimsWins(t *testing.T) {
	h, results := newHost(t), make([]error, 12)
	// Each script waits before its link until all have found the host free.
	h.preamble = fmt.Sprintf(`ln() { echo >> "$CONTROL/ready"
until [ "$(stat -c %%s "$CONTROL/ready")" = %d ]; do sleep 0.05; done; command ln "$@"; }`, len(results))
	var group sync.WaitGroup
	for i := range results {
		group.Go(func() { results[i] = h.try(Claim{On: claimed(fmt.Sprint("id.", i)), Owner: fmt.Sprint("Machine ", i)}) })
	}
	group.Wait()
	winner := slices.Index(results, nil)
	for i, err := range results {
		if want := fmt.Sprint("the host is already assigned to Machine ", winner); i != winner && fmt.Sprint(err) != want {
			t.Errorf("claim %d: got %v, want %s", i, err, want)
		}
	}
	if id, entries := h.progress().ClaimID, must(os.ReadDir(h.state(""))); id != fmt.Sprint("id.", winner) || len(entries) != 3 {
		t.Errorf("claim %d won, but the host has %q and %v", winner, id, entries)
	}
}

func TestOperationsNeedTheClaim(t *testing.T) {
	h := newHost(t)
	h.bootstrapData = "#cloud-config\nruncmd: [a]"
	refusesAll := func(id string, first int) {
		before := h.tree() + contentOf(h.control+"/log")
		on := claimed(id)
		for _, operation := range append(h.installation(id)[first:], ImportImages{On: on, Version: "v1"}, HandOver{on}, StartBootstrap{On: on}) {
			h.refuses(operation, hostsv1.HostLostReason, "assigned")
		}
		if _, _, code, _ := (heldNode{h, id}).Exec(t.Context(), []string{"true"}, nil); code != exitNotOurs {
			t.Errorf("claim %q: a held command ends with %d", id, code)
		}
		if id != "ours" {
			h.do(Stop{on}, Clean{on})
		}
		if after := h.tree() + contentOf(h.control+"/log"); after != before {
			t.Errorf("claim %q changed the host from\n%s\nto\n%s", id, before, after)
		}
	}
	refusesAll("other", 1)
	refusesAll("", 1)
	h.do(h.installation("ours")...)
	refusesAll("our", 0)
	h.do(Stop{claimed("ours")})
	refusesAll("ours", 0)
}

func TestUploadResumesAtAnyByte(t *testing.T) {
	h := newHost(t)
	on, path := claimed("a"), h.state("incoming/"+h.archive.SHA256)
	h.do(Claim{On: on})
	h.refuses(Upload{On: on, File: h.archive, Offset: 1}, "UploadFailed", "the beginning of the upload is gone")
	for cut := range h.archive.Size {
		h.check(os.RemoveAll(path))
		h.inputLimit = cut
		h.do(Upload{On: on, File: h.archive})
		h.inputLimit = -1
		h.do(Upload{On: on, File: h.archive, Offset: h.progress().Received[h.archive.SHA256]})
		resumed := contentOf(path)
		h.inputLimit = cut
		h.do(Upload{On: on, File: h.archive}) // the first connection's data arrives late
		if want := contentOf(h.archive.Path); resumed != want || contentOf(path) != want {
			t.Errorf("cut at %d: got %q, then %q", cut, resumed, contentOf(path))
		}
	}
	h.refuses(Upload{On: on, File: File{Name: "the agent", Path: h.control + "/none"}}, hostsv1.BundleNotAvailableReason, "read the agent")
}

func TestUploadStopsAfterItsTime(t *testing.T) {
	h := newHost(t)
	c, large := h.client(), h.file("large", strings.Repeat("x", 1<<20))
	c.slice = -1
	h.do(Claim{On: claimed("a")})
	h.check(c.Operate(t.Context(), Upload{On: claimed("a"), File: large}))
	if received := h.progress().Received[large.SHA256]; received == 0 || received == large.Size {
		t.Errorf("received %d of %d bytes", received, large.Size)
	}
}

func TestDamagedAgentIsSentAgain(t *testing.T) {
	h := newHost(t)
	steps := h.installation("a")
	h.do(steps[:3]...)
	h.write(h.state("incoming/"+h.agent.SHA256), strings.ToUpper(agentStandIn))
	h.refuses(steps[3], "InstallationFailed", "is sent again")
	if received := h.progress().Received; len(received) != 1 || received[h.archive.SHA256] == 0 || strings.Contains(h.tree(), "/opt/") {
		t.Errorf("the host has\n%s", h.tree())
	}
	h.do(steps[1], steps[3], ImportImages{On: claimed("a"), Version: "v1.36.0", Archive: "abc"})
	if got := h.progress(); !got.Installed || *got.Settings.Endpoint != (Endpoint{"10.0.0.2", 6443}) || !slices.Equal(got.Imported, []string{"v1.36.0"}) {
		t.Errorf("the progress is %+v", got)
	}
}

func TestInterruptedInstallationContinues(t *testing.T) {
	h := newHost(t)
	steps := append(h.installation("a"), ImportImages{On: claimed("a"), Version: "v1", Archive: "abc"}, HandOver{claimed("a")})
	h.do(steps...)
	want := h.tree()
	h.reset()
	for _, step := range steps {
		// The last round loses only the answer.
		for point, lost := 1, true; lost; point++ {
			h.preamble = killedAt(point)
			err := h.try(step)
			if lost = errors.Is(err, errLost); !lost {
				h.check(err)
			}
		}
		h.preamble = ""
		h.do(step)
	}
	// A killed claim leaves its temporary file to the release.
	got := slices.DeleteFunc(strings.SplitAfter(h.tree(), "\n"), func(line string) bool { return strings.Contains(line, "/claim.") })
	if log := contentOf(h.control + "/log"); strings.Join(got, "") != want || log != "install\nimport abc v1\nhandover\n" {
		t.Errorf("after the jobs\n%sthe host has\n%s\nwant\n%s", log, got, want)
	}
}

func TestFailedJobsAreExplained(t *testing.T) {
	h := newHost(t)
	steps := h.installation("a")
	h.do(steps[:3]...)
	for _, test := range [][2]string{
		{"runc is missing;\n send it again", "runc is missing; send it again"},
		{"", "the agent did not finish; see journalctl -u slipway-host-job.service"}, // the earlier error is outdated
		{strings.Repeat("é", 5000) + " next step", "é next step"},
	} {
		h.write(h.control+"/fail-install", test[0])
		h.refuses(steps[3], "InstallationFailed", test[1])
	}
	h.check(os.Remove(h.control + "/fail-install"))
	h.do(steps[3])
}

func TestFullDisk(t *testing.T) {
	h := newHost(t)
	steps := h.installation("a")
	for _, test := range []struct {
		step         int
		file, reason string
	}{{0, "claim.$$", "ClaimFailed"}, {2, "incoming/" + h.archive.SHA256, "UploadFailed"}, {3, "settings.next", "InstallationFailed"}} {
		h.reset()
		h.preamble = ""
		h.do(steps[:test.step]...)
		h.preamble = fmt.Sprintf(`mkdir -p %q; ln -s /dev/full "%s"`, h.state(""), h.state(test.file))
		h.refuses(steps[test.step], test.reason, "the host's disk is full; free some space")
	}
	h.reset()
	h.preamble = `ln() { echo "ln: No space left on device" >&2; return 1; }`
	h.refuses(steps[0], "ClaimFailed", "the host's disk is full")
}

func TestKeyMustBeInASecretForSSH(t *testing.T) {
	on := claimed("a")
	on.Jump = &hostsv1.SSHServer{KeySecret: "demo-ca"}
	newHost(t).refuses(Claim{On: on}, hostsv1.LoginFailedReason, "there is no Secret demo-ca of the type kubernetes.io/ssh-auth")
}
