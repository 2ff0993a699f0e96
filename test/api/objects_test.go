// SPDX-License-Identifier: Apache-2.0

package api_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/yaml"
	"k8s.io/client-go/dynamic"
	sigsyaml "sigs.k8s.io/yaml"
)

// baseObjects are one valid object of each kind, which the tests change.
const baseObjects = `
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {name: base}
spec:
  clusterNetwork:
    pods: {cidrBlocks: [10.244.0.0/16, "fd00:10:244::/56"]}
    services: {cidrBlocks: [10.96.0.0/16]}
  infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: DockerCluster, name: base}
  controlPlaneRef: {apiGroup: controlplane.cluster.x-k8s.io, kind: KubeadmControlPlane, name: base}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata: {name: base}
spec:
  clusterName: base
  version: v1.37.1
  infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: DockerMachine, name: base}
  bootstrap:
    configRef: {apiGroup: bootstrap.cluster.x-k8s.io, kind: KubeadmConfig, name: base}
  taints:
  - {key: example.com/gpu, effect: NoSchedule, propagation: Always}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachinePool
metadata: {name: base}
spec:
  clusterName: base
  template:
    spec:
      clusterName: base
      version: v1.37.1
      infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: DevMachinePool, name: base}
      bootstrap:
        configRef: {apiGroup: bootstrap.cluster.x-k8s.io, kind: KubeadmConfig, name: base}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DevMachinePool
metadata: {name: base}
spec: {backend: {inMemory: {}}}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineSet
metadata: {name: base}
spec:
  clusterName: base
  selector: {matchLabels: {pool: a}}
  template:
    metadata: {labels: {pool: a}}
    spec:
      clusterName: base
      version: v1.37.1
      infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: DockerMachineTemplate, name: base}
      bootstrap:
        configRef: {apiGroup: bootstrap.cluster.x-k8s.io, kind: KubeadmConfigTemplate, name: base}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineDeployment
metadata: {name: base}
spec:
  clusterName: base
  selector: {matchLabels: {pool: a}}
  template:
    metadata: {labels: {pool: a}}
    spec:
      clusterName: base
      version: v1.37.1
      infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: DockerMachineTemplate, name: base}
      bootstrap:
        configRef: {apiGroup: bootstrap.cluster.x-k8s.io, kind: KubeadmConfigTemplate, name: base}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineDrainRule
metadata: {name: base}
spec:
  drain: {behavior: Drain, order: 1}
  machines: [{selector: {matchLabels: {pool: a}}, clusterSelector: {matchLabels: {stage: production}}}]
  pods: [{selector: {matchLabels: {app: db}}, namespaceSelector: {matchExpressions: [{key: team, operator: Exists}]}}]
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineHealthCheck
metadata: {name: base}
spec:
  clusterName: base
  selector: {matchLabels: {pool: a}}
  checks:
    unhealthyNodeConditions: [{type: Ready, status: "False", timeoutSeconds: 60}, {type: Ready, status: Unknown, timeoutSeconds: 60}]
    unhealthyMachineConditions: [{type: InfrastructureReady, status: "False", timeoutSeconds: 0}]
  remediation:
    triggerIf: {unhealthyLessThanOrEqualTo: 40%, unhealthyInRange: "[1-3]"}
    templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1alpha1, kind: RebootTemplate, name: reboot}
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: KubeadmControlPlane
metadata: {name: base}
spec:
  replicas: 3
  version: v1.36.3
  machineTemplate:
    spec:
      infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: DockerMachineTemplate, name: base}
  kubeadmConfigSpec:
    clusterConfiguration:
      certificatesDir: /etc/kubernetes/pki
      caCertificateValidityPeriodDays: 3650
      etcd: {local: {dataDir: /var/lib/etcd}}
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: KubeadmControlPlaneTemplate
metadata: {name: base}
spec: {template: {spec: {kubeadmConfigSpec: {preKubeadmCommands: ["true"]}}}}
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: KubeadmConfig
metadata: {name: base}
spec:
  files:
  - {path: /a, content: a}
  - {path: /b, contentFrom: {secret: {name: s, key: k}}}
  users:
  - {name: u, passwd: x}
  initConfiguration:
    bootstrapTokens: [{token: abcdef.0123456789abcdef}]
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: KubeadmConfigTemplate
metadata: {name: base}
spec: {template: {spec: {preKubeadmCommands: ["true"]}}}
---
apiVersion: addons.cluster.x-k8s.io/v1beta2
kind: ClusterResourceSet
metadata: {name: base}
spec:
  clusterSelector: {matchLabels: {cni: default}}
  resources: [{kind: ConfigMap, name: base}]
---
apiVersion: addons.cluster.x-k8s.io/v1beta2
kind: ClusterResourceSetBinding
metadata: {name: base}
spec: {clusterName: base}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DockerMachineTemplate
metadata: {name: base}
spec: {template: {spec: {customImage: "slipway/node:v1.37.1"}}}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DockerClusterTemplate
metadata: {name: base}
spec: {template: {spec: {failureDomains: [{name: fd1, controlPlane: true}]}}}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DockerMachine
metadata: {name: base}
spec: {customImage: "slipway/node:v1.37.1", extraMounts: [{hostPath: /a, containerPath: /b}]}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DevMachine
metadata: {name: base}
spec: {backend: {docker: {customImage: "slipway/node:v1.37.1"}}}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DockerCluster
metadata: {name: base}
spec: {failureDomains: [{name: a}]}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DevCluster
metadata: {name: base}
spec: {backend: {docker: {}}}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DevClusterTemplate
metadata: {name: base}
spec: {template: {spec: {backend: {docker: {}}}}}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DevMachineTemplate
metadata: {name: base}
spec: {template: {spec: {backend: {docker: {}}}}}
---
apiVersion: ipam.cluster.x-k8s.io/v1beta2
kind: IPAddressClaim
metadata: {name: base}
spec: {poolRef: {apiGroup: ipam.cluster.x-k8s.io, kind: InClusterIPPool, name: base}}
---
apiVersion: ipam.cluster.x-k8s.io/v1beta2
kind: IPAddress
metadata: {name: base}
spec:
  claimRef: {name: base}
  poolRef: {apiGroup: ipam.cluster.x-k8s.io, kind: InClusterIPPool, name: base}
  address: 10.0.0.5
  prefix: 32
`

