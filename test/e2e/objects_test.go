// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
)

// kinds are the kinds of all objects that a cluster can have in the management cluster.
var kinds = []schema.GroupVersionKind{
	{Version: "v1", Kind: "Secret"},
	{Version: "v1", Kind: "ConfigMap"},
	clusterv1.GroupVersion.WithKind("Cluster"),
	clusterv1.GroupVersion.WithKind("Machine"),
	clusterv1.GroupVersion.WithKind("MachinePool"),
	clusterv1.GroupVersion.WithKind("MachineSet"),
	clusterv1.GroupVersion.WithKind("MachineDeployment"),
	clusterv1.GroupVersion.WithKind("MachineHealthCheck"),
	bootstrapv1.GroupVersion.WithKind("KubeadmConfig"),
	bootstrapv1.GroupVersion.WithKind("KubeadmConfigTemplate"),
	controlplanev1.GroupVersion.WithKind("KubeadmControlPlane"),
	controlplanev1.GroupVersion.WithKind("KubeadmControlPlaneTemplate"),
	addonsv1.GroupVersion.WithKind("ClusterResourceSet"),
	addonsv1.GroupVersion.WithKind("ClusterResourceSetBinding"),
	infrav1.GroupVersion.WithKind("DevCluster"),
	infrav1.GroupVersion.WithKind("DevMachine"),
	infrav1.GroupVersion.WithKind("DevMachineTemplate"),
	infrav1.GroupVersion.WithKind("DockerCluster"),
	infrav1.GroupVersion.WithKind("DockerClusterTemplate"),
	infrav1.GroupVersion.WithKind("DockerMachine"),
	infrav1.GroupVersion.WithKind("DockerMachinePool"),
	infrav1.GroupVersion.WithKind("DockerMachineTemplate"),
	hostsv1.GroupVersion.WithKind("Host"),
	hostsv1.GroupVersion.WithKind("HostCluster"),
	hostsv1.GroupVersion.WithKind("HostMachine"),
	hostsv1.GroupVersion.WithKind("HostMachineTemplate"),
}

// defaultResourceSet is created by slipway create cluster. It belongs to no cluster and survives their deletion.
const defaultResourceSet = "ClusterResourceSet default/default-network"

// listObjects returns the objects of all kinds as "Kind namespace/name", sorted.
func (m *managementCluster) listObjects() ([]string, error) {
	var found []string
	for _, kind := range kinds {
		list := &unstructured.UnstructuredList{}
		list.SetGroupVersionKind(kind.GroupVersion().WithKind(kind.Kind + "List"))
		if err := m.api.List(m.t.Context(), list); err != nil {
			return nil, fmt.Errorf("list %s: %w", kind.Kind, err)
		}
		for _, item := range list.Items {
			found = append(found, kind.Kind+" "+item.GetNamespace()+"/"+item.GetName())
		}
	}
	slices.Sort(found)
	return found, nil
}

func (m *managementCluster) mustListObjects() []string {
	m.t.Helper()
	found, err := m.listObjects()
	if err != nil {
		m.t.Fatal(err)
	}
	return found
}

// expectNothingLeft waits until the container engine has no resources of the management cluster, which has only the
// retained objects.
func (m *managementCluster) expectNothingLeft(retained []string) {
	m.t.Helper()
	eventually(m.t, deletionTimeout, "nothing is left", func() string {
		objects, err := m.listObjects()
		if err != nil {
			return err.Error()
		}
		objects = slices.DeleteFunc(objects, func(name string) bool { return slices.Contains(retained, name) })
		resources, err := m.listResources(m.t.Context())
		if err != nil {
			return err.Error()
		}
		if len(objects) == 0 && resources.String() == "" {
			return ""
		}
		return fmt.Sprintf("objects: %s; %s", strings.Join(objects, ", "), resources)
	})
	for _, name := range retained {
		kind, key, _ := strings.Cut(name, " ")
		namespace, object, _ := strings.Cut(key, "/")
		if _, err := m.getObject(kind, client.ObjectKey{Namespace: namespace, Name: object}); apierrors.IsNotFound(err) {
			m.t.Errorf("%s was deleted", name)
		}
	}
}

func (m *managementCluster) getObject(kind string, key client.ObjectKey) (*unstructured.Unstructured, error) {
	at := slices.IndexFunc(kinds, func(known schema.GroupVersionKind) bool { return known.Kind == kind })
	if at < 0 {
		return nil, fmt.Errorf("unknown kind %s", kind)
	}
	object := &unstructured.Unstructured{}
	object.SetGroupVersionKind(kinds[at])
	return object, m.api.Get(m.t.Context(), key, object)
}

// getConditions returns the conditions of one object.
func (m *managementCluster) getConditions(kind string, key client.ObjectKey) ([]metav1.Condition, error) {
	object, err := m.getObject(kind, key)
	if err != nil {
		return nil, err
	}
	items, _, err := unstructured.NestedSlice(object.Object, "status", "conditions")
	if err != nil {
		return nil, err
	}
	var conditions []metav1.Condition
	for _, item := range items {
		var condition metav1.Condition
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(item.(map[string]any), &condition); err != nil {
			return nil, err
		}
		conditions = append(conditions, condition)
	}
	return conditions, nil
}

// formatCondition formats a condition as "Type=Status (Reason: Message)".
func formatCondition(c metav1.Condition) string {
	return fmt.Sprintf("%s=%s (%s: %s)", c.Type, c.Status, c.Reason, c.Message)
}

// formatConditions formats all conditions that have a message.
func formatConditions(conditions []metav1.Condition) string {
	var texts []string
	for _, c := range conditions {
		if c.Message != "" {
			texts = append(texts, formatCondition(c))
		}
	}
	// An empty text would end a wait as a success.
	return cmp.Or(strings.Join(texts, "; "), "no condition has a message")
}

// expectCondition waits until one condition of the object, as printed by formatCondition, contains all parts. Use statuses,
// reasons, names and commands, because sentences may change.
func (m *managementCluster) expectCondition(kind string, key client.ObjectKey, parts ...string) {
	m.t.Helper()
	eventually(m.t, reportTimeout, fmt.Sprintf("a condition of %s %s contains %q", kind, key, parts), func() string {
		conditions, err := m.getConditions(kind, key)
		if err != nil {
			return err.Error()
		}
		for _, c := range conditions {
			if text := formatCondition(c); containsAll(text, parts) {
				logf(m.t, "%s %s: %s", kind, key, text)
				return ""
			}
		}
		return "the conditions are: " + formatConditions(conditions)
	})
}

func containsAll(text string, parts []string) bool {
	return !slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(text, part) })
}
