// SPDX-License-Identifier: Apache-2.0

package components

import (
	"context"
	"fmt"
	"slices"
	"strings"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// usualKinds cover providers that clusterctl has installed, in the order of their deletion: webhooks before the process
// that answers them.
var usualKinds = []string{
	"MutatingWebhookConfiguration.admissionregistration.k8s.io", "ValidatingWebhookConfiguration.admissionregistration.k8s.io", "Deployment.apps",
	"Certificate.cert-manager.io", "Issuer.cert-manager.io", "Service", "Secret", "ConfigMap", "ServiceAccount",
	"RoleBinding.rbac.authorization.k8s.io", "Role.rbac.authorization.k8s.io", "ClusterRoleBinding.rbac.authorization.k8s.io", "ClusterRole.rbac.authorization.k8s.io",
}

// kindsOf returns the kinds in which an installed provider, which may be nil, or these objects can leave something behind.
// Namespaces and CRDs are not among them, because they contain users' objects.
func kindsOf(installed *entry, objects []*unstructured.Unstructured) []schema.GroupKind {
	names := slices.Clone(usualKinds)
	if installed != nil {
		names = append(names, strings.Split(installed.GetAnnotations()[kindsAnnotation], ",")...)
	}
	for _, object := range objects {
		names = append(names, object.GroupVersionKind().GroupKind().String())
	}
	var kinds []schema.GroupKind
	for _, name := range names {
		kind := schema.ParseGroupKind(name)
		containsUserObjects := kind.Kind == crdKind || kind.Kind == namespaceKind
		if name != "" && !containsUserObjects && kind != inventoryKind.GroupKind() && !slices.Contains(kinds, kind) {
			kinds = append(kinds, kind)
		}
	}
	return kinds
}

// listMetadata returns nothing for a kind that the server does not have.
func listMetadata(ctx context.Context, c client.Client, kind schema.GroupKind, version string, options ...client.ListOption) ([]metav1.PartialObjectMetadata, error) {
	mapping, err := c.RESTMapper().RESTMapping(kind, version)
	if meta.IsNoMatchError(err) {
		return nil, nil
	}
	list := &metav1.PartialObjectMetadataList{}
	if err == nil {
		list.SetGroupVersionKind(mapping.GroupVersionKind.GroupVersion().WithKind(kind.Kind + "List"))
		err = c.List(ctx, list, options...)
	}
	if err != nil {
		return nil, fmt.Errorf("list objects of kind %s: %w", kind, err)
	}
	for i := range list.Items {
		list.Items[i].SetGroupVersionKind(mapping.GroupVersionKind)
	}
	return list.Items, nil
}

// deleteObjects deletes the labeled objects of a provider, except the kept ones and copies in the namespaces of users.
func (i Installer) deleteObjects(ctx context.Context, namespace, name string, kinds []schema.GroupKind, kept []*unstructured.Unstructured) error {
	for _, kind := range kinds {
		found, err := listMetadata(ctx, i.Client, kind, "", client.MatchingLabels(providerLabels(name)))
		if err != nil {
			return err
		}
		for _, object := range found {
			isKept := slices.ContainsFunc(kept, func(other *unstructured.Unstructured) bool {
				return other.GetKind() == kind.Kind && other.GetName() == object.Name && (object.Namespace == "" || other.GetNamespace() == object.Namespace)
			})
			if isKept || len(object.OwnerReferences) > 0 || !slices.Contains([]string{"", namespace, metav1.NamespaceSystem}, object.Namespace) {
				continue
			}
			if err := i.Client.Delete(ctx, &object); client.IgnoreNotFound(err) != nil {
				return fmt.Errorf("delete %s %s: %w", kind.Kind, object.Name, err)
			}
		}
	}
	return nil
}

// InUseError reports objects that need their provider.
type InUseError struct {
	Provider string
	// Objects have the form "Kind namespace/name".
	Objects []string
}

func (e *InUseError) Error() string {
	more := ""
	if len(e.Objects) > 1 {
		more = fmt.Sprintf(" and %d more objects", len(e.Objects)-1)
	}
	return fmt.Sprintf("provider %s manages %s%s", e.Provider, e.Objects[0], more)
}

// Remove deletes a provider, except its namespace and its CRDs with their objects. Unless forced, it returns an
// *InUseError if clusters use the provider.
func (i Installer) Remove(ctx context.Context, name string, force bool) error {
	installed, err := findEntry(ctx, i.Client, name)
	switch {
	case err != nil:
		return err
	case installed == nil:
		return fmt.Errorf("provider %s is not installed; see: slipway provider list", name)
	case installed.has(builtInAnnotation):
		return builtInError(name)
	}
	crds := &unstructured.UnstructuredList{}
	crds.SetGroupVersionKind(apiextensionsv1.SchemeGroupVersion.WithKind(crdKind + "List"))
	if err := i.Client.List(ctx, crds, client.MatchingLabels{clusterv1.ProviderNameLabel: name}); err != nil {
		return fmt.Errorf("list the CRDs of %s: %w", name, err)
	}
	if !force {
		if err := i.checkUnused(ctx, name, crds.Items); err != nil {
			return err
		}
	}
	mark := fmt.Sprintf(`{"metadata":{"annotations":{%q:%q}}}`, clusterv1.ProviderStateAnnotation, clusterv1.ProviderRemoved)
	for _, crd := range crds.Items {
		if err := i.Client.Patch(ctx, &crd, client.RawPatch(types.MergePatchType, []byte(mark))); client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("mark CRD %s: %w", crd.GetName(), err)
		}
	}
	if err := i.deleteObjects(ctx, installed.GetNamespace(), name, kindsOf(installed, nil), nil); err != nil {
		return err
	}
	if i.Store != nil {
		if err := i.Store.RemoveExcept(name); err != nil {
			return err
		}
	}
	return client.IgnoreNotFound(i.Client.Delete(ctx, installed.Unstructured))
}

// checkUnused ignores objects without owners and finalizers, such as identities, and the owners of templates, such as an unused class.
func (i Installer) checkUnused(ctx context.Context, name string, crds []unstructured.Unstructured) error {
	inUse := &InUseError{Provider: name}
	for _, crd := range crds {
		kind := definedKind(&crd)
		objects, err := listMetadata(ctx, i.Client, kind, "")
		if err != nil {
			return err
		}
		for _, object := range objects {
			if len(object.Finalizers) > 0 || len(object.OwnerReferences) > 0 && !strings.HasSuffix(kind.Kind, "Template") {
				inUse.Objects = append(inUse.Objects, kind.Kind+" "+strings.TrimPrefix(object.Namespace+"/"+object.Name, "/"))
			}
		}
	}
	if len(inUse.Objects) > 0 {
		return inUse
	}
	return nil
}
