# Read at 2026-11-26T12:00:00Z
# Objects: Cluster/demo Machine/demo-workers-old-a Machine/demo-workers-old-b MachineDeployment/demo-workers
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
  - {type: RollingOut, status: "True", reason: RollingOut, lastTransitionTime: "2026-11-26T11:58:00Z", message: "MachineDeployment demo-workers: Rolling out 2 not up-to-date replicas"}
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
  version: v1.37.1
  machineTemplate: {spec: {infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: DockerMachineTemplate, name: demo-control-plane-v1-36-3}}}
status:
  conditions:
  - {type: Available, status: "True", reason: Available, lastTransitionTime: "2026-11-26T11:58:00Z", message: ""}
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
  version: v1.37.1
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
  template: {spec: {clusterName: demo, version: v1.37.1, infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: DockerMachineTemplate, name: demo-workers-v1-36-3}}}
status:
  conditions:
  - {type: Available, status: "True", reason: Available, lastTransitionTime: "2026-11-26T11:58:00Z", message: ""}
  - {type: RollingOut, status: "True", reason: RollingOut, lastTransitionTime: "2026-11-26T11:58:00Z", message: "Rolling out 2 not up-to-date replicas\n* Version v1.36.3, v1.37.1 required"}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineSet
metadata:
  name: demo-workers-new
  namespace: default
  uid: MachineSet-demo-workers-new
  creationTimestamp: "2026-11-26T11:00:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
  ownerReferences:
  - {apiVersion: cluster.x-k8s.io/v1beta2, kind: MachineDeployment, name: demo-workers, uid: MachineDeployment-demo-workers, controller: true}
spec:
  clusterName: demo
  replicas: 1
  template: {spec: {clusterName: demo, version: v1.37.1}}
status:
  conditions:
  - {type: MachinesReady, status: "True", reason: Ready, lastTransitionTime: "2026-11-26T11:58:00Z", message: ""}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineSet
metadata:
  name: demo-workers-old
  namespace: default
  uid: MachineSet-demo-workers-old
  creationTimestamp: "2026-11-26T11:00:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
  ownerReferences:
  - {apiVersion: cluster.x-k8s.io/v1beta2, kind: MachineDeployment, name: demo-workers, uid: MachineDeployment-demo-workers, controller: true}
spec:
  clusterName: demo
  replicas: 1
  template: {spec: {clusterName: demo, version: v1.36.3}}
status:
  conditions:
  - {type: MachinesReady, status: "True", reason: Ready, lastTransitionTime: "2026-11-26T11:58:00Z", message: ""}
  - {type: MachinesUpToDate, status: "False", reason: NotUpToDate, lastTransitionTime: "2026-11-26T11:58:00Z", message: "Machines demo-workers-old-a, demo-workers-old-b: Version v1.36.3, v1.37.1 required"}
  - {type: ScalingDown, status: "True", reason: ScalingDown, lastTransitionTime: "2026-11-26T11:58:00Z", message: "Scaling down from 2 to 1 replica"}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata:
  name: demo-workers-new-a
  namespace: default
  uid: Machine-demo-workers-new-a
  creationTimestamp: "2026-11-26T11:00:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
  ownerReferences:
  - {apiVersion: cluster.x-k8s.io/v1beta2, kind: MachineSet, name: demo-workers-new, uid: MachineSet-demo-workers-new, controller: true}
spec:
  clusterName: demo
  version: v1.37.1
  infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: DockerMachine, name: demo-workers-new-a}
  bootstrap: {configRef: {apiGroup: bootstrap.cluster.x-k8s.io, kind: KubeadmConfig, name: demo-workers-new-a}}
status:
  nodeRef: {name: demo-workers-new-a-node}
  conditions:
  - {type: Ready, status: "True", reason: Ready, lastTransitionTime: "2026-11-26T11:58:00Z", message: ""}
  - {type: Available, status: "True", reason: Available, lastTransitionTime: "2026-11-26T11:58:00Z", message: ""}
  - {type: UpToDate, status: "True", reason: UpToDate, lastTransitionTime: "2026-11-26T11:58:00Z", message: ""}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DockerMachine
metadata:
  name: demo-workers-new-a
  namespace: default
  uid: DockerMachine-demo-workers-new-a
  creationTimestamp: "2026-11-26T11:00:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
  ownerReferences:
  - {apiVersion: cluster.x-k8s.io/v1beta2, kind: Machine, name: demo-workers-new-a, uid: Machine-demo-workers-new-a, controller: true}
status:
  conditions:
  - {type: Ready, status: "True", reason: Ready, lastTransitionTime: "2026-11-26T11:58:00Z", message: ""}
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: KubeadmConfig
metadata:
  name: demo-workers-new-a
  namespace: default
  uid: KubeadmConfig-demo-workers-new-a
  creationTimestamp: "2026-11-26T11:00:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
  ownerReferences:
  - {apiVersion: cluster.x-k8s.io/v1beta2, kind: Machine, name: demo-workers-new-a, uid: Machine-demo-workers-new-a, controller: true}
