// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"os"
	"runtime"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"k8s.io/client-go/rest"

	"github.com/slipway-project/slipway/internal/system/platform"
)

// asClient makes the test run as on another system, and returns its data directory. It rules out t.Parallel.
func asClient(t *testing.T, system string) string {
	t.Helper()
	t.Chdir(t.TempDir())
	home := t.TempDir()
	t.Setenv("SLIPWAY_HOME", home)
	t.Setenv("SLIPWAY_CACHE", home)
	t.Setenv("KUBECONFIG", "")
	t.Setenv("DOCKER_HOST", "unix://"+home+"/none")
	platform.System = system
	t.Cleanup(func() { platform.System = runtime.GOOS })
	return home
}

func TestClientRefusesLinuxCommands(t *testing.T) {
	home := asClient(t, "windows")
	found := 0
	forEachCommand(Commands(Wiring{}), func(command *cobra.Command) {
		path := strings.TrimPrefix(command.CommandPath(), "slipway ")
		rule, listed := linuxCommands[path]
		if !listed {
			if command.Flags().Lookup("home") != nil && command.Flags().Lookup("kubeconfig") == nil && path != "backup key" {
				t.Errorf("%s works on a data directory, and is not in linuxCommands", path)
			}
			return
		}
		found++
		arguments := strings.Fields(path)
		if strings.Contains(command.Use, " ") {
			arguments = append(arguments, "one.age")
		}
		tool, _, failures := newTool()
		want := "slipway: slipway " + path + " needs Linux, and this is the client for Windows; " + rule.advice + "\n"
		if code := tool.run(t.Context(), arguments); code != exitFailed || failures.String() != want {
			t.Errorf("%s: exit code %d: %s", path, code, failures)
		}
	})
	if written, _ := os.ReadDir(home); found != len(linuxCommands) || len(written) > 0 {
		t.Errorf("found %d of %d commands, which wrote %v", found, len(linuxCommands), written)
	}
}

func TestClientAdvice(t *testing.T) {
	asClient(t, "darwin")
	for line, want := range map[string]string{
		"--help":                          "(needs Linux)",
		"up --detach":                     "the client for macOS",
		"get clusters":                    "copy the kubeconfig of a management cluster there",
		"image list --cluster demo":       "copy the kubeconfig",
		"backup key slipway.key":          "--recipient age1",
		"backup one.age --kubeconfig one": "pass a public key with --recipient",
		"create cluster demo --dry-run":   "kind: KubeadmControlPlane",
	} {
		tool, out, failures := newTool()
		tool.run(t.Context(), strings.Fields(line))
		if got := out.String() + failures.String(); !strings.Contains(got, want) {
			t.Errorf("slipway %s: want %q in:\n%s", line, want, got)
		}
	}
}

func TestClientBuildsNothingForLoopback(t *testing.T) {
	asClient(t, "darwin")
	m := &managementCluster{config: &rest.Config{Host: "https://127.0.0.1:6443"}}
	tool, _, notes := newTool()
	builds, err := imageCheck{names: []string{"slipway/node:v1.37.1"}}.findBuilds(t.Context(), m.containerEngine(targetFlags{}), tool.printNote)
	if m.isLocal() || len(builds) > 0 || err != nil || !strings.Contains(notes.String(), "run there: slipway image build --kubernetes-version v1.37.1") {
		t.Errorf("local %t, builds %v, error %v, notes %s", m.isLocal(), builds, err, notes)
	}
}
