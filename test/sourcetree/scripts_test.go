// SPDX-License-Identifier: Apache-2.0

package sourcetree

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// sandbox is a checkout with a few files and stub programs, for scripts that would change the machine.
type sandbox struct {
	t               *testing.T
	folder, program string
}

// newSandbox copies files of the tree. Scripts find only the given programs of the machine.
func newSandbox(t *testing.T, copied []string, programs ...string) *sandbox {
	t.Helper()
	s := &sandbox{t: t, folder: t.TempDir(), program: t.TempDir()}
	for _, file := range copied {
		s.write(file, read(t, file))
	}
	for _, name := range programs {
		path, err := exec.LookPath(name)
		if err != nil {
			t.Skipf("%s is not installed", name)
		}
		if err := os.Symlink(path, filepath.Join(s.program, name)); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

func (s *sandbox) write(path, text string) {
	s.t.Helper()
	if !filepath.IsAbs(path) {
		path = filepath.Join(s.folder, path)
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		s.t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o700); err != nil {
		s.t.Fatal(err)
	}
}

// stub writes a replacement for a program. $log is the file for its calls.
func (s *sandbox) stub(path, script string) {
	s.t.Helper()
	if !strings.Contains(path, "/") {
		path = filepath.Join(s.program, path)
	}
	s.write(path, "#!/bin/bash\nlog="+filepath.Join(s.program, "log")+"\n"+script+"\n")
}

// run runs a command in the sandbox and returns its output and the calls of the stubs.
func (s *sandbox) run(environment []string, command ...string) (said string, asked []string, err error) {
	s.t.Helper()
	program, err := exec.LookPath(command[0])
	if err != nil {
		program = filepath.Join(s.folder, command[0])
	}
	running := exec.Command(program, command[1:]...)
	running.Dir = s.folder
	running.Env = append([]string{"PATH=" + s.program, "HOME=" + s.folder}, environment...)
	output, err := running.CombinedOutput()
	log, _ := os.ReadFile(filepath.Join(s.program, "log"))
	_ = os.Remove(filepath.Join(s.program, "log"))
	return string(output), strings.Split(strings.TrimSpace(string(log)), "\n"), err
}

// prerequisites are the programs that hack/prerequisites uses.
var prerequisites = []string{"bash", "dirname", "env", "find", "sed", "sort", "head", "tail"}

// The module with the highest Go version decides.
func TestRequiredGoVersion(t *testing.T) {
	s := newSandbox(t, []string{"hack/prerequisites"}, prerequisites...)
	s.write("go.mod", "module example.com/x\n\ngo 1.26.0\n")
	s.write("below/go.mod", "module example.com/x/below\n\ngo 1.26.10\n")
	s.write(".cache/below/go.mod", "module example.com/of/others\n\ngo 1.99.0\n")
	for have, enough := range map[string]bool{"1.26.0": false, "1.26.9": false, "1.26.10": true, "1.27.0": true, "1.27rc1": true} {
		s.stub("go", "echo go"+have)
		said, _, err := s.run(nil, "hack/prerequisites", "go")
		if (err == nil) != enough || (!enough && !strings.Contains(said, "Go 1.26.10 or newer is required")) {
			t.Errorf("Go %s: %v %s", have, err, said)
		}
	}
}

// TestInstallAsksNothing checks that apt runs without questions, also through a sudo that drops
// variables.
func TestInstallAsksNothing(t *testing.T) {
	s := newSandbox(t, []string{"hack/prerequisites"}, append(prerequisites, "readlink")...)
	s.stub("id", "echo 1000")
	s.stub("sudo", `[ "$1" != -n ] || shift; [ "$1" != true ] || exit 0; exec env -i PATH="$PATH" "$@"`)
	s.stub("apt-get", `echo "$* frontend=$DEBIAN_FRONTEND restart=$NEEDRESTART_MODE input=$(readlink /proc/$$/fd/0)" >>"$log"`)
	said, asked, err := s.run(nil, "hack/prerequisites", "tests")
	if err != nil || len(asked) != 1 || !strings.Contains(asked[0], "busybox-static") || !strings.Contains(asked[0], "frontend=noninteractive restart=a input=/dev/null") {
		t.Errorf("calls of apt-get: %q; %v %s", asked, err, said)
	}
}

// TestClean checks that make clean resets the user's management cluster with its refusals, and the leftovers of tests without.
func TestClean(t *testing.T) {
	s := newSandbox(t, []string{"Makefile"}, "bash", "env", "sed", "grep", "rm")
	s.stub("go", "exit 0")
	s.stub("git", "exit 1")
	s.stub("hack/prerequisites", `echo "$1" >>"$log"`)
	s.stub("bin/slipway", `case "$*" in *--help) echo --orphan;; *) echo "$*" >>"$log"; [ -z "$REFUSE" ];; esac`)
	for _, file := range []string{"home/settings.json", "home/container-engine.json", ".cache/homes/killed/settings.json"} {
		s.write(file, "{}")
	}
	said, asked, err := s.run([]string{"SLIPWAY_HOME=home", "REFUSE=1"}, "make", "clean")
	if _, kept := os.Stat(filepath.Join(s.folder, "bin/slipway")); err == nil || kept != nil || len(asked) != 2 {
		t.Errorf("clean has continued after a refusal: %q %s", asked, said)
	}
	said, asked, err = s.run([]string{"SLIPWAY_HOME=home"}, "make", "clean")
	const want = "engine; reset --yes --home home; engine; reset --yes --home .cache/homes/killed --orphan; stop-engine"
	if got := strings.Join(asked, "; "); err != nil || got != want {
		t.Errorf("calls: %s\nwant: %s\n%v %s", got, want, err, said)
	}
	for _, gone := range []string{".cache", "bin"} {
		if _, err := os.Stat(filepath.Join(s.folder, gone)); err == nil {
			t.Errorf("%s still exists", gone)
		}
	}
}
