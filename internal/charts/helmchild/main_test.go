// SPDX-License-Identifier: Apache-2.0

package helmchild

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/charts/runner"
	"github.com/slipway-project/slipway/internal/model/addons/helm"
	"github.com/slipway-project/slipway/test/servers"
	"github.com/slipway-project/slipway/test/testcharts"
)

// parentVariable holds a request, which the test program applies until it is killed.
const parentVariable = "SLIPWAY_TEST_HELM_REQUEST"

var server = servers.Shared[servers.Bare]{Start: func(t testing.TB) *servers.Bare { return servers.StartBare(t) }}

func TestMain(m *testing.M) {
	RunIfChild()
	var request helm.Request
	if json.Unmarshal([]byte(os.Getenv(parentVariable)), &request) == nil {
		fmt.Println(runner.New().Apply(context.Background(), request))
		return
	}
	os.Exit(server.Run(m, 4))
}

// fixture is the release "web" in a namespace that does not exist yet.
type fixture struct {
	*testing.T
	request helm.Request
	runner  *runner.Runner
	client  client.Client
}

func newFixture(t *testing.T) *fixture {
	t.Parallel()
	s := server.Get(t)
	c, err := client.New(s.Config(), client.Options{})
	target := helm.Target{Kubeconfig: s.Kubeconfig(t, s.Address()), Namespace: strings.ToLower("n" + rand.Text()), Name: "web"}
	f := &fixture{T: t, request: helm.Request{Target: target, Mark: "mark"}, runner: runner.New(), client: c}
	f.must(err)
	return f
}

// withoutCRD keeps parallel tests from sharing the CRD.
func withoutCRD(chart testcharts.Chart) testcharts.Chart {
	delete(chart, "crds/widgets.yaml")
	delete(chart, "templates/widget.yaml")
	return chart
}

func (f *fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func reasonOf(err error) string {
	if err == nil {
		return ""
	}
	return helm.WithReason("Unknown", err).Reason
}

// apply compares revision, status, mark and the reason of the error.
func (f *fixture) apply(want string) {
	f.Helper()
	state, err := f.runner.Apply(f.Context(), f.request)
	if got := fmt.Sprintln(state.Revision, state.Status, state.Mark, reasonOf(err)); !slices.Equal(strings.Fields(got), strings.Fields(want)) {
		f.Fatalf("got %s%v\nwant %s", got, err, want)
	}
}

// get returns an object without a UID if there is none.
func (f *fixture) get(kind, name string) *unstructured.Unstructured {
	f.Helper()
	version := cmp.Or(map[string]string{"Widget": "sample.example.com/v1", "Job": "batch/v1"}[kind], "v1")
	object := &unstructured.Unstructured{Object: map[string]any{"apiVersion": version, "kind": kind}}
	f.must(client.IgnoreNotFound(f.client.Get(f.Context(), client.ObjectKey{Namespace: f.request.Namespace, Name: name}, object)))
	return object
}

func (f *fixture) expectData(kind, name, want string) {
	f.Helper()
	if got := fmt.Sprint(f.get(kind, name).Object["data"]); got != want {
		f.Fatalf("%s %s has %s, want %s", kind, name, got, want)
	}
}
