# Read at 2026-11-26T12:00:00Z
# Objects: Cluster/demo Machine/demo-workers-x-a Machine/demo-workers-x-b Machine/demo-workers-x-c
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
  - {type: Available, status: "False", reason: NotAvailable, lastTransitionTime: "2026-11-26T11:58:00Z", message: "WorkersAvailable: MachineDeployment demo-workers: 0 of 1 available"}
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
  - {type: Available, status: "True", reason: Available, lastTransitionTime: "2026-11-26T11:58:00Z", message: ""}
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
  template: {spec: {clusterName: demo, version: v1.36.3, infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: DockerMachineTemplate, name: demo-workers-v1-36-3}}}
status:
  conditions:
  - {type: Available, status: "False", reason: NotAvailable, lastTransitionTime: "2026-11-26T11:58:00Z", message: "0 available replicas, at least 1 required"}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineSet
metadata:
  name: demo-workers-x
  namespace: default
  uid: MachineSet-demo-workers-x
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
  - {type: MachinesReady, status: "False", reason: NotReady, lastTransitionTime: "2026-11-26T11:58:00Z", message: "Machine demo-workers-x-a: Ready: no capacity"}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata:
  name: demo-workers-x-a
  namespace: default
  uid: Machine-demo-workers-x-a
  creationTimestamp: "2026-11-26T11:00:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
  ownerReferences:
  - {apiVersion: cluster.x-k8s.io/v1beta2, kind: MachineSet, name: demo-workers-x, uid: MachineSet-demo-workers-x, controller: true}
spec:
  clusterName: demo
  version: v1.36.3
  infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: RackMachine, name: demo-workers-x-a}
  bootstrap: {configRef: {apiGroup: bootstrap.cluster.x-k8s.io, kind: KubeadmConfig, name: demo-workers-x-a}}
status:
  conditions:
  - {type: Ready, status: "False", reason: NotReady, lastTransitionTime: "2026-11-26T11:40:00Z", message: "InfrastructureReady: no capacity in zone a"}
  - {type: InfrastructureReady, status: "False", reason: NotReady, lastTransitionTime: "2026-11-26T11:58:00Z", message: "no capacity in zone a"}
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: KubeadmConfig
metadata:
  name: demo-workers-x-a
  namespace: default
  uid: KubeadmConfig-demo-workers-x-a
  creationTimestamp: "2026-11-26T11:00:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
  ownerReferences:
  - {apiVersion: cluster.x-k8s.io/v1beta2, kind: Machine, name: demo-workers-x-a, uid: Machine-demo-workers-x-a, controller: true}
status:
  initialization: {dataSecretCreated: true}
  conditions:
  - {type: Ready, status: "True", reason: Ready, lastTransitionTime: "2026-11-26T11:58:00Z", message: ""}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: RackMachine
metadata:
  name: demo-workers-x-a
  namespace: default
  uid: RackMachine-demo-workers-x-a
  creationTimestamp: "2026-11-26T11:00:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
  ownerReferences:
  - {apiVersion: cluster.x-k8s.io/v1beta2, kind: Machine, name: demo-workers-x-a, uid: Machine-demo-workers-x-a, controller: true}
status:
  conditions:
  - {type: Ready, status: "False", reason: OutOfCapacity, lastTransitionTime: "2026-11-26T11:30:00Z", message: "no capacity in zone a"}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata:
  name: demo-workers-x-b
  namespace: default
  uid: Machine-demo-workers-x-b
  creationTimestamp: "2026-11-26T11:00:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
  ownerReferences:
  - {apiVersion: cluster.x-k8s.io/v1beta2, kind: MachineSet, name: demo-workers-x, uid: MachineSet-demo-workers-x, controller: true}
spec:
  clusterName: demo
  version: v1.36.3
  infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: RackMachine, name: demo-workers-x-b}
  bootstrap: {configRef: {apiGroup: bootstrap.cluster.x-k8s.io, kind: KubeadmConfig, name: demo-workers-x-b}}
status:
  nodeRef: {name: demo-workers-x-b-node}
  conditions:
  - {type: Ready, status: "False", reason: NotReady, lastTransitionTime: "2026-11-26T11:58:00Z", message: "InfrastructureReady: RackMachine was deleted"}
  - {type: InfrastructureReady, status: "False", reason: ObjectDeleted, lastTransitionTime: "2026-11-26T11:58:00Z", message: "RackMachine default/demo-workers-x-b was deleted"}
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: KubeadmConfig
metadata:
  name: demo-workers-x-b
  namespace: default
  uid: KubeadmConfig-demo-workers-x-b
  creationTimestamp: "2026-11-26T11:00:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
  ownerReferences:
  - {apiVersion: cluster.x-k8s.io/v1beta2, kind: Machine, name: demo-workers-x-b, uid: Machine-demo-workers-x-b, controller: true}
status:
  initialization: {dataSecretCreated: true}
  conditions:
  - {type: Ready, status: "True", reason: Ready, lastTransitionTime: "2026-11-26T11:58:00Z", message: ""}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata:
  name: demo-workers-x-c
  namespace: default
  uid: Machine-demo-workers-x-c
  creationTimestamp: "2026-11-26T11:00:00Z"
  deletionTimestamp: "2026-11-26T11:55:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
  ownerReferences:
  - {apiVersion: cluster.x-k8s.io/v1beta2, kind: MachineSet, name: demo-workers-x, uid: MachineSet-demo-workers-x, controller: true}
spec:
  clusterName: demo
  version: v1.36.3
  infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: RackMachine, name: demo-workers-x-c}
  bootstrap: {configRef: {apiGroup: bootstrap.cluster.x-k8s.io, kind: KubeadmConfig, name: demo-workers-x-c}}
status:
  nodeRef: {name: demo-workers-x-c-node}
  conditions:
  - {type: Ready, status: "False", reason: NotReady, lastTransitionTime: "2026-11-26T11:58:00Z", message: "Deleting"}
  - {type: Deleting, status: "True", reason: WaitingForInfrastructureDeletion, lastTransitionTime: "2026-11-26T11:58:00Z", message: "waiting for RackMachine default/demo-workers-x-c to be gone"}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: RackMachine
metadata:
  name: demo-workers-x-c
  namespace: default
  uid: RackMachine-demo-workers-x-c
  creationTimestamp: "2026-11-26T11:00:00Z"
  deletionTimestamp: "2026-11-26T11:55:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
  ownerReferences:
  - {apiVersion: cluster.x-k8s.io/v1beta2, kind: Machine, name: demo-workers-x-c, uid: Machine-demo-workers-x-c, controller: true}
status:
  conditions:
  - {type: Ready, status: "False", reason: NotReady, lastTransitionTime: "2026-11-26T11:58:00Z", message: "the machine is powered off"}
