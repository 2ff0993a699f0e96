// SPDX-License-Identifier: Apache-2.0

package moveprobe

import (
	"reflect"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/yaml"

	"github.com/slipway-project/slipway/internal/operations/management/move"
	"github.com/slipway-project/slipway/internal/providers/probe"
)

func TestQuestionFor(t *testing.T) {
	parse := func(fields string) *unstructured.Unstructured {
		if fields == "" {
			return nil
		}
		object := &unstructured.Unstructured{}
		if err := yaml.Unmarshal([]byte("{"+fields+"}"), &object.Object); err != nil {
			t.Fatal(err)
		}
		return object
	}
	const (
		address  = "[::1]:6443"
		endpoint = `spec: {controlPlaneEndpoint: {host: "::1", port: 6443}}`
		steps    = `initialization: {infrastructureProvisioned: true, controlPlaneInitialized: true}`
		hosts    = `apiVersion: infrastructure.slipway.dev/v1alpha1, kind: HostCluster`
		running  = endpoint + `, status: {` + steps + `}`
		infra    = `apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, metadata: {annotations: {slipway.dev/management-id: first}}, kind: `
	)
	for name, test := range map[string]struct {
		cluster, infrastructure string
		want                    probe.Question
	}{
		"no infrastructure": {running, "", probe.Question{Endpoint: address}},
		"no endpoint":       {`status: {` + steps + `}`, "", probe.Question{}},
		"another provider":  {running, infra + "AWSCluster", probe.Question{Endpoint: address}},
		"hosts":             {running, hosts, probe.Question{Provider: probe.Hosts, Endpoint: address}},
		"a name": {running, hosts + ", status: {apiServers: [{host: a, address: 10.0.0.7}, {host: b, address: 10.0.0.8}]}",
			probe.Question{Provider: probe.Hosts, Endpoint: "10.0.0.7:6443", Substitutes: []string{"10.0.0.8:6443"}}},
		"memory": {running, infra + "DevCluster, spec: {backend: {inMemory: {}}}", probe.Question{Provider: probe.Memory}},
		"Docker": {running, infra + "DockerCluster", probe.Question{Provider: probe.Docker, LoadBalancer: true, ManagementID: "first", Endpoint: address}},
		"new":    {endpoint, infra + "DevCluster", probe.Question{Provider: probe.Docker, ManagementID: "first"}},
	} {
		if got := questionFor(move.Destination{Cluster: parse(test.cluster), Infrastructure: parse(test.infrastructure)}); !reflect.DeepEqual(got, test.want) {
			t.Errorf("%s: got %+v, want %+v", name, got, test.want)
		}
	}
}
