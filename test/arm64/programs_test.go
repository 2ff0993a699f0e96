// SPDX-License-Identifier: Apache-2.0

// Package arm64 tests the arm64 packages of make dist on an amd64 machine: their programs in an emulator, and as the source of a bundle.
package arm64

import (
	"cmp"
	"context"
	"encoding/json"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/nodeimage/parts"
	"github.com/slipway-project/slipway/test/buildtest"
)

// emulator is called directly, so the kernel needs no entry in binfmt_misc. It is found before a test empties the PATH.
var emulator, noEmulator = exec.LookPath("qemu-aarch64-static")

// findPackage returns the file of make dist whose name matches a pattern.
func findPackage(t *testing.T, pattern string) string {
	t.Helper()
	dist := os.Getenv("SLIPWAY_TEST_ARM64")
	if dist == "" || runtime.GOARCH != "amd64" {
		t.Skip("needs the packages for arm64: run make e2e-long SHARD=arm64 on amd64")
	}
	buildtest.Succeed(t, noEmulator)
	found, err := filepath.Glob(filepath.Join(dist, pattern))
	if err != nil || len(found) != 1 {
		t.Fatalf("%s has the packages %q, %v; run: make dist ARCH=arm64", dist, found, err)
	}
	return found[0]
}

// unpack returns the folder and the version of the package.
func unpack(t *testing.T) (dir, version string) {
	t.Helper()
	archive := findPackage(t, "*-linux-arm64.tar.gz")
	dir = t.TempDir()
	if output, err := exec.Command("tar", "-xzf", archive, "-C", dir, "--strip-components=1").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	var manifest parts.Package
	data, err := os.ReadFile(filepath.Join(dir, "lib/slipway/parts.json"))
	buildtest.Succeed(t, err, json.Unmarshal(data, &manifest))
	return dir, manifest.Version
}

// start is a call that changes nothing. as is the name by which the program is called, if not its own.
type start struct{ as, argument, output string }

func TestProgramsStart(t *testing.T) {
	dir, version := unpack(t)
	starts := map[string][]start{
		"slipway":                 {{"", "version", regexp.QuoteMeta(version) + ".*linux/arm64"}, {parts.HostAgentProgram, "", "usage: slipway-host"}},
		parts.HostAgentProgram:    {{"", "", "usage: slipway-host"}},
		parts.NetworkProgram:      {{"", "--version", `^v\d+\.\d+`}},
		parts.ImageStoreProgram:   {{"", "", "read specification: EOF"}},
		parts.ResticProgram:       {{"", "version", "restic .*linux/arm64"}},
		"coredns":                 {{"", "-version", "linux/arm64"}},
		"crictl":                  {{"", "--version", `crictl version v\d`}},
		"containerd":              {{"", "--version", `containerd/v2 v2\.`}},
		"containerd-shim-runc-v2": {{"", "-v", `Version: +v2\.`}},
		"ctr":                     {{"", "--version", `containerd/v2 v2\.`}},
		parts.AddonsProgram: {
			{"local-path-provisioner", "--help", "Local Path Provisioner"}, {"metallb-controller", "--help", "-webhook-mode"},
			{"metallb-speaker", "--help", "-node-name"}, {"metrics-server", "--help", "--metric-resolution"},
		},
	}
	found := map[string]bool{}
	buildtest.Succeed(t, filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.Name() == "share" {
			return cmp.Or(err, fs.SkipDir)
		}
		if info, err := entry.Info(); err != nil || entry.IsDir() || info.Mode()&0o111 == 0 {
			return err
		}
		found[entry.Name()] = true
		if entry.Name() == "pause" {
			checkPause(t, path)
		} else if starts[entry.Name()] == nil {
			t.Errorf("this test does not know how to start %s", path)
		}
		for _, s := range starts[entry.Name()] {
			s.check(t, path)
		}
		return nil
	}))
	if len(found) != len(starts)+1 {
		t.Errorf("the package has the programs %v", found)
	}
}

func (s start) check(t *testing.T, program string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	name := cmp.Or(s.as, filepath.Base(program))
	command := exec.CommandContext(ctx, emulator, append([]string{"-0", name, program}, strings.Fields(s.argument)...)...)
	command.Env = []string{"HOME=" + t.TempDir()}
	output, err := command.CombinedOutput()
	// Some answer with their usage and the status 1. A panic has 2, and a signal -1.
	if code := command.ProcessState.ExitCode(); code != 0 && code != 1 || !regexp.MustCompile(s.output).Match(output) {
		t.Errorf("%s %s: %v; want %q in:\n%s", name, s.argument, err, s.output, output)
		return
	}
	t.Logf("%s %s: %.70q", name, s.argument, output)
}

// checkPause expects that the program ends well at SIGTERM. It prints nothing when it is ready, and an earlier signal kills it.
func checkPause(t *testing.T, program string) {
	t.Helper()
	var err error
	for wait := time.Second; wait < time.Minute; wait *= 2 {
		command := exec.Command(emulator, program)
		buildtest.Succeed(t, command.Start())
		time.Sleep(wait)
		buildtest.Succeed(t, command.Process.Signal(syscall.SIGTERM))
		if err = command.Wait(); err == nil {
			return
		} else if command.ProcessState.Exited() {
			break
		}
	}
	t.Errorf("pause: %v", err)
}
