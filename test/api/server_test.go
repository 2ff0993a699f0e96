// SPDX-License-Identifier: Apache-2.0

// Package api_test tests the CustomResourceDefinitions in a kube-apiserver, which compiles their CEL rules, checks the cost of
// the rules, and applies them.
//
// The tests run if SLIPWAY_TEST_BINARIES names a directory with etcd and kube-apiserver.
package api_test

import (
	"slices"
	"testing"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	apiextensions "k8s.io/apiextensions-apiserver/pkg/client/clientset/clientset"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"

	"github.com/slipway-project/slipway/deploy"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/servers"
)

// server is a kube-apiserver with Slipway's CRDs.
type server struct {
	config     *rest.Config
	client     dynamic.Interface
	extensions apiextensions.Interface
	resources  map[string]schema.GroupVersionResource // by kind
	// warnings are those of client.
	warnings []string
}

func (s *server) HandleWarningHeader(_ int, _, text string) { s.warnings = append(s.warnings, text) }

// startServer starts etcd and kube-apiserver, and installs the CRDs. It skips the test if there are no binaries.
func startServer(t *testing.T) *server {
	t.Helper()
	config := servers.StartBare(t).Config()
	var err error
	s := &server{config: config}
	if s.extensions, err = apiextensions.NewForConfig(config); err != nil {
		t.Fatal(err)
	}
	warned := rest.CopyConfig(config)
	warned.WarningHandler = s
	if s.client, err = dynamic.NewForConfig(warned); err != nil {
		t.Fatal(err)
	}
	s.resources = installCRDs(t, s.extensions)
	installPolicies(t, s)
	return s
}

// installCRDs returns the resources by kind.
func installCRDs(t *testing.T, extensions apiextensions.Interface) map[string]schema.GroupVersionResource {
	t.Helper()
	crds, err := deploy.CRDs()
	if err != nil {
		t.Fatal(err)
	}
	client := extensions.ApiextensionsV1().CustomResourceDefinitions()
	resources := map[string]schema.GroupVersionResource{}
	for _, crd := range crds {
		if _, err := client.Create(t.Context(), crd, metav1.CreateOptions{}); err != nil {
			t.Errorf("install %s: %v", crd.Name, err)
		}
		resources[crd.Spec.Names.Kind] = schema.GroupVersionResource{Group: crd.Spec.Group, Version: crd.Spec.Versions[0].Name, Resource: crd.Spec.Names.Plural}
	}
	if t.Failed() {
		t.FailNow()
	}
	for _, crd := range crds {
		eventually.True(t, crd.Name+" is established", func() bool {
			current, err := client.Get(t.Context(), crd.Name, metav1.GetOptions{})
			if err != nil {
				t.Fatal(err)
			}
			return isTrue(current, apiextensionsv1.Established) && !isTrue(current, apiextensionsv1.NonStructuralSchema)
		})
	}
	return resources
}

func isTrue(crd *apiextensionsv1.CustomResourceDefinition, conditionType apiextensionsv1.CustomResourceDefinitionConditionType) bool {
	return slices.ContainsFunc(crd.Status.Conditions, func(c apiextensionsv1.CustomResourceDefinitionCondition) bool {
		return c.Type == conditionType && c.Status == apiextensionsv1.ConditionTrue
	})
}
