// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"strings"
	"testing"
)

func TestForecastAssumesSnapshot(t *testing.T) {
	source := demoSimulator(t)
	source.forceApply(t, `{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster,
  metadata: {namespace: default, name: demo, annotations: {etcd.slipway.dev/snapshots: "{}"}}}`)
	source.run(t)
	text := runForecast(t, source, workloadConnections{source}, `{apiVersion: controlplane.cluster.x-k8s.io/v1beta2, kind: KubeadmControlPlane,
  metadata: {namespace: default, name: demo-control-plane}, spec: {version: v1.37.1}}`).Text()
	if strings.Count(text, "assumed to succeed") != 1 || strings.Contains(text, "upgrade-without-snapshot") || !strings.Contains(text, "delete") {
		t.Errorf("the forecast does not pass the snapshot:\n%s", text)
	}
}
