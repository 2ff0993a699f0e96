// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"encoding/binary"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"unicode/utf16"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/controllers/cluster"
	"github.com/slipway-project/slipway/internal/controllers/kubeadmconfig"
	"github.com/slipway-project/slipway/internal/controllers/kubeadmcontrolplane"
	"github.com/slipway-project/slipway/internal/controllers/machine"
	"github.com/slipway-project/slipway/internal/controllers/machinedeployment"
	"github.com/slipway-project/slipway/internal/controllers/machineset"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/changes"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

func newStepper[Snapshot, Status any](c engine.Controller[Snapshot, Status]) forecast.Controller {
	return func(bench engine.StepperOptions) *engine.Stepper { return engine.NewStepper(bench, c) }
}

func planningControllers() []forecast.Controller {
	return []forecast.Controller{
		newStepper(cluster.Controller()), newStepper(kubeadmcontrolplane.Controller()), newStepper(machinedeployment.Controller()),
		newStepper(machineset.Controller()), newStepper(machine.Controller()), newStepper(kubeadmconfig.Controller()),
	}
}

// requestRecorder records requests that write, or read values of Secrets.
type requestRecorder struct {
	http.RoundTripper
	mu        sync.Mutex
	forbidden []string
}

func (w *requestRecorder) RoundTrip(request *http.Request) (*http.Response, error) {
	if request.Method != http.MethodGet && request.URL.Query().Get("dryRun") != "All" {
		w.mu.Lock()
		w.forbidden = append(w.forbidden, request.Method+" "+request.URL.Path)
		w.mu.Unlock()
	}
	if strings.Contains(request.URL.Path, "/secrets") && !strings.Contains(request.Header.Get("Accept"), "as=PartialObjectMetadata") {
		w.mu.Lock()
		w.forbidden = append(w.forbidden, "values of "+request.URL.Path)
		w.mu.Unlock()
	}
	return w.RoundTripper.RoundTrip(request)
}

const talkFiles = "../../examples/talk/"

// applyManifests writes the files to the management cluster, which runs no controllers.
func applyManifests(t *testing.T, m *managementCluster, names ...string) {
	t.Helper()
	objects, _, err := readFiles(nil, names)
	if err != nil {
		t.Fatal(err)
	}
	for _, one := range objects {
		if err := m.client.Apply(t.Context(), client.ApplyConfigurationFromUnstructured(one.Object), client.FieldOwner("kubectl")); err != nil {
			t.Fatal(err)
		}
	}
}

// On a real API server: forecasts, validation errors, and no writes.
func TestPlanOnManagementCluster(t *testing.T) {
	running, direct := useManagementCluster(t)
	controlPlane, _, err := readFiles(nil, []string{talkFiles + "3-control-plane.yaml"})
	if err != nil {
		t.Fatal(err)
	}
	for _, one := range controlPlane {
		if version, _, _ := unstructured.NestedString(one.Object.Object, "spec", "version"); version != "" {
			startFakeContainerEngine(t, containers.NodeImage(version))
		}
	}
	applyManifests(t, direct, talkFiles+"1-cluster.yaml", talkFiles+"2-docker-cluster.yaml", talkFiles+"3-control-plane.yaml")
	if err := direct.client.Create(t.Context(), &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "someones"}, StringData: map[string]string{"k": "v"},
	}); err != nil {
		t.Fatal(err)
	}
	recorder := &requestRecorder{}
	config := rest.CopyConfig(running.AdminConfig())
	config.Wrap(func(next http.RoundTripper) http.RoundTripper {
		recorder.RoundTripper = next
		return recorder
	})
	m, err := connectTo(t.Context(), config, originUp)
	if err != nil {
		t.Fatal(err)
	}
	tool, _, _ := newTool()
	tool.wiring.SimulatedControllers = planningControllers
	flags := planFlags{fieldManager: "kubectl"}
	m.namespace, direct.namespace = "default", "default"

	objects, _, err := readFiles(nil, []string{talkFiles + "4-workers.yaml"})
	if err != nil {
		t.Fatal(err)
	}
	predicted, err := forecastOf(t, tool, m, objects, flags)
	if err != nil {
		t.Fatal(err)
	}
	for _, summary := range predicted.Summaries {
		if !summary.Settled {
			t.Errorf("%s: %s", summary.Object, summary.Text)
		}
	}
	real, invented := 0, 0
	for _, action := range predicted.Actions {
		switch {
		case action.Verb != "create" || !strings.HasPrefix(action.Target, "Machine "):
		case action.ProvisionalName:
			invented++
		default:
			real++
		}
	}
	if real != 3 || invented != 1 {
		t.Errorf("%d Machines with their later names and %d with generated names, want 3 of the control plane and 1 worker:\n%s", real, invented, predicted.Text())
	}

	looked, err := tool.planControllers(t.Context(), m, client.ObjectKey{Namespace: "default", Name: "demo"})
	if err != nil {
		t.Fatal(err)
	}
	if text := controllerPlansText(looked, false); !strings.Contains(text, "KubeadmControlPlane default/demo-control-plane (controller kubeadmcontrolplane): Acting Claiming\n  - apply KubeadmControlPlane default/demo-control-plane (") {
		t.Errorf("got next steps:\n%s", text)
	}

	testClientSideApply(t, tool, direct, m, flags)
	testInvalidFiles(t, tool, m, flags)
	if len(recorder.forbidden) > 0 {
		t.Errorf("forbidden requests: %v", recorder.forbidden)
	}
}

