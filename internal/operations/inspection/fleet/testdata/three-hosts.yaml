# Read at 2026-11-26T12:00:00Z
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata:
  name: demo
  namespace: default
  uid: Cluster-demo
  creationTimestamp: "2026-11-26T09:00:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
spec: {controlPlaneRef: {apiGroup: controlplane.cluster.x-k8s.io, kind: KubeadmControlPlane, name: demo}}
status:
  initialization: {controlPlaneInitialized: true}
  conditions:
  - {type: Available, status: "True", reason: Ready, lastTransitionTime: "2026-11-26T09:01:00Z"}
  - {type: ControlPlaneInitialized, status: "True", reason: Ready, lastTransitionTime: "2026-11-26T09:01:00Z"}
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: KubeadmControlPlane
metadata:
  name: demo
  namespace: default
  uid: KubeadmControlPlane-demo
  creationTimestamp: "2026-11-26T09:00:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
  ownerReferences: [{kind: Cluster, name: demo, uid: Cluster-demo, controller: true}]
spec: {replicas: 3}
status:
  conditions:
  - {type: Available, status: "True", reason: Ready, lastTransitionTime: "2026-11-26T09:01:00Z"}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineHealthCheck
metadata:
  name: demo
  namespace: default
  uid: MachineHealthCheck-demo
  creationTimestamp: "2026-11-26T09:00:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
spec: {clusterName: demo}
status:
  conditions:
  - {type: RemediationAllowed, status: "True", reason: Ready, lastTransitionTime: "2026-11-26T09:01:00Z"}
---
apiVersion: addons.cluster.x-k8s.io/v1alpha1
kind: HelmReleaseProxy
metadata:
  name: shop
  namespace: default
  uid: HelmReleaseProxy-shop
  creationTimestamp: "2026-11-26T09:00:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
spec: {}
status:
  conditions:
  - {type: Ready, status: "True", reason: Ready, lastTransitionTime: "2026-11-26T09:01:00Z"}
---
apiVersion: addons.cluster.x-k8s.io/v1beta2
kind: ClusterResourceSet
metadata:
  name: network
  namespace: default
  uid: ClusterResourceSet-network
  creationTimestamp: "2026-11-26T09:00:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
spec: {clusterSelector: {matchLabels: {cluster.x-k8s.io/cluster-name: demo}}, strategy: Reconcile}
status:
  conditions:
  - {type: ResourcesApplied, status: "True", reason: Ready, lastTransitionTime: "2026-11-26T09:01:00Z"}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata:
  name: a
  namespace: default
  uid: Machine-a
  creationTimestamp: "2026-11-26T09:00:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo, cluster.x-k8s.io/control-plane: ""}
  ownerReferences: [{kind: KubeadmControlPlane, name: demo, uid: KubeadmControlPlane-demo, controller: true}]
spec: {clusterName: demo, version: v1.36.8, infrastructureRef: {apiGroup: infrastructure.slipway.dev, kind: HostMachine, name: a}}
status:
  nodeRef: {name: node-a}
  conditions:
  - {type: Ready, status: "True", reason: Ready, lastTransitionTime: "2026-11-26T09:01:00Z"}
  - {type: APIServerPodHealthy, status: "True", reason: Ready, lastTransitionTime: "2026-11-26T09:01:00Z"}
---
apiVersion: infrastructure.slipway.dev/v1alpha1
kind: HostMachine
metadata:
  name: a
  namespace: default
  uid: HostMachine-a
  creationTimestamp: "2026-11-26T09:00:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
  ownerReferences: [{kind: Machine, name: a, uid: Machine-a, controller: true}]
spec: {claim: {host: server-a}}
status:
  conditions:
  - {type: Ready, status: "True", reason: Ready, lastTransitionTime: "2026-11-26T09:01:00Z"}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata:
  name: b
  namespace: default
  uid: Machine-b
  creationTimestamp: "2026-11-26T09:00:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo, cluster.x-k8s.io/control-plane: ""}
  ownerReferences: [{kind: KubeadmControlPlane, name: demo, uid: KubeadmControlPlane-demo, controller: true}]
spec: {clusterName: demo, version: v1.36.8, infrastructureRef: {apiGroup: infrastructure.slipway.dev, kind: HostMachine, name: b}}
status:
  nodeRef: {name: node-b}
  conditions:
  - {type: Ready, status: "True", reason: Ready, lastTransitionTime: "2026-11-26T09:01:00Z"}
  - {type: APIServerPodHealthy, status: "True", reason: Ready, lastTransitionTime: "2026-11-26T09:01:00Z"}
---
apiVersion: infrastructure.slipway.dev/v1alpha1
kind: HostMachine
metadata:
  name: b
  namespace: default
  uid: HostMachine-b
  creationTimestamp: "2026-11-26T09:00:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
  ownerReferences: [{kind: Machine, name: b, uid: Machine-b, controller: true}]
spec: {claim: {host: server-b}}
status:
  conditions:
  - {type: Ready, status: "True", reason: Ready, lastTransitionTime: "2026-11-26T09:01:00Z"}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata:
  name: c
  namespace: default
  uid: Machine-c
  creationTimestamp: "2026-11-26T09:00:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo, cluster.x-k8s.io/control-plane: ""}
  ownerReferences: [{kind: KubeadmControlPlane, name: demo, uid: KubeadmControlPlane-demo, controller: true}]
spec: {clusterName: demo, version: v1.36.8, infrastructureRef: {apiGroup: infrastructure.slipway.dev, kind: HostMachine, name: c}}
status:
  nodeRef: {name: node-c}
  conditions:
  - {type: Ready, status: "True", reason: Ready, lastTransitionTime: "2026-11-26T09:01:00Z"}
  - {type: APIServerPodHealthy, status: "True", reason: Ready, lastTransitionTime: "2026-11-26T09:01:00Z"}
---
apiVersion: infrastructure.slipway.dev/v1alpha1
kind: HostMachine
metadata:
  name: c
  namespace: default
  uid: HostMachine-c
  creationTimestamp: "2026-11-26T09:00:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
  ownerReferences: [{kind: Machine, name: c, uid: Machine-c, controller: true}]
spec: {claim: {host: server-c}}
status:
  conditions:
  - {type: Ready, status: "True", reason: Ready, lastTransitionTime: "2026-11-26T09:01:00Z"}
