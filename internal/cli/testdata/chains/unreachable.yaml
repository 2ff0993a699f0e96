# Read at 2026-11-26T12:00:00Z
# Objects: Cluster/demo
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
  - {type: Available, status: "Unknown", reason: AvailableUnknown, lastTransitionTime: "2026-11-26T11:58:00Z", message: "RemoteConnectionProbe: no answer for 6m"}
  - {type: RemoteConnectionProbe, status: "False", reason: ProbeFailed, lastTransitionTime: "2026-11-26T11:54:00Z", message: "Remote connection probe failed: no answer from https://192.168.0.5:6443 for 6m"}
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
  replicas: 1
  version: v1.36.3
  machineTemplate: {spec: {infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: DockerMachineTemplate, name: demo-control-plane-v1-36-3}}}
status:
  conditions:
  - {type: Available, status: "Unknown", reason: InspectionFailed, lastTransitionTime: "2026-11-26T11:54:00Z", message: "the workload cluster does not answer"}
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
  - {type: Ready, status: "Unknown", reason: ReadyUnknown, lastTransitionTime: "2026-11-26T11:58:00Z", message: "NodeHealthy: no answer"}
  - {type: NodeHealthy, status: "Unknown", reason: ConnectionDown, lastTransitionTime: "2026-11-26T11:54:00Z", message: "Remote connection down since 2026-11-26T11:54:00Z"}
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
