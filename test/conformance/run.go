// SPDX-License-Identifier: Apache-2.0

package conformance

import (
	"encoding/xml"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// result is a test, or a step before or after the tests, in a JUnit report.
type result struct {
	Name    string `xml:"name,attr"`
	Status  string `xml:"status,attr"`
	Failure string `xml:"failure"`
	Error   string `xml:"error"`
}

// Run runs a part, without a second attempt at any test. Its log and report go to a subfolder of reports.
func (s *Suite) Run(t *testing.T, p Part, kubeconfig, kubectl, reports string) {
	reports = filepath.Join(reports, p.Name)
	selection := p.selection()
	if p == Policies && !hasSCTP() {
		t.Log("The kernel has no SCTP, so its tests are left out.")
		selection = append(selection, "--skip=SCTP")
	}
	t.Logf("The log is %s/e2e.log.", reports)
	command := exec.CommandContext(t.Context(), filepath.Join(s.folder, "ginkgo"), slices.Concat(selection, []string{
		fmt.Sprint("--procs=", p.processes), "--timeout=80m", "--no-color", "--silence-skips", filepath.Join(s.folder, "e2e.test"), "--",
		"--provider=skeleton", "--disable-log-dump", "--kubeconfig=" + kubeconfig, "--kubectl-path=" + kubectl, "--report-dir=" + reports,
	})...)
	start := time.Now()
	results, err := collect(command, reports)
	if err != nil {
		t.Fatal(err)
	}
	passed, ran := judge(t, results)
	t.Logf("%d of %d tests have passed in %.0f minutes.", passed, ran, time.Since(start).Minutes())
	if own, all, err := s.listed(p); err != nil || ran == 0 || p != Policies && ran != own {
		t.Errorf("%d tests have run, but the part has %d of the %d conformance tests (%v)", ran, own, all, err)
	}
}

// collect ignores the exit code if there is a report, because a failure may have an excuse.
func collect(ginkgo *exec.Cmd, reports string) ([]result, error) {
	if err := os.RemoveAll(reports); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(reports, 0o755); err != nil {
		return nil, err
	}
	log, err := os.Create(filepath.Join(reports, "e2e.log"))
	if err != nil {
		return nil, err
	}
	defer log.Close()
	ginkgo.Stdout, ginkgo.Stderr = log, log
	ended := ginkgo.Run()
	text, err := os.ReadFile(filepath.Join(reports, "junit_01.xml"))
	if err != nil {
		return nil, fmt.Errorf("the suite has written no report: %w", errors.Join(ended, err))
	}
	var report struct {
		Results []result `xml:"testsuite>testcase"`
	}
	err = xml.Unmarshal(text, &report)
	return report.Results, err
}

func judge(t *testing.T, results []result) (passed, ran int) {
	for _, r := range results {
		if r.Status == "skipped" || r.Status == "pending" || r.Status == "passed" && !strings.HasPrefix(r.Name, "[It] ") {
			continue
		}
		ran++
		switch reason := r.excuse(); {
		case r.Status == "passed":
			passed++
		case reason != "":
			t.Logf("%s: %s", r.Name, reason)
		default:
			t.Errorf("%s: %s: %.1000s", r.Name, r.Status, r.Failure+r.Error)
		}
	}
	return passed, ran
}

func (r result) excuse() string {
	for _, excuse := range excuses {
		if strings.Contains(r.Name, excuse.test) && strings.Contains(r.Failure, excuse.failure) {
			return excuse.reason
		}
	}
	return ""
}

// hasSCTP asks the kernel, which the nodes share with this process.
func hasSCTP() bool {
	socket, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, syscall.IPPROTO_SCTP)
	return err == nil && syscall.Close(socket) == nil
}
