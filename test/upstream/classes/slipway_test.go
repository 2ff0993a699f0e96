// SPDX-License-Identifier: Apache-2.0

package classes

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	"github.com/slipway-project/slipway/deploy"
	"github.com/slipway-project/slipway/internal/controllers/cluster"
	"github.com/slipway-project/slipway/internal/controllers/clusterclass"
	"github.com/slipway-project/slipway/internal/controllers/clustertopology"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/management/standalone"
	"github.com/slipway-project/slipway/internal/management/webhook"
	"github.com/slipway-project/slipway/internal/model/topology/admission"
)

// slipwayServer is an API server with our CRDs, conversion and admission policies.
type slipwayServer struct {
	apiServer
	scheme    *runtime.Scheme
	transport http.RoundTripper
}

func (s *slipwayServer) start(ctx context.Context, folder string) error {
	crds, err := deploy.CRDs()
	if err != nil {
		return err
	}
	options := standalone.Options{Home: folder, ObjectsFor: installedObjects}
	options.Webhook = func(ctx context.Context, admin *rest.Config) (http.Handler, error) {
		installed, err := webhook.WatchCRDs(ctx, admin)
		if err != nil {
			return nil, err
		}
		return webhook.Handler(crds, installed.Version), nil
	}
	if err := s.apiServer.start(ctx, options); err != nil {
		return err
	}
	s.scheme = runtime.NewScheme()
	s.transport, err = rest.TransportFor(s.config)
	return errors.Join(err, scheme.AddToScheme(s.scheme), clusterv1.AddToScheme(s.scheme), runtimev1.AddToScheme(s.scheme))
}

func installedObjects(facts standalone.Facts) ([]client.Object, error) {
	crds, err := deploy.CRDs()
	if err != nil {
		return nil, err
	}
	endpoint := webhook.Endpoint{URL: facts.WebhookURL, CABundle: facts.CABundle}
	var objects []client.Object
	for _, crd := range crds {
		if slices.Contains(oldVersionKinds, crd.Spec.Names.Kind) {
			endpoint.AddOldVersion(crd, true)
		}
		// The schemas of kubeadm's and the built-in providers' kinds would only slow the start.
		if crd.Spec.Group == clusterv1.GroupVersion.Group || crd.Spec.Group == runtimev1.GroupVersion.Group {
			objects = append(objects, crd)
		}
	}
	return append(append(objects, endpoint.Configuration(crds)), admission.Objects()...), nil
}

// newSide returns a side with controllers of its own. They reconcile when the test asks, so it is certain when they are done.
func (s *slipwayServer) newSide(namespace string) (*side, error) {
	transport := &cachingTransport{next: s.transport, responses: map[string]map[string]cachedResponse{}}
	c, err := client.New(s.config, client.Options{Scheme: s.scheme, Mapper: s.client.RESTMapper(), HTTPClient: &http.Client{Transport: transport}})
	if err != nil {
		return nil, err
	}
	controllers := &controllers{now: time.Now()}
	options := engine.StepperOptions{
		Scheme: s.scheme, Cache: namespaceReader{c, namespace}, APIReader: c, Writer: c, Mapper: c.RESTMapper(), OmitText: true,
		Now: func() time.Time { return controllers.now },
	}
	if strings.HasPrefix(namespace, extensionPrefix) {
		if err := useExtension(&options, namespace); err != nil {
			return nil, err
		}
	}
	controllers.steppers = []*engine.Stepper{
		engine.NewStepper(options, clusterclass.Controller()), engine.NewStepper(options, clustertopology.Controller()), engine.NewStepper(options, cluster.Controller()),
	}
	return &side{name: "Slipway", client: c, namespace: namespace, written: map[string]object{}, settle: controllers.settle}, nil
}

type controllers struct {
	steppers []*engine.Stepper
	now      time.Time
}

// settle reconciles until no controller writes.
func (c *controllers) settle(ctx context.Context, on *side, in inputs) (state, error) {
	var last string
	for range maxRounds {
		wrote, failures, err := c.reconcile(ctx, in)
		if err != nil {
			return state{}, err
		}
		// The reconcile after a failure reports it.
		if repeated := failures == last; wrote || !repeated {
			last = failures
			continue
		}
		now, err := on.read(ctx, in)
		if err != nil {
			return state{}, err
		}
		if changed, err := runControlPlane(ctx, on.client, now.objects[controlPlaneRole]); err != nil || !changed {
			return now, err
		}
	}
	return state{}, fmt.Errorf("the controllers still write after %d reconciles", maxRounds)
}

// reconcile runs each controller once, late enough for all retries and delayed writes.
func (c *controllers) reconcile(ctx context.Context, in inputs) (wrote bool, failures string, err error) {
	c.now = c.now.Add(10 * time.Minute)
	for _, stepper := range c.steppers {
		input := in.Cluster
		if stepper.Kind().Kind == clusterv1.ClusterClassKind {
			input = in.Class
		}
		if input == nil {
			continue
		}
		result, err := stepper.Reconcile(ctx, engine.Key{Namespace: textAt(input, "/metadata/namespace"), Name: textAt(input, "/metadata/name")})
		if err != nil {
			return false, "", err
		}
		if len(result.Violations) > 0 {
			return false, "", fmt.Errorf("the plan of %s is invalid: %s", stepper.Name(), strings.Join(result.Violations, "; "))
		}
		if result.Failure != nil {
			failures += stepper.Name() + ": " + result.Failure.Action + "\n"
		}
		// Each retry repeats the actions before the one that fails.
		wrote = wrote || result.Failure == nil && len(result.Applied)+len(result.Planned) > 0
	}
	return wrote, failures, nil
}

// namespaceReader keeps the Clusters of other cases out of lists of all namespaces.
type namespaceReader struct {
	client.Reader
	namespace string
}

func (r namespaceReader) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	return r.Reader.List(ctx, list, append([]client.ListOption{client.InNamespace(r.namespace)}, options...)...)
}

// cachingTransport repeats the responses to reads until their resource is written. It is never stale, because all writes of
// a case use it.
type cachingTransport struct {
	next http.RoundTripper
	mu   sync.Mutex
	// responses are indexed by resource and request.
	responses map[string]map[string]cachedResponse
}

type cachedResponse struct {
	response http.Response
	body     []byte
}

func (t *cachingTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	var resource string // empty for kinds without a namespace
	if _, path, found := strings.Cut(request.URL.Path, "/namespaces/"); found {
		resource = strings.Split(path+"/", "/")[1]
	}
	if request.Method != http.MethodGet {
		delete(t.responses, resource)
		return t.next.RoundTrip(request)
	}
	key := request.URL.String() + request.Header.Get("Accept")
	cached, found := t.responses[resource][key]
	if !found {
		response, err := t.next.RoundTrip(request)
		if err != nil || response.StatusCode != http.StatusOK && response.StatusCode != http.StatusNotFound {
			return response, err
		}
		defer response.Body.Close()
		if cached.body, err = io.ReadAll(response.Body); err != nil {
			return nil, err
		}
		cached.response = *response
		if t.responses[resource] == nil {
			t.responses[resource] = map[string]cachedResponse{}
		}
		t.responses[resource][key] = cached
	}
	cached.response.Body = io.NopCloser(bytes.NewReader(cached.body))
	return &cached.response, nil
}
