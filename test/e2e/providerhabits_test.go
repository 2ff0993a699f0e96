// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"strings"
)

// managedCluster has one object as infrastructure and control plane, with a short version, as EKS allows.
const managedCluster = `
apiVersion: controlplane.cluster.x-k8s.io/v1beta1
kind: RackControlPlane
metadata: {name: managed}
spec: {version: v1.33}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {name: managed}
spec:
  infrastructureRef: {apiGroup: controlplane.cluster.x-k8s.io, kind: RackControlPlane, name: managed}
  controlPlaneRef: {apiGroup: controlplane.cluster.x-k8s.io, kind: RackControlPlane, name: managed}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
kind: RackMachineTemplate
metadata: {name: workers}
spec: {template: {spec: {rack: east}}}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineDeployment
metadata: {name: managed}
spec:
  clusterName: managed
  replicas: 1
  selector: {matchLabels: {group: managed}}
  template:
    metadata: {labels: {group: managed}}
    spec:
      clusterName: managed
      version: v1.33.2
      bootstrap: {dataSecretName: data}
      infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: RackMachineTemplate, name: workers}
`

const managedClass = `
apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
kind: RackClusterTemplate
metadata: {name: managed}
spec: {template: {spec: {rack: east}}}
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta1
kind: RackControlPlaneTemplate
metadata: {name: managed}
spec: {template: {spec: {rack: ""}}}
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: KubeadmConfigTemplate
metadata: {name: workers}
spec: {template: {spec: {preKubeadmCommands: ["true"]}}}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: ClusterClass
metadata: {name: managed}
spec:
  infrastructure: {templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta1, kind: RackClusterTemplate, name: managed}}
  controlPlane: {templateRef: {apiVersion: controlplane.cluster.x-k8s.io/v1beta1, kind: RackControlPlaneTemplate, name: managed}}
  workers:
    machineDeployments:
    - class: workers
      bootstrap: {templateRef: {apiVersion: bootstrap.cluster.x-k8s.io/v1beta2, kind: KubeadmConfigTemplate, name: workers}}
      infrastructure: {templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta1, kind: RackMachineTemplate, name: workers}}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {name: classy}
spec:
  topology:
    classRef: {name: managed}
    version: v1.33.0
    workers: {machineDeployments: [{class: workers, name: workers, replicas: 1}]}
`

const ownControlPlane = `  controlPlaneRef: {apiVersion: controlplane.cluster.x-k8s.io/v1beta1, kind: RackControlPlane, name: own}
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta1
kind: RackControlPlane
metadata: {name: own}
spec: {rack: west, version: v1.33.2+k3s1}
`

// expectField waits until a JSONPath gives this text for the objects of a kind in a cluster.
func (m *managementCluster) expectField(kind, cluster, path, want string) {
	m.t.Helper()
	eventually(m.t, reportTimeout, fmt.Sprintf("%s of the %s of %s is %q", path, kind, cluster, want), func() string {
		got := m.kubectl("", "get", kind, "-l", "cluster.x-k8s.io/cluster-name="+cluster, "-o", "jsonpath={.items[*]"+path+"}")
		if strings.TrimSpace(got.stdout) != want {
			return got.String()
		}
		return ""
	})
}

// playProviderHabits has test/provider use the core kinds as other providers do; docs/guides/providers.md lists them.
func (m *managementCluster) playProviderHabits() {
	m.mustKubectl(managedCluster+"---"+managedClass+"---"+rackCluster("own")+ownControlPlane, "apply", "-f", "-")

	// The host is provisioned only after the old conditions are stored.
	m.expectField("machines", "managed", ".spec.failureDomain", "east")
	m.expectField("machines", "managed", ".status.phase", "Provisioned")

	m.expectField("machines", "classy", ".spec.version", "v1.33.0")
	m.mustKubectl("", "patch", "cluster", "classy", "--type=merge", "-p", `{"spec": {"topology": {"version": "v1.34.2"}}}`)
	m.expectField("rackcontrolplanes", "classy", ".status.version", "1.34.2")
	m.expectField("machinedeployments", "classy", ".spec.template.spec.version", "v1.34.2")

	m.expectField("rackmachines", "own", ".metadata.ownerReferences[*].kind", "Machine")
	m.expectField("machines", "own", ".metadata.labels.agent", "reported")
	// A change of a stored condition applies the list again.
	m.mustKubectl("", "patch", "rackmachine", "own", "--subresource=status", "--type=merge", "-p", `{"status": {"conditions": [{"type": "Ready", "status": "False", "reason": "TooHot"}]}}`)
	m.expectField("machines", "own", `.status.deprecated.v1beta1.conditions[?(@.status=="False")].type`, "InfrastructureReady")
	m.expectField("machines", "own", `.status.deprecated.v1beta1.conditions[?(@.status=="True")].type`, "BootstrapReady AgentHealthy")
	// The hook goes when the provider sees its old condition.
	m.mustKubectl("", "delete", "machine", "own", "--timeout=4m")
	m.mustKubectl("", "delete", "cluster", "managed", "classy", "--timeout=4m")
}
