// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/yaml"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// fakeManagementCluster is a simulator that serves as the real management cluster. It refuses to return
// values of Secrets, except for updates in place and an add-on.
type fakeManagementCluster struct {
	simulator *Simulator
}

// listedCRDs are converted once for all forecasts, which only read them.
var listedCRDs = sync.OnceValues(func() (items []unstructured.Unstructured, err error) {
	crds, err := sharedCRDs()
	for _, crd := range crds {
		items = append(items, unstructured.Unstructured{Object: toJSONValue(crd).(map[string]any)})
	}
	return items, err
})

func (m fakeManagementCluster) Get(ctx context.Context, key client.ObjectKey, object client.Object, options ...client.GetOption) error {
	if err := refuseSecretValues(object.GetObjectKind().GroupVersionKind().Kind, object); err != nil && !strings.Contains(key.Name, "-update-") &&
		key.Name != "addon" {
		return err
	}
	return m.simulator.Store.Get(ctx, key, object, options...)
}

func (m fakeManagementCluster) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	kind := list.GetObjectKind().GroupVersionKind().Kind
	if err := refuseSecretValues(strings.TrimSuffix(kind, "List"), list); err != nil {
		return err
	}
	if kind != "CustomResourceDefinitionList" {
		return m.simulator.Store.List(ctx, list, options...)
	}
	items, err := listedCRDs()
	list.(*unstructured.UnstructuredList).Items = slices.Clone(items)
	return err
}

func refuseSecretValues(kind string, object any) error {
	_, metadata := object.(*metav1.PartialObjectMetadataList)
	_, typed := object.(*corev1.SecretList)
	if (kind == "Secret" && !metadata) || typed {
		return fmt.Errorf("values of Secrets are read as %T", object)
	}
	return nil
}

// dryRun applies an object on a fork of the store.
func (m fakeManagementCluster) dryRun(t testing.TB, text string) DryRunResult {
	t.Helper()
	object := &unstructured.Unstructured{}
	if err := yaml.Unmarshal([]byte(text), &object.Object); err != nil {
		t.Fatal(err)
	}
	before := m.simulator.Store.Find(object.GroupVersionKind().GroupKind(), client.ObjectKeyFromObject(object))
	after, err := m.simulator.Store.Fork(m.simulator.Now).ApplyObject(object, "somebody", true, "")
	if err != nil {
		t.Fatal(err)
	}
	return DryRunResult{Before: before, After: after}
}

func forecastOptions(t testing.TB, source *Simulator, workloads engine.Workloads, texts ...string) ForecastOptions {
	t.Helper()
	m := fakeManagementCluster{source}
	question := ForecastOptions{
		Source: Source{Reader: m, Workloads: workloads}, Scheme: testScheme(t), Controllers: shippedControllers(), Start: source.Now(),
	}
	for _, text := range texts {
		question.DryRuns = append(question.DryRuns, m.dryRun(t, text))
	}
	return question
}

func runForecast(t *testing.T, source *Simulator, workloads engine.Workloads, texts ...string) Forecast {
	t.Helper()
	question := forecastOptions(t, source, workloads, texts...)
	version := source.changeCount()
	forecast, err := RunForecast(t.Context(), question)
	if err != nil {
		t.Fatal(err)
	}
	if source.changeCount() != version {
		t.Error("the forecast changed the source")
	}
	return forecast
}

const scaleWorkersTo3 = `
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineDeployment
metadata: {namespace: default, name: demo-workers}
spec: {replicas: 3}
`

// The real run has the same actions and names as the forecast.
func TestForecastMatchesOutcome(t *testing.T) {
	source := demoSimulator(t)
	forecast := runForecast(t, source, workloadConnections{source}, scaleWorkersTo3)
	if len(forecast.Notes) > 0 {
		t.Errorf("unexpected notes: %v", forecast.Notes)
	}
	golden(t, "forecast", forecast.Text())
	if diff := cmp.Diff(forecast, runForecast(t, source, workloadConnections{source}, scaleWorkersTo3)); diff != "" {
		t.Errorf("the second forecast differs:\n%s", diff)
	}
	for _, action := range forecast.Actions {
		if action.ProvisionalName {
			t.Errorf("%s: the name follows from an existing UID, and is marked as provisional", action)
		}
	}
	unconnected := runForecast(t, source, nil, scaleWorkersTo3)
	if len(unconnected.Notes) != 1 || !strings.Contains(unconnected.Notes[0], "default/demo was not read") {
		t.Errorf("notes without a connection: %v", unconnected.Notes)
	}
	if diff := cmp.Diff(forecast.Report, unconnected.Report); diff != "" {
		t.Errorf("without a connection (-with +without):\n%s", diff)
	}
	before := len(source.Actions())
	source.forceApply(t, scaleWorkersTo3)
	source.run(t)
	var happened []Action
	for _, action := range source.Actions()[before:] {
		if !action.Detail {
			happened = append(happened, action)
		}
	}
	if diff := cmp.Diff(forecast.Actions, happened, cmpopts.IgnoreFields(Action{}, "ProvisionalName")); diff != "" {
		t.Errorf("actions (-forecast +real):\n%s", diff)
	}
	if diff := cmp.Diff(forecast.Summaries, source.Report(false).Summaries); diff != "" {
		t.Errorf("final state (-forecast +real):\n%s", diff)
	}
}