// testClientSideApply: the plan has a note for objects that kubectl applied without --server-side, because a dry run
// does not show which fields the next apply removes.
func testClientSideApply(t *testing.T, tool *tool, direct, m *managementCluster, flags planFlags) {
	t.Helper()
	objects, _, err := readFiles(nil, []string{talkFiles + "6-upgrade.yaml"})
	if err != nil {
		t.Fatal(err)
	}
	template := objects[0].Object.DeepCopy()
	template.SetAnnotations(map[string]string{corev1.LastAppliedConfigAnnotation: "{}"})
	if err := direct.client.Create(t.Context(), template, client.FieldOwner("kubectl-client-side-apply")); err != nil {
		t.Fatal(err)
	}
	flags.fieldManager, flags.forceConflicts = "upgrade", true
	predicted, err := forecastOf(t, tool, m, objects, flags)
	if err != nil {
		t.Fatal(err)
	}
	notes := slices.DeleteFunc(slices.Clone(predicted.Notes), func(note string) bool { return !strings.Contains(note, "was last applied without --server-side") })
	if len(notes) != 1 || !strings.HasPrefix(notes[0], "DockerMachineTemplate default/"+template.GetName()+" ") {
		t.Errorf("got notes %q, want one for the template and none for the control plane", notes)
	}
}

// testInvalidFiles: errors name the file and contain the message of the API server.
func testInvalidFiles(t *testing.T, tool *tool, m *managementCluster, flags planFlags) {
	t.Helper()
	const controlPlane = "apiVersion: controlplane.cluster.x-k8s.io/v1beta2\nkind: KubeadmControlPlane\nmetadata: {name: demo-control-plane}\nspec: "
	for name, test := range map[string]struct{ text, want string }{
		"invalid by CEL": {controlPlane + "{version: v1.36.3, replicas: 2}", "replicas"},
		"wrong type":     {controlPlane + "{version: 7}", "version"},
		"unknown kind": {"apiVersion: infrastructure.cluster.x-k8s.io/v1\nkind: CloudCluster\nmetadata: {name: c}\n",
			"the management cluster does not serve kind CloudCluster in infrastructure.cluster.x-k8s.io/v1; correct apiVersion and kind, or install the provider"},
		"conflict": {controlPlane + "{version: v1.37.1}", "--force-conflicts"},
	} {
		file := filepath.Join(t.TempDir(), "bad.yaml")
		if err := os.WriteFile(file, []byte(test.text), 0o600); err != nil {
			t.Fatal(err)
		}
		objects, _, err := readFiles(nil, []string{file})
		if err != nil {
			t.Fatal(err)
		}
		options := flags
		options.fieldManager, options.forceConflicts = "somebody", name != "conflict"
		_, err = forecastOf(t, tool, m, objects, options)
		if err == nil || !strings.Contains(operations.ErrorText(err), test.want) || !strings.Contains(operations.ErrorText(err), file) {
			t.Errorf("%s: got error %q, want the file and %q", name, errorTextOrNone(err), test.want)
		}
	}
}

