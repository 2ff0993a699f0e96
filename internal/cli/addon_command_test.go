// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"strings"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/deploy/network"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

// No controllers run, and all builds fail.
func TestAddonsCommands(t *testing.T) {
	running, m := useManagementCluster(t)
	startFakeContainerEngine(t, containers.DefaultLoadBalancerImage, network.Image())
	expect := func(arguments string, code int, text, selection string) {
		t.Helper()
		tool, out, notes := newTool()
		got, cluster := tool.run(t.Context(), strings.Fields(arguments+" --kubeconfig "+running.KubeconfigPath())), &clusterv1.Cluster{}
		err := m.client.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: "demo"}, cluster)
		if err != nil || got != code || !strings.Contains(out.String()+notes.String(), text) || addons.RequestOf(cluster) != selection {
			t.Fatalf("%s: exit code %d, selection %q, %v:\n%s%s", arguments, got, addons.RequestOf(cluster), err, out, notes)
		}
	}
	const create = "create cluster demo --image registry.invalid/node:a"
	expect(create+" --addons metrics,storage --network none", 0, "starts without add-ons", "storage,metrics")
	expect("addons disable demo", exitUsage, "some of its add-ons", "storage,metrics")
	expect("addons disable demo metrics", 0, "Off", "storage")
	expect(create+" --addons metrics", 0, "keeps its add-ons", "storage")
	expect("addons list demo -o json", 0, `"Queued"`, "storage")
	expect("addons enable demo", exitFailed, "none of its machines runs Pods", "storage")
}
