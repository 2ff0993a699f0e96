# Read at 2026-11-26T12:00:00Z
# Objects: Cluster/demo KubeadmControlPlane/demo-control-plane Machine/demo-control-plane-b MachineHealthCheck/demo-control-plane
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata:
  name: demo
  namespace: default
  uid: Cluster-demo
  creationTimestamp: "2026-11-26T11:00:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
spec:
  infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: DockerCluster, name: demo}
  controlPlaneRef: {apiGroup: controlplane.cluster.x-k8s.io, kind: KubeadmControlPlane, name: demo-control-plane}
status:
  initialization: {infrastructureProvisioned: true, controlPlaneInitialized: true}
  conditions:
  - {type: Available, status: "True", reason: Available, lastTransitionTime: "2026-11-26T11:58:00Z", message: ""}
  - {type: Remediating, status: "True", reason: Remediating, lastTransitionTime: "2026-11-26T11:58:00Z", message: "KubeadmControlPlane demo-control-plane: remediation deferred"}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DockerCluster
metadata:
  name: demo
  namespace: default
  uid: DockerCluster-demo
  creationTimestamp: "2026-11-26T11:00:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
status:
  conditions:
  - {type: Ready, status: "True", reason: Ready, lastTransitionTime: "2026-11-26T11:58:00Z", message: ""}
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: KubeadmControlPlane
metadata:
  name: demo-control-plane
  namespace: default
  uid: KubeadmControlPlane-demo-control-plane
  creationTimestamp: "2026-11-26T11:00:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
spec:
  replicas: 3
  version: v1.36.3
  machineTemplate: {spec: {infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: DockerMachineTemplate, name: demo-control-plane-v1-36-3}}}
status:
  conditions:
  - {type: Available, status: "True", reason: Available, lastTransitionTime: "2026-11-26T11:58:00Z", message: ""}
  - {type: EtcdClusterHealthy, status: "False", reason: NotHealthy, lastTransitionTime: "2026-11-26T11:58:00Z", message: "Machine demo-control-plane-b: EtcdMemberHealthy: the member does not answer"}
  - {type: Remediating, status: "True", reason: Remediating, lastTransitionTime: "2026-11-26T11:58:00Z", message: "Machine demo-control-plane-b cannot be remediated now: etcd would have 1 of 3 members left, and needs 2"}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata:
  name: demo-control-plane-a
  namespace: default
  uid: Machine-demo-control-plane-a
  creationTimestamp: "2026-11-26T11:00:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo, cluster.x-k8s.io/control-plane: ""}
  ownerReferences:
  - {apiVersion: controlplane.cluster.x-k8s.io/v1beta2, kind: KubeadmControlPlane, name: demo-control-plane, uid: KubeadmControlPlane-demo-control-plane, controller: true}
spec:
  clusterName: demo
  version: v1.36.3
  infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: DockerMachine, name: demo-control-plane-a}
  bootstrap: {configRef: {apiGroup: bootstrap.cluster.x-k8s.io, kind: KubeadmConfig, name: demo-control-plane-a}}
status:
  nodeRef: {name: demo-control-plane-a-node}
  conditions:
  - {type: Ready, status: "True", reason: Ready, lastTransitionTime: "2026-11-26T11:58:00Z", message: ""}
  - {type: Available, status: "True", reason: Available, lastTransitionTime: "2026-11-26T11:58:00Z", message: ""}
  - {type: UpToDate, status: "True", reason: UpToDate, lastTransitionTime: "2026-11-26T11:58:00Z", message: ""}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DockerMachine
metadata:
  name: demo-control-plane-a
  namespace: default
  uid: DockerMachine-demo-control-plane-a
  creationTimestamp: "2026-11-26T11:00:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
  ownerReferences:
  - {apiVersion: cluster.x-k8s.io/v1beta2, kind: Machine, name: demo-control-plane-a, uid: Machine-demo-control-plane-a, controller: true}
status:
  conditions:
  - {type: Ready, status: "True", reason: Ready, lastTransitionTime: "2026-11-26T11:58:00Z", message: ""}
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: KubeadmConfig
metadata:
  name: demo-control-plane-a
  namespace: default
  uid: KubeadmConfig-demo-control-plane-a
  creationTimestamp: "2026-11-26T11:00:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
  ownerReferences:
  - {apiVersion: cluster.x-k8s.io/v1beta2, kind: Machine, name: demo-control-plane-a, uid: Machine-demo-control-plane-a, controller: true}
