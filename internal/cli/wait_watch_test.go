// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/test/eventually"
)

// Users without the right to list see that, and not that the management cluster is gone.
func TestWatchForbidden(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusForbidden)
		fmt.Fprint(w, `{"kind":"Status","apiVersion":"v1","status":"Failure","reason":"Forbidden","message":"User \"jo\" cannot list clusters","code":403}`)
	}))
	defer server.Close()
	m, err := connectTo(t.Context(), &rest.Config{Host: server.URL, QPS: -1}, originUp)
	if err != nil {
		t.Fatalf("without the right to read kube-system: %v", err)
	}
	known, err := newScheme()
	if err != nil {
		t.Fatal(err)
	}
	mapper := meta.NewDefaultRESTMapper([]schema.GroupVersion{clustertree.ClusterKind.GroupVersion(), clustertree.EventKind.GroupVersion()})
	mapper.Add(clustertree.ClusterKind, meta.RESTScopeNamespace)
	mapper.Add(clustertree.EventKind, meta.RESTScopeNamespace)
	if m.client, err = client.New(m.config, client.Options{Scheme: known, Mapper: mapper}); err != nil {
		t.Fatal(err)
	}
	ctx, done := context.WithTimeout(t.Context(), livenessProbeTimeout/2)
	defer done()
	_, err = m.watchClusterTree(ctx, "creation", client.ObjectKey{Namespace: "team", Name: "demo"}, clustertree.Kinds())
	if err == nil || !strings.Contains(operations.ErrorText(err), `forbidden: User "jo" cannot list clusters; use a kubeconfig with this permission`) {
		t.Errorf("got error %v", err)
	}
	// Controllers need the id of the management cluster, which is a part of their container names.
	path := filepath.Join(t.TempDir(), "kubeconfig")
	if err := os.WriteFile(path, []byte(strings.ReplaceAll(kubeconfigText, "https://127.0.0.1:PORT", server.URL)), 0o600); err != nil {
		t.Fatal(err)
	}
	tool, _, failures := newTool()
	if code := tool.run(t.Context(), []string{"controllers", "--kubeconfig", path}); code != exitFailed || !strings.Contains(failures.String(), "may not read namespace kube-system") {
		t.Errorf("controllers: exit code %d, %s", code, failures)
	}
}

// The probe prints a message after the second failure, and fails after the timeout. Client errors are answers.
func TestLivenessProbe(t *testing.T) {
	code := http.StatusNotFound
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(code)
		fmt.Fprintf(w, `{"kind":"Status","apiVersion":"v1","status":"Failure","message":"test","code":%d}`, code)
	}))
	defer server.Close()
	known, err := newScheme()
	if err != nil {
		t.Fatal(err)
	}
	mapper := meta.NewDefaultRESTMapper(nil)
	mapper.Add(clustertree.ClusterKind, meta.RESTScopeNamespace)
	config := &rest.Config{Host: server.URL, QPS: -1}
	c, err := client.New(config, client.Options{Scheme: known, Mapper: mapper})
	if err != nil {
		t.Fatal(err)
	}
	clock := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	now := func() time.Time { return clock }
	var output bytes.Buffer
	p := newProgress(&output, now)
	m := &managementCluster{client: c, config: config, origin: originUp}
	livenessProbe := m.newLivenessProbe("creation", client.ObjectKey{Namespace: "team", Name: "demo"}, now)
	ask := func(after time.Duration, answer int) error {
		clock, code = clock.Add(after), answer
		return livenessProbe.probe(t.Context(), p)
	}
	for _, answer := range []int{404, 403, 503, 200, 500, 500, 404, 500} {
		before := output.Len()
		if err := ask(time.Minute/4, answer); err != nil {
			t.Fatalf("%d: %v", answer, err)
		}
		t.Logf("%d: %s", answer, output.String()[before:])
	}
	if err := livenessProbe.connectionLost(); err != nil {
		t.Errorf("after one failure: %v", err)
	}
	if text := output.String(); strings.Count(text, "does not answer") != 1 || strings.Count(text, "answers again") != 1 {
		t.Errorf("said:\n%s", text)
	}
	server.Close()
	if err := ask(livenessProbeTimeout-time.Second, 0); err != nil {
		t.Fatalf("before the timeout: %v", err)
	}
	err = ask(time.Second, 0)
	for _, want := range []string{server.URL, "connection refused", "slipway up --detach", "The creation of Cluster team/demo then continues", "slipway describe cluster demo -n team"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q is missing in: %v", want, err)
		}
	}
	ended, end := context.WithCancel(t.Context())
	end()
	if err := livenessProbe.probe(ended, p); err != nil {
		t.Errorf("after the wait: %v", err)
	}
}

