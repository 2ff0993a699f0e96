# Read at 2026-11-26T12:00:00Z
# Objects: Cluster/demo Machine/demo-workers-x-a DockerMachine/demo-workers-x-a DockerMachine/demo-workers-x-b DockerMachine/demo-workers-x-c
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
status:
  initialization: {infrastructureProvisioned: true, controlPlaneInitialized: true}
  conditions:
  - {type: Available, status: "False", reason: NotAvailable, lastTransitionTime: "2026-11-26T11:45:00Z", message: "WorkersAvailable: MachineDeployment demo-workers: 0 available replicas, at least 3 required"}
  - {type: InfrastructureReady, status: "True", reason: Ready, lastTransitionTime: "2026-11-26T11:01:00Z", message: ""}
  - {type: ControlPlaneInitialized, status: "True", reason: ControlPlaneInitialized, lastTransitionTime: "2026-11-26T11:05:00Z", message: ""}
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
  - {type: Ready, status: "True", reason: Ready, lastTransitionTime: "2026-11-26T11:01:00Z", message: ""}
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
  replicas: 3
status:
  conditions:
  - {type: Available, status: "False", reason: NotAvailable, lastTransitionTime: "2026-11-26T11:45:00Z", message: "0 available replicas, at least 3 required"}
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
  replicas: 3
status:
  conditions:
  - {type: MachinesReady, status: "False", reason: NotReady, lastTransitionTime: "2026-11-26T11:45:00Z", message: "Machine demo-workers-x-a: Ready: not yet"}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata:
  name: demo-workers-x-a
  namespace: default
  uid: Machine-demo-workers-x-a
  creationTimestamp: "2026-11-26T11:52:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo, pool: workers}
  ownerReferences:
  - {apiVersion: cluster.x-k8s.io/v1beta2, kind: MachineSet, name: demo-workers-x, uid: MachineSet-demo-workers-x, controller: true}
spec:
  clusterName: demo
  version: v1.36.3
  infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: DockerMachine, name: demo-workers-x-a}
  bootstrap: {configRef: {apiGroup: bootstrap.cluster.x-k8s.io, kind: KubeadmConfig, name: demo-workers-x-a}}
status:
  conditions:
  - {type: Ready, status: "False", reason: NotReady, lastTransitionTime: "2026-11-26T11:55:00Z", message: "InfrastructureReady: not ready"}
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: KubeadmConfig
metadata:
  name: demo-workers-x-a
  namespace: default
  uid: KubeadmConfig-demo-workers-x-a
  creationTimestamp: "2026-11-26T11:52:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
  ownerReferences:
  - {apiVersion: cluster.x-k8s.io/v1beta2, kind: Machine, name: demo-workers-x-a, uid: Machine-demo-workers-x-a, controller: true}
status:
  initialization: {dataSecretCreated: true}
  conditions:
  - {type: Ready, status: "True", reason: Ready, lastTransitionTime: "2026-11-26T11:52:00Z", message: ""}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DockerMachine
metadata:
  name: demo-workers-x-a
  namespace: default
  uid: DockerMachine-demo-workers-x-a
  creationTimestamp: "2026-11-26T11:52:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
  ownerReferences:
  - {apiVersion: cluster.x-k8s.io/v1beta2, kind: Machine, name: demo-workers-x-a, uid: Machine-demo-workers-x-a, controller: true}
status:
  conditions:
  - {type: Ready, status: "False", reason: NotReady, lastTransitionTime: "2026-11-26T11:57:00Z", message: "BootstrapCompleted: bootstrap failed"}
  - {type: ContainerProvisioned, status: "True", reason: Provisioned, lastTransitionTime: "2026-11-26T11:53:00Z", message: ""}
  - {type: BootstrapCompleted, status: "False", reason: Failed, lastTransitionTime: "2026-11-26T11:57:00Z", message: "step 9 of 9 (kubeadm join) ended with exit code 1: timed out waiting for the condition; delete Machine demo-workers-x-a to replace it"}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata:
  name: demo-workers-x-b
  namespace: default
  uid: Machine-demo-workers-x-b
  creationTimestamp: "2026-11-26T11:10:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo, pool: workers}
  ownerReferences:
  - {apiVersion: cluster.x-k8s.io/v1beta2, kind: MachineSet, name: demo-workers-x, uid: MachineSet-demo-workers-x, controller: true}
spec:
  clusterName: demo
  version: v1.36.3
  infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: DockerMachine, name: demo-workers-x-b}
  bootstrap: {configRef: {apiGroup: bootstrap.cluster.x-k8s.io, kind: KubeadmConfig, name: demo-workers-x-b}}
