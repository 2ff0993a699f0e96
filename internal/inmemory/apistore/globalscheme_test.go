// SPDX-License-Identifier: Apache-2.0

package apistore

import (
	"testing"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
)

// This test must not run in parallel: like Helm's library, it changes the global scheme.
func TestCRDsInGlobalSchemeChangeNothing(t *testing.T) {
	if err := apiextensionsv1.AddToScheme(clientgoscheme.Scheme); err != nil {
		t.Fatal(err)
	}
	crd := &unstructured.Unstructured{}
	crd.SetGroupVersionKind(apiextensionsv1.SchemeGroupVersion.WithKind("CustomResourceDefinition"))
	if err := normalizeBuiltIn(crd); err != nil || crd.Object["status"] != nil {
		t.Errorf("got %v, %v", crd.Object, err)
	}
}
