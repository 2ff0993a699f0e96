# Read at 2026-11-23T14:24:33Z
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata:
  name: demo
  namespace: default
  uid: e8e2a660-c87d-44fb-bdb5-536b82277ae5
  labels:
    cni: default
  creationTimestamp: '2026-11-23T14:23:46Z'
  deletionTimestamp: '2026-11-23T14:24:30Z'
spec:
  infrastructureRef:
    apiGroup: infrastructure.cluster.x-k8s.io
    kind: DockerCluster
    name: demo
  controlPlaneRef:
    apiGroup: controlplane.cluster.x-k8s.io
    kind: KubeadmControlPlane
    name: demo-control-plane
  controlPlaneEndpoint:
    host: 192.168.221.93
    port: 6443
status:
  conditions:
  - lastTransitionTime: '2026-11-23T14:24:31Z'
    message: '* Deleting: 1 MachineDeployment, 1 MachineSet and 2 worker Machines are left

      * RemoteConnectionProbe: Remote connection not established yet

      * WorkersAvailable: MachineDeployment demo-workers: Available: Deletion in progress'
    reason: NotAvailable
    status: 'False'
    type: Available
  - lastTransitionTime: '2026-11-23T14:23:48Z'
    message: ''
    reason: Ready
    status: 'True'
    type: InfrastructureReady
  - lastTransitionTime: '2026-11-23T14:24:00Z'
    message: ''
    reason: Initialized
    status: 'True'
    type: ControlPlaneInitialized
  - lastTransitionTime: '2026-11-23T14:24:20Z'
    message: ''
    reason: Available
    status: 'True'
    type: ControlPlaneAvailable
  - lastTransitionTime: '2026-11-23T14:24:31Z'
    message: 'MachineDeployment demo-workers: Available: Deletion in progress'
    reason: NotAvailable
    status: 'False'
    type: WorkersAvailable
  - lastTransitionTime: '2026-11-23T14:24:09Z'
    message: ''
    reason: Ready
    status: 'True'
    type: ControlPlaneMachinesReady
  - lastTransitionTime: '2026-11-23T14:24:31Z'
    message: "* Machine demo-workers-8cnm2-5dwxb: Ready: * Deleting: waiting for DockerMachine default/demo-workers-8cnm2-5dwxb to be gone\n  * InfrastructureReady: Deleting: Deleting\n* Machine demo-workers-8cnm2-zgnl4: Ready: * Deleting: waiting for KubeadmConfig default/demo-workers-8cnm2-zgnl4 to be gone\n  * InfrastructureReady: DockerMachine default/demo-workers-8cnm2-zgnl4 has been deleted"
    reason: NotReady
    status: 'False'
    type: WorkerMachinesReady
  - lastTransitionTime: '2026-11-23T14:23:49Z'
    message: ''
    reason: UpToDate
    status: 'True'
    type: ControlPlaneMachinesUpToDate
  - lastTransitionTime: '2026-11-23T14:23:47Z'
    message: ''
    reason: UpToDate
    status: 'True'
    type: WorkerMachinesUpToDate
  - lastTransitionTime: '2026-11-23T14:24:31Z'
    message: Remote connection not established yet
    reason: ProbeFailed
    status: 'False'
    type: RemoteConnectionProbe
  - lastTransitionTime: '2026-11-23T14:24:31Z'
    message: 'MachineDeployment demo-workers: Scaling down from 2 to 0 replicas'
    reason: ScalingDown
    status: 'True'
    type: ScalingDown
  - lastTransitionTime: '2026-11-23T14:24:31Z'
    message: 1 MachineDeployment, 1 MachineSet and 2 worker Machines are left
    reason: WaitingForWorkersDeletion
    status: 'True'
    type: Deleting
  initialization:
    controlPlaneInitialized: true
    infrastructureProvisioned: true
  controlPlane:
    availableReplicas: 1
    desiredReplicas: 1
    readyReplicas: 1
    replicas: 1
    upToDateReplicas: 1
    versions:
    - replicas: 1
      version: v1.37.1
  workers:
    availableReplicas: 0
    desiredReplicas: 2
    readyReplicas: 0
    replicas: 2
    upToDateReplicas: 2
    versions:
    - replicas: 2
      version: v1.37.1
  phase: Deleting
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineDeployment
metadata:
  name: demo-workers
  namespace: default
  uid: c0740f33-e809-4176-968a-1ed8270613ae
  labels:
    cluster.x-k8s.io/cluster-name: demo
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    kind: Cluster
    name: demo
    uid: e8e2a660-c87d-44fb-bdb5-536b82277ae5
  creationTimestamp: '2026-11-23T14:23:46Z'
  deletionTimestamp: '2026-11-23T14:24:31Z'
