// SPDX-License-Identifier: Apache-2.0

package adoption

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/kubernetes/scheme"
	clienttesting "k8s.io/client-go/testing"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	"sigs.k8s.io/yaml"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/forecast"
)

var errInterrupted = errors.New("interrupted")

var (
	theirManager = reference{"apps/v1", "Deployment", "capi-system", "capi"}
	theirWebhook = reference{"admissionregistration.k8s.io/v1", "MutatingWebhookConfiguration", "", "capi"}
	ownManager   = reference{"apps/v1", "Deployment", ownControllers.Namespace, ownControllers.Name}
	workers      = reference{clusterv1.GroupVersion.String(), "MachineDeployment", "team", "workers"}
)

// cluster is a management cluster in which Pods start and end at once.
type cluster struct {
	Options
	t *testing.T
	// writesLeft makes all later writes fail when it reaches 0; negative for no limit.
	writesLeft int
	forecast   forecast.AdoptionForecast
	// afterWrite checks invariants.
	afterWrite func()
}

// newCluster returns testdata/cluster.yaml with pairs of replacements, and further objects.
func newCluster(t *testing.T, further string, replacements ...string) *cluster {
	t.Helper()
	c := &cluster{t: t, writesLeft: -1, afterWrite: func() {}}
	manifest, err := os.ReadFile("testdata/cluster.yaml")
	c.must(err)
	known := runtime.NewScheme()
	c.must(scheme.AddToScheme(known))
	builder := fake.NewClientBuilder().WithScheme(known).WithObjectTracker(clienttesting.NewObjectTracker(known, scheme.Codecs.UniversalDecoder()))
	for document := range strings.SplitSeq(strings.NewReplacer(replacements...).Replace(string(manifest))+"---\n"+further, "\n---\n") {
		if object := (&unstructured.Unstructured{}); document != "" {
			c.must(yaml.Unmarshal([]byte(document), object))
			builder.WithObjects(object)
		}
	}
	own := &apiextensionsv1.CustomResourceDefinition{
		ObjectMeta: metav1.ObjectMeta{Name: clusterCRD, Labels: map[string]string{clusterv1.ProviderNameLabel: coreProvider}},
		Spec: apiextensionsv1.CustomResourceDefinitionSpec{Conversion: &apiextensionsv1.CustomResourceConversion{
			Webhook: &apiextensionsv1.WebhookConversion{ClientConfig: &apiextensionsv1.WebhookClientConfig{URL: new("https://slipway")}},
		}},
	}
	inSystem := func(name string) metav1.ObjectMeta {
		return metav1.ObjectMeta{Namespace: metav1.NamespaceSystem, Name: name}
	}
	c.Options = Options{
		Client:  builder.WithInterceptorFuncs(c.interceptors()).Build(),
		Objects: []client.Object{own, &corev1.ServiceAccount{ObjectMeta: inSystem("existing")}, &corev1.ServiceAccount{ObjectMeta: inSystem("new")}},
		Controllers: []client.Object{&appsv1.Deployment{
			ObjectMeta: inSystem(ownControllers.Name), Spec: appsv1.DeploymentSpec{Replicas: new(int32(2)), Selector: &metav1.LabelSelector{}},
			Status: appsv1.DeploymentStatus{AvailableReplicas: 1},
		}},
		Install: c.install, NewestVersion: "v1.14.2", Patience: time.Minute, Progress: func(string) {}, interval: time.Millisecond,
		Forecast: func(context.Context, []string, []*apiextensionsv1.CustomResourceDefinition) (forecast.AdoptionForecast, error) {
			return c.forecast, nil
		},
	}
	return c
}

func (c *cluster) interceptors() interceptor.Funcs {
	write := func(do func() error) error {
		if c.writesLeft == 0 {
			c.Patience = 0 // some writes are repeated
			return errInterrupted
		}
		c.writesLeft--
		defer c.afterWrite()
		return do()
	}
	return interceptor.Funcs{
		Create: func(ctx context.Context, next client.WithWatch, object client.Object, options ...client.CreateOption) error {
			return write(func() error { return next.Create(ctx, object, options...) })
		},
		Update: func(ctx context.Context, next client.WithWatch, object client.Object, options ...client.UpdateOption) error {
			return write(func() error { return next.Update(ctx, object, options...) })
		},
		Delete: func(ctx context.Context, next client.WithWatch, object client.Object, options ...client.DeleteOption) error {
			return write(func() error { return next.Delete(ctx, object, options...) })
		},
		Patch: func(ctx context.Context, next client.WithWatch, object client.Object, patch client.Patch, options ...client.PatchOption) error {
			if _, custom := object.(*unstructured.Unstructured); custom && c.get(theirWebhook) != nil && c.replicas(theirManager) == 0 {
				c.t.Errorf("%s is patched while the webhook has no server", object.GetName())
			}
			return write(func() error { return next.Patch(ctx, object, patch, options...) })
		},
	}
}

func (c *cluster) install(ctx context.Context, objects []client.Object) error {
	for _, object := range objects {
		if _, isCRD := object.(*apiextensionsv1.CustomResourceDefinition); isCRD {
			continue
		}
		err := c.Client.Create(ctx, object.DeepCopyObject().(client.Object))
		if _, isDeployment := object.(*appsv1.Deployment); isDeployment && apierrors.IsAlreadyExists(err) {
			err = c.Client.Update(ctx, object.DeepCopyObject().(client.Object))
		}
		if client.IgnoreAlreadyExists(err) != nil {
			return err
		}
	}
	return nil
}

func (c *cluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *cluster) get(ref reference) *unstructured.Unstructured {
	c.t.Helper()
	object, err := ref.get(c.t.Context(), c.Client)
	c.must(err)
	return object
}

func (c *cluster) replicas(deployment reference) (replicas int64) {
	if object := c.get(deployment); object != nil {
		replicas, _, _ = unstructured.NestedInt64(object.Object, "spec", "replicas")
	}
	return replicas
}

func (c *cluster) adopt() error {
	report, err := Inspect(c.t.Context(), c.Options)
	if err != nil {
		return err
	}
	return Adopt(c.t.Context(), c.Options, report)
}

func (c *cluster) undo() error { return Undo(c.t.Context(), c.Options) }

// state returns the objects without their resource versions. Of the record it has only the phase.
func (c *cluster) state() map[string]map[string]any {
	c.t.Helper()
	all, admission := map[string]map[string]any{}, admissionv1.SchemeGroupVersion
	for _, kind := range []schema.GroupVersionKind{
		appsv1.SchemeGroupVersion.WithKind("Deployment"), corev1.SchemeGroupVersion.WithKind("ServiceAccount"), corev1.SchemeGroupVersion.WithKind("ConfigMap"),
		admission.WithKind("MutatingWebhookConfiguration"), admission.WithKind("ValidatingAdmissionPolicy"), admission.WithKind("ValidatingAdmissionPolicyBinding"),
		crdReference("").object().GroupVersionKind(), inventoryKind, clusterKind, deploymentKind, classKind,
	} {
		objects, err := list(c.t.Context(), c.Client, kind)
		c.must(err)
		for _, object := range recordable(objects...) {
			delete(object.Object, "binaryData")
			if len(object.GetAnnotations()) == 0 {
				object.SetAnnotations(nil)
			}
			all[referenceOf(object).String()] = object.Object
		}
	}
	return all
}
