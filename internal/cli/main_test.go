// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"k8s.io/klog/v2"
	ctrllog "sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/slipway-project/slipway/internal/nodeimage"
	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/operations"
)

// Golden files contain a fixed default version, so that they stay the same when the real one changes.
func TestMain(m *testing.M) {
	operations.DefaultVersion = "v1.37.1"
	klog.SetLogger(logr.Discard())
	ctrllog.SetLogger(logr.Discard())
	os.Exit(sharedServer.Run(m, runtime.GOMAXPROCS(0)))
}

func newTool() (t *tool, out, failures *bytes.Buffer) {
	out, failures = &bytes.Buffer{}, &bytes.Buffer{}
	refuse := func(context.Context, buildenv.Options, func(buildenv.Image), ...nodeimage.Build) error {
		return errors.New("this test builds no images")
	}
	return &tool{wiring: Wiring{Version: "test"}, out: out, err: failures, now: time.Now, build: refuse}, out, failures
}

// Each command has a description, an example, and validates its arguments.
func TestHelp(t *testing.T) {
	tool, _, _ := newTool()
	root := tool.rootCommand()
	forEachCommand(root, func(command *cobra.Command) {
		path := command.CommandPath()
		if command.Short == "" || command.Example == "" {
			t.Errorf("%s has no description or example", path)
		}
		if !strings.Contains(command.Example, "slipway") {
			t.Errorf("%s: the example has no command: %s", path, command.Example)
		}
		if command.Args == nil {
			t.Errorf("%s does not validate its arguments", path)
		}
		if !command.Runnable() {
			t.Errorf("%s is not runnable", path)
		}
	})
}

func TestUsageErrors(t *testing.T) {
	t.Setenv("KUBECONFIG", "")
	t.Setenv("SLIPWAY_HOME", t.TempDir())
	var output strings.Builder
	for _, line := range []string{
		"nonsense", "image", "image nonsense", "create cluster", "create cluster a b", "create cluster a --nonsense",
		"create cluster a --wait 5m", "upgrade cluster a --in-place if-possible",
		"create cluster a --wait=-1m", "get clusters -o table", "completion", "completion tcsh", "up extra",
		"up --kubernetes-version 1.37", "delete cluster a --wait=x",
		"up --from mirror", "image build --checksum sha512:12", "create cluster a --from source --checksum " + strings.Repeat("a1", 32),
		"descibe cluster a", "create a", "upgrade a --to v1.37.1", "create cluster a --workers two", "create cluster a --worker-count 2", "why a",
		"backup", "backup a b", "backup key", "backup schedule a --keep 0", "backup schedule a --every 1s", "backup schedule a --off", "backup a --recipient b", "restore", "restore a",
		"init --infrastructure docker", "cluster create a", "delete host a", "delete machine/a", "describe a", "describe md/a", "class nonsense", "gte clusters",
		"pivot a --to-kubeconfig b", "move --to-directory a", "snapshot create a --name b", "create cluster -f a", "create cluster a --name b",
		"create cluster a --dry-run=maybe", "create cluster a --dry-run client", "delete cluster machine/a", "delete cluster cluster a", "move cluster/ --to b",
		"delete cluster a --timeout 0", "create cluster a --label b", "list -A", "status a", "rollout status a",
		"maintenance override a --for 2d", "delete -f a.yaml",
	} {
		tool, out, failures := newTool()
		if code := tool.run(context.Background(), strings.Fields(line)); code != exitUsage {
			t.Errorf("slipway %s: exit code %d, want %d", line, code, exitUsage)
		}
		if out.Len() > 0 {
			t.Errorf("slipway %s prints to standard output: %s", line, out)
		}
		fmt.Fprintf(&output, "$ slipway %s\n%s", line, failures)
	}
	checkGolden(t, "usage.txt", output.String())
}

func TestDryRunNeedsNothing(t *testing.T) {
	t.Setenv("KUBECONFIG", "/does/not/exist")
	t.Setenv("DOCKER_HOST", "unix:///does/not/exist")
	for format, want := range map[string]string{"yaml": "kind: Cluster\n", "json": `"kind": "List"`} {
		tool, out, failures := newTool()
		if code := tool.run(context.Background(), []string{"create", "cluster", "a", "--dry-run", "-o", format}); code != 0 {
			t.Fatalf("exit code %d: %s", code, failures)
		}
		if !strings.Contains(out.String(), want) {
			t.Errorf("-o %s: %q is missing:\n%s", format, want, out)
		}
	}
}