func newClusterSpec(t *testing.T, change func(*creation.Request)) creation.Spec {
	t.Helper()
	request := validRequest()
	change(&request)
	spec, err := request.Validate()
	if err != nil {
		t.Fatal(err)
	}
	return spec
}

// outputBuffer collects output and can be read during a command.
type outputBuffer struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (h *outputBuffer) Write(text []byte) (int, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.text.Write(text)
}

func (h *outputBuffer) waitFor(t *testing.T, want string) {
	t.Helper()
	eventually.NoProblem(t, want, func() string {
		h.mu.Lock()
		defer h.mu.Unlock()
		if text := h.text.String(); !strings.Contains(text, want) {
			return "it is missing in:\n" + text
		}
		return ""
	})
}

// Waiting commands fail when the management cluster stops.
func TestWaitEndsWhenManagementClusterStops(t *testing.T) {
	t.Parallel() // it then runs after the other tests of the shared server
	running := sharedServer.Take(t)
	m := connectAsAdmin(t, running)
	began := time.Now()
	quick := func() time.Time { return began.Add(10 * time.Since(began)) }
	held := newClusterSpec(t, func(r *creation.Request) { r.Name = "held" })
	if _, err := creation.Write(t.Context(), m.client, creation.Manifests(held)); err != nil {
		t.Fatal(err)
	}
	cluster := &clusterv1.Cluster{}
	if err := m.client.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: "held"}, cluster); err != nil {
		t.Fatal(err)
	}
	cluster.Finalizers = []string{"test.slipway.dev/held"}
	if err := m.client.Update(t.Context(), cluster); err != nil {
		t.Fatal(err)
	}
	var creating, deleting outputBuffer
	ended := map[string]chan error{"creation": make(chan error, 1), "deletion": make(chan error, 1)}
	go func() {
		tool := &tool{out: &creating, err: &creating, now: quick}
		ended["creation"] <- tool.applyCluster(t.Context(), m, newClusterSpec(t, func(*creation.Request) {}), createFlags{wait: time.Hour})
	}()
	go func() {
		tool := &tool{out: &deleting, err: &deleting, now: quick}
		ended["deletion"] <- tool.deleteCluster(t.Context(), targetFlags{kubeconfig: running.KubeconfigPath(), namespace: "default"}, "held", time.Hour)
	}()
	creating.waitFor(t, "...")
	deleting.waitFor(t, "Deleting Cluster default/held ...")
	if err := running.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	for operation, over := range ended {
		select {
		case err := <-over:
			if err == nil || !strings.Contains(err.Error(), "no longer answers") || !strings.Contains(err.Error(), "The "+operation+" of Cluster") {
				t.Errorf("%s: %v", operation, err)
			}
		case <-time.After(eventually.Limit):
			t.Errorf("the %s wait did not end", operation)
		}
	}
}