// endlessController writes to every Cluster in every reconcile.
func endlessController() Controller {
	type status struct{}
	kind := clusterv1.GroupVersion.WithKind("Cluster")
	return newController(engine.Controller[*clusterv1.Cluster, status]{
		Name: "restless", Kind: kind, Inputs: []engine.Input{engine.For(&clusterv1.Cluster{})}, Outputs: []engine.Output{engine.Writes(kind, "patch")},
		Observe: func(ctx context.Context, reader engine.Reader, key engine.Key) (*clusterv1.Cluster, error) {
			cluster := &clusterv1.Cluster{}
			return cluster, reader.Get(ctx, key, cluster)
		},
		Object: func(cluster *clusterv1.Cluster) client.Object { return cluster },
		Plan: func(cluster *clusterv1.Cluster) plan.Plan[status] {
			return plan.New(plan.Act("Restless", "", plan.Patch{Ref: plan.RefTo(kind, cluster), Reason: "the test needs an endless loop", Operations: []plan.PatchOperation{
				{Op: "test", Path: "/metadata/uid", Value: string(cluster.UID)},
				{Op: "add", Path: "/metadata/annotations", Value: map[string]any{"last": cluster.ResourceVersion}},
			}}), status{})
		},
	})
}

// A forecast that does not settle shows the first actions and why it ended.
func TestForecastNotSettled(t *testing.T) {
	source := newSimulator(t)
	source.applyFiles(t, demoManifests+"1-cluster.yaml")
	forecast, err := RunForecast(t.Context(), ForecastOptions{
		Source: Source{Reader: fakeManagementCluster{source}, Namespaces: []string{"default"}}, Scheme: testScheme(t),
		Controllers: []Controller{endlessController()}, Start: source.Now(), Details: true,
	})
	if err != nil {
		t.Fatal(err)
	}
	if len(forecast.Actions) == 0 || len(forecast.Actions) > maxActions || len(forecast.Summaries) != 1 {
		t.Errorf("%d actions and final state %+v", len(forecast.Actions), forecast.Summaries)
	}
	for _, want := range []string{"The forecast ends here", "not settled within", "still active: Cluster default/demo (Acting Restless)", "the test needs an endless loop"} {
		if text := forecast.Text(); !strings.Contains(text, want) {
			t.Errorf("missing %q:\n%s", want, text)
		}
	}
}

// The names of Machines in a new cluster are provisional.
func TestForecastNewCluster(t *testing.T) {
	source := newSimulator(t)
	var texts []string
	for _, file := range []string{"1-cluster.yaml", "2-docker-cluster.yaml", "3-control-plane.yaml"} {
		for _, object := range readManifests(t, demoManifests+file) {
			raw, err := object.MarshalJSON()
			if err != nil {
				t.Fatal(err)
			}
			texts = append(texts, string(raw))
		}
	}
	forecast := runForecast(t, source, nil, texts...)
	for _, change := range forecast.Changes {
		if !change.New {
			t.Errorf("%s is not marked as new", change.Object)
		}
	}
	created := 0
	for _, action := range forecast.Actions {
		if action.Verb == "create" && strings.HasPrefix(action.Target, "Machine ") && action.ProvisionalName {
			created++
		}
	}
	if created != 3 {
		t.Errorf("%d Machines with provisional names, want 3:\n%s", created, forecast.Text())
	}
}

// A new cluster whose networks kubeadm refuses gets no Machine, and the forecast names the field.
func TestForecastInvalidNetwork(t *testing.T) {
	source := newSimulator(t)
	var texts []string
	for _, file := range []string{"1-cluster.yaml", "2-docker-cluster.yaml", "3-control-plane.yaml"} {
		for _, object := range readManifests(t, demoManifests+file) {
			if object.GetKind() == "Cluster" {
				if err := unstructured.SetNestedStringSlice(object.Object, []string{"10.244.0.0/26"}, "spec", "clusterNetwork", "pods", "cidrBlocks"); err != nil {
					t.Fatal(err)
				}
			}
			raw, err := object.MarshalJSON()
			if err != nil {
				t.Fatal(err)
			}
			texts = append(texts, string(raw))
		}
	}
	text := runForecast(t, source, nil, texts...).Text()
	const want = `pods.cidrBlocks[0]: "10.244.0.0/26" is too small: each node gets a /24`
	if !strings.Contains(text, want) || strings.Contains(text, "create Machine ") {
		t.Errorf("want %s and no Machine:\n%s", want, text)
	}
}