spec:
  clusterName: demo
  replicas: 2
status:
  conditions:
  - lastTransitionTime: '2026-11-23T14:24:31Z'
    message: Deletion in progress
    reason: NotAvailable
    status: 'False'
    type: Available
  - lastTransitionTime: '2026-11-23T14:24:31Z'
    message: "* Machine demo-workers-8cnm2-5dwxb: Ready: * Deleting: waiting for DockerMachine default/demo-workers-8cnm2-5dwxb to be gone\n  * InfrastructureReady: Deleting: Deleting\n* Machine demo-workers-8cnm2-zgnl4: Ready: * Deleting: waiting for KubeadmConfig default/demo-workers-8cnm2-zgnl4 to be gone\n  * InfrastructureReady: DockerMachine default/demo-workers-8cnm2-zgnl4 has been deleted"
    reason: NotReady
    status: 'False'
    type: MachinesReady
  - lastTransitionTime: '2026-11-23T14:23:47Z'
    message: ''
    reason: UpToDate
    status: 'True'
    type: MachinesUpToDate
  - lastTransitionTime: '2026-11-23T14:24:31Z'
    message: Scaling down from 2 to 0 replicas
    reason: ScalingDown
    status: 'True'
    type: ScalingDown
  - lastTransitionTime: '2026-11-23T14:24:31Z'
    message: waiting for 1 MachineSet with 2 Machines to be gone
    reason: Deleting
    status: 'True'
    type: Deleting
  replicas: 2
  readyReplicas: 0
  availableReplicas: 0
  upToDateReplicas: 2
  phase: ScalingDown
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineSet
metadata:
  name: demo-workers-8cnm2
  namespace: default
  uid: 4bd55f31-9507-43b5-9319-16861fe1ede3
  labels:
    cluster.x-k8s.io/cluster-name: demo
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    blockOwnerDeletion: true
    controller: true
    kind: MachineDeployment
    name: demo-workers
    uid: c0740f33-e809-4176-968a-1ed8270613ae
  creationTimestamp: '2026-11-23T14:23:46Z'
  deletionTimestamp: '2026-11-23T14:24:31Z'
spec:
  clusterName: demo
  replicas: 2
status:
  conditions:
  - lastTransitionTime: '2026-11-23T14:24:31Z'
    message: Scaling down from 2 to 0 replicas
    reason: ScalingDown
    status: 'True'
    type: ScalingDown
  - lastTransitionTime: '2026-11-23T14:24:15Z'
    message: ''
    reason: NoReplicas
    status: 'True'
    type: MachinesReady
  - lastTransitionTime: '2026-11-23T14:23:47Z'
    message: ''
    reason: NoReplicas
    status: 'True'
    type: MachinesUpToDate
  - lastTransitionTime: '2026-11-23T14:24:31Z'
    message: 'waiting for 2 Machines to be gone: [demo-workers-8cnm2-5dwxb demo-workers-8cnm2-zgnl4]'
    reason: Deleting
    status: 'True'
    type: Deleting
  replicas: 0
  readyReplicas: 0
  availableReplicas: 0
  upToDateReplicas: 0
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata:
  name: demo-control-plane-2rfqf
  namespace: default
  uid: f88269e2-93fc-46f8-8f48-507e15fa180c
  labels:
    cluster.x-k8s.io/cluster-name: demo
    cluster.x-k8s.io/control-plane: ''
    cluster.x-k8s.io/control-plane-name: demo-control-plane
  ownerReferences:
  - apiVersion: controlplane.cluster.x-k8s.io/v1beta2
    blockOwnerDeletion: true
    controller: true
    kind: KubeadmControlPlane
    name: demo-control-plane
    uid: b762934e-41c1-4558-b433-47cef8cca759
  creationTimestamp: '2026-11-23T14:23:48Z'
spec:
  clusterName: demo
  infrastructureRef:
    apiGroup: infrastructure.cluster.x-k8s.io
    kind: DockerMachine
    name: demo-control-plane-2rfqf
  version: v1.37.1
  bootstrap:
    configRef:
      apiGroup: bootstrap.cluster.x-k8s.io
      kind: KubeadmConfig
      name: demo-control-plane-2rfqf
