// SPDX-License-Identifier: Apache-2.0

package fleet

import (
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

func TestADoubtfulFlagIsAWarningWithoutAnAlert(t *testing.T) {
	v := threeHosts(t)
	v.edit("KubeadmControlPlane/demo", func(object *unstructured.Unstructured) {
		_ = unstructured.SetNestedField(object.Object, "v1.37.3", "spec", "version")
		flags := []any{map[string]any{"name": "event-ttl", "value": "hush"}}
		_ = unstructured.SetNestedSlice(object.Object, flags, "spec", "kubeadmConfigSpec", "clusterConfiguration", "apiServer", "extraArgs")
	})
	why, page := v.why(), v.fleet.Summaries()[v.key.String()]
	if levels := v.levels(v.collector()); len(levels) > 0 || len(why.Findings) != 1 || why.Findings[0].NeedsAction {
		t.Errorf("the levels of alerts are %v, and the findings %+v", levels, why.Findings)
	}
	if !strings.Contains(v.listed(), "event-ttl") || page.Tone != Warn {
		t.Errorf("list: %q\npage: %+v", v.listed(), page)
	}
	if text := fmt.Sprint(why.Warnings); !why.Ready || !strings.Contains(text, "event-ttl: the value must be a time") || strings.Contains(text, "hush") {
		t.Errorf("got %+v", why)
	}
	if tree, _ := v.fleet.Tree(v.key); len(diagnosis.Problems(tree)) > 0 {
		t.Errorf("a wait lasts for %v", diagnosis.Problems(tree))
	}
}
