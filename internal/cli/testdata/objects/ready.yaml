# Read at 2026-11-23T14:24:22Z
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
  - lastTransitionTime: '2026-11-23T14:24:20Z'
    message: ''
    reason: Available
    status: 'True'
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
  - lastTransitionTime: '2026-11-23T14:24:15Z'
    message: ''
    reason: Available
    status: 'True'
    type: WorkersAvailable
  - lastTransitionTime: '2026-11-23T14:24:09Z'
    message: ''
    reason: Ready
    status: 'True'
    type: ControlPlaneMachinesReady
  - lastTransitionTime: '2026-11-23T14:24:15Z'
    message: ''
    reason: Ready
    status: 'True'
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
  - lastTransitionTime: '2026-11-23T14:23:59Z'
    message: ''
    reason: ProbeSucceeded
    status: 'True'
    type: RemoteConnectionProbe
  - lastTransitionTime: '2026-11-23T14:23:46Z'
    message: ''
    reason: NotRollingOut
    status: 'False'
    type: RollingOut
  - lastTransitionTime: '2026-11-23T14:23:49Z'
    message: ''
    reason: NotScalingUp
    status: 'False'
    type: ScalingUp
  - lastTransitionTime: '2026-11-23T14:23:46Z'
    message: ''
    reason: NotScalingDown
    status: 'False'
    type: ScalingDown
  - lastTransitionTime: '2026-11-23T14:23:46Z'
    message: ''
    reason: NotRemediating
    status: 'False'
    type: Remediating
  - lastTransitionTime: '2026-11-23T14:23:46Z'
    message: ''
    reason: NotDeleting
    status: 'False'
    type: Deleting
  - lastTransitionTime: '2026-11-23T14:23:46Z'
    message: ''
    reason: NotPaused
    status: 'False'
    type: Paused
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
    availableReplicas: 2
    desiredReplicas: 2
    readyReplicas: 2
    replicas: 2
    upToDateReplicas: 2
    versions:
    - replicas: 2
      version: v1.37.1
  phase: Provisioned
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
spec:
  clusterName: demo
  replicas: 2
status:
  conditions:
  - lastTransitionTime: '2026-11-23T14:24:15Z'
    message: ''
    reason: Available
    status: 'True'
    type: Available
  - lastTransitionTime: '2026-11-23T14:24:15Z'
    message: ''
    reason: Ready
    status: 'True'
    type: MachinesReady
  - lastTransitionTime: '2026-11-23T14:23:47Z'
    message: ''
    reason: UpToDate
    status: 'True'
    type: MachinesUpToDate
  - lastTransitionTime: '2026-11-23T14:23:46Z'
    message: ''
    reason: NotRollingOut
    status: 'False'
    type: RollingOut
  - lastTransitionTime: '2026-11-23T14:23:46Z'
    message: ''
    reason: NotScalingUp
    status: 'False'
    type: ScalingUp
  - lastTransitionTime: '2026-11-23T14:23:46Z'
    message: ''
    reason: NotScalingDown
    status: 'False'
    type: ScalingDown
  - lastTransitionTime: '2026-11-23T14:23:46Z'
    message: ''
    reason: NotRemediating
    status: 'False'
    type: Remediating
  - lastTransitionTime: '2026-11-23T14:23:46Z'
    message: ''
    reason: NotDeleting
    status: 'False'
    type: Deleting
  - lastTransitionTime: '2026-11-23T14:23:46Z'
    message: ''
    reason: NotPaused
    status: 'False'
    type: Paused
  replicas: 2
  readyReplicas: 2
  availableReplicas: 2
  upToDateReplicas: 2
  phase: Running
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
spec:
  clusterName: demo
  replicas: 2
