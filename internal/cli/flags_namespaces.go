// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/operations/changes"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

func (f targetFlags) followsContext() bool {
	return f.namespace == "" || f.namespaceFlag != nil && !f.namespaceFlag.Changed
}

// selectNamespace returns the namespace of the flag, else that of the context, else default.
func (f targetFlags) selectNamespace(ofContext string) string {
	if f.followsContext() {
		return cmp.Or(ofContext, metav1.NamespaceDefault)
	}
	return f.namespace
}

// offlineNamespace is selectNamespace for commands that also work without a usable kubeconfig.
func (f targetFlags) offlineNamespace() string {
	if !f.followsContext() {
		return f.namespace
	}
	loaded, _, _ := f.loadKubeconfig()
	return f.selectNamespace(loaded.namespace)
}

// nameUse is what a command does with the object that its argument names.
type nameUse int

const (
	// harmlessUse can be repeated or undone if it hits the wrong object.
	harmlessUse nameUse = iota
	// destructiveUse deletes or replaces machines, or cannot be undone.
	destructiveUse
)

// findNamespace returns the namespace of the object that a command names. It is that of kubectl, except for scripts that
// were written for versions that ignored the context: their names exist in default.
func (t *tool) findNamespace(ctx context.Context, m *managementCluster, kind schema.GroupVersionKind, name string, use nameUse) (string, error) {
	inDefault, inContext, err := m.findInDefault(ctx, kind, name)
	switch {
	case err != nil || !inDefault:
		return m.namespace, err
	case !inContext:
		t.warnf("namespace %s of the context has no %s %s; using the one in namespace default. To choose it, add: -n default", m.namespace, kind.Kind, name)
		return metav1.NamespaceDefault, nil
	case use == destructiveUse:
		return "", fmt.Errorf("%s %s exists in namespace %s of the context and in namespace default; choose one with -n %[3]s or -n default", kind.Kind, name, m.namespace)
	}
	t.warnf("using %s %s in namespace %s of the context. For the one in namespace default, add: -n default", kind.Kind, name, m.namespace)
	return m.namespace, nil
}

// warnOfNamesake warns of a new object in the namespace of the context whose name exists in default. The one there may
// belong to somebody else, so it is not used.
func (t *tool) warnOfNamesake(ctx context.Context, m *managementCluster, kind schema.GroupVersionKind, name string) {
	if inDefault, inContext, err := m.findInDefault(ctx, kind, name); err == nil && inDefault && !inContext {
		t.warnf("%s %s is new in namespace %s of the context. For the one in namespace default, add: -n default", kind.Kind, name, m.namespace)
	}
}

// warnOfNamesakeInFile is warnOfNamesake for objects that leave their namespace to the command.
func (t *tool) warnOfNamesakeInFile(ctx context.Context, m *managementCluster, given changes.Write) {
	if given.Object.GetNamespace() == "" {
		t.warnOfNamesake(ctx, m, given.Object.GroupVersionKind(), given.Object.GetName())
	}
}

// findInDefault looks for a name in default and, if it is there, in the namespace of the context. It reads nothing if the
// user chose a namespace or the context has none.
func (m *managementCluster) findInDefault(ctx context.Context, kind schema.GroupVersionKind, name string) (inDefault, inContext bool, err error) {
	if !m.searchesDefault {
		return false, false, nil
	}
	get := func(namespace string) error {
		object := &metav1.PartialObjectMetadata{}
		object.SetGroupVersionKind(kind)
		if namespaced, err := m.client.IsObjectNamespaced(object); err != nil || !namespaced {
			return cmp.Or[error](err, apierrors.NewNotFound(schema.GroupResource{}, name))
		}
		return m.client.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, object)
	}
	switch err := get(metav1.NamespaceDefault); {
	case apierrors.IsNotFound(err), apierrors.IsForbidden(err), meta.IsNoMatchError(err):
		return false, false, nil
	case err != nil:
		return false, false, fmt.Errorf("read %s default/%s: %w", kind.Kind, name, err)
	}
	if err = get(m.namespace); client.IgnoreNotFound(err) != nil {
		return false, false, fmt.Errorf("read %s %s/%s: %w", kind.Kind, m.namespace, name, err)
	}
	return true, err == nil, nil
}

// findCluster connects, and reads the Cluster that a command names.
func (t *tool) findCluster(ctx context.Context, flags targetFlags, name string, use nameUse) (*managementCluster, *clusterv1.Cluster, error) {
	m, err := t.connect(ctx, flags)
	if err != nil {
		return nil, nil, err
	}
	namespace, err := t.findNamespace(ctx, m, clustertree.ClusterKind, name, use)
	if err != nil {
		return nil, nil, err
	}
	cluster, err := m.getCluster(ctx, namespace, name)
	return m, cluster, err
}

// listVisible lists the objects of all namespaces, or of one if the user may not see all.
func (m *managementCluster) listVisible(ctx context.Context, list client.ObjectList, namespace string) error {
	err := m.client.List(ctx, list)
	if apierrors.IsForbidden(err) {
		return m.client.List(ctx, list, client.InNamespace(namespace))
	}
	return err
}

// listNames returns the names of the objects in a namespace; none if they cannot be read.
func (m *managementCluster) listNames(ctx context.Context, kind schema.GroupVersionKind, namespace string) []string {
	list := &metav1.PartialObjectMetadataList{}
	list.SetGroupVersionKind(kind.GroupVersion().WithKind(kind.Kind + "List"))
	_ = m.client.List(ctx, list, client.InNamespace(namespace)) // the names are hints
	names := make([]string, len(list.Items))
	for i := range list.Items {
		names[i] = list.Items[i].Name
	}
	return names
}

// completeNames completes the names that findNamespace finds. It offers none if no management cluster answers.
func (t *tool) completeNames(flags *targetFlags, kind schema.GroupVersionKind) cobra.CompletionFunc {
	return func(command *cobra.Command, arguments []string, _ string) ([]cobra.Completion, cobra.ShellCompDirective) {
		if len(arguments) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		ctx, done := context.WithTimeout(command.Context(), 2*time.Second)
		defer done()
		m, err := t.connect(ctx, *flags)
		if err != nil {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		names := m.listNames(ctx, kind, m.namespace)
		if m.searchesDefault {
			names = append(names, m.listNames(ctx, kind, metav1.NamespaceDefault)...)
		}
		slices.Sort(names)
		return slices.Compact(names), cobra.ShellCompDirectiveNoFileComp
	}
}

func (t *tool) completeClusters(flags *targetFlags) cobra.CompletionFunc {
	return t.completeNames(flags, clustertree.ClusterKind)
}
