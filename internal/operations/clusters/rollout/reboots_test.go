// SPDX-License-Identifier: Apache-2.0

package rollout

import (
	"testing"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

func TestStatusFollowsReboots(t *testing.T) {
	for record, want := range map[string]struct{ done, stopped bool }{
		`{"id":"a"}`: {}, `{"id":"a","policy":"p"}`: {done: true}, `{"id":"a","policy":"p","stopped":"lost"}`: {stopped: true},
		`{"id":"a","ended":"2026-01-02T03:04:05Z"}`: {done: true},
	} {
		tree := clustertree.Tree{Cluster: &clusterv1.Cluster{}}
		tree.Cluster.Annotations = map[string]string{hostcare.RequestAnnotation: record}
		if steps, problems := (Status{}).Steps(tree), (Status{}).Problems(tree); diagnosis.AllDone(steps) != want.done || (len(problems) > 0) != want.stopped {
			t.Errorf("%s: got %v and %v", record, steps, problems)
		}
	}
}