status:
  initialization: {dataSecretCreated: true}
  conditions:
  - {type: Ready, status: "True", reason: Ready, lastTransitionTime: "2026-11-26T11:58:00Z", message: ""}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata:
  name: demo-control-plane-b
  namespace: default
  uid: Machine-demo-control-plane-b
  creationTimestamp: "2026-11-26T11:00:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo, cluster.x-k8s.io/control-plane: ""}
  ownerReferences:
  - {apiVersion: controlplane.cluster.x-k8s.io/v1beta2, kind: KubeadmControlPlane, name: demo-control-plane, uid: KubeadmControlPlane-demo-control-plane, controller: true}
spec:
  clusterName: demo
  version: v1.36.3
  infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: DockerMachine, name: demo-control-plane-b}
  bootstrap: {configRef: {apiGroup: bootstrap.cluster.x-k8s.io, kind: KubeadmConfig, name: demo-control-plane-b}}
status:
  nodeRef: {name: demo-control-plane-b-node}
  conditions:
  - {type: Ready, status: "False", reason: NotReady, lastTransitionTime: "2026-11-26T11:58:00Z", message: "* NodeHealthy: Node.Ready is Unknown: Kubelet stopped posting node status.\n* HealthCheckSucceeded: the Node has been Unknown for 5m"}
  - {type: Available, status: "False", reason: NotAvailable, lastTransitionTime: "2026-11-26T11:58:00Z", message: ""}
  - {type: UpToDate, status: "True", reason: UpToDate, lastTransitionTime: "2026-11-26T11:58:00Z", message: ""}
  - {type: NodeHealthy, status: "Unknown", reason: NodeHealthyUnknown, lastTransitionTime: "2026-11-26T11:58:00Z", message: "Node.Ready is Unknown: Kubelet stopped posting node status."}
  - {type: HealthCheckSucceeded, status: "False", reason: UnhealthyNode, lastTransitionTime: "2026-11-26T11:50:00Z", message: "Condition Ready on Node is reporting status Unknown for more than 5m0s"}
  - {type: OwnerRemediated, status: "False", reason: RemediationDeferred, lastTransitionTime: "2026-11-26T11:58:00Z", message: "etcd would have 1 of 3 members left, and needs 2"}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DockerMachine
metadata:
  name: demo-control-plane-b
  namespace: default
  uid: DockerMachine-demo-control-plane-b
  creationTimestamp: "2026-11-26T11:00:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
  ownerReferences:
  - {apiVersion: cluster.x-k8s.io/v1beta2, kind: Machine, name: demo-control-plane-b, uid: Machine-demo-control-plane-b, controller: true}
status:
  conditions:
  - {type: Ready, status: "True", reason: Ready, lastTransitionTime: "2026-11-26T11:58:00Z", message: ""}
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: KubeadmConfig
metadata:
  name: demo-control-plane-b
  namespace: default
  uid: KubeadmConfig-demo-control-plane-b
  creationTimestamp: "2026-11-26T11:00:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
  ownerReferences:
  - {apiVersion: cluster.x-k8s.io/v1beta2, kind: Machine, name: demo-control-plane-b, uid: Machine-demo-control-plane-b, controller: true}
status:
  initialization: {dataSecretCreated: true}
  conditions:
  - {type: Ready, status: "True", reason: Ready, lastTransitionTime: "2026-11-26T11:58:00Z", message: ""}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineHealthCheck
metadata:
  name: demo-control-plane
  namespace: default
  uid: MachineHealthCheck-demo-control-plane
  creationTimestamp: "2026-11-26T11:00:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
spec:
  clusterName: demo
status:
  expectedMachines: 3
  currentHealthy: 1
  conditions:
  - {type: RemediationAllowed, status: "False", reason: TooManyUnhealthy, lastTransitionTime: "2026-11-26T11:58:00Z", message: "2 of 3 machines are unhealthy, and remediation is allowed up to 1"}
  - {type: machinehealthcheck.slipway.dev/Blocked, status: "True", reason: RemediationRestricted, lastTransitionTime: "2026-11-26T11:58:00Z", message: "2 of 3 machines are unhealthy, and remediation is allowed up to 1"}
