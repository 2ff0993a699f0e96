// SPDX-License-Identifier: Apache-2.0

package operator

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/deploy"
	"github.com/slipway-project/slipway/internal/controllers/helmchartproxy"
	"github.com/slipway-project/slipway/internal/controllers/helmreleaseproxy"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/addons/helm"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/plan"
)

var definitions = sync.OnceValues(deploy.CRDs)

// fleet runs both controllers with real jobs, on an API server in memory and a model of Helm.
type fleet struct {
	*testing.T
	helm.Client
	engine.Workloads
	store *apistore.Store
	// cache is the store, unless a test needs a stale one.
	cache    client.Reader
	steppers []*engine.Stepper
	stop     context.CancelFunc
	// writes counts the actions besides jobs, and texts has all plans.
	writes int
	texts  strings.Builder
	silent bool
	// newest and digest are the answer of the repository.
	newest, digest string

	questions atomic.Int32
	mu        sync.Mutex
	// releases and requests are by CLUSTER/RELEASE.
	releases map[string]helm.Release
	requests map[string]helm.Request
	calls    []string
}

func withFleet(t *testing.T, clusters string, test func(*fleet)) {
	known := runtime.NewScheme()
	crds, err := definitions()
	if err := errors.Join(err, clientgoscheme.AddToScheme(known), clusterv1.AddToScheme(known), helmv1.AddToScheme(known)); err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		f := &fleet{T: t, stop: func() {}, releases: map[string]helm.Release{}, requests: map[string]helm.Request{}}
		f.store, err = apistore.New("management", known, time.Now, crds)
		f.must(err)
		for name := range strings.FieldsSeq(clusters) {
			f.addCluster(name)
		}
		f.restart()
		test(f)
	})
}

func (f *fleet) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *fleet) restart() {
	f.stop()
	ctx, stop := context.WithCancel(f.Context())
	running := New(ctx, f)
	options := engine.StepperOptions{
		Scheme: f.store.Scheme(), Cache: cmp.Or[client.Reader](f.cache, f.store), APIReader: f.store, Writer: f.store, Now: time.Now, Workloads: f,
		Operators: map[string]engine.Operator{charts.System: running},
	}
	f.stop, f.steppers = stop, []*engine.Stepper{
		engine.NewStepper(options, helmchartproxy.Controller(running)), engine.NewStepper(options, helmreleaseproxy.Controller(running, f)),
	}
}

func (f *fleet) object(kind, name, fields string) *unstructured.Unstructured {
	object := &unstructured.Unstructured{}
	f.must(yaml.Unmarshal([]byte("{"+fields+"}"), &object.Object))
	versions := map[string]string{"Secret": "v1", "ConfigMap": "v1", "Cluster": clusterv1.GroupVersion.String()}
	object.SetAPIVersion(cmp.Or(versions[kind], helmv1.GroupVersion.String()))
	object.SetKind(kind)
	object.SetNamespace("default")
	object.SetName(name)
	return object
}

func (f *fleet) create(kind, name, fields string) {
	f.must(f.store.Create(f.Context(), f.object(kind, name, fields)))
}

func (f *fleet) delete(kind, name string) {
	f.must(f.store.Delete(f.Context(), f.object(kind, name, "")))
}

func (f *fleet) patch(kind, name, fields string) {
	text, err := yaml.YAMLToJSON([]byte("{" + fields + "}"))
	f.must(errors.Join(err, f.store.Patch(f.Context(), f.object(kind, name, ""), client.RawPatch(types.MergePatchType, text))))
}

func (f *fleet) addCluster(name string) {
	f.create("Cluster", name, "metadata: {labels: {charts: all}, finalizers: [example.com/test]}, spec: {paused: false}")
	status := f.object("Cluster", name, `status: {initialization: {controlPlaneInitialized: true}, conditions: [{type: Available, status: "True"}]}`)
	f.must(f.store.Status().Apply(f.Context(), client.ApplyConfigurationFromUnstructured(status), client.FieldOwner("test")))
	f.must(f.store.Create(f.Context(), credentials.KubeconfigSecret("default", name, []byte(name))))
}

