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

// TestCleanLeavesTheOriginalsContainers runs make clean in a copy of a data directory. slipway down
// refuses a copy on the same machine, and the engine's record of the owner identifies one on another
// machine.
func TestCleanLeavesTheOriginalsContainers(t *testing.T) {
	for name, c := range map[string]struct{ down, owner string }{
		"copy on this machine": {"exit 1", ""}, "replaced from another machine": {"exit 0", "claim-2"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSandbox(t, []string{"Makefile"}, "bash", "env", "cat", "sed", "head", "grep", "xargs", "rm", "rmdir")
			s.stub("go", "exit 0")
			s.stub("git", "exit 1")
			s.stub("hack/prerequisites", "exit 0")
			s.stub("docker", `echo "docker $*" >>"$log"; case "$*" in *--format*) echo `+c.owner+`;; *) echo one;; esac`)
			s.stub("bin/slipway", `case "$1" in status) cat "$SLIPWAY_HOME/settings.json";; down) `+c.down+`;; esac`)
			home := filepath.Join(s.folder, "home")
			s.write("home/settings.json", `{"managementClusterID": "one"}`)
			s.write("home/owner.json", `{"claims": ["claim-1"]}`)
			said, asked, err := s.run([]string{"SLIPWAY_HOME=" + home}, "make", "clean")
			if err == nil || !strings.Contains(said, "rm -r "+home) {
				t.Errorf("clean continued: %s", said)
			}
			if log := strings.Join(asked, "\n"); strings.Contains(log, " rm") {
				t.Errorf("clean removed objects:\n%s", log)
			}
			if _, err := os.Stat(filepath.Join(home, "owner.json")); err != nil {
				t.Error(err)
			}
		})
	}
}

// TestCleanTakesAll checks that make clean also removes the data of .ci/run, each with its own id and
// engine, and leftovers of killed tests.
func TestCleanTakesAll(t *testing.T) {
	s := newSandbox(t, []string{"Makefile"}, "bash", "env", "cat", "sed", "head", "grep", "xargs", "rm", "rmdir")
	// Without git the Makefile describes no version.
	s.stub("go", "exit 0")
	s.stub("git", "exit 1")
	s.stub("hack/prerequisites", "exit 0")
	s.stub("docker", `echo "docker $* at ${DOCKER_HOST:-default}" >>"$log"; case "$*" in "ps -aq"*) echo node;; *--format*) ;; "volume ls"*) echo var;; esac`)
	prepare := func(home, id, engine string) {
		s.write(home+"/settings.json", `{"managementClusterID": "`+id+`"}`)
		for _, name := range []string{"lock", "pki/ca.crt", ".state.json.123", ".container-engine.json.4", "format", "owner.json", "backups.json", ".owner.json.7", "replaced-20261201T000000Z/pki/ca.key"} {
			s.write(home+"/"+name, "")
		}
		if engine != "" {
			s.write(home+"/container-engine.json", "{\n  \"host\": \""+engine+"\",\n  \"engine\": \"docker\"\n}\n")
		}
	}
	home := filepath.Join(s.folder, "home")
	prepare(home, "one", "")
	prepare(filepath.Join(s.folder, ".cache/home"), "two", "unix:///two")
	s.write(".cache/e2e-ids", "three "+filepath.Join(s.folder, "gone")+"\n")
	bin := func() {
		s.stub("bin/slipway", `echo "slipway $* of $SLIPWAY_HOME" >>"$log"; [ "$1" != status ] || cat "$SLIPWAY_HOME/settings.json"`)
	}
	bin()
	said, asked, err := s.run([]string{"SLIPWAY_HOME=" + home}, "make", "clean")
	if err != nil {
		t.Fatal(err, said)
	}
	for _, want := range []string{
		"slipway down of " + home, "slipway down of " + filepath.Join(s.folder, ".cache/home"),
		"docker ps -aq --filter label=slipway.dev/management-cluster=one at default",
		"docker ps -aq --filter label=slipway.dev/management-cluster=two at unix:///two", "docker rm -fv node at unix:///two",
		"docker volume ls -q --filter label=slipway.dev/management-cluster=three at default", "docker volume rm var at default",
	} {
		if !strings.Contains("\n"+strings.Join(asked, "\n")+"\n", "\n"+want+"\n") {
			t.Errorf("%q is not among:\n%s", want, strings.Join(asked, "\n"))
		}
	}
	for _, gone := range []string{home, filepath.Join(s.folder, ".cache"), filepath.Join(s.folder, "bin")} {
		if _, err := os.Stat(gone); err == nil {
			t.Errorf("%s still exists", gone)
		}
	}
	// An interrupted clean can be repeated, because settings.json is removed last.
	s.write("home/settings.json", `{"managementClusterID": "one"}`)
	bin()
	if said, asked, err = s.run([]string{"SLIPWAY_HOME=" + home}, "make", "clean"); err != nil || strings.Contains(strings.Join(asked, "\n"), "slipway up") {
		t.Errorf("after an interruption: %v %s %s", err, said, asked)
	}
	if _, err := os.Stat(home); err == nil {
		t.Errorf("%s still exists", home)
	}
}

// movedEngine is docker with the clusters ns/moved and ns/stays of management cluster "one". $MARKERS are the markers of moves.
const movedEngine = `case "$*" in
*moved-to*--format*) [ "$MARKERS" != fail ] && printf "$MARKERS";;
*" rm "*|"rm "*) echo "$*" >>"$log";;
*--format*|*owner-of*|*management-cluster=two*) ;;
"network ls"*) echo network;;
"volume ls"*cluster=ns/moved) echo moved-var;;
"volume ls"*) printf 'moved-var\nstays-var\n';;
*cluster=ns/moved) echo moved-node;;
*) for node in moved-node stays-node; do grep -qs "rm -fv.* $node" "$log" || echo $node; done;;
esac`

// TestCleanFollowsMoves checks that only the management cluster that has a moved cluster removes its containers.
func TestCleanFollowsMoves(t *testing.T) {
	const arrived, moving, rest = `one ns/moved two marker\n`, `one ns/moved none other\n`, "rm -fv stays-node; volume rm stays-var"
	for name, c := range map[string]struct{ id, markers, want string }{
		"no move":                 {"one", "", "rm -fv moved-node stays-node; volume rm moved-var stays-var; network rm network"},
		"source":                  {"one", arrived, rest},
		"source during the move":  {"one", moving, rest},
		"target":                  {"two", arrived, "rm -fv moved-node; volume rm moved-var; volume rm marker"},
		"target of a second move": {"two", arrived + moving, "volume rm marker"},
		"unknown":                 {"one", "fail", ""},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSandbox(t, []string{"Makefile"}, "bash", "env", "cat", "sed", "head", "grep", "xargs", "rm", "rmdir")
			s.stub("go", "exit 0")
			s.stub("git", "exit 1")
			s.stub("hack/prerequisites", "exit 0")
			s.stub("docker", movedEngine)
			s.stub("bin/slipway", `[ "$1" != status ] || cat "$SLIPWAY_HOME/settings.json"`)
			s.write("home/settings.json", `{"managementClusterID": "`+c.id+`"}`)
			said, asked, err := s.run([]string{"SLIPWAY_HOME=" + filepath.Join(s.folder, "home"), "MARKERS=" + c.markers}, "make", "clean")
			if got := strings.Join(asked, "; "); got != c.want || (err != nil) != (c.markers == "fail") {
				t.Errorf("calls of docker: %s\nwant: %s\n%v %s", got, c.want, err, said)
			}
		})
	}
}
