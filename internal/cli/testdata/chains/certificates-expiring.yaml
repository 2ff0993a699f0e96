# Read at 2026-11-26T12:00:00Z
# Objects: Cluster/demo KubeadmControlPlane/demo-control-plane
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
  - type: CertificatesExpiring
    status: "True"
    reason: CertificatesExpiring
    lastTransitionTime: "2026-11-20T11:00:00Z"
    message: 'the certificates of Machine demo-control-plane-x expire within 30 days, at 2026-12-20T11:00:00Z; replace the Machines with "slipway rollout restart kubeadmcontrolplane/demo-control-plane -n default", and set spec.rollout.before.certificatesExpiryDays, so that a rollout renews the next ones'
