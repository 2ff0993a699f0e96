# Read at 2026-11-26T12:00:00Z
# Objects: Cluster/demo KubeadmControlPlane/demo-control-plane DockerMachine/demo-control-plane-b MachineDeployment/demo-workers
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
  initialization: {infrastructureProvisioned: true, controlPlaneInitialized: false}
  conditions:
  - {type: Available, status: "False", reason: NotAvailable, lastTransitionTime: "2026-11-26T11:58:00Z", message: "ControlPlaneAvailable: the control plane is not initialized yet"}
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
  - {type: Available, status: "False", reason: NotAvailable, lastTransitionTime: "2026-11-26T11:58:00Z", message: "the control plane is not initialized yet"}
  - {type: ScalingUp, status: "True", reason: ScalingUp, lastTransitionTime: "2026-11-26T11:58:00Z", message: "Scaling up from 1 to 3 replicas"}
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
  conditions:
  - {type: Ready, status: "False", reason: NotReady, lastTransitionTime: "2026-11-26T11:58:00Z", message: "InfrastructureReady: BootstrapCompleted: bootstrap failed"}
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
  - {type: Ready, status: "False", reason: NotReady, lastTransitionTime: "2026-11-26T11:58:00Z", message: "BootstrapCompleted: bootstrap failed"}
  - {type: ContainerProvisioned, status: "True", reason: Provisioned, lastTransitionTime: "2026-11-26T11:58:00Z", message: ""}
  - {type: BootstrapCompleted, status: "False", reason: Failed, lastTransitionTime: "2026-11-26T11:52:00Z", message: "step 12 of 12 (kubeadm init) ended with exit code 1: [ERROR Port-6443]: Port 6443 is in use"}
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
  - {type: MachinesReady, status: "False", reason: NotReady, lastTransitionTime: "2026-11-26T11:58:00Z", message: "Machine demo-workers-x-a: Ready: not yet"}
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
  infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: DockerMachine, name: demo-workers-x-a}
  bootstrap: {configRef: {apiGroup: bootstrap.cluster.x-k8s.io, kind: KubeadmConfig, name: demo-workers-x-a}}
status:
  conditions:
  - {type: Ready, status: "False", reason: NotReady, lastTransitionTime: "2026-11-26T11:58:00Z", message: "BootstrapConfigReady: the control plane of Cluster demo is not initialized yet"}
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
  conditions:
  - {type: Ready, status: "False", reason: NotReady, lastTransitionTime: "2026-11-26T11:58:00Z", message: "DataSecretAvailable: the control plane of Cluster demo is not initialized yet"}
  - {type: DataSecretAvailable, status: "False", reason: NotAvailable, lastTransitionTime: "2026-11-26T11:58:00Z", message: "the control plane of Cluster demo is not initialized yet"}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DockerMachine
metadata:
  name: demo-workers-x-a
  namespace: default
  uid: DockerMachine-demo-workers-x-a
  creationTimestamp: "2026-11-26T11:00:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
  ownerReferences:
  - {apiVersion: cluster.x-k8s.io/v1beta2, kind: Machine, name: demo-workers-x-a, uid: Machine-demo-workers-x-a, controller: true}
status:
  conditions:
  - {type: Ready, status: "False", reason: NotReady, lastTransitionTime: "2026-11-26T11:58:00Z", message: "BootstrapCompleted: the bootstrap data is not there yet"}
  - {type: BootstrapCompleted, status: "False", reason: WaitingForBootstrapData, lastTransitionTime: "2026-11-26T11:58:00Z", message: "the bootstrap data of Machine demo-workers-x-a is not there yet"}