status:
  conditions:
  - lastTransitionTime: '2026-11-23T14:23:49Z'
    message: ''
    reason: Ready
    status: 'True'
    type: BootstrapConfigReady
  - lastTransitionTime: '2026-11-23T14:24:01Z'
    message: ''
    reason: Ready
    status: 'True'
    type: InfrastructureReady
  - lastTransitionTime: '2026-11-23T14:24:09Z'
    message: ''
    reason: NodeReady
    status: 'True'
    type: NodeReady
  - lastTransitionTime: '2026-11-23T14:24:09Z'
    message: ''
    reason: NodeHealthy
    status: 'True'
    type: NodeHealthy
  - lastTransitionTime: '2026-11-23T14:24:09Z'
    message: ''
    reason: Ready
    status: 'True'
    type: Ready
  - lastTransitionTime: '2026-11-23T14:24:09Z'
    message: ''
    reason: Available
    status: 'True'
    type: Available
  - lastTransitionTime: '2026-11-23T14:23:49Z'
    message: ''
    reason: UpToDate
    status: 'True'
    type: UpToDate
  - lastTransitionTime: '2026-11-23T14:24:17Z'
    message: ''
    reason: Running
    status: 'True'
    type: APIServerPodHealthy
  - lastTransitionTime: '2026-11-23T14:24:14Z'
    message: ''
    reason: Running
    status: 'True'
    type: ControllerManagerPodHealthy
  - lastTransitionTime: '2026-11-23T14:24:20Z'
    message: ''
    reason: Running
    status: 'True'
    type: SchedulerPodHealthy
  - lastTransitionTime: '2026-11-23T14:24:13Z'
    message: ''
    reason: Running
    status: 'True'
    type: EtcdPodHealthy
  initialization:
    bootstrapDataSecretCreated: true
    infrastructureProvisioned: true
  phase: Running
  nodeRef:
    name: demo-control-plane-2rfqf-3sosbt
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata:
  name: demo-workers-8cnm2-5dwxb
  namespace: default
  uid: 94dc3c4f-212d-4f92-b60d-1927443d7700
  labels:
    cluster.x-k8s.io/cluster-name: demo
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    blockOwnerDeletion: true
    controller: true
    kind: MachineSet
    name: demo-workers-8cnm2
    uid: 4bd55f31-9507-43b5-9319-16861fe1ede3
  creationTimestamp: '2026-11-23T14:23:46Z'
  deletionTimestamp: '2026-11-23T14:24:31Z'
spec:
  clusterName: demo
  infrastructureRef:
    apiGroup: infrastructure.cluster.x-k8s.io
    kind: DockerMachine
    name: demo-workers-8cnm2-5dwxb
  version: v1.37.1
  bootstrap:
    configRef:
      apiGroup: bootstrap.cluster.x-k8s.io
      kind: KubeadmConfig
      name: demo-workers-8cnm2-5dwxb
status:
  conditions:
  - lastTransitionTime: '2026-11-23T14:24:08Z'
    message: ''
    reason: Ready
    status: 'True'
    type: BootstrapConfigReady
  - lastTransitionTime: '2026-11-23T14:24:31Z'
    message: '* ContainerProvisioned: DeletionCompleted

      * Deleting: Deleting'
    reason: NotReady
    status: 'False'
    type: InfrastructureReady
  - lastTransitionTime: '2026-11-23T14:24:14Z'
    message: ''
    reason: NodeReady
    status: 'True'
    type: NodeReady
  - lastTransitionTime: '2026-11-23T14:24:14Z'
    message: ''
    reason: NodeHealthy
    status: 'True'
    type: NodeHealthy
  - lastTransitionTime: '2026-11-23T14:24:31Z'
    message: waiting for DockerMachine default/demo-workers-8cnm2-5dwxb to be gone
    reason: WaitingForInfrastructureDeletion
    status: 'True'
    type: Deleting
  - lastTransitionTime: '2026-11-23T14:24:31Z'
    message: "* Deleting: waiting for DockerMachine default/demo-workers-8cnm2-5dwxb to be gone\n* InfrastructureReady: * ContainerProvisioned: DeletionCompleted\n  * Deleting: Deleting"
    reason: NotReady
    status: 'False'
    type: Ready
  - lastTransitionTime: '2026-11-23T14:24:31Z'
    message: ''
    reason: NotReady
    status: 'False'
    type: Available
  - lastTransitionTime: '2026-11-23T14:23:47Z'
    message: ''
    reason: UpToDate
    status: 'True'
    type: UpToDate
  initialization:
    bootstrapDataSecretCreated: true
    infrastructureProvisioned: true
  phase: Deleting
  nodeRef:
    name: demo-workers-8cnm2-5dwxb-3sosbt
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata:
  name: demo-workers-8cnm2-zgnl4
  namespace: default
  uid: 194da2fc-4605-41fe-a373-952f3b53518f
  labels:
    cluster.x-k8s.io/cluster-name: demo
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    blockOwnerDeletion: true
    controller: true
    kind: MachineSet
    name: demo-workers-8cnm2
    uid: 4bd55f31-9507-43b5-9319-16861fe1ede3
  creationTimestamp: '2026-11-23T14:23:46Z'
  deletionTimestamp: '2026-11-23T14:24:31Z'