status:
  nodeRef: {name: demo-workers-x-b}
  conditions:
  - {type: Ready, status: "False", reason: NotReady, lastTransitionTime: "2026-11-26T11:55:00Z", message: "InfrastructureReady: not ready"}
  - {type: NodeReady, status: "True", reason: NodeReady, lastTransitionTime: "2026-11-26T11:20:00Z", message: ""}
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: KubeadmConfig
metadata:
  name: demo-workers-x-b
  namespace: default
  uid: KubeadmConfig-demo-workers-x-b
  creationTimestamp: "2026-11-26T11:10:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
  ownerReferences:
  - {apiVersion: cluster.x-k8s.io/v1beta2, kind: Machine, name: demo-workers-x-b, uid: Machine-demo-workers-x-b, controller: true}
status:
  initialization: {dataSecretCreated: true}
  conditions:
  - {type: Ready, status: "True", reason: Ready, lastTransitionTime: "2026-11-26T11:10:00Z", message: ""}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DockerMachine
metadata:
  name: demo-workers-x-b
  namespace: default
  uid: DockerMachine-demo-workers-x-b
  creationTimestamp: "2026-11-26T11:10:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
  ownerReferences:
  - {apiVersion: cluster.x-k8s.io/v1beta2, kind: Machine, name: demo-workers-x-b, uid: Machine-demo-workers-x-b, controller: true}
status:
  conditions:
  - {type: Ready, status: "False", reason: NotReady, lastTransitionTime: "2026-11-26T11:57:00Z", message: "ContainerProvisioned: deleted"}
  - {type: ContainerProvisioned, status: "False", reason: ContainerDeleted, lastTransitionTime: "2026-11-26T11:57:00Z", message: "the container of machine demo-workers-x-b was deleted; delete Machine demo-workers-x-b to replace it"}
  - {type: BootstrapCompleted, status: "True", reason: Completed, lastTransitionTime: "2026-11-26T11:30:00Z", message: ""}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata:
  name: demo-workers-x-c
  namespace: default
  uid: Machine-demo-workers-x-c
  creationTimestamp: "2026-11-26T11:10:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo, pool: workers}
  ownerReferences:
  - {apiVersion: cluster.x-k8s.io/v1beta2, kind: MachineSet, name: demo-workers-x, uid: MachineSet-demo-workers-x, controller: true}
spec:
  clusterName: demo
  version: v1.36.3
  infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: DockerMachine, name: demo-workers-x-c}
  bootstrap: {configRef: {apiGroup: bootstrap.cluster.x-k8s.io, kind: KubeadmConfig, name: demo-workers-x-c}}
status:
  nodeRef: {name: demo-workers-x-c}
  conditions:
  - {type: Ready, status: "False", reason: NotReady, lastTransitionTime: "2026-11-26T11:55:00Z", message: "InfrastructureReady: not ready"}
  - {type: NodeReady, status: "Unknown", reason: NodeReadyUnknown, lastTransitionTime: "2026-11-26T11:59:30Z", message: "Kubelet stopped posting node status."}
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: KubeadmConfig
metadata:
  name: demo-workers-x-c
  namespace: default
  uid: KubeadmConfig-demo-workers-x-c
  creationTimestamp: "2026-11-26T11:10:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
  ownerReferences:
  - {apiVersion: cluster.x-k8s.io/v1beta2, kind: Machine, name: demo-workers-x-c, uid: Machine-demo-workers-x-c, controller: true}
status:
  initialization: {dataSecretCreated: true}
  conditions:
  - {type: Ready, status: "True", reason: Ready, lastTransitionTime: "2026-11-26T11:10:00Z", message: ""}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DockerMachine
metadata:
  name: demo-workers-x-c
  namespace: default
  uid: DockerMachine-demo-workers-x-c
  creationTimestamp: "2026-11-26T11:10:00Z"
  labels: {cluster.x-k8s.io/cluster-name: demo}
  ownerReferences:
  - {apiVersion: cluster.x-k8s.io/v1beta2, kind: Machine, name: demo-workers-x-c, uid: Machine-demo-workers-x-c, controller: true}
status:
  conditions:
  - {type: Ready, status: "False", reason: NotReady, lastTransitionTime: "2026-11-26T11:57:00Z", message: "ContainerProvisioned: deleted"}
  - {type: ContainerProvisioned, status: "False", reason: ContainerDeleted, lastTransitionTime: "2026-11-26T11:57:00Z", message: "the container of machine demo-workers-x-c was deleted; delete Machine demo-workers-x-c to replace it"}
  - {type: BootstrapCompleted, status: "True", reason: Completed, lastTransitionTime: "2026-11-26T11:30:00Z", message: ""}
