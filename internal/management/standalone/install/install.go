// SPDX-License-Identifier: Apache-2.0

// Package install installs objects, such as Slipway's CRDs and RBAC rules, in a management cluster.
package install

import (
	"context"
	"fmt"
	"time"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/version"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/discovery"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"
)

// FieldManager is the field manager of installed objects.
const FieldManager = "slipway-install"

// minKubernetesVersion is the first release whose API server accepts all rules of Slipway's CRDs; see
// docs/adr/0003-api-types-and-no-webhooks.md.
var minKubernetesVersion = version.MustParseGeneric("1.34")

const establishTimeout = 30 * time.Second

// Objects applies objects with server-side apply: first the CRDs, then the others in the given order. It returns when
// all CRDs are established. Repeating it changes nothing, and it overrides other field managers.
//
// It writes nothing if the server is too old, or if a CRD in the cluster stores a version that the given CRD does not
// have: a newer slipway wrote those objects, and this one cannot read them.
//
// The objects are CRDs, core Kubernetes types or unstructured.
func Objects(ctx context.Context, config *rest.Config, objects []client.Object, wrappers ...Wrapper) error {
	c, err := newClient(config, wrappers)
	if err != nil {
		return err
	}
	if err := checkServerVersion(config); err != nil {
		return err
	}
	definitions, others, err := split(c.Scheme(), objects)
	if err != nil {
		return err
	}
	var installed apiextensionsv1.CustomResourceDefinitionList
	if len(definitions) > 0 {
		if err := c.List(ctx, &installed); err != nil {
			return fmt.Errorf("list CRDs: %w", err)
		}
	}
	definitions = withoutForeignCharts(installed.Items, definitions)
	if err := checkStoredVersions(installed.Items, definitions); err != nil {
		return err
	}
	if err := checkNoProvider(installed.Items, definitions); err != nil {
		return err
	}
	clearProviderState(installed.Items, definitions)
	if err := keepConvertedVersions(installed.Items, definitions); err != nil {
		return err
	}
	return applyInOrder(ctx, c, withoutUnchanged(installed.Items, definitions), others)
}

// Apply is Objects for the objects of a provider, without the checks of Slipway's own CRDs. It uses the same field manager,
// so that a provider's CRD replaces that of a built-in one as a whole.
func Apply(ctx context.Context, config *rest.Config, objects []*unstructured.Unstructured, wrappers ...Wrapper) error {
	c, err := newClient(config, wrappers)
	if err != nil {
		return err
	}
	definitions, others, err := split(c.Scheme(), objects)
	if err != nil {
		return err
	}
	return applyInOrder(ctx, c, definitions, others)
}

// Wrapper lets a command see the writes of an installation; may be nil.
type Wrapper = func(client.Client) client.Client

func newClient(config *rest.Config, wrappers []Wrapper) (client.Client, error) {
	scheme, err := newScheme()
	if err != nil {
		return nil, err
	}
	c, err := client.New(config, client.Options{Scheme: scheme})
	if err != nil {
		return nil, fmt.Errorf("create client: %w", err)
	}
	for _, wrap := range wrappers {
		if wrap != nil {
			c = wrap(c)
		}
	}
	return c, nil
}

// split separates the CRDs from other objects.
func split[T client.Object](scheme *runtime.Scheme, objects []T) (definitions, others []*unstructured.Unstructured, err error) {
	for _, object := range objects {
		content, err := toApplyConfiguration(scheme, object)
		if err != nil {
			return nil, nil, err
		}
		if content.GetKind() == "CustomResourceDefinition" {
			definitions = append(definitions, content)
		} else {
			others = append(others, content)
		}
	}
	return definitions, others, nil
}

func applyInOrder(ctx context.Context, c client.Client, definitions, others []*unstructured.Unstructured) error {
	if err := apply(ctx, c, definitions); err != nil {
		return err
	}
	if err := waitForEstablished(ctx, c, definitions); err != nil {
		return err
	}
	return apply(ctx, c, others)
}

func newScheme() (*runtime.Scheme, error) {
	scheme := runtime.NewScheme()
	if err := clientgoscheme.AddToScheme(scheme); err != nil {
		return nil, fmt.Errorf("register core types: %w", err)
	}
	if err := apiextensionsv1.AddToScheme(scheme); err != nil {
		return nil, fmt.Errorf("register CRD types: %w", err)
	}
	return scheme, nil
}