status:
  initialization: {dataSecretCreated: true}
  conditions:
  - {type: Ready, status: "True", reason: Ready, lastTransitionTime: "2026-11-26T11:58:00Z", message: ""}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata:
  name: demo-workers-old-a
  namespace: default
  uid: Machine-demo-workers-old-a
  creationTimestamp: "2026-11-26T11:00:00Z"
  deletionTimestamp: "2026-11-26T11:55:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
  ownerReferences:
  - {apiVersion: cluster.x-k8s.io/v1beta2, kind: MachineSet, name: demo-workers-old, uid: MachineSet-demo-workers-old, controller: true}
spec:
  clusterName: demo
  version: v1.36.3
  infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: DockerMachine, name: demo-workers-old-a}
  bootstrap: {configRef: {apiGroup: bootstrap.cluster.x-k8s.io, kind: KubeadmConfig, name: demo-workers-old-a}}
status:
  nodeRef: {name: demo-workers-old-a-node}
  conditions:
  - {type: Ready, status: "False", reason: NotReady, lastTransitionTime: "2026-11-26T11:58:00Z", message: "Deleting: draining"}
  - {type: Deleting, status: "True", reason: DrainingNode, lastTransitionTime: "2026-11-26T11:55:00Z", message: "Drain not completed yet (started at 2026-11-26T11:55:00Z):\n* Pod default/web-1: cannot evict pod as it would violate the pod's disruption budget. The disruption budget web needs 2 healthy pods and has 2 currently"}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DockerMachine
metadata:
  name: demo-workers-old-a
  namespace: default
  uid: DockerMachine-demo-workers-old-a
  creationTimestamp: "2026-11-26T11:00:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
  ownerReferences:
  - {apiVersion: cluster.x-k8s.io/v1beta2, kind: Machine, name: demo-workers-old-a, uid: Machine-demo-workers-old-a, controller: true}
status:
  conditions:
  - {type: Ready, status: "True", reason: Ready, lastTransitionTime: "2026-11-26T11:58:00Z", message: ""}
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: KubeadmConfig
metadata:
  name: demo-workers-old-a
  namespace: default
  uid: KubeadmConfig-demo-workers-old-a
  creationTimestamp: "2026-11-26T11:00:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
  ownerReferences:
  - {apiVersion: cluster.x-k8s.io/v1beta2, kind: Machine, name: demo-workers-old-a, uid: Machine-demo-workers-old-a, controller: true}
status:
  initialization: {dataSecretCreated: true}
  conditions:
  - {type: Ready, status: "True", reason: Ready, lastTransitionTime: "2026-11-26T11:58:00Z", message: ""}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata:
  name: demo-workers-old-b
  namespace: default
  uid: Machine-demo-workers-old-b
  creationTimestamp: "2026-11-26T11:00:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
  ownerReferences:
  - {apiVersion: cluster.x-k8s.io/v1beta2, kind: MachineSet, name: demo-workers-old, uid: MachineSet-demo-workers-old, controller: true}
spec:
  clusterName: demo
  version: v1.36.3
  infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: DockerMachine, name: demo-workers-old-b}
  bootstrap: {configRef: {apiGroup: bootstrap.cluster.x-k8s.io, kind: KubeadmConfig, name: demo-workers-old-b}}
status:
  nodeRef: {name: demo-workers-old-b-node}
  conditions:
  - {type: Ready, status: "True", reason: Ready, lastTransitionTime: "2026-11-26T11:58:00Z", message: ""}
  - {type: Available, status: "True", reason: Available, lastTransitionTime: "2026-11-26T11:58:00Z", message: ""}
  - {type: UpToDate, status: "False", reason: NotUpToDate, lastTransitionTime: "2026-11-26T11:58:00Z", message: "Version v1.36.3, v1.37.1 required"}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DockerMachine
metadata:
  name: demo-workers-old-b
  namespace: default
  uid: DockerMachine-demo-workers-old-b
  creationTimestamp: "2026-11-26T11:00:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
  ownerReferences:
  - {apiVersion: cluster.x-k8s.io/v1beta2, kind: Machine, name: demo-workers-old-b, uid: Machine-demo-workers-old-b, controller: true}
status:
  conditions:
  - {type: Ready, status: "True", reason: Ready, lastTransitionTime: "2026-11-26T11:58:00Z", message: ""}
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: KubeadmConfig
metadata:
  name: demo-workers-old-b
  namespace: default
  uid: KubeadmConfig-demo-workers-old-b
  creationTimestamp: "2026-11-26T11:00:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
  ownerReferences:
  - {apiVersion: cluster.x-k8s.io/v1beta2, kind: Machine, name: demo-workers-old-b, uid: Machine-demo-workers-old-b, controller: true}
status:
  initialization: {dataSecretCreated: true}
  conditions:
  - {type: Ready, status: "True", reason: Ready, lastTransitionTime: "2026-11-26T11:58:00Z", message: ""}
