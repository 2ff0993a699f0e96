// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/operations/inspection/remedy"
	"github.com/slipway-project/slipway/internal/system/terminal"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/long"
)

// commandsWithoutObjects print no objects of a management cluster, or change this machine first.
var commandsWithoutObjects = []string{
	"slipway up", "slipway down", "slipway status", "slipway controllers", "slipway image build", "slipway image binaries",
	"slipway version", "slipway completion", "slipway simulate fleet", "slipway backup key", "slipway backup schedule", "slipway restore",
	// They connect only to slipway up, and print only names of service accounts and namespaces, which are DNS names.
	"slipway access grant", "slipway access list", "slipway access revoke",
	"slipway image add-package",
	"slipway audit", // reads a file; TestAuditPrintsChangesOfUsers has hostile text
	"slipway reset", // reads the data directory and the container engine; TestResetEscapesHostileText has hostile text
}

// No command prints control characters from objects or errors, or lets their text look like a suggestion of slipway.
func TestCommandsEscapeHostileText(t *testing.T) {
	long.Scenario(t)
	server := newHostileServer(t)
	manifest := filepath.Join(t.TempDir(), "file.yaml")
	document, err := terminal.YAML(server.object(server.kinds["cluster.x-k8s.io/v1beta2/clusters"]))
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(manifest, document, 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	t.Setenv("RACK_TOKEN", hostileText)
	const components = "../../test/provider/infrastructure-components.yaml"
	lines := map[string][][]string{
		"slipway create":             {{"-f", manifest}},
		"slipway provider install":   {{manifest}, {components, "--name", hostileText}},
		"slipway provider upgrade":   {{components, "--version", hostileText}},
		"slipway provider list":      {{}, {"-o", "yaml"}},
		"slipway provider remove":    {{hostileName}},
		"slipway get clusters":       {{}, {"-A"}, {"-o", "json"}, {"-o", "yaml"}},
		"slipway get kubeconfig":     {{hostileName}, {"other"}, {hostileName, "--personal"}},
		"slipway access credential":  {{hostileName}, {hostileName, "--context", hostileText}},
		"slipway get machines":       {{"-o", "wide"}, {"-o", "name"}, {hostileText}, {"-l", hostileText}},
		"slipway get hosts":          {{}, {"--cluster", hostileText}},
		"slipway tunnel":             {{hostileName, "--", hostileText}, {hostileText, "--", "true"}},
		"slipway get snapshots":      {{}},
		"slipway get manifest":       {{hostileName}},
		"slipway get classes":        {{}, {"-A"}, {"-o", "yaml"}},
		"slipway get charts":         {{"-o", "wide"}},
		"slipway describe chart":     {{hostileName}},
		"slipway describe class":     {{hostileName}, {"other"}},
		"slipway adopt":              {{"--dry-run"}, {"--undo"}, {"--image", hostileText}, {"--conversion-url", hostileText}},
		"slipway class adopt":        {{hostileName, "--class", hostileName}, {"other", "--class", "c"}, {hostileName, "--class", hostileText}},
		"slipway describe cluster":   {{hostileName}, {hostileName, "--show-conditions"}, {hostileName, "--show-machinesets", "-o", "wide"}, {hostileName, "-o", "json"}, {hostileName, "-o", "yaml"}, {"other"}},
		"slipway plan":               {{"-f", manifest}, {"-f", manifest, "-o", "json"}, {"-f", manifest + hostileText}},
		"slipway plan cluster":       {{hostileName}, {hostileName, "--full"}, {hostileName, "-o", "yaml"}},
		"slipway upgrade cluster":    {{hostileName, "--to", "v1.37.1", "--dry-run"}, {"other", "--to", hostileText}},
		"slipway rotate authorities": {{hostileName}, {hostileName, "--dry-run"}, {"other"}},
		"slipway check cluster":      {{hostileName}, {"other"}, {hostileName, "--also", hostileText}},
		"slipway recover cluster":    {{hostileName, "--dry-run"}, {hostileName, "--again", "--key", hostileText}},
		"slipway snapshot restore":   {{hostileName, "--from", hostileText, "--again", "--dry-run"}},
		"slipway snapshot create":    {{hostileName}},
		"slipway snapshot list":      {{hostileName}},
		"slipway snapshot verify":    {{hostileName, "--from", hostileText}},
		"slipway apply":              {{"-f", manifest, "--force-conflicts", "--yes"}},
		"slipway scale":              {{"machinedeployment", hostileName, "--replicas=1"}},
		"slipway scale cluster":      {{hostileName, "--control-planes=3"}, {hostileName, "--workers=1", "--group", hostileText}},
		"slipway rollout status":     {{"cluster", hostileName, "--watch=false"}},
		"slipway rollout restart":    {{"md", hostileName}},
		"slipway rollout pause":      {{"kcp", hostileName}, {"md", hostileName}},
		"slipway rollout resume":     {{"kcp", hostileName}, {"md", hostileName}},
		"slipway delete cluster":     {{hostileName}, {hostileName, "--dry-run"}, {"other"}},
		"slipway create cluster":     {{"demo", "--provider", "memory"}, {"demo", "--dry-run"}, {hostileName}, {"demo", "-n", hostileText}, {"demo", "--class", hostileName, "--set", hostileText + "=1"}},
		"slipway addons list":        {{hostileName}, {hostileName, "-o", "yaml"}, {"other"}},
		"slipway addons enable":      {{hostileName, hostileText}, {hostileName, "--load-balancer-addresses", hostileText}},
		"slipway addons disable":     {{hostileName, "metrics", "--timeout=100ms"}, {hostileText, "metrics"}},
		"slipway logs":               {{hostileName}, {hostileText}, {hostileName, "--component", hostileText}},
		"slipway support-bundle":     {{"--output-file", manifest + ".tar.gz", "--max-machines=0"}, {hostileText, "--output-file", manifest + "/" + hostileText}},
		"slipway volume list":        {{hostileName}, {hostileName, "-o", "json"}},
		"slipway volume discard":     {{hostileName}, {hostileText}},
		"slipway volume move":        {{"data", "--cluster", hostileName, "--to", hostileText}, {hostileText}},
		"slipway volume backup":      {{"data", "--cluster", hostileName}},
		"slipway volume backups":     {{hostileName}, {hostileText}},
		"slipway volume restore":     {{"data", "--cluster", hostileName, "--from-claim", hostileText}, {"--missing", "--cluster", hostileName, "--dry-run"}},
		"slipway volume drill":       {{"data", "--cluster", hostileName}, {"--cluster", hostileName}},
		"slipway volume prune":       {{"data", "--cluster", hostileName}, {hostileText}},
		"slipway volume cancel":      {{"data", "--cluster", hostileName}},
		"slipway host add":           {{hostileText}, {server.address, "--key", hostileText}, {server.address, "--label", hostileText}},
		"slipway host list":          {{}, {"-A", "-o", "wide"}, {"-o", "yaml"}},
		"slipway host check":         {{hostileName}, {hostileText}},
		"slipway host allow-files":   {{hostileName}, {hostileName, "--withdraw"}, {"--cluster", hostileName}, {"--cluster", hostileText}, {hostileText}},
		"slipway host maintain":      {{hostileName, "--timeout=1ms"}, {hostileName, "--done", "--timeout=1ms"}, {hostileText}},
		"slipway repair machine":     {{hostileName, "--timeout=1ms"}, {hostileText}},
		"slipway rollout reboot":     {{hostileName}, {hostileName, "--cancel"}},
		"slipway host release":       {{hostileName}, {hostileText}},
		"slipway host remove":        {{hostileName}, {hostileText}},
		"slipway image load":         {{"./" + hostileText, "--cluster", hostileName}, {manifest, "--cluster", hostileName}},
		"slipway image list":         {{"--cluster", hostileName}},
		"slipway image forget":       {{hostileText, "--cluster", hostileName}},
		"slipway settings convert":   {{hostileName}, {"other", "--dry-run"}},
		"slipway registries set":     {{manifest, "--cluster", hostileName}, {hostileText, "--cluster", hostileName}},
		"slipway registries unset":   {{"--cluster", hostileName, "--timeout=0"}},
		"slipway move":               hostileMoves(t),
		"slipway pivot":              {{hostileName, "--dry-run"}, {"other", "--dry-run"}, {hostileName, "--image", hostileText}, {hostileText, "--dry-run"}},
		"slipway why":                {{"cluster", "other"}, {hostileText, hostileName}, {"Machine", hostileName}, {"Machine", hostileName, "-o", "json"}},
		"slipway ui":                 {{"--context", hostileText}, {"--kubeconfig", hostileText}}, // it prints no objects; the tests in web/ cover the page
	}
	lines["slipway access autoscaler"] = [][]string{
		{hostileName, "--output-dir", t.TempDir(), "--server", hostileText}, {hostileText, "--output-dir", t.TempDir()},
	}
	lines["slipway create cluster"] = append(lines["slipway create cluster"],
		[]string{"demo", "--provider", hostileText}, []string{"demo", "--provider", "aws", "--flavor", hostileText})
	lines["slipway maintenance override"] = [][]string{{hostileName, "--for", "1h"}, {hostileName, "--end"}}
	lines["slipway repair keys"] = [][]string{{hostileName, "--dry-run"}, {hostileText}}
	lines["slipway snapshot extract"] = [][]string{{hostileText, "--cluster", hostileName}, {"shop", "--cluster", hostileName, "--from", hostileText}}
	tool, _, _ := newTool()
	forEachCommand(tool.rootCommand(), func(command *cobra.Command) {
		path := command.CommandPath()
		if (!command.HasSubCommands() || path == "slipway plan") && lines[path] == nil && !slices.Contains(commandsWithoutObjects, path) {
			t.Errorf("%s has no case with hostile text; add one", path)
		}
	})
	for _, state := range []hostileState{
		{name: "well", status: "True", reason: "Ready"}, {name: "broken", status: "False", reason: hostileText}, {name: "unknown", status: "Unknown", reason: hostileText},
		{name: "without an image", status: "False", reason: "ImageNotAvailable"}, {name: "with missing references", status: "False", reason: clusterv1.ObjectDoesNotExistReason},
		{name: "unreachable", status: "Unknown", reason: clusterv1.ConnectionDownReason}, {name: "going", status: "True", reason: hostileText, deleting: true}, {name: "refusing", refusing: true},
	} {
		server.state = state
		for path, tries := range lines {
			for _, arguments := range tries {
				runWithHostileText(t, state, append(strings.Fields(path)[1:], arguments...))
			}
		}
		for _, kind := range server.kinds {
			if kind.hasConditions() {
				explainWithHostileText(t, state, kind.Kind)
			}
		}
	}
}

// hostileMoves has no move that would wait for controllers.
func hostileMoves(t *testing.T) [][]string {
	t.Helper()
	file, key, recipient := newMoveFile(t, hostileName)
	return [][]string{
		{"--to-file", file + ".new", "--recipient", recipient, "--dry-run"}, {"--to-file", file, "--key", key, "--dry-run"}, {hostileName, "--to-file", file},
		{"--from-file", file, "--key", key, "--dry-run"}, {"--from-file", hostileText, "--key", key}, {hostileName, "--rollback", "--dry-run"},
		{hostileText, "--to", os.Getenv("KUBECONFIG")}, {"--to", hostileText}, {"--to", os.Getenv("KUBECONFIG"), "--to-context", hostileText},
	}
}

func runWithHostileText(t *testing.T, state hostileState, arguments []string) {
	t.Helper()
	tool, out, failures := newTool()
	tool.wiring.SimulatedControllers = planningControllers
	tool.wiring.WorkloadConfig = func([]byte) (*rest.Config, error) { return nil, errors.New(hostileText) }
	tool.wiring.InstalledObjects = func(Installation) ([]client.Object, error) { return nil, nil }
	ctx, done := context.WithTimeout(t.Context(), eventually.Limit)
	defer done()
	code := tool.run(ctx, arguments)
	if arguments[1] == "kubeconfig" && code == 0 { // a file for programs
		return
	}
	checkPrinted(t, state, arguments, out.String())
	checkPrinted(t, state, arguments, failures.String())
	if out.Len()+failures.Len() == 0 {
		t.Errorf("%s, slipway %q prints nothing (exit code %d)", state, arguments, code)
	}
}

// explainWithHostileText checks all formats of slipway why with one explanation, because reading the objects takes most of the time.
func explainWithHostileText(t *testing.T, state hostileState, kind string) {
	t.Helper()
	arguments := []string{"why", kind, hostileName, "-o", "json"}
	tool, out, _ := newTool()
	found, err := tool.explain(t.Context(), targetFlags{namespace: "default"}, kind, hostileName)
	if err != nil {
		runWithHostileText(t, state, arguments) // it prints the error
		return
	}
	asJSON := formatJSON
	if err := asJSON.print(out, found); err != nil || out.Len() == 0 {
		t.Errorf("%s, slipway %q prints nothing: %v", state, arguments, err)
	}
	for _, printed := range []string{out.String(), explanationText(found, time.Now(), 0), explanationText(found, time.Now(), 60)} {
		checkPrinted(t, state, arguments, printed)
	}
	runSuggestions(t, state, found.Next)
}

// checkPrinted fails on control characters, and on foreign lines before the margin.
func checkPrinted(t *testing.T, state hostileState, arguments []string, printed string) {
	t.Helper()
	if terminal.Escape(printed) != printed {
		t.Errorf("%s, slipway %q: unescaped output:\n%q", state, arguments, printed)
	}
	for line := range strings.Lines(printed) {
		if text := strings.TrimLeft(line, " "); strings.HasPrefix(text, "$ touch") && len(line)-len(text) < len(margin) {
			t.Errorf("%s, slipway %q: foreign text looks like a suggestion:\n%s", state, arguments, printed)
		}
	}
}

// runSuggestions runs the suggested commands with stub programs, and fails if the shell runs anything else.
func runSuggestions(t *testing.T, state hostileState, steps []remedy.Suggestion) {
	t.Helper()
	bash, err := exec.LookPath("bash")
	if err != nil {
		return
	}
	dir := t.TempDir()
	for _, step := range steps {
		if !step.Command {
			continue
		}
		script := exec.CommandContext(t.Context(), bash, "-c", "kubectl() { :; }; slipway() { :; }; docker() { :; }\n"+step.Text)
		script.Dir = dir
		if output, err := script.CombinedOutput(); err != nil {
			t.Errorf("%s: bash fails on suggestion %s: %v\n%s", state, step.Text, err, output)
		}
	}
	if entries, err := os.ReadDir(dir); err != nil || len(entries) > 0 {
		t.Errorf("%s: foreign text was executed (%v %v):\n%s", state, entries, err, stepText(steps))
	}
}