// Creating a cluster again does not undo scaling.
func TestCreateAgainKeepsReplicas(t *testing.T) {
	running, m := useManagementCluster(t)
	usable := func() string {
		tool, output, _ := newTool()
		tool.printNextSteps(t.Context(), "", running.KubeconfigPath(), "unknown")
		return output.String()
	}
	if output := usable(); !strings.Contains(output, "slipway create cluster demo") {
		t.Errorf("without clusters: got next steps %s", output)
	}
	spec := newClusterSpec(t, func(*creation.Request) {})
	create := func(flags createFlags) (string, error) {
		tool, _, output := newTool()
		err := tool.applyCluster(t.Context(), m, spec, flags)
		return output.String(), err
	}
	if output, err := create(createFlags{replicasGiven: true}); err != nil || !strings.Contains(output, "created: 1 control-plane machine, 2 workers") {
		t.Fatal(output, err)
	}
	deployment := &unstructured.Unstructured{}
	deployment.SetGroupVersionKind(clustertree.MachineDeploymentKind)
	key := client.ObjectKey{Namespace: "default", Name: "demo-workers"}
	read := func() (int64, int64) {
		t.Helper()
		if err := m.client.Get(t.Context(), key, deployment); err != nil {
			t.Fatal(err)
		}
		replicas, _, _ := unstructured.NestedInt64(deployment.Object, "spec", "replicas")
		return replicas, deployment.GetGeneration()
	}
	for _, count := range []int64{3, 0, 2} {
		read()
		scale := &unstructured.Unstructured{Object: map[string]any{"apiVersion": "autoscaling/v1", "kind": "Scale", "spec": map[string]any{"replicas": count}}}
		if err := m.client.SubResource("scale").Update(t.Context(), deployment, client.WithSubResourceBody(scale), client.FieldOwner("kubectl")); err != nil {
			t.Fatal(err)
		}
		_, scaled := read()
		output, err := create(createFlags{replicasGiven: true})
		if err != nil || !strings.Contains(output, "already exists: 1 control-plane machine, "+phrase.Plural(int(count), "worker")) {
			t.Errorf("scaled to %d: %s %v", count, output, err)
		}
		if suggested := strings.Contains(output, "slipway scale machinedeployment demo-workers --replicas=2"); suggested != (count != 2) {
			t.Errorf("scaled to %d: got output %s", count, output)
		}
		if replicas, generation := read(); replicas != count || generation != scaled {
			t.Errorf("scaled to %d, got %d after create; generation %d, was %d", count, replicas, generation, scaled)
		}
		if output, err = create(createFlags{}); err != nil || strings.Contains(output, "slipway scale") {
			t.Errorf("without numbers of machines: %s %v", output, err)
		}
	}
	if output := usable(); !strings.Contains(output, "slipway describe cluster demo") || strings.Contains(output, "create") {
		t.Errorf("with Cluster demo: got next steps %s", output)
	}
	// Other differences are errors that name the field.
	spec.PodCIDR = "10.200.0.0/16"
	if output, err := create(createFlags{}); err == nil || !strings.Contains(err.Error(), "already exists and differs (spec.clusterNetwork.pods.cidrBlocks: ") {
		t.Errorf("other pod network: %s %v", output, err)
	}
	// An upgrade in memory keeps the templates, whose names contain the old version.
	inMemory := func(version string) creation.Spec {
		return newClusterSpec(t, func(r *creation.Request) { r.Name, r.Provider, r.Version = "played", creation.ProviderMemory, version })
	}
	spec = inMemory("v1.36.3")
	if output, err := create(createFlags{}); err != nil {
		t.Fatal(output, err)
	}
	for _, object := range creation.Manifests(spec) {
		if at, made := creation.MachineSpecPaths[object.GroupVersionKind()]; made {
			change := map[string]any{}
			_ = unstructured.SetNestedField(change, "v1.37.1", at.Version...)
			if err := operations.PatchUnchanged(t.Context(), m.client, object, change); err != nil {
				t.Fatal(err)
			}
		}
	}
	if output, err := create(createFlags{}); err == nil || !strings.Contains(err.Error(), "(spec.version: v1.37.1 -> v1.36.3") {
		t.Errorf("old version: %s %v", output, err)
	}
	spec = inMemory("v1.37.1")
	if output, err := create(createFlags{}); err != nil || !strings.Contains(output, "already exists") {
		t.Errorf("after an upgrade: %s %v", output, err)
	}
}