status:
  conditions:
  - lastTransitionTime: '2026-11-23T14:23:46Z'
    message: ''
    reason: NotScalingUp
    status: 'False'
    type: ScalingUp
  - lastTransitionTime: '2026-11-23T14:23:46Z'
    message: ''
    reason: NotScalingDown
    status: 'False'
    type: ScalingDown
  - lastTransitionTime: '2026-11-23T14:24:15Z'
    message: ''
    reason: Ready
    status: 'True'
    type: MachinesReady
  - lastTransitionTime: '2026-11-23T14:23:47Z'
    message: ''
    reason: UpToDate
    status: 'True'
    type: MachinesUpToDate
  - lastTransitionTime: '2026-11-23T14:23:46Z'
    message: ''
    reason: NotRemediating
    status: 'False'
    type: Remediating
  - lastTransitionTime: '2026-11-23T14:23:46Z'
    message: ''
    reason: NotDeleting
    status: 'False'
    type: Deleting
  - lastTransitionTime: '2026-11-23T14:23:46Z'
    message: ''
    reason: NotPaused
    status: 'False'
    type: Paused
  replicas: 2
  readyReplicas: 2
  availableReplicas: 2
  upToDateReplicas: 2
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
  - lastTransitionTime: '2026-11-23T14:23:48Z'
    message: ''
    reason: NotUpdating
    status: 'False'
    type: Updating
  - lastTransitionTime: '2026-11-23T14:23:48Z'
    message: ''
    reason: NotDeleting
    status: 'False'
    type: Deleting
  - lastTransitionTime: '2026-11-23T14:23:48Z'
    message: ''
    reason: NotPaused
    status: 'False'
    type: Paused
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
  - lastTransitionTime: '2026-11-23T14:24:13Z'
    message: ''
    reason: Ready
    status: 'True'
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
  - lastTransitionTime: '2026-11-23T14:23:46Z'
    message: ''
    reason: NotUpdating
    status: 'False'
    type: Updating
  - lastTransitionTime: '2026-11-23T14:23:46Z'
    message: ''
    reason: NotDeleting
    status: 'False'
    type: Deleting
  - lastTransitionTime: '2026-11-23T14:23:46Z'
    message: ''
    reason: NotPaused
    status: 'False'
    type: Paused
  - lastTransitionTime: '2026-11-23T14:24:14Z'
    message: ''
    reason: Ready
    status: 'True'
    type: Ready
  - lastTransitionTime: '2026-11-23T14:24:14Z'
    message: ''
    reason: Available
    status: 'True'
    type: Available
  - lastTransitionTime: '2026-11-23T14:23:47Z'
    message: ''
    reason: UpToDate
    status: 'True'
    type: UpToDate
  initialization:
    bootstrapDataSecretCreated: true
    infrastructureProvisioned: true
  phase: Running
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
  - lastTransitionTime: '2026-11-23T14:24:07Z'
    message: ''
    reason: Ready
    status: 'True'
    type: BootstrapConfigReady
  - lastTransitionTime: '2026-11-23T14:24:14Z'
    message: ''
    reason: Ready
    status: 'True'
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
  - lastTransitionTime: '2026-11-23T14:23:46Z'
    message: ''
    reason: NotUpdating
    status: 'False'
    type: Updating
  - lastTransitionTime: '2026-11-23T14:23:46Z'
    message: ''
    reason: NotDeleting
    status: 'False'
    type: Deleting
  - lastTransitionTime: '2026-11-23T14:23:46Z'
    message: ''
    reason: NotPaused
    status: 'False'
    type: Paused
  - lastTransitionTime: '2026-11-23T14:24:15Z'
    message: ''
    reason: Ready
    status: 'True'
    type: Ready
  - lastTransitionTime: '2026-11-23T14:24:15Z'
    message: ''
    reason: Available
    status: 'True'
    type: Available
  - lastTransitionTime: '2026-11-23T14:23:47Z'
    message: ''
    reason: UpToDate
    status: 'True'
    type: UpToDate
  initialization:
    bootstrapDataSecretCreated: true
    infrastructureProvisioned: true
  phase: Running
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
  - lastTransitionTime: '2026-11-23T14:24:01Z'
    message: ''
    reason: Applied
    status: 'True'
    type: ResourcesApplied
  - lastTransitionTime: '2026-11-23T14:15:15Z'
    message: ''
    reason: NotPaused
    status: 'False'
    type: Paused
