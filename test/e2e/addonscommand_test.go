// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/model/addons"
)

// testAddonsCommand switches all add-ons of a cluster of containers off and on. Its image may lack them.
func (w *workloadCluster) testAddonsCommand(t *testing.T) {
	machines := func() []string {
		return slices.Sorted(slices.Values(append(w.machineNames(t, true), w.machineNames(t, false)...)))
	}
	before := machines()
	change := func(verb string, installed int, names ...string) {
		t.Helper()
		got := w.management.slipway(append([]string{"addons", verb, w.key.Name, "-n", w.key.Namespace, "--timeout=4m"}, names...)...)
		if got.exitCode != 0 || strings.Count(got.stdout, string(addons.Installed)) != installed {
			t.Fatalf("addons %s %v: %s", verb, names, got)
		}
	}
	change("disable", 0, addons.All...)
	if got := w.kubectl("", "get", "deployments,daemonsets,apiservices", "-A", "-l", addons.Label, "-o", "name"); got.exitCode != 0 || got.stdout != "" {
		t.Errorf("objects remain: %s", got)
	}
	change("enable", len(addons.Optional))
	change("enable", len(addons.All), addons.Policies)
	w.mustKubectl(t, "", "create", "service", "loadbalancer", "outside", "--tcp=80")
	w.mustKubectl(t, "", "wait", "service/outside", "--for=jsonpath={.status.loadBalancer.ingress[0].ip}", "--timeout=1m")
	w.mustKubectl(t, "", "delete", "service", "outside")
	eventually(t, 2*time.Minute, "kubectl top works", func() string {
		if got := w.kubectl("", "top", "nodes"); got.exitCode != 0 {
			return got.String()
		}
		return ""
	})
	if after := machines(); !slices.Equal(before, after) {
		t.Errorf("the machines have changed from %v to %v", before, after)
	}
}
