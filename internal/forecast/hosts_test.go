// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/yaml"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
)

const clusterOnHosts = `
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {namespace: default, name: demo}
spec:
  infrastructureRef: {apiGroup: infrastructure.slipway.dev, kind: HostCluster, name: demo}
  controlPlaneRef: {apiGroup: controlplane.cluster.x-k8s.io, kind: KubeadmControlPlane, name: demo}
---
apiVersion: infrastructure.slipway.dev/v1alpha1
kind: HostCluster
metadata: {namespace: default, name: demo}
spec: {controlPlaneEndpoint: {host: 192.0.2.100}}
---
apiVersion: infrastructure.slipway.dev/v1alpha1
kind: HostMachineTemplate
metadata: {namespace: default, name: demo}
spec: {template: {spec: {architecture: amd64}}}
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: KubeadmControlPlane
metadata: {namespace: default, name: demo}
spec:
  replicas: 3
  version: v1.36.0
  kubeadmConfigSpec: {clusterConfiguration: {encryptionAlgorithm: ECDSA-P256}}
  machineTemplate: {spec: {infrastructureRef: {apiGroup: infrastructure.slipway.dev, kind: HostMachineTemplate, name: demo}}}
`

func (s *Simulator) addHosts(t *testing.T, numbers ...int) {
	t.Helper()
	for _, number := range numbers {
		host := &unstructured.Unstructured{}
		if err := yaml.Unmarshal(fmt.Appendf(nil, `
apiVersion: infrastructure.slipway.dev/v1alpha1
kind: Host
metadata: {namespace: default, name: h%[1]d, uid: h%[1]d, resourceVersion: "1"}
spec: {address: 192.0.2.%[1]d}
status: {state: Available, system: {architecture: amd64, cpus: 2, memory: 4Gi, nodeAddress: 192.0.2.%[1]d/24}}`, number), host); err != nil {
			t.Fatal(err)
		}
		s.Store.Load(host)
	}
}

func TestForecastHandsOutRealHosts(t *testing.T) {
	source := newSimulator(t)
	expect := func(name, reason string, machines int, texts ...string) {
		t.Helper()
		forecast := runForecast(t, source, workloadConnections{source}, texts...)
		got := ""
		if len(forecast.Pending) > 0 {
			got = forecast.Pending[0].Outcome + " " + forecast.Pending[0].Reason
		}
		if got != reason || len(forecast.Hosts) != machines || machines > 0 && forecast.Hosts[0].Architecture != "amd64" {
			t.Errorf("%s: want %q after %d machines, got %q after %d:\n%s", name, reason, machines, got, len(forecast.Hosts), forecast.Text())
		}
	}
	const noHost = "Blocked " + hostsv1.NoHostFitsReason
	objects := strings.Split(clusterOnHosts, "---")
	controlPlane := func(old, changed string) string { return strings.Replace(objects[3], old, changed, 1) }
	source.addHosts(t, 1, 2)
	expect("too few", noHost, 2, objects...)
	expect("endpoint of a Host", "Blocked "+hostsv1.InvalidEndpointReason, 0, strings.Split(strings.Replace(clusterOnHosts, ".100", ".1", 1), "---")...)
	source.addHosts(t, 3)
	for _, object := range objects {
		source.forceApply(t, object)
	}
	source.run(t)
	expect("rollout without a spare", noHost, 0, controlPlane("v1.36.0", "v1.37.0"))
	expect("rollout one by one", "", 3, controlPlane("v1.36.0", "v1.37.0\n  rollout: {strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 0}}}"))
	source.addHosts(t, 4)
	expect("rollout with a spare", "", 3, controlPlane("v1.36.0", "v1.37.0"))
	expect("scale-up", noHost, 1, controlPlane("replicas: 3", "replicas: 5"))
}

func TestPlanWarnsOfAddressesInACloud(t *testing.T) {
	const settings = `{apiVersion: config.slipway.dev/v1alpha1, kind: ClusterSettings, metadata: {namespace: default, name: all},
  spec: {clusterSelector: {}, addons: [load-balancer], loadBalancer: {addresses: [192.0.2.200-192.0.2.220]}}}`
	for _, cloud := range []string{"", "Azure"} {
		source := newSimulator(t)
		source.addHosts(t, 1, 2, 3)
		source.Store.MustModify(source.Store.Find(hosts.HostKind.GroupKind(), types.NamespacedName{Namespace: "default", Name: "h2"}), "status",
			func(content map[string]any) {
				_ = unstructured.SetNestedField(content, cloud, "status", "system", "cloud")
			})
		question := forecastOptions(t, source, workloadConnections{source}, append(strings.Split(clusterOnHosts, "---"), settings)...)
		question.Controllers = settingsControllers()
		forecast, err := RunForecast(t.Context(), question)
		if err != nil {
			t.Fatal(err)
		}
		text := forecast.Text()
		for _, want := range []string{"Host h2 runs on Azure", `"endpointType: Name"`, "nodeAddresses: true"} {
			if strings.Contains(text, want) != (cloud != "") {
				t.Errorf("with the cloud %q, %s is wrong in:\n%s", cloud, want, text)
			}
		}
	}
}