---
apiVersion: addons.cluster.x-k8s.io/v1beta2
kind: ClusterResourceSetBinding
metadata:
  name: demo
  namespace: default
  uid: f7c2abc8-d158-4d15-aa6c-16c00526e599
  labels:
    cluster.x-k8s.io/cluster-name: demo
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    kind: Cluster
    name: demo
    uid: e8e2a660-c87d-44fb-bdb5-536b82277ae5
  - apiVersion: addons.cluster.x-k8s.io/v1beta2
    kind: ClusterResourceSet
    name: default-network
    uid: 0037a132-3c35-4714-8d0f-dfe1ffd3a407
  creationTimestamp: '2026-11-23T14:24:00Z'
spec:
  clusterName: demo
  bindings:
  - clusterResourceSetName: default-network
    resources:
    - applied: true
      hash: sha256:efa0fb4825901dd4ec68143c1dcb03c981618f42298b88018ea779a78e5fa702
      kind: ConfigMap
      lastAppliedTime: '2026-11-23T14:24:00Z'
      name: default-network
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
  - lastTransitionTime: '2026-11-23T14:23:46Z'
    message: ''
    reason: NotDeleting
    status: 'False'
    type: Deleting
  - lastTransitionTime: '2026-11-23T14:23:46Z'
    message: ''
    reason: NotPaused
    status: 'False'
    type: Paused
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
  - lastTransitionTime: '2026-11-23T14:23:48Z'
    message: ''
    reason: NotDeleting
    status: 'False'
    type: Deleting
  - lastTransitionTime: '2026-11-23T14:23:48Z'
    message: ''
    reason: NotPaused
    status: 'False'
    type: Paused
  initialization:
    provisioned: true
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DockerMachine
metadata:
  name: demo-workers-8cnm2-5dwxb
  namespace: default
  uid: 01b3ad07-494b-4c60-b5cb-59c9bb3857f8
  labels:
    cluster.x-k8s.io/cluster-name: demo
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    blockOwnerDeletion: true
    controller: true
    kind: Machine
    name: demo-workers-8cnm2-5dwxb
    uid: 94dc3c4f-212d-4f92-b60d-1927443d7700
  creationTimestamp: '2026-11-23T14:23:47Z'
status:
  conditions:
  - lastTransitionTime: '2026-11-23T14:24:12Z'
    message: ''
    reason: Ready
    status: 'True'
    type: Ready
  - lastTransitionTime: '2026-11-23T14:23:50Z'
    message: ''
    reason: Provisioned
    status: 'True'
    type: ContainerProvisioned
  - lastTransitionTime: '2026-11-23T14:24:12Z'
    message: ''
    reason: Completed
    status: 'True'
    type: BootstrapCompleted
  - lastTransitionTime: '2026-11-23T14:23:47Z'
    message: ''
    reason: NotDeleting
    status: 'False'
    type: Deleting
  - lastTransitionTime: '2026-11-23T14:23:47Z'
    message: ''
    reason: NotPaused
    status: 'False'
    type: Paused
  initialization:
    provisioned: true
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DockerMachine
metadata:
  name: demo-workers-8cnm2-zgnl4
  namespace: default
  uid: 188de344-4099-43dd-acf3-898387954346
  labels:
    cluster.x-k8s.io/cluster-name: demo
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    blockOwnerDeletion: true
    controller: true
    kind: Machine
    name: demo-workers-8cnm2-zgnl4
    uid: 194da2fc-4605-41fe-a373-952f3b53518f
  creationTimestamp: '2026-11-23T14:23:47Z'