spec:
  clusterName: demo
  infrastructureRef:
    apiGroup: infrastructure.cluster.x-k8s.io
    kind: DockerMachine
    name: demo-workers-8cnm2-zgnl4
  version: v1.37.1
  bootstrap:
    configRef:
      apiGroup: bootstrap.cluster.x-k8s.io
      kind: KubeadmConfig
      name: demo-workers-8cnm2-zgnl4
status:
  conditions:
  - lastTransitionTime: '2026-11-23T14:24:32Z'
    message: KubeadmConfig default/demo-workers-8cnm2-zgnl4 has been deleted
    reason: ObjectDeleted
    status: 'False'
    type: BootstrapConfigReady
  - lastTransitionTime: '2026-11-23T14:24:31Z'
    message: DockerMachine default/demo-workers-8cnm2-zgnl4 has been deleted
    reason: ObjectDeleted
    status: 'False'
    type: InfrastructureReady
  - lastTransitionTime: '2026-11-23T14:24:15Z'
    message: ''
    reason: NodeReady
    status: 'True'
    type: NodeReady
  - lastTransitionTime: '2026-11-23T14:24:15Z'
    message: ''
    reason: NodeHealthy
    status: 'True'
    type: NodeHealthy
  - lastTransitionTime: '2026-11-23T14:24:31Z'
    message: ''
    reason: DeletionCompleted
    status: 'True'
    type: Deleting
  - lastTransitionTime: '2026-11-23T14:24:31Z'
    message: '* Deleting: DeletionCompleted

      * BootstrapConfigReady: KubeadmConfig default/demo-workers-8cnm2-zgnl4 has been deleted

      * InfrastructureReady: DockerMachine default/demo-workers-8cnm2-zgnl4 has been deleted'
    reason: NotReady
    status: 'False'
    type: Ready
  - lastTransitionTime: '2026-11-23T14:24:31Z'
    message: ''
    reason: NotReady
    status: 'False'
    type: Available
  - lastTransitionTime: '2026-11-23T14:23:47Z'
    message: ''
    reason: UpToDate
    status: 'True'
    type: UpToDate
  initialization:
    bootstrapDataSecretCreated: true
    infrastructureProvisioned: true
  phase: Deleted
  nodeRef:
    name: demo-workers-8cnm2-zgnl4-3sosbt
---
apiVersion: addons.cluster.x-k8s.io/v1beta2
kind: ClusterResourceSet
metadata:
  name: default-network
  namespace: default
  uid: 0037a132-3c35-4714-8d0f-dfe1ffd3a407
  creationTimestamp: '2026-11-23T14:15:15Z'
spec:
  clusterSelector:
    matchLabels:
      cni: default
  resources:
  - kind: ConfigMap
    name: default-network
status:
  conditions:
  - lastTransitionTime: '2026-11-23T14:24:22Z'
    message: not applied yet to Clusters [bad demo]; the events of a Cluster say what stands in the way
    reason: NotApplied
    status: 'False'
    type: ResourcesApplied
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DockerCluster
metadata:
  name: demo
  namespace: default
  uid: 46f261c5-bae5-4065-b311-0e0b274f5a93
  labels:
    cluster.x-k8s.io/cluster-name: demo
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    kind: Cluster
    name: demo
    uid: e8e2a660-c87d-44fb-bdb5-536b82277ae5
  creationTimestamp: '2026-11-23T14:23:46Z'
