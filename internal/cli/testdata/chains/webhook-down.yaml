# Read at 2026-11-26T12:00:00Z
# Objects: Cluster/demo Machine/demo-workers-x-a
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
  - {type: Available, status: "False", reason: NotAvailable, lastTransitionTime: "2026-11-26T11:58:00Z", message: "WorkersAvailable: MachineDeployment demo-workers: 0 available replicas, at least 2 required"}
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
  template: {spec: {clusterName: demo, version: v1.36.3, infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: RackMachineTemplate, name: demo-workers-v1-36-3}}}
status:
  conditions:
  - {type: Available, status: "False", reason: NotAvailable, lastTransitionTime: "2026-11-26T11:58:00Z", message: "0 available replicas, at least 2 required (spec.replicas is 2)"}
  - {type: ScalingUp, status: "True", reason: ScalingUp, lastTransitionTime: "2026-11-26T11:58:00Z", message: "Scaling up from 0 to 2 replicas"}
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
  replicas: 2
  template: {spec: {clusterName: demo, version: v1.36.3}}
status:
  conditions:
  - {type: MachinesReady, status: "False", reason: NotReady, lastTransitionTime: "2026-11-26T11:58:00Z", message: "objects of the Machines cannot be created: failed calling webhook racks.example.com: connection refused"}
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
  infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: RackMachine, name: demo-workers-x-a}
status:
  conditions:
  - {type: Ready, status: "False", reason: NotReady, lastTransitionTime: "2026-11-26T11:58:00Z", message: "InfrastructureReady: RackMachine default/demo-workers-x-a does not exist"}
  - {type: InfrastructureReady, status: "False", reason: ObjectDoesNotExist, lastTransitionTime: "2026-11-26T11:58:00Z", message: "RackMachine default/demo-workers-x-a does not exist"}
---
apiVersion: events.k8s.io/v1
kind: Event
metadata: {name: e1, namespace: default}
type: Warning
action: Act
reason: WebhookUnavailable
note: "create RackMachine default/demo-workers-x-a: failed calling webhook racks.example.com: connection refused"
regarding: {kind: MachineSet, name: demo-workers-x, namespace: default, uid: MachineSet-demo-workers-x}
