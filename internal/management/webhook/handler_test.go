// SPDX-License-Identifier: Apache-2.0

package webhook

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/deploy"
)

func TestHandler(t *testing.T) {
	crds, err := deploy.CRDs()
	if err != nil {
		t.Fatal(err)
	}
	handler := Handler(crds, nil)
	cluster := func(spec string) string {
		return `{"apiVersion":"cluster.x-k8s.io/v1beta1","kind":"Cluster","metadata":{"name":"a","namespace":"default"},"spec":` + spec + `}`
	}
	valid := cluster(`{"topology":{"class":"quick","version":"v1.37.3"}}`)
	for _, test := range []struct {
		path, body string
		code       int
		want       string
	}{
		{convertPath, `{"request":{"uid":"7","desiredAPIVersion":"cluster.x-k8s.io/v1beta2","objects":[` + valid + `]}}`, http.StatusOK, `"classRef":{"name":"quick"}`},
		{convertPath, `{"request":{"desiredAPIVersion":"cluster.x-k8s.io/v9","objects":[` + valid + `]}}`, http.StatusOK, `"status":"Failure"`},
		{convertPath, `{"request":{"desiredAPIVersion":"cluster.x-k8s.io/v1beta2","objects":[null]}}`, http.StatusOK, `"status":"Failure"`},
		{convertPath, `{}`, http.StatusBadRequest, "no request"},
		{validatePath, `[`, http.StatusBadRequest, "read the review"},
		{validatePath, `{"request":{"object":` + valid + `}}`, http.StatusOK, `"allowed":true,"warnings":["spec.topology.class is spec.topology.classRef.name in v1beta2"]`},
		{validatePath, `{"request":{"object":` + cluster(`{"topology":{"class":"Not a name","version":"v1.37.3"}}`) + `}}`, http.StatusOK, `"field":"spec.topology.class"`},
		{validatePath, `{"request":{"object":{"apiVersion":"v1","kind":"Secret"}}}`, http.StatusOK, `"allowed":false`},
	} {
		response := httptest.NewRecorder()
		handler.ServeHTTP(response, httptest.NewRequestWithContext(t.Context(), http.MethodPost, test.path, strings.NewReader(test.body)))
		if response.Code != test.code || !strings.Contains(response.Body.String(), test.want) {
			t.Errorf("%s %s: got %d %s, want %d with %s", test.path, test.body, response.Code, response.Body, test.code, test.want)
		}
	}
}
