// SPDX-License-Identifier: Apache-2.0

package clustertopology

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/model/topology/hooks"
)

// The simulation has the usual order. These are changes in the middle of an upgrade from v1.35.0.
func TestHooksAfterChanges(t *testing.T) {
	const started = "AfterClusterUpgrade,AfterControlPlaneUpgrade"
	for name, test := range map[string]struct{ pending, upgrade, step, current, workers, next, annotation, want string }{
		"crash before the step":    {started, "v1.36.0", "v1.36.0", "v1.35.0", "v1.35.0", "v1.36.0", "", "none"},
		"step taken back":          {started, "v1.36.0", "v1.36.0", "v1.35.0", "v1.35.0", "", "", "remove /metadata/annotations/slipway.dev~1allowed-step"},
		"begun by Cluster API":     {started, "", "", "v1.36.0", "v1.35.0", "v1.37.0", "", "call hook AfterControlPlaneUpgrade"},
		"target raised halfway":    {"AfterClusterUpgrade", "v1.36.0", "", "v1.36.0", "v1.35.0", "v1.37.0", "", "call hook BeforeClusterUpgrade"},
		"target raised at the end": {"AfterClusterUpgrade", "v1.36.0", "", "v1.36.0", "v1.36.0", "v1.37.0", "", "call hook AfterClusterUpgrade"},
		"correction":               {started, "v1.36.0", "v1.36.0", "v1.36.0", "v1.35.0", "v1.36.1", "", "call hook BeforeClusterUpgrade"},
		"annotation":               {"", "", "", "v1.35.0", "v1.35.0", "v1.36.0", runtimev1.BeforeUpgradeAnnotationPrefix + "/a", "/a is set"},
	} {
		s := Snapshot{Cluster: &clusterv1.Cluster{}, Hooks: map[hooks.Hook]hooks.Progress{}}
		s.Cluster.Spec.ControlPlaneRef.Name = "one"
		s.Cluster.Annotations = map[string]string{
			runtimev1.PendingHooksAnnotation: test.pending, runtimev1.AllowedUpgradeAnnotation: test.upgrade, runtimev1.AllowedStepAnnotation: test.step,
			test.annotation: "",
		}
		for _, hook := range hooks.Lifecycle {
			s.Hooks[hook] = hooks.Progress{Handlers: []hooks.Handler{{Name: "h.e"}}}
		}
		upgrade := topology.Upgrade{Route: topology.Route{ControlPlane: test.current, Workers: test.workers, WorkersStable: true}}
		upgrade.Route.ControlPlaneStable = name != "correction"
		if upgrade.Versions.ControlPlane = cmp.Or(test.next, test.current); test.next != "" {
			upgrade.Route.ControlPlaneUpgrades = []hooks.UpgradeStep{{Version: test.next}}
		}
		got := "none"
		if step := nextHook(s, upgrade); step != nil {
			got = fmt.Sprint(step.Message, step.Actions)
		}
		if !strings.Contains(got, test.want) {
			t.Errorf("%s: got %s", name, got)
		}
	}
}
