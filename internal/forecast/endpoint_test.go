// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"strings"
	"testing"
)

const clusterWithEndpoint = "{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, metadata: {namespace: default, name: demo}, spec: {controlPlaneEndpoint: {host: HOST, port: 6443}}}"

// A wrong endpoint is reported together with the one that the infrastructure provides, also if the
// cluster already runs. Correcting it is enough.
func TestWrongEndpointIsReported(t *testing.T) {
	s := demoSimulator(t)
	right := s.clusters[demoKey].endpoint.Host
	before := len(s.Actions())
	s.forceApply(t, strings.ReplaceAll(clusterWithEndpoint, "HOST", "10.9.9.9"))
	s.run(t)
	text := s.summary(t, "Cluster default/demo").Text
	if !strings.Contains(text, "10.9.9.9:6443") || !strings.Contains(text, "set spec.controlPlaneEndpoint to "+right+":6443") {
		t.Errorf("wrong endpoint: %s", text)
	}
	s.forceApply(t, strings.ReplaceAll(clusterWithEndpoint, "HOST", right))
	s.run(t)
	if summary := s.summary(t, "Cluster default/demo"); !summary.Settled {
		t.Errorf("after the correction: %s", summary.Text)
	}
	if lines := s.machineActionsSince(before); len(lines) > 0 {
		t.Errorf("unexpected actions on machines:\n%s", strings.Join(lines, "\n"))
	}
}