// baseObject returns a copy of the base object of a kind.
func baseObject(t *testing.T, kind string) *unstructured.Unstructured {
	t.Helper()
	for _, object := range parseObjects(t, baseObjects+baseObjectsForHosts+baseCharts+baseSnapshotPolicy+baseMaintenancePolicy+baseVolumeObjects+baseSettings) {
		if object.GetKind() == kind {
			return object
		}
	}
	t.Fatalf("no base object of kind %s", kind)
	return nil
}

func parseObjects(t *testing.T, text string) []*unstructured.Unstructured {
	t.Helper()
	decoder := yaml.NewYAMLOrJSONDecoder(bytes.NewBufferString(text), 4096)
	var objects []*unstructured.Unstructured
	for {
		object := &unstructured.Unstructured{}
		err := decoder.Decode(&object.Object)
		if errors.Is(err, io.EOF) {
			return objects
		}
		if err != nil {
			t.Fatal(err)
		}
		if len(object.Object) > 0 {
			objects = append(objects, object)
		}
	}
}

// clientFor returns the client for the kind of an object.
func (s *server) clientFor(t *testing.T, object *unstructured.Unstructured, namespace string) dynamic.ResourceInterface {
	t.Helper()
	resource, ok := s.resources[object.GetKind()]
	if !ok || resource.GroupVersion().String() != object.GetAPIVersion() {
		t.Fatalf("no CRD for %s %s", object.GetAPIVersion(), object.GetKind())
	}
	return s.client.Resource(resource).Namespace(namespace)
}

// deleteObject is for cleanups, in which the context of the test has ended.
func deleteObject(t *testing.T, client dynamic.ResourceInterface, name string) {
	t.Helper()
	if err := client.Delete(context.Background(), name, metav1.DeleteOptions{}); err != nil && !apierrors.IsNotFound(err) {
		t.Errorf("delete %s: %v", name, err)
	}
}

// setFields changes fields of an object. A change is "path=value", with the value as YAML. An empty value removes the field,
// and a number in a path is the index of a list item.
func setFields(t *testing.T, object *unstructured.Unstructured, changes []string) {
	t.Helper()
	for _, change := range changes {
		path, text, _ := strings.Cut(change, "=")
		var value any
		if err := sigsyaml.Unmarshal([]byte(text), &value); err != nil {
			t.Fatalf("parse %q: %v", change, err)
		}
		if !setField(object.Object, strings.Split(path, "."), value, text == "") {
			t.Fatalf("%s has no field for %q", object.GetKind(), change)
		}
	}
}

// setField returns false if the path leads through a value that is neither an object nor a list.
func setField(parent any, path []string, value any, remove bool) bool {
	name := path[0]
	if list, ok := parent.([]any); ok {
		return setField(list[int(name[0]-'0')], path[1:], value, remove)
	}
	fields, ok := parent.(map[string]any)
	switch {
	case !ok:
		return false
	case len(path) > 1:
		if fields[name] == nil {
			fields[name] = map[string]any{}
		}
		return setField(fields[name], path[1:], value, remove)
	case remove:
		delete(fields, name)
	default:
		fields[name] = value
	}
	return true
}
