# Read at 2026-11-26T12:00:00Z
# Objects: Cluster/demo
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata:
  name: demo
  namespace: default
  uid: Cluster-demo
  creationTimestamp: "2025-12-20T11:00:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
spec:
  infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: DockerCluster, name: demo}
  controlPlaneRef: {apiGroup: controlplane.cluster.x-k8s.io, kind: KubeadmControlPlane, name: demo-control-plane}
status:
  initialization: {infrastructureProvisioned: true, controlPlaneInitialized: true}
  conditions:
  - {type: Available, status: "True", reason: Available, lastTransitionTime: "2025-12-20T11:58:00Z", message: ""}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DockerCluster
metadata:
  name: demo
  namespace: default
  uid: DockerCluster-demo
  creationTimestamp: "2025-12-20T11:00:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
status:
  conditions:
  - {type: Ready, status: "True", reason: Ready, lastTransitionTime: "2025-12-20T11:58:00Z", message: ""}
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: KubeadmControlPlane
metadata:
  name: demo-control-plane
  namespace: default
  uid: KubeadmControlPlane-demo-control-plane
  creationTimestamp: "2025-12-20T11:00:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
spec:
  replicas: 1
  version: v1.36.3
status:
  conditions:
  - {type: Available, status: "True", reason: Available, lastTransitionTime: "2025-12-20T11:58:00Z", message: ""}
  - type: EtcdSpaceLow
    status: "True"
    reason: EtcdNearQuota
    lastTransitionTime: "2026-11-20T11:00:00Z"
    message: etcd has reached 80% of its quota of 2048 MiB, at which it refuses writes
