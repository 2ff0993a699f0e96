// SPDX-License-Identifier: Apache-2.0

package fleet

import (
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

func TestADoubtfulFlagIsAWarning(t *testing.T) {
	v := threeHosts(t)
	v.edit("KubeadmControlPlane/demo", func(object *unstructured.Unstructured) {
		_ = unstructured.SetNestedField(object.Object, "v1.37.3", "spec", "version")
		flags := []any{map[string]any{"name": "event-ttl", "value": "hush"}}
		_ = unstructured.SetNestedSlice(object.Object, flags, "spec", "kubeadmConfigSpec", "clusterConfiguration", "apiServer", "extraArgs")
	})
	v.expectTrouble(diagnosis.Warning)
	why := v.why()
	if text := fmt.Sprint(why.Warnings); !why.Ready || !strings.Contains(text, "event-ttl: the value must be a time") || strings.Contains(text, "hush") {
		t.Errorf("got %+v", why)
	}
	if tree, _ := v.fleet.Tree(v.key); len(diagnosis.Problems(tree)) > 0 {
		t.Errorf("a wait lasts for %v", diagnosis.Problems(tree))
	}
}
