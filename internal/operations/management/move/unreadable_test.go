// SPDX-License-Identifier: Apache-2.0

package move

import (
	"fmt"
	"strings"
	"testing"
)

func TestUnreadableMarkStopsItsCluster(t *testing.T) {
	for _, text := range []string{`{`, `null`, `{}`, `{"phase":"Later"}`, `{"format":2,"phase":"Copying"}`} {
		marked := graphOf(t, fmt.Sprintf("Cluster a {metadata: {annotations: {slipway.dev/move: '%s'}}}\nCluster b", text))
		from := func(source *graph, name string) *mover {
			return &mover{Options: Options{Selection: Selection{"default", name}}, source: source}
		}
		for _, err := range []error{from(marked, "a").survey(t.Context()), from(graphOf(t, "Cluster a"), "a").checkMarks("target", marked)} {
			if !strings.Contains(fmt.Sprint(err), "kubectl annotate cluster.cluster.x-k8s.io a --field-manager=slipway-move slipway.dev/move- -n default") {
				t.Errorf("%s: %v", text, err)
			}
		}
		if err := from(marked, "b").survey(t.Context()); err != nil {
			t.Errorf("%s stops another cluster: %v", text, err)
		}
	}
}