func TestCompletionScripts(t *testing.T) {
	for _, shell := range []string{"bash", "fish", "powershell", "zsh"} {
		tool, out, failures := newTool()
		if code := tool.run(context.Background(), []string{"completion", shell}); code != 0 || !strings.Contains(out.String(), "slipway") {
			t.Errorf("%s: exit code %d, %s", shell, code, failures)
		}
	}
}

// freePort returns a port without a listener.
func freePort(t *testing.T) int {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	return listener.Addr().(*net.TCPAddr).Port
}

const kubeconfigText = `apiVersion: v1
kind: Config
current-context: one
contexts: [{name: one, context: {cluster: one, user: one}}]
clusters: [{name: one, cluster: {server: "https://127.0.0.1:PORT"}}]
users: [{name: one, user: {token: x}}]
`

// The message names the kubeconfig, its origin and the next step.
func TestConnectErrors(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	good := strings.ReplaceAll(kubeconfigText, "PORT", fmt.Sprint(freePort(t)))
	home := filepath.Join(dir, "home")
	if err := os.Mkdir(home, 0o700); err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		name, flag, environment, home, context string
		want                                   []string
	}{
		{name: "no kubeconfig", want: []string{"no management cluster has been started yet", "slipway up"}},
		{name: "missing file in flag", flag: dir + "/none", want: []string{dir + "/none", "--kubeconfig", "does not exist"}},
		{name: "missing file in variable", environment: dir + "/none", want: []string{dir + "/none", "$KUBECONFIG", "does not exist", "or unset it"}},
		{name: "not a kubeconfig", flag: write("broken", "a: ["), want: []string{"broken", "is invalid", "yaml: line 1"}},
		{name: "empty", flag: write("empty", "{}"), want: []string{"empty", "has no cluster"}},
		{name: "a directory", flag: home, want: []string{home, "is a directory"}},
		{name: "missing context", flag: write("good", good), context: "two", want: []string{`no context "two"`, "use one of: one"}},
		{name: "no answer", flag: write("good", good), want: []string{"no management cluster answers at https://127.0.0.1", "connection refused", "--kubeconfig", "slipway up"}},
		{name: "slipway up is stopped", home: good, want: []string{"no management cluster answers at https://127.0.0.1", "start one with: slipway up"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Setenv("KUBECONFIG", test.environment)
			t.Setenv("SLIPWAY_HOME", home)
			_ = os.Remove(filepath.Join(home, "kubeconfig"))
			if test.home != "" {
				write("home/kubeconfig", test.home)
			}
			tool, _, _ := newTool()
			_, err := tool.connect(context.Background(), targetFlags{kubeconfig: test.flag, context: test.context})
			if err == nil {
				t.Fatal("no error")
			}
			for _, want := range test.want {
				if !strings.Contains(operations.ErrorText(err), want) {
					t.Errorf("%q is missing %q", operations.ErrorText(err), want)
				}
			}
		})
	}
}

func TestErrorText(t *testing.T) {
	kind := schema.GroupKind{Group: "cluster.x-k8s.io", Kind: "Cluster"}
	invalid := apierrors.NewInvalid(kind, "demo", field.ErrorList{field.Invalid(field.NewPath("spec", "replicas"), 2, "replicas must be odd: use 1, 3, 5 or 7")})
	for _, test := range []struct {
		err  error
		want string
	}{
		{fmt.Errorf("check KubeadmControlPlane demo: %w", invalid), "check KubeadmControlPlane demo: Cluster demo is invalid: spec.replicas: 2: replicas must be odd: use 1, 3, 5 or 7"},
		{fmt.Errorf("a: %w", fmt.Errorf("b: %w", errors.New("c"))), "a: b: c"},
		{fmt.Errorf("wait: %w", context.Canceled), "interrupted"},
		{fmt.Errorf("list Clusters: %w", apierrors.NewUnauthorized("x")), "list Clusters: the management cluster rejects the credentials of the kubeconfig; use a current one"},
	} {
		if got := operations.ErrorText(test.err); got != test.want {
			t.Errorf("got %q\nwant %q", got, test.want)
		}
	}
}
