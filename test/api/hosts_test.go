// SPDX-License-Identifier: Apache-2.0

package api_test

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
)

const baseObjectsForHosts = `
---
apiVersion: infrastructure.slipway.dev/v1alpha1
kind: Host
metadata: {name: base}
spec: {address: 192.0.2.5, user: admin, keySecret: key, hostKey: "ssh-ed25519 AAAA"}
---
apiVersion: infrastructure.slipway.dev/v1alpha1
kind: HostCluster
metadata: {name: base}
spec: {controlPlaneEndpoint: {host: 192.0.2.2, port: 6443}}
---
apiVersion: infrastructure.slipway.dev/v1alpha1
kind: HostClusterTemplate
metadata: {name: base}
spec: {template: {spec: {}}}
---
apiVersion: infrastructure.slipway.dev/v1alpha1
kind: HostMachine
metadata: {name: base}
spec: {claim: {host: a, id: uid.1}}
---
apiVersion: infrastructure.slipway.dev/v1alpha1
kind: HostMachineTemplate
metadata: {name: base}
spec: {template: {spec: {hostSelector: {matchLabels: {pool: a}}, minimum: {memory: 4Gi}}}}
`

const placed = "spec.providerID=slipway://a/uid.1"

var hostRuleCases = []ruleCase{
	accepted("Host", "spec.address='fd00::5'", "spec.user=first.last@example.com", `spec.hostKey="ssh-rsa AA+/== root@a\n"`),
	accepted("Host", "spec.address=node-1.example.com.", "spec.ignoreChecks="+ignorableChecks()),
	rejected("Host", "without user and port", "spec.address=admin@a"),
	rejected("Host", "without user and port", "spec.address='a:22'"),
	rejected("Host", "without user and port", "spec.jump={address: '-oProxyCommand=a', user: a, keySecret: a, hostKey: a b}"),
	rejected("Host", "should match", "spec.user='a b'"),
	rejected("Host", "should match", "spec.keySecret=other/key"),
	rejected("Host", "should match", "spec.hostKey='SHA256:abc'"),
	rejected("Host", "Required value", "spec.hostKey="),
	rejected("Host", "must be of type ipv4", "spec.nodeAddress='fd00::5'"),
	rejected("Host", "Unsupported value", "spec.ignoreChecks=[OldCluster]"),
	rejected("Host", "should match", "spec.claim={id: '', phase: Active}"),

	accepted("HostCluster", "spec.controlPlaneEndpoint={host: 192.0.2.3}", "spec.endpointType=LoadBalancer").onUpdate(),
	rejected("HostCluster", "Unsupported value", "spec.endpointType=BGP"),
	accepted("HostClusterTemplate"),

	accepted("HostMachine", "spec="),
	accepted("HostMachine", "spec.claim={host: b, id: uid.2}").onUpdate(),
	accepted("HostMachine", placed).onUpdate(),
	accepted("HostMachine", "spec.bootstrapTimeoutSeconds=60").onUpdate(placed),
	rejected("HostMachine", "delete the Machine to replace it", "spec.claim={host: b, id: uid.1}").onUpdate(placed),
	rejected("HostMachine", "delete the Machine to replace it", "spec.providerID=").onUpdate(placed),
	rejected("HostMachine", "delete the Machine to replace it", "spec=").onUpdate(placed),

	accepted("HostMachineTemplate", "spec.template.metadata={labels: {a: b}}").onUpdate(),
	rejected("HostMachineTemplate", "make another template", "spec.template.spec.minimum.memory=8Gi").onUpdate(),
	rejected("HostMachineTemplate", "should match", "spec.template.spec.minimum.memory=4GB"),
}

func ignorableChecks() string {
	list := "["
	for _, check := range hostsv1.IgnorableChecks() {
		list += string(check) + ","
	}
	return list + "]"
}

func testEndpointOnHosts(t *testing.T, s *server) {
	object := baseObject(t, "HostCluster")
	client := s.clientFor(t, object, "default")
	if _, err := client.Create(t.Context(), object, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { deleteObject(t, client, object.GetName()) })
	patch := func(text string, subresources ...string) error {
		_, err := client.Patch(t.Context(), object.GetName(), types.MergePatchType, []byte(text), metav1.PatchOptions{}, subresources...)
		return err
	}
	expectError(t, patch(`{"status": {"initialization": {"provisioned": true}}}`, "status"), "")
	expectError(t, patch(`{"spec": {"hostSelector": {"matchLabels": {"a": "b"}}}}`), "")
	for _, spec := range []string{`{"controlPlaneEndpoint": {"port": 443}}`, `{"endpointType": "LoadBalancer"}`, `null`} {
		expectError(t, patch(`{"spec": `+spec+`}`), "the endpoint cannot be changed")
	}
}
