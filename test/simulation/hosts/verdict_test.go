// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/operations/inspection/remedy"
	"github.com/slipway-project/slipway/test/simulation/core"
)

// The node works without SSH, so no Machine reports the trouble.
func TestBlockedHostOfReadyMachineNeedsAction(t *testing.T) {
	r := repairTest{newDatacenter(newTestRunner(t).NewSimulation(1), onHosts(1, 3, 1)).sites[0], t}
	stoppedAfter := func(duration time.Duration) (clustertree.Tree, []diagnosis.Problem) {
		r.expectAfter(duration, "m1 m2 m3 m4")
		tree := r.Tree(client.ObjectKeyFromObject(r.Find(core.ClusterKind, core.ClusterName)), r.Now)
		return tree, diagnosis.Stopped(tree, clustertree.OfCluster(tree.Cluster))
	}
	refuseSudo := func(duration time.Duration) {
		for _, one := range r.center.servers {
			if one.owner == r.name+"/m2" {
				one.suffer(sudoWantsPassword, core.Step{Duration: duration})
			}
		}
	}
	stoppedAfter(12 * time.Minute)
	r.setCondition("m2", clusterv1.ReadyCondition, "True", clusterv1.ReadyReason)
	refuseSudo(61 * time.Second)
	for range 24 {
		if _, stopped := stoppedAfter(10 * time.Second); len(stopped) > 0 {
			t.Fatalf("one failed inspection needs action: %v", stopped)
		}
	}
	r.NoteFault()
	refuseSudo(5 * time.Minute)
	tree, stopped := stoppedAfter(4 * time.Minute)
	if len(stopped) != 1 || stopped[0].Outcome.Reason != hostsv1.SudoFailedReason || stopped[0].Outcome.Awaited.Name != tree.HostOf("m2") {
		t.Fatalf("stopped are %v", stopped)
	}
	if found := diagnosis.Findings(tree, clustertree.OfCluster(tree.Cluster)); !diagnosis.NeedsAction(found) {
		t.Errorf("the findings are %v", found)
	}
	if steps := fmt.Sprint(remedy.Advisor{Tree: tree}.Suggest(stopped[0])); !strings.Contains(steps, "slipway host check "+tree.HostOf("m2")) {
		t.Errorf("the advice is %s", steps)
	}
	if _, stopped := stoppedAfter(2*time.Minute + 10*time.Second); len(stopped) > 0 {
		t.Errorf("after the correction, stopped are %v", stopped)
	}
}