func errorTextOrNone(err error) string {
	if err == nil {
		return "nothing"
	}
	return operations.ErrorText(err)
}

// encodeUTF16 encodes a text like PowerShell.
func encodeUTF16(text string) string {
	var raw []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		raw = binary.LittleEndian.AppendUint16(raw, unit)
	}
	return string(raw)
}

func TestReadFiles(t *testing.T) {
	folder := t.TempDir()
	write := func(name, text string) string {
		path := filepath.Join(folder, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	const one, two = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: one}\n", "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: two}\n"
	for name, test := range map[string]struct {
		paths []string
		want  []string
		err   string
	}{
		"documents":                  {paths: []string{write("a.yaml", "# only a comment\n---\n"+one+"---\n"+two)}, want: []string{"one", "two"}},
		"JSON":                       {paths: []string{write("b.json", `{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"one"}}`)}, want: []string{"one"}},
		"a List":                     {paths: []string{write("list.yaml", "apiVersion: v1\nkind: List\nitems:\n- {apiVersion: v1, kind: ConfigMap, metadata: {name: one}}\n- {apiVersion: v1, kind: ConfigMap, metadata: {name: two}}\n")}, want: []string{"one", "two"}},
		"standard input":             {paths: []string{"-"}, want: []string{"in"}},
		"PowerShell's UTF-16":        {paths: []string{write("utf16.yaml", encodeUTF16("\ufeff"+strings.ReplaceAll(one+"---\n"+two, "\n", "\r\n")))}, want: []string{"one", "two"}},
		"an endless file":            {paths: []string{"/dev/zero"}, err: "/dev/zero: the text is larger than"},
		"no such file":               {paths: []string{filepath.Join(folder, "none.yaml")}, err: "none.yaml: no such file or folder"},
		"not YAML":                   {paths: []string{write("broken.yaml", one+"---\na: [\n")}, err: "broken.yaml: document 2, line 5: invalid YAML"},
		"not an object":              {paths: []string{write("text.yaml", "just words\n")}, err: "text.yaml: document 1, line 1: expected a Kubernetes object, found text"},
		"no kind":                    {paths: []string{write("nokind.yaml", "apiVersion: v1\nmetadata: {name: n}\n")}, err: "nokind.yaml: document 1, line 1: not a Kubernetes object: kind is missing"},
		"no apiVersion":              {paths: []string{write("noversion.yaml", "kind: ConfigMap\nmetadata: {name: n}\n")}, err: "noversion.yaml: document 1, line 1: apiVersion is missing"},
		"no name":                    {paths: []string{write("noname.yaml", "apiVersion: v1\nkind: ConfigMap\n")}, err: "noname.yaml: document 1, line 1: ConfigMap has no metadata.name"},
		"nothing":                    {paths: []string{write("empty.yaml", "---\n")}, err: "no objects found"},
		"one object twice":           {paths: []string{write("twice.yaml", one+"---\n"+one)}, err: "twice.yaml, document 2, line 5: ConfigMap one is already in"},
		"no item of a List":          {paths: []string{write("badlist.yaml", "apiVersion: v1\nkind: List\nitems:\n- {apiVersion: v1, kind: ConfigMap}\n")}, err: "item 1: ConfigMap has no metadata.name"},
		"a binary":                   {paths: []string{write("binary.yaml", "\x00\x01\x02")}, err: "binary.yaml: "},
		"YAML with a tab":            {paths: []string{write("tab.yaml", "a:\n\tb: c\n")}, err: "tab.yaml: document 1, line 2: invalid YAML"},
		"several files, one missing": {paths: []string{write("c.yaml", one), filepath.Join(folder, "none")}, err: "none: no such file"},
	} {
		t.Run(name, func(t *testing.T) {
			found, _, err := readFiles(strings.NewReader("apiVersion: v1\nkind: ConfigMap\nmetadata: {name: in}\n"), test.paths)
			if test.err != "" {
				if err == nil || !strings.Contains(err.Error(), test.err) || strings.Contains(err.Error(), "\n") {
					t.Errorf("got error %v, want one line with %q", err, test.err)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			var names []string
			for _, one := range found {
				names = append(names, one.Object.GetName())
			}
			if diff := cmp.Diff(test.want, names); diff != "" {
				t.Errorf("objects (-want +got):\n%s", diff)
			}
		})
	}
	sub := filepath.Join(folder, "sub")
	if err := os.Mkdir(sub, 0o700); err != nil {
		t.Fatal(err)
	}
	write("sub/2.yml", two)
	write("sub/1.yaml", one)
	write("sub/3.YAML", strings.ReplaceAll(two, "two", "three"))
	write("sub/README.md", "no object")
	found, _, err := readFiles(nil, []string{sub})
	if err != nil || len(found) != 3 || found[0].Object.GetName() != "one" {
		t.Errorf("folder: got %v, %v; want one, two, three", found, err)
	}
}

func TestPlanUsage(t *testing.T) {
	t.Setenv("KUBECONFIG", "")
	t.Setenv("SLIPWAY_HOME", t.TempDir())
	for line, want := range map[string]string{
		"plan": "slipway plan needs a file", "plan cluster": "needs the name of a cluster", "plan x -f y": "unknown command", "plan -f y -o wide": "unknown format",
	} {
		tool, _, failures := newTool()
		if code := tool.run(context.Background(), strings.Fields(line)); code != exitUsage || !strings.Contains(failures.String(), want) {
			t.Errorf("slipway %s: exit code %d and %q, want %d and %q", line, code, failures, exitUsage, want)
		}
	}
	tool, _, failures := newTool()
	if code := tool.run(context.Background(), []string{"plan", "-f", "nowhere.yaml"}); code != exitFailed || !strings.Contains(failures.String(), "nowhere.yaml: no such file") {
		t.Errorf("missing file: exit code %d and %q", code, failures)
	}
}

func TestControllerPlansText(t *testing.T) {
	all := []forecast.ControllerPlan{
		{Controller: "machine", Object: "Machine default/m", Outcome: "Waiting", Reason: "WaitingForNode", Message: "no Node\nyet", Text: "outcome: x\n"},
		{Controller: "machineset", Object: "MachineSet default/s", Outcome: "Acting", Reason: "ScalingUp",
			Actions: []forecast.PlannedAction{{Action: "create Machine default/m", Reason: "too few replicas"}}},
	}
	settled := forecast.ControllerPlan{Controller: "cluster", Object: "Cluster default/c", Outcome: "Converged", Reason: "Applied", Text: "outcome: settled\n"}
	if text := controllerPlansText([]forecast.ControllerPlan{settled}, false); !strings.HasPrefix(text, "Nothing to do.") {
		t.Errorf("without next steps: %s", text)
	}
	all = append(all, settled)
	want := "Machine default/m (controller machine): Waiting WaitingForNode: no Node yet\n" +
		"MachineSet default/s (controller machineset): Acting ScalingUp\n  - create Machine default/m (too few replicas)\n"
	if diff := cmp.Diff(want, controllerPlansText(all, false)); diff != "" {
		t.Errorf("text (-want +got):\n%s", diff)
	}
	if full := controllerPlansText(all, true); !slices.Contains(strings.Split(full, "\n"), "  outcome: x") || !strings.Contains(full, "Cluster default/c (controller cluster): Converged Applied\n  outcome: settled") {
		t.Errorf("incomplete output with --full:\n%s", full)
	}
}

func forecastOf(t *testing.T, tool *tool, m *managementCluster, objects []changes.Write, flags planFlags) (forecast.Forecast, error) {
	proposal, err := tool.newPlanner(m, flags).Plan(t.Context(), objects)
	if err != nil {
		return forecast.Forecast{}, err
	}
	return proposal.Forecast, nil
}