// addChart creates a chart that changes one Cluster at a time.
func (f *fleet) addChart(name, spec string) {
	f.create(chart, name, `metadata: {annotations: {slipway.dev/max-changing-clusters: "1"}},
spec: {clusterSelector: {matchLabels: {charts: all}}, repoURL: "https://charts.example.com", chartName: app, `+spec+"}")
}

// expect runs the controllers until they are idle, and compares the calls of Helm.
func (f *fleet) expect(calls ...string) {
	f.Helper()
	for round, idle := 0, 0; idle < 4; round++ {
		if round > 200 {
			f.Fatalf("the controllers do not settle:\n%s", &f.texts)
		}
		idle++
		time.Sleep(500 * time.Millisecond)
		for _, stepper := range f.steppers {
			for _, object := range f.store.All(stepper.Kind().GroupKind()) {
				result, err := stepper.Reconcile(f.Context(), client.ObjectKeyFromObject(object))
				if err != nil || result.Failure != nil || len(result.Violations) > 0 {
					f.Fatal(err, result.Failure, result.Violations)
				}
				synctest.Wait()
				f.texts.WriteString(result.Text)
				if len(result.Planned)+len(result.Applied) > 0 {
					idle = 0
				}
				f.writes += len(slices.DeleteFunc(result.Applied, func(action plan.Action) bool { return action.Verb() == "operate" }))
			}
		}
	}
	if !slices.Equal(f.calls, calls) {
		f.Fatalf("Helm got %q, want %q\n%s", f.calls, calls, f.texts.String()[max(0, f.texts.Len()-4000):])
	}
	f.calls = nil
}

// shows checks a text in the objects of a kind; an empty one means that there are none.
func (f *fleet) shows(kind, want string) {
	f.Helper()
	all := f.store.All(helmv1.GroupVersion.WithKind(kind).GroupKind())
	if text, _ := json.Marshal(all); !strings.Contains(string(text), want) || want == "" && len(all) > 0 {
		f.Fatalf("want %q in %s", want, text)
	}
}

func (f *fleet) Probe(engine.Key) engine.Probe { return engine.Probe{Connected: !f.silent} }

func (f *fleet) Resolve(_ context.Context, source helm.Source) (helm.Chart, error) {
	f.questions.Add(1)
	return helm.Chart{Version: cmp.Or(source.Version, f.newest), Digest: f.digest}, nil
}

func nameOf(target helm.Target) string { return string(target.Kubeconfig) + "/" + target.Name }

func (f *fleet) State(_ context.Context, target helm.Target) (helm.Release, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.releases[nameOf(target)], nil
}

// Apply fails if the version or a value contains "broken". A version with "slow" stays pending at the first attempt.
func (f *fleet) Apply(ctx context.Context, request helm.Request) (_ helm.Release, err error) {
	f.mu.Lock()
	name := nameOf(request.Target)
	next := helm.Release{Revision: f.releases[name].Revision + 1, Status: helm.StatusDeployed, Mark: request.Mark}
	if strings.Contains(fmt.Sprint(request.Source.Version, request.SecretValues), "broken") {
		next.Status, err = helm.StatusFailed, errors.New("a hook failed")
	} else if strings.Contains(request.Source.Version, "slow") && f.releases[name].Mark != request.Mark {
		next.Status = "pending-upgrade"
		defer func() { <-ctx.Done() }()
	}
	f.releases[name], f.requests[name], f.calls = next, request, append(f.calls, strings.TrimSpace(name+" "+request.Source.Version))
	f.mu.Unlock()
	return next, err
}

func (f *fleet) Render(_ context.Context, request helm.Request) (_ helm.Rendered, err error) {
	if strings.Contains(request.Values, "broken") {
		err = errors.New("the values do not render")
	}
	return helm.Rendered{}, err
}

func (f *fleet) Uninstall(_ context.Context, request helm.Request) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.releases, nameOf(request.Target))
	f.calls = append(f.calls, "uninstall "+nameOf(request.Target))
	return nil
}

func (f *fleet) Settle(_ context.Context, request helm.Request) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	name := nameOf(request.Target)
	f.releases[name], f.calls = helm.Release{Revision: f.releases[name].Revision, Status: helm.StatusFailed}, append(f.calls, "settle "+name)
	return nil
}