func TestPlanCluster(t *testing.T) {
	source := newSimulator(t)
	source.applyFiles(t, demoManifests+"1-cluster.yaml", demoManifests+"2-docker-cluster.yaml", demoManifests+"3-control-plane.yaml")
	bench := engine.StepperOptions{Scheme: source.options.Scheme, Cache: source.Store, APIReader: source.Store, Writer: source.Store, Now: source.Now, Workloads: workloadConnections{source}}
	version := source.changeCount()
	looked, err := PlanCluster(t.Context(), bench, shippedControllers(), demoKey)
	if err != nil {
		t.Fatal(err)
	}
	if source.changeCount() != version {
		t.Error("planning has changed the store")
	}
	found := false
	for _, one := range looked {
		if one.Controller == "kubeadmcontrolplane" {
			found = one.Object == "KubeadmControlPlane default/demo-control-plane" && one.Outcome == "Acting" && len(one.Actions) == 1
		}
		if !strings.Contains(one.Text, "outcome: "+one.Outcome) {
			t.Errorf("the text of %s lacks its plan: %s", one.Object, one.Text)
		}
	}
	if !found {
		t.Errorf("the next step of the control plane is missing: %+v", looked)
	}
	if _, err := PlanCluster(t.Context(), bench, shippedControllers(), client.ObjectKey{Namespace: "default", Name: "nobody"}); err == nil {
		t.Error("a Cluster that does not exist has plans")
	}
}

func TestDiff(t *testing.T) {
	read := func(text string) *unstructured.Unstructured {
		object := &unstructured.Unstructured{}
		if err := yaml.Unmarshal([]byte(text), &object.Object); err != nil {
			t.Fatal(err)
		}
		return object
	}
	for name, test := range map[string]struct {
		before, after string
		want          []string
	}{
		"values": {
			`{kind: K, metadata: {name: n, resourceVersion: "1"}, spec: {version: v1, same: x, gone: old}, status: {a: 1}}`,
			`{kind: K, metadata: {name: n, resourceVersion: "2"}, spec: {version: v2, same: x, made: {deep: 1}}, status: {a: 2}}`,
			[]string{"spec.gone: removed (was old)", "spec.made.deep: set to 1", "spec.version: v1 -> v2"},
		},
		"names with dots": {
			`{kind: K, metadata: {name: n, labels: {a.io/b: x}}}`, `{kind: K, metadata: {name: n, labels: {a.io/b: "y"}}}`,
			[]string{`metadata.labels["a.io/b"]: x -> y`},
		},
		"lists are shown whole": {
			`{kind: K, metadata: {name: n}, spec: {list: [1]}}`, `{kind: K, metadata: {name: n}, spec: {list: [1, 2]}}`,
			[]string{"spec.list: [1] -> [1,2]"},
		},
		"a Secret": {
			`{kind: Secret, metadata: {name: n}, data: {k: c2VjcmV0}}`, `{kind: Secret, metadata: {name: n, labels: {l: x}}, data: {k: b3RoZXI=}}`,
			[]string{"data.k: (not shown) -> (not shown)", "metadata.labels.l: set to x"},
		},
		"files of a bootstrap configuration": {
			`{kind: K, metadata: {name: n}, spec: {files: [{content: secret}]}}`, `{kind: K, metadata: {name: n}, spec: {files: [{content: other}]}}`,
			[]string{"spec.files: (not shown) -> (not shown)"},
		},
		"nothing": {`{kind: K, metadata: {name: n}}`, `{kind: K, metadata: {name: n, generation: 7}, status: {x: y}}`, nil},
	} {
		t.Run(name, func(t *testing.T) {
			var got []string
			for _, field := range Diff(read(test.before), read(test.after)).Fields {
				got = append(got, field.String())
			}
			if diff := cmp.Diff(test.want, got); diff != "" {
				t.Errorf("changes (-want +got):\n%s", diff)
			}
		})
	}
}

func TestSummaryNamesFirstCause(t *testing.T) {
	for message, want := range map[string]string{"": "NotAvailable", "* A: x\n* B: y": "A: x", "* A:\n  * m: x\n  * n: y\n* B: z": "A: m: x; n: y"} {
		_, got := clusterAvailability([]metav1.Condition{{Type: clusterv1.AvailableCondition, Reason: "NotAvailable", Message: message}})
		if got != "not Available: "+want {
			t.Errorf("%q: got %q", message, got)
		}
	}
}
