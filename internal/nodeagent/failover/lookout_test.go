// SPDX-License-Identifier: Apache-2.0

package failover

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
)

func TestPodsOfADeadNodeLeaveTheirServices(t *testing.T) {
	const ready = `"conditions":[{"type":"Ready","status":"True"}]`
	for name, test := range map[string]struct {
		silent          []string
		answers, leaves bool
	}{
		"power is lost":       {silent: []string{"a"}, leaves: true},
		"only the kubelet":    {silent: []string{"a"}, answers: true},
		"only a firewall":     {},
		"most Nodes are gone": {silent: []string{"a", "b"}},
	} {
		c := newControlPlane(t)
		c.local.Store("/api/v1/nodes/a",
			`{"status":{`+ready+`,"addresses":[{"type":"InternalIP","address":"192.0.2.1"}],"daemonEndpoints":{"kubeletEndpoint":{"Port":10250}}}}`)
		c.local.Store("/api/v1/pods?fieldSelector=spec.nodeName%3Da", `{"items":[{"metadata":{"namespace":"shop","name":"web"},"status":{`+ready+`}}]}`)
		l := &lookout{answers: func(address string) bool { return test.answers || address != "192.0.2.1:10250" }}
		step := func(n *node.Node) error {
			var leases []string
			for _, name := range []string{"a", "b", "c"} {
				renewed := c.now.Unix() / 10
				if slices.Contains(test.silent, name) {
					renewed = 0
				}
				leases = append(leases, fmt.Sprintf(`{"metadata":{"name":%q},"spec":{"leaseDurationSeconds":40,"renewTime":"%d"}}`, name, renewed))
			}
			c.local.Store("/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases", `{"items":[`+strings.Join(leases, ",")+`]}`)
			return l.step(n)
		}
		for period, want := range []bool{false, test.leaves, false} {
			c.run(step, 12*time.Second)
			if _, got := c.local.LoadAndDelete("PATCH/api/v1/namespaces/shop/pods/web/status"); got != want {
				t.Errorf("%s: marked in period %d: %t", name, period, got)
			}
		}
	}
}

func TestClosedPortIsAnAnswer(t *testing.T) {
	s := newServer(t)
	if s.Close(); !answers(s.Listener.Addr().String()) {
		t.Error("a node without a kubelet counts as dead")
	}
}
