// SPDX-License-Identifier: Apache-2.0

package cloudconfig

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-project/slipway/test/eventually"
)

// Commands share their shell state with later commands of the same section only.
func TestCommandsShareTheirShell(t *testing.T) {
	node := newLocalNode(t)
	node.start(
		Command{Origin: "bootcmd[0]", Shell: "ofboot=1; mkdir /data; cd /data"},
		Command{Origin: "bootcmd[1]", Shell: `echo "$ofboot $PWD" > out`},
		KubeletArgument{Name: "a", Value: "b"},
		Command{Origin: "runcmd[0]", Shell: "cd /data\nplain='one  1'; export OUT=out"},
		Command{Origin: "runcmd[1]", Shell: `say() { echo "$plain.$ofboot." >> "$OUT"; }`},
		Command{Origin: "runcmd[2]", Argv: []string{"export", "LISTED=it's $HOME"}},
		Command{Origin: "runcmd[3]", Argv: []string{"sh", "-c", `echo "$LISTED" >> "$OUT"`}},
		Command{Origin: "runcmd[4]", Shell: "say; set -u -f; IFS=1; PATH=/nowhere; mv() { :; }; state=x; umask 077"},
		Command{Origin: "runcmd[5]", Shell: "# nothing"},
		Command{Origin: "runcmd[6]", Shell: "echo end >> out"},
	)
	if state := node.state(); state.Phase != Succeeded || state.StepNumber != 10 || state.Step != "runcmd[6]: echo end >> out" {
		t.Errorf("state is %+v", state)
	}
	if diff := cmp.Diff("1 "+node.root+"/data\nit's $HOME\none  1..\nend\n", node.read("data/out")); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// A shell construct can extend over several commands, as in cloud-init's script.
func TestConstructsOfSeveralCommands(t *testing.T) {
	node := newLocalNode(t)
	node.start(
		Command{Origin: "runcmd[0]", Shell: "for i in 1 2; do"},
		Command{Origin: "runcmd[1]", Argv: []string{"printf", "%s ", "it's"}},
		Command{Origin: "runcmd[2]", Shell: "  echo $i"},
		Command{Origin: "runcmd[3]", Shell: "done >> /data"},
		Command{Origin: "runcmd[4]", Shell: "cat >> /data <<EOF"},
		Command{Origin: "runcmd[5]", Shell: "here $i"},
		Command{Origin: "runcmd[6]", Shell: "EOF"},
		Command{Origin: "runcmd[7]", Shell: "printf '%s\\n' continued \\"},
		Command{Origin: "runcmd[8]", Shell: "  line >> /data"},
		Command{Origin: "runcmd[9]", Shell: "echo 'a"},
		Command{Origin: "runcmd[10]", Shell: "b' >> /data"},
		Command{Origin: "runcmd[11]", Shell: "if true; then"},
		Command{Origin: "runcmd[12]", Shell: "exit 0; fi"},
	)
	if state := node.state(); state.Phase != Succeeded || state.StepNumber != 12 || !strings.HasPrefix(state.Step, "runcmd[11]") {
		t.Errorf("state is %+v", state)
	}
	if diff := cmp.Diff("it's 1\nit's 2\nhere 2\ncontinued\nline\na\nb\n", node.read("data")); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// A later start of the node runs the boot commands again, except commands of cloud-init-per.
func TestBootCommandsRunAgain(t *testing.T) {
	node := newLocalNode(t)
	steps, err := Parse([]byte(`#cloud-config
bootcmd:
- if true; then
- echo "boot $INSTANCE_ID" >> /data
- fi
- [cloud-init-per, once, my-name, sh, -c, "echo once >> /data; exit 3"]
- cloud-init-per always x echo always >> /data
runcmd:
- cloud-init-per instance /x true || echo "no $INSTANCE_ID" >> /data
`), Metadata{InstanceID: "it's me"})
	if err != nil {
		t.Fatal(err)
	}
	steps = slices.DeleteFunc(steps, func(step Step) bool {
		command, isCommand := step.(Command)
		return isCommand && command.Argv != nil && command.Argv[0] == "cloud-init-per" // its exit code would end the run
	})
	for i, step := range steps { // the content of files is encoded in the script
		if file, isFile := step.(WriteFile); isFile {
			file.Content = []byte(node.relocate(string(file.Content)))
			steps[i] = file
		}
	}
	node.start(steps...)
	if state := node.state(); state.Phase != Succeeded {
		t.Fatalf("state is %+v", state)
	}
	for range 2 {
		if output, err := node.command(t.Context(), "/bin/sh", BootScriptPath).CombinedOutput(); err != nil {
			t.Errorf("%v: %s", err, output)
		}
	}
	want := "boot it's me\nalways\nno \n" + "boot it's me\nonce\nalways\n" + "boot it's me\nalways\n"
	if diff := cmp.Diff(want, node.read("data")); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// A command can end the shared shell in many ways. Later commands are never skipped silently.
func TestCommandEndsShell(t *testing.T) {
	for _, test := range []struct {
		name, shell string
		code        int
	}{
		{"fails", "false", 1}, {"fails with set -e", "set -e; false; true", 1}, {"exit", "exit 7", 7}, {"is no shell code", "if", 2},
		{"has no such file", ". /no/such/file", 2}, {"exit without a failure", "exit 0", 1}, {"another program", "exec true", 1},
		{"fails late", "true; true; kubeadm-that-is-not-there && echo success", 127},
	} {
		t.Run(test.name, func(t *testing.T) {
			node := newLocalNode(t)
			node.start(
				Command{Origin: "runcmd[0]", Shell: "true"},
				Command{Origin: "runcmd[1]", Shell: test.shell},
				Command{Origin: "runcmd[2]", Shell: "touch /data"},
				WriteFile{Path: "/data", Mode: 0o644},
			)
			state := node.state()
			if state.Phase != Failed || state.Failure != StepFailed || state.ExitCode != test.code || state.StepNumber != 2 || !strings.HasPrefix(state.Step, "runcmd[1]") {
				t.Errorf("state is %+v", state)
			}
			if _, err := os.Stat(filepath.Join(node.root, "data")); err == nil {
				t.Error("later steps ran")
			}
		})
	}
	node := newLocalNode(t)
	node.start(Command{Origin: "runcmd[0]", Shell: "true"}, Command{Origin: "runcmd[1]", Shell: "exit 0"})
	if state := node.state(); state.Phase != Succeeded {
		t.Errorf("the last command may end its shell, but the state is %+v", state)
	}
}

// Background processes outlive a completed run, but not a stopped one.
func TestBackgroundProcesses(t *testing.T) {
	node := newLocalNode(t)
	alive := func() bool {
		pid, err := strconv.Atoi(strings.TrimSpace(node.read("data")))
		if err != nil {
			t.Fatal(err)
		}
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
		return err == nil && !strings.Contains(string(stat), ") Z ")
	}
	const leave = "sleep 60 & echo $! > /data"
	node.start(Command{Origin: "runcmd[0]", Shell: leave})
	if state := node.state(); state.Phase != Succeeded || !alive() {
		t.Errorf("after the run the process is alive: %t; %+v", alive(), state)
	}
	if options := node.read("options"); !strings.Contains(options, " --property=KillMode=process ") {
		t.Errorf("systemd would kill it: %s", options)
	}
	if err := node.command(t.Context(), "/bin/sh", "-c", "kill $(cat /data); rm /data").Run(); err != nil {
		t.Error(err)
	}

	// systemd signals only the first process.
	node = newLocalNode(t)
	node.write(scriptPath, node.relocate(Script([]Step{Command{Origin: "runcmd[0]", Shell: leave + "; sleep 60; echo late > /data"}})))
	node.write(StateDirectory+"/output", "")
	output, err := os.OpenFile(filepath.Join(node.root, StateDirectory, "output"), os.O_APPEND|os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer output.Close()
	run := node.command(t.Context(), "/bin/sh", scriptPath)
	run.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	run.Stdout, run.Stderr = output, output
	if err := run.Start(); err != nil {
		t.Fatal(err)
	}
	eventually.True(t, "the run reaches its command", func() bool { return node.read("data") != "" })
	if err := run.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	_ = run.Wait() // the run kills all its processes, itself included
	state := node.state()
	if state.Phase != Failed || state.Failure != Interrupted || state.ExitCode != 143 || state.StepNumber != 1 || state.Finished.IsZero() {
		t.Errorf("state is %+v", state)
	}
	if alive() {
		t.Error("the background process still runs")
	}
}

// A file must neither replace a directory nor be moved into it.
func TestWriteFileOverDirectory(t *testing.T) {
	for _, appends := range []bool{false, true} {
		node := newLocalNode(t)
		node.start(Command{Origin: "bootcmd[0]", Shell: "mkdir -p /data/there; ln -s there /data/link"}, WriteFile{Path: "/data/link", Mode: 0o644, Content: []byte("x"), Append: appends})
		state := node.state()
		if state.Phase != Failed || state.StepNumber != 2 || !strings.Contains(state.Output, "/data/there is a directory") {
			t.Errorf("state is %+v", state)
		}
		if left, _ := filepath.Glob(filepath.Join(node.root, "data/*/*")); len(left) > 0 {
			t.Errorf("remaining files are %q", left)
		}
	}
}

// A boot command such as "systemctl restart containerd" must not wait for the end of the boot commands.
func TestBootUnitFollowsContainerd(t *testing.T) {
	for line := range strings.Lines(bootUnitText) {
		if strings.Contains(line, "containerd.service") && line != "After=containerd.service\n" {
			t.Errorf("the unit has %q", line)
		}
	}
}
