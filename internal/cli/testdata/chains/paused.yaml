# Read at 2026-11-26T12:00:00Z
# Objects: Cluster/demo MachineDeployment/demo-workers KubeadmControlPlane/demo-control-plane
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
  annotations: {cluster.x-k8s.io/paused: "true"}
spec:
  replicas: 1
  version: v1.37.1
status:
  conditions:
  - {type: Available, status: "True", reason: Available, lastTransitionTime: "2026-11-26T11:58:00Z", message: ""}
  - {type: Paused, status: "True", reason: Paused, lastTransitionTime: "2026-11-26T11:58:00Z", message: "the object has the annotation cluster.x-k8s.io/paused"}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineDeployment
metadata:
  name: demo-workers
  namespace: default
  uid: MachineDeployment-demo-workers
  creationTimestamp: "2026-11-26T11:00:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
spec:
  clusterName: demo
  replicas: 2
  paused: true
  template: {spec: {clusterName: demo, version: v1.36.3, infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: DockerMachineTemplate, name: demo-workers-v1-36-3}}}
status:
  conditions:
  - {type: Available, status: "True", reason: Available, lastTransitionTime: "2026-11-26T11:58:00Z", message: ""}
  - {type: Paused, status: "False", reason: NotPaused, lastTransitionTime: "2026-11-26T11:58:00Z", message: ""}
  - {type: MachinesUpToDate, status: "False", reason: NotUpToDate, lastTransitionTime: "2026-11-26T11:58:00Z", message: "Machines demo-workers-x-a, demo-workers-x-b: version is v1.36.3, and v1.37.1 is asked for"}
  - {type: RollingOut, status: "True", reason: RollingOut, lastTransitionTime: "2026-11-26T11:58:00Z", message: "spec.paused is true: 2 not up-to-date replicas"}
