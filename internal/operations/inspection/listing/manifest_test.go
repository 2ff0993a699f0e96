// SPDX-License-Identifier: Apache-2.0

package listing

import (
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
)

func TestManifestRepeatsNoOverride(t *testing.T) {
	cluster := &unstructured.Unstructured{}
	cluster.SetAnnotations(map[string]string{maintenancev1.OpenUntilAnnotation: "2027-01-01T00:00:00Z", "team": "a"})
	if got := Editable(cluster).GetAnnotations(); len(got) != 1 || got["team"] != "a" {
		t.Errorf("got %v", got)
	}
}