status:
  conditions:
  - lastTransitionTime: '2026-11-23T14:24:13Z'
    message: ''
    reason: Ready
    status: 'True'
    type: Ready
  - lastTransitionTime: '2026-11-23T14:23:50Z'
    message: ''
    reason: Provisioned
    status: 'True'
    type: ContainerProvisioned
  - lastTransitionTime: '2026-11-23T14:24:13Z'
    message: ''
    reason: Completed
    status: 'True'
    type: BootstrapCompleted
  - lastTransitionTime: '2026-11-23T14:23:47Z'
    message: ''
    reason: NotDeleting
    status: 'False'
    type: Deleting
  - lastTransitionTime: '2026-11-23T14:23:47Z'
    message: ''
    reason: NotPaused
    status: 'False'
    type: Paused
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
  - lastTransitionTime: '2026-11-23T14:23:46Z'
    message: ''
    reason: NotRollingOut
    status: 'False'
    type: RollingOut
  - lastTransitionTime: '2026-11-23T14:23:48Z'
    message: ''
    reason: NotScalingUp
    status: 'False'
    type: ScalingUp
  - lastTransitionTime: '2026-11-23T14:23:46Z'
    message: ''
    reason: NotScalingDown
    status: 'False'
    type: ScalingDown
  - lastTransitionTime: '2026-11-23T14:23:46Z'
    message: ''
    reason: NotRemediating
    status: 'False'
    type: Remediating
  - lastTransitionTime: '2026-11-23T14:23:46Z'
    message: ''
    reason: NotDeleting
    status: 'False'
    type: Deleting
  - lastTransitionTime: '2026-11-23T14:23:46Z'
    message: ''
    reason: NotPaused
    status: 'False'
    type: Paused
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
  - lastTransitionTime: '2026-11-23T14:23:48Z'
    message: ''
    reason: NotPaused
    status: 'False'
    type: Paused
  initialization:
    dataSecretCreated: true
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: KubeadmConfig
metadata:
  name: demo-workers-8cnm2-5dwxb
  namespace: default
  uid: 882d43ed-ad5e-4a8c-93a8-f1d09c5beadb
  labels:
    cluster.x-k8s.io/cluster-name: demo
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    blockOwnerDeletion: true
    controller: true
    kind: Machine
    name: demo-workers-8cnm2-5dwxb
    uid: 94dc3c4f-212d-4f92-b60d-1927443d7700
  creationTimestamp: '2026-11-23T14:23:47Z'
status:
  conditions:
  - lastTransitionTime: '2026-11-23T14:24:07Z'
    message: ''
    reason: Ready
    status: 'True'
    type: Ready
  - lastTransitionTime: '2026-11-23T14:24:00Z'
    message: ''
    reason: Available
    status: 'True'
    type: CertificatesAvailable
  - lastTransitionTime: '2026-11-23T14:24:07Z'
    message: ''
    reason: Available
    status: 'True'
    type: DataSecretAvailable
  - lastTransitionTime: '2026-11-23T14:23:47Z'
    message: ''
    reason: NotPaused
    status: 'False'
    type: Paused
  initialization:
    dataSecretCreated: true
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: KubeadmConfig
metadata:
  name: demo-workers-8cnm2-zgnl4
  namespace: default
  uid: 48625f90-7aad-4a45-b4c8-d9ee2f737d48
  labels:
    cluster.x-k8s.io/cluster-name: demo
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    blockOwnerDeletion: true
    controller: true
    kind: Machine
    name: demo-workers-8cnm2-zgnl4
    uid: 194da2fc-4605-41fe-a373-952f3b53518f
  creationTimestamp: '2026-11-23T14:23:47Z'
status:
  conditions:
  - lastTransitionTime: '2026-11-23T14:24:07Z'
    message: ''
    reason: Ready
    status: 'True'
    type: Ready
  - lastTransitionTime: '2026-11-23T14:24:00Z'
    message: ''
    reason: Available
    status: 'True'
    type: CertificatesAvailable
  - lastTransitionTime: '2026-11-23T14:24:07Z'
    message: ''
    reason: Available
    status: 'True'
    type: DataSecretAvailable
  - lastTransitionTime: '2026-11-23T14:23:47Z'
    message: ''
    reason: NotPaused
    status: 'False'
    type: Paused
  initialization:
    dataSecretCreated: true
