// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

// clock advances by a second at each call.
type clock struct{ at time.Time }

func (c *clock) now() time.Time {
	c.at = c.at.Add(time.Second)
	return c.at
}

func TestPlainProgress(t *testing.T) {
	var out bytes.Buffer
	p := newProgress(&out, (&clock{}).now)
	if p.columns != 0 {
		t.Fatal("a buffer counts as a terminal")
	}
	showSteps(p, []diagnosis.Step{{Title: "Infrastructure", Detail: "DockerCluster demo: NotAvailable"}, {Title: "Control plane"}})
	showSteps(p, []diagnosis.Step{{Title: "Infrastructure", Detail: "DockerCluster demo: NotAvailable"}, {Title: "Control plane"}})
	// The load balancer and the control plane became ready together: print both once, in order.
	showSteps(p, []diagnosis.Step{{Title: "Infrastructure", Done: true}, {Title: "Control plane", Done: true}, {Title: "Nodes", Detail: "0 of 1 Ready"}})
	p.println("a line in between")
	showSteps(p, []diagnosis.Step{{Title: "Infrastructure", Done: true}, {Title: "Control plane", Done: true}, {Title: "Nodes", Detail: "1 of 2 Ready"}})
	p.failed()
	p.failed()
	checkGolden(t, "progress-plain.txt", out.String())
}

func TestTerminalProgress(t *testing.T) {
	var out bytes.Buffer
	p := newProgress(&out, (&clock{}).now)
	p.columns = 40
	p.start("Building")
	p.setDetail("something with a name that is too long for this terminal")
	p.done("42 MB")
	p.start("Loading")
	p.failed()
	lines := strings.Split(strings.TrimSuffix(out.String(), "\n"), "\n")
	if len(lines) != 2 {
		t.Fatalf("%d lines, want one for each phase:\n%q", len(lines), out.String())
	}
	for i, want := range []string{"✓ Building (42 MB)", "✗ Loading"} {
		drawn := strings.Split(lines[i], "\r\x1b[K")
		if last := drawn[len(drawn)-1]; !strings.Contains(last, want) {
			t.Errorf("line %d: got %q, want %q", i, last, want)
		}
		for _, each := range drawn {
			if width := len([]rune(each)); width >= 40 {
				t.Errorf("%q has %d characters, more than the terminal", each, width)
			}
		}
	}
}

// A build reports thousands of amounts. A log gets a line every half minute, a narrow terminal the beginning.
func TestProgressAmounts(t *testing.T) {
	var log, screen bytes.Buffer
	plain, narrow := newProgress(&log, (&clock{}).now), newProgress(&screen, (&clock{}).now)
	narrow.columns = 58
	for _, p := range []*progress{plain, narrow} {
		p.setAmount("before any phase")
		p.start("Compiling kubernetes")
		p.setDetail("from v1.37")
		for i := range 100 {
			p.setAmount(fmt.Sprintf("%d of 100 packages, ~2 min left", i+1))
		}
		p.done("")
		p.start("Loading image")
		p.setDetail("slipway/node:v1.37.1")
		p.failed()
	}
	const want = `Compiling kubernetes ...
  Compiling kubernetes: from v1.37 (1.0s)
  Compiling kubernetes: 29 of 100 packages, ~2 min left (30.0s)
  Compiling kubernetes: 59 of 100 packages, ~2 min left (1m00s)
  Compiling kubernetes: 89 of 100 packages, ~2 min left (1m30s)
Compiling kubernetes: done in 1m42s
Loading image ...
  Loading image: slipway/node:v1.37.1 (1.0s)
Loading image: failed after 2.0s
`
	if got := log.String(); got != want {
		t.Errorf("got:\n%s", got)
	}
	drawn := strings.Split(screen.String(), "\r\x1b[K")
	for _, line := range drawn {
		if width := len([]rune(strings.TrimSuffix(line, "\n"))); width >= 58 {
			t.Errorf("%q has %d characters, more than the terminal", line, width)
		}
	}
	if text := screen.String(); !strings.Contains(text, "Compiling kubernetes  74 of 100 packages, ~2 min left\r") || strings.Contains(text, "Loading image  1.0s  100 of") {
		t.Errorf("got %q", text)
	}
}

func TestReporter(t *testing.T) {
	var out bytes.Buffer
	tell := newProgress(&out, (&clock{}).now).reporter(map[string]string{"etcd": "Starting etcd"})
	tell("etcd", false, "")
	tell("etcd", true, "v3.7.0")
	if got, want := out.String(), "Starting etcd ...\nStarting etcd (v3.7.0): done in 1.0s\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// A build that fails to download a program compiles it.
func TestBuildPhaseWithoutEnd(t *testing.T) {
	var out bytes.Buffer
	report := buildFlags{}.options("v1.37.3", newProgress(&out, (&clock{}).now)).Progress
	report("Downloading etcd", false, "")
	report("Compiling etcd", false, "")
	report("Compiling etcd", true, "")
	const want = "Downloading etcd ...\nDownloading etcd: failed after 1.0s\nCompiling etcd ...\nCompiling etcd: done in 1.0s\n"
	if got := out.String(); got != want {
		t.Errorf("got:\n%s", got)
	}
}

func TestFormatDuration(t *testing.T) {
	for d, want := range map[time.Duration]string{
		-time.Second: "0.0s", 1234 * time.Millisecond: "1.2s", 59 * time.Second: "59.0s", 61 * time.Second: "1m01s", 3725 * time.Second: "62m05s",
	} {
		if got := phrase.Duration(d); got != want {
			t.Errorf("%s: got %q, want %q", d, got, want)
		}
	}
}
