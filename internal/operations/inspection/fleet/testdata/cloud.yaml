# Read at 2026-11-26T12:00:00Z
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {name: demo, namespace: default, uid: Cluster-demo, creationTimestamp: "2026-11-26T11:57:00Z"}
spec:
  controlPlaneRef: {apiGroup: controlplane.cluster.x-k8s.io, kind: KubeadmControlPlane, name: demo}
  infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: AWSCluster, name: demo}
status:
  conditions:
  - {type: Available, status: "False", reason: NotAvailable, lastTransitionTime: "2026-11-26T11:57:00Z"}
  - {type: InfrastructureReady, status: "False", reason: NotProvisioned, lastTransitionTime: "2026-11-26T11:57:00Z"}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: AWSCluster
metadata:
  name: demo
  namespace: default
  uid: AWSCluster-demo
  creationTimestamp: "2026-11-26T11:57:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
  ownerReferences: [{kind: Cluster, name: demo, uid: Cluster-demo, controller: true}]
spec: {identityRef: {kind: AWSClusterControllerIdentity, name: default}}
status:
  conditions:
  - {type: Paused, status: "False", reason: NotPaused, lastTransitionTime: "2026-11-26T11:57:00Z"}
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: KubeadmControlPlane
metadata:
  name: demo
  namespace: default
  uid: KubeadmControlPlane-demo
  creationTimestamp: "2026-11-26T11:57:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
  ownerReferences: [{kind: Cluster, name: demo, uid: Cluster-demo, controller: true}]
spec: {replicas: 1}
status:
  conditions:
  - {type: Available, status: "False", reason: NotAvailable, lastTransitionTime: "2026-11-26T11:57:00Z"}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata:
  name: a
  namespace: default
  uid: Machine-a
  creationTimestamp: "2026-11-26T11:57:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo, cluster.x-k8s.io/control-plane: ""}
  ownerReferences: [{kind: KubeadmControlPlane, name: demo, uid: KubeadmControlPlane-demo, controller: true}]
spec:
  clusterName: demo
  infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: AWSMachine, name: a}
status:
  conditions:
  - {type: Ready, status: "False", reason: NotReady, lastTransitionTime: "2026-11-26T11:57:00Z"}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: AWSMachine
metadata:
  name: a
  namespace: default
  uid: AWSMachine-a
  creationTimestamp: "2026-11-26T11:57:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
  ownerReferences: [{kind: Machine, name: a, uid: Machine-a, controller: true}]
status:
  conditions:
  - {type: Ready, status: "False", severity: Info, reason: InstanceProvisionStarted, message: 0 of 3 completed, lastTransitionTime: "2026-11-26T11:57:00Z"}
