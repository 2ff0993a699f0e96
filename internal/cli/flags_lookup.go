// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/discovery"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/management/move"
)

// oneObject validates the arguments of commands for one object: KIND/NAME or KIND NAME.
func oneObject(command *cobra.Command, arguments []string) error {
	_, _, err := parseObjectArgument(command, arguments)
	return err
}

func parseObjectArgument(command *cobra.Command, arguments []string) (kind, name string, err error) {
	path := command.CommandPath()
	switch len(arguments) {
	case 0:
		return "", "", operations.UsageErrorf("%s needs an object, as KIND/NAME", path)
	case 1:
		kind, name, _ = strings.Cut(arguments[0], "/")
		if kind == "" || name == "" || strings.Contains(name, "/") {
			return "", "", operations.UsageErrorf("%q is not an object; write KIND/NAME, such as %s", arguments[0], exampleObject(command, arguments[0]))
		}
		return kind, name, nil
	case 2:
		if !strings.Contains(arguments[0]+arguments[1], "/") {
			return arguments[0], arguments[1], nil
		}
	}
	return "", "", operations.UsageErrorf("%s takes one object, not %d: %s", path, len(arguments), strings.Join(arguments, " "))
}

// clusterAPIGroupSuffix is the common suffix of Cluster API's groups.
const clusterAPIGroupSuffix = "cluster.x-k8s.io"

// findKind finds a kind by its name, plural or short name, optionally with ".GROUP".
func (m *managementCluster) findKind(word string) (schema.GroupVersionKind, error) {
	finder, err := discovery.NewDiscoveryClientForConfig(m.config)
	if err != nil {
		return schema.GroupVersionKind{}, fmt.Errorf("discover the kinds of %s: %w", m.config.Host, err)
	}
	// Discovery skips groups whose servers are down.
	served, err := finder.ServerPreferredResources()
	if len(served) == 0 && err != nil {
		return schema.GroupVersionKind{}, fmt.Errorf("discover the kinds of %s: %w", m.config.Host, err)
	}
	return matchKind(served, word)
}

// matchKind searches the discovered resources. Kinds of Cluster API win over others with the same name.
func matchKind(served []*metav1.APIResourceList, word string) (schema.GroupVersionKind, error) {
	requested := schema.ParseGroupResource(strings.ToLower(word))
	var others []schema.GroupVersionKind
	var known []string
	for _, list := range served {
		version, err := schema.ParseGroupVersion(list.GroupVersion)
		if err != nil {
			continue
		}
		ours := strings.HasSuffix(version.Group, clusterAPIGroupSuffix) || strings.HasSuffix(version.Group, ".slipway.dev")
		for _, resource := range list.APIResources {
			if strings.Contains(resource.Name, "/") {
				continue
			}
			names := append([]string{resource.Name, resource.SingularName, strings.ToLower(resource.Kind)}, resource.ShortNames...)
			kind := version.WithKind(resource.Kind)
			if ours {
				known = append(known, strings.ToLower(resource.Kind))
			}
			switch {
			case !slices.Contains(names, requested.Resource) || (requested.Group != "" && requested.Group != version.Group):
			case ours:
				return kind, nil
			default:
				others = append(others, kind)
			}
		}
	}
	if len(others) > 0 {
		return others[0], nil
	}
	if closest := similarNames(requested.Resource, known); len(closest) > 0 {
		return schema.GroupVersionKind{}, operations.UsageErrorf("the management cluster does not serve kind %q; did you mean %s?", word, strings.Join(closest, " or "))
	}
	return schema.GroupVersionKind{}, operations.UsageErrorf("the management cluster does not serve kind %q, only %s", word, sortedList(known))
}

// getObject reads an object. The error lists existing names.
func (m *managementCluster) getObject(ctx context.Context, kind schema.GroupVersionKind, key client.ObjectKey) (*unstructured.Unstructured, error) {
	object := &unstructured.Unstructured{}
	object.SetGroupVersionKind(kind)
	err := m.client.Get(ctx, key, object)
	if err == nil {
		return object, nil
	}
	if !apierrors.IsNotFound(err) {
		return nil, fmt.Errorf("read %s %s: %w", kind.Kind, key, err)
	}
	if kind.GroupKind() == clustertree.ClusterKind.GroupKind() {
		if moved := move.Whereabouts(ctx, m.client, key); moved != nil {
			return nil, moved
		}
	}
	list := &unstructured.UnstructuredList{}
	list.SetGroupVersionKind(kind.GroupVersion().WithKind(kind.Kind + "List"))
	if err := m.listVisible(ctx, list, key.Namespace); err != nil {
		return nil, fmt.Errorf("list %s: %w", kind.Kind, err)
	}
	return nil, objectNotFound(kind.Kind, key, list.Items)
}

const maxListedNames = 5

// objectNotFound suggests similar names.
func objectNotFound(kind string, key client.ObjectKey, existing []unstructured.Unstructured) error {
	var here, elsewhere []string
	for _, object := range existing {
		if object.GetNamespace() == key.Namespace {
			here = append(here, object.GetName())
		} else if object.GetName() == key.Name {
			elsewhere = append(elsewhere, object.GetNamespace())
		}
	}
	closest := similarNames(key.Name, here)
	switch {
	case len(elsewhere) > 0:
		return fmt.Errorf("%s %s does not exist, but namespace %s has one with this name; choose the namespace with -n", kind, key, sortedList(elsewhere))
	case len(closest) > 0:
		return fmt.Errorf("%s %s does not exist; did you mean %s?", kind, key, strings.Join(closest, " or "))
	case len(here) == 0:
		return fmt.Errorf("%s %s does not exist, and namespace %s has no others", kind, key, key.Namespace)
	}
	slices.Sort(here)
	more := ""
	if len(here) > maxListedNames {
		more = fmt.Sprintf(" and %d more", len(here)-maxListedNames)
	}
	return fmt.Errorf("%s %s does not exist; namespace %s has: %s%s", kind, key, key.Namespace, strings.Join(here[:min(maxListedNames, len(here))], ", "), more)
}

// similarNames returns the names that the user may have meant, the most similar first.
func similarNames(name string, names []string) []string {
	type candidate struct {
		name     string
		distance int
	}
	var found []candidate
	for _, other := range names {
		distance := editDistance(name, other)
		part := len(name) > 2 && len(other) > 2 && (strings.Contains(other, name) || strings.Contains(name, other))
		if distance <= max(1, len(name)/4) || part {
			found = append(found, candidate{other, distance})
		}
	}
	slices.SortFunc(found, func(a, b candidate) int {
		if a.distance != b.distance {
			return a.distance - b.distance
		}
		return strings.Compare(a.name, b.name)
	})
	var nearest []string
	for _, each := range found[:min(maxListedNames, len(found))] {
		nearest = append(nearest, each.name)
	}
	return slices.Compact(nearest)
}

// editDistance returns the Levenshtein distance of two texts.
func editDistance(a, b string) int {
	before := make([]int, len(b)+1)
	for j := range before {
		before[j] = j
	}
	for i := range len(a) {
		row := make([]int, len(b)+1)
		row[0] = i + 1
		for j := range len(b) {
			change := before[j]
			if a[i] != b[j] {
				change++
			}
			row[j+1] = min(change, before[j+1]+1, row[j]+1)
		}
		before = row
	}
	return before[len(b)]
}