status:
  conditions:
  - lastTransitionTime: '2026-11-23T14:23:48Z'
    message: ''
    reason: Ready
    status: 'True'
    type: Ready
  - lastTransitionTime: '2026-11-23T14:23:48Z'
    message: ''
    reason: Available
    status: 'True'
    type: LoadBalancerAvailable
  initialization:
    provisioned: true
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DockerMachine
metadata:
  name: demo-control-plane-2rfqf
  namespace: default
  uid: fa0e2a48-28c2-475b-b7ce-0207a7e060a5
  labels:
    cluster.x-k8s.io/cluster-name: demo
    cluster.x-k8s.io/control-plane: ''
    cluster.x-k8s.io/control-plane-name: demo-control-plane
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    blockOwnerDeletion: true
    controller: true
    kind: Machine
    name: demo-control-plane-2rfqf
    uid: f88269e2-93fc-46f8-8f48-507e15fa180c
  creationTimestamp: '2026-11-23T14:23:48Z'
status:
  conditions:
  - lastTransitionTime: '2026-11-23T14:24:00Z'
    message: ''
    reason: Ready
    status: 'True'
    type: Ready
  - lastTransitionTime: '2026-11-23T14:23:49Z'
    message: ''
    reason: Provisioned
    status: 'True'
    type: ContainerProvisioned
  - lastTransitionTime: '2026-11-23T14:24:00Z'
    message: ''
    reason: Completed
    status: 'True'
    type: BootstrapCompleted
  initialization:
    provisioned: true
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: KubeadmControlPlane
metadata:
  name: demo-control-plane
  namespace: default
  uid: b762934e-41c1-4558-b433-47cef8cca759
  labels:
    cluster.x-k8s.io/cluster-name: demo
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    kind: Cluster
    name: demo
    uid: e8e2a660-c87d-44fb-bdb5-536b82277ae5
  creationTimestamp: '2026-11-23T14:23:46Z'
spec:
  replicas: 1
  version: v1.37.1
status:
  conditions:
  - lastTransitionTime: '2026-11-23T14:24:20Z'
    message: ''
    reason: Available
    status: 'True'
    type: Available
  - lastTransitionTime: '2026-11-23T14:23:59Z'
    message: ''
    reason: Initialized
    status: 'True'
    type: Initialized
  - lastTransitionTime: '2026-11-23T14:23:47Z'
    message: ''
    reason: Available
    status: 'True'
    type: CertificatesAvailable
  - lastTransitionTime: '2026-11-23T14:24:13Z'
    message: ""
    reason: Healthy
    status: 'True'
    type: EtcdClusterHealthy
  - lastTransitionTime: '2026-11-23T14:24:20Z'
    message: ''
    reason: Healthy
    status: 'True'
    type: ControlPlaneComponentsHealthy
  - lastTransitionTime: '2026-11-23T14:24:09Z'
    message: ''
    reason: Ready
    status: 'True'
    type: MachinesReady
  - lastTransitionTime: '2026-11-23T14:23:46Z'
    message: ''
    reason: UpToDate
    status: 'True'
    type: MachinesUpToDate
  replicas: 1
  readyReplicas: 1
  availableReplicas: 1
  upToDateReplicas: 1
  initialization:
    controlPlaneInitialized: true
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: KubeadmConfig
metadata:
  name: demo-control-plane-2rfqf
  namespace: default
  uid: 4a576f05-236c-49d3-8616-4a8e6752781d
  labels:
    cluster.x-k8s.io/cluster-name: demo
    cluster.x-k8s.io/control-plane: ''
    cluster.x-k8s.io/control-plane-name: demo-control-plane
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    blockOwnerDeletion: true
    controller: true
    kind: Machine
    name: demo-control-plane-2rfqf
    uid: f88269e2-93fc-46f8-8f48-507e15fa180c
  creationTimestamp: '2026-11-23T14:23:48Z'
status:
  conditions:
  - lastTransitionTime: '2026-11-23T14:23:49Z'
    message: ''
    reason: Ready
    status: 'True'
    type: Ready
  - lastTransitionTime: '2026-11-23T14:23:49Z'
    message: ''
    reason: Available
    status: 'True'
    type: CertificatesAvailable
  - lastTransitionTime: '2026-11-23T14:23:49Z'
    message: ''
    reason: Available
    status: 'True'
    type: DataSecretAvailable
  initialization:
    dataSecretCreated: true
