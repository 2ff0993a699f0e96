// SPDX-License-Identifier: Apache-2.0

package install

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

func TestApplyConfigurationOmitsAggregatedRules(t *testing.T) {
	scheme, err := newScheme()
	if err != nil {
		t.Fatal(err)
	}
	role := &rbacv1.ClusterRole{ObjectMeta: metav1.ObjectMeta{Name: "all"}, AggregationRule: &rbacv1.AggregationRule{}}
	u, err := toApplyConfiguration(scheme, role)
	if err != nil {
		t.Fatal(err)
	}
	if _, found := u.Object["rules"]; found {
		t.Errorf("aggregated role has rules: %v", u.Object)
	}
	role.AggregationRule, role.Rules = nil, []rbacv1.PolicyRule{{Verbs: []string{"get"}}}
	if u, err = toApplyConfiguration(scheme, role); err != nil || u.Object["rules"] == nil {
		t.Errorf("normal role has no rules: %v, %v", u, err)
	}
}

func TestOldServerIsRejectedBeforeWrites(t *testing.T) {
	for version, rejected := range map[string]bool{
		"v1.33.4": true, "v1.30.5-gke.100": true, "v1.33.9+k3s1": true,
		"v1.34.0": false, "v1.34.0-rc.1": false, "v1.37.1": false, "v2.0.0": false, "unknown": false,
	} {
		var others []string
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path != "/version" {
				others = append(others, r.Method+" "+r.URL.Path)
				http.Error(w, "forbidden", http.StatusForbidden)
				return
			}
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprintf(w, `{"gitVersion":%q}`, version)
		}))
		err := Objects(t.Context(), &rest.Config{Host: server.URL}, []client.Object{&apiextensionsv1.CustomResourceDefinition{ObjectMeta: metav1.ObjectMeta{Name: "widgets"}}})
		server.Close()
		if err == nil {
			t.Errorf("%s: no error from a server that forbids all requests", version)
			continue
		}
		explained := strings.Contains(err.Error(), "needs Kubernetes 1.34 or newer") && strings.Contains(err.Error(), version) && strings.Contains(err.Error(), server.URL)
		if explained != rejected {
			t.Errorf("%s: %v", version, err)
		}
		if rejected && len(others) > 0 {
			t.Errorf("%s: unexpected requests %v", version, others)
		}
	}
}

func TestCheckStoredVersions(t *testing.T) {
	given := &unstructured.Unstructured{Object: map[string]any{"metadata": map[string]any{"name": "a"},
		"spec": map[string]any{"versions": []any{map[string]any{"name": "v1"}}}}}
	present := apiextensionsv1.CustomResourceDefinition{}
	present.Name = "a"
	present.Status.StoredVersions = []string{"v1"}
	if err := checkStoredVersions([]apiextensionsv1.CustomResourceDefinition{present}, []*unstructured.Unstructured{given}); err != nil {
		t.Error(err)
	}
	present.Status.StoredVersions = []string{"v1", "v2"}
	err := checkStoredVersions([]apiextensionsv1.CustomResourceDefinition{present}, []*unstructured.Unstructured{given})
	if err == nil || !strings.Contains(err.Error(), "a stores version v2") {
		t.Errorf("unknown stored version: %v", err)
	}
}