// checkServerVersion accepts versions that it cannot parse.
func checkServerVersion(config *rest.Config) error {
	c, err := discovery.NewDiscoveryClientForConfig(config)
	if err != nil {
		return fmt.Errorf("create client: %w", err)
	}
	server, err := c.ServerVersion()
	if err != nil {
		return fmt.Errorf("read the version of %s: %w", config.Host, err)
	}
	parsed, err := version.ParseGeneric(server.GitVersion)
	if err != nil || parsed.AtLeast(minKubernetesVersion) {
		return nil
	}
	return fmt.Errorf("Slipway needs Kubernetes %d.%d or newer, and %s runs %s; nothing was installed: upgrade it, or use another management cluster",
		minKubernetesVersion.Major(), minKubernetesVersion.Minor(), config.Host, server.GitVersion)
}

// toApplyConfiguration removes the fields that the server or a controller sets.
func toApplyConfiguration(scheme *runtime.Scheme, object client.Object) (*unstructured.Unstructured, error) {
	kind, err := apiutil.GVKForObject(object, scheme)
	if err != nil {
		return nil, fmt.Errorf("install %s: %w", object.GetName(), err)
	}
	content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(object)
	if err != nil {
		return nil, fmt.Errorf("install %s %s: %w", kind.Kind, object.GetName(), err)
	}
	u := (&unstructured.Unstructured{Object: content}).DeepCopy()
	u.SetGroupVersionKind(kind)
	u.SetManagedFields(nil)
	u.SetResourceVersion("")
	unstructured.RemoveNestedField(u.Object, "status")
	unstructured.RemoveNestedField(u.Object, "metadata", "creationTimestamp")
	// The aggregation controller sets the rules of aggregated roles. The Go type encodes missing rules as null, which
	// would empty the role until the controller fills it again.
	if _, aggregated := u.Object["aggregationRule"]; aggregated {
		delete(u.Object, "rules")
	}
	return u, nil
}

func apply(ctx context.Context, c client.Client, objects []*unstructured.Unstructured) error {
	for _, object := range objects {
		// Shortly after its start, the API server's caches may lack a namespace, role or kind that was just created.
		err := retry.OnError(wait.Backoff{Steps: 20, Duration: 250 * time.Millisecond}, isTransient, func() error {
			return c.Apply(ctx, client.ApplyConfigurationFromUnstructured(object.DeepCopy()), client.FieldOwner(FieldManager), client.ForceOwnership)
		})
		if err != nil {
			return fmt.Errorf("install %s %s: %w", object.GetKind(), client.ObjectKeyFromObject(object), err)
		}
	}
	return nil
}

func isTransient(err error) bool {
	return meta.IsNoMatchError(err) || apierrors.IsConflict(err) || apierrors.IsTooManyRequests(err) || apierrors.IsServiceUnavailable(err) ||
		apierrors.IsServerTimeout(err) || apierrors.IsInternalError(err)
}

func waitForEstablished(ctx context.Context, c client.Client, definitions []*unstructured.Unstructured) error {
	pending := make(map[string]string, len(definitions))
	for _, definition := range definitions {
		pending[definition.GetName()] = "not served yet"
	}
	if len(pending) == 0 {
		return nil
	}
	err := wait.PollUntilContextTimeout(ctx, 50*time.Millisecond, establishTimeout, true, func(ctx context.Context) (bool, error) {
		var all apiextensionsv1.CustomResourceDefinitionList
		if err := c.List(ctx, &all); err != nil {
			return false, err
		}
		for i := range all.Items {
			name := all.Items[i].Name
			if _, found := pending[name]; !found {
				continue
			}
			if established, reason := isEstablished(&all.Items[i]); established {
				delete(pending, name)
			} else {
				pending[name] = reason
			}
		}
		return len(pending) == 0, nil
	})
	if wait.Interrupted(err) && ctx.Err() == nil {
		return fmt.Errorf("wait for CRDs: not established within %s: %v", establishTimeout, pending)
	}
	if err != nil {
		return fmt.Errorf("wait for CRDs: %w", err)
	}
	return nil
}

// isEstablished returns the reason if the CRD is not established.
func isEstablished(definition *apiextensionsv1.CustomResourceDefinition) (bool, string) {
	for _, condition := range definition.Status.Conditions {
		switch {
		case condition.Type == apiextensionsv1.NamesAccepted && condition.Status == apiextensionsv1.ConditionFalse:
			return false, condition.Message
		case condition.Type == apiextensionsv1.Established && condition.Status == apiextensionsv1.ConditionTrue:
			return true, ""
		}
	}
	return false, "not served yet"
}
