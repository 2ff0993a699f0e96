# Read at 2026-11-23T14:29:25Z
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata:
  name: demo
  namespace: default
  uid: ebed5d3a-99cc-464d-841d-204c8adee474
  labels:
    cni: default
  creationTimestamp: '2026-11-23T14:29:07Z'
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
    host: 192.168.141.93
    port: 6443
status:
  conditions:
  - lastTransitionTime: '2026-11-23T14:29:07Z'
    message: 'WorkersAvailable: MachineDeployment demo-workers: Available: 0 available replicas, at least 2 required (spec.replicas is 2)'
    reason: NotAvailable
    status: 'False'
    type: Available
  - lastTransitionTime: '2026-11-23T14:29:09Z'
    message: ''
    reason: Ready
    status: 'True'
    type: InfrastructureReady
  - lastTransitionTime: '2026-11-23T14:29:21Z'
    message: ''
    reason: Initialized
    status: 'True'
    type: ControlPlaneInitialized
  - lastTransitionTime: '2026-11-23T14:29:24Z'
    message: ''
    reason: Available
    status: 'True'
    type: ControlPlaneAvailable
  - lastTransitionTime: '2026-11-23T14:29:07Z'
    message: 'MachineDeployment demo-workers: Available: 0 available replicas, at least 2 required (spec.replicas is 2)'
    reason: NotAvailable
    status: 'False'
    type: WorkersAvailable
  - lastTransitionTime: '2026-11-23T14:29:10Z'
    message: 'Machine demo-control-plane-qnp9h: Ready: NodeHealthy: Node.Ready is False: container runtime network not ready: NetworkReady=false reason:NetworkPluginNotReady message:Network plugin returns error: cni plugin not initialized'
    reason: NotReady
    status: 'False'
    type: ControlPlaneMachinesReady
  - lastTransitionTime: '2026-11-23T14:29:08Z'
    message: "* Machine demo-workers-nwmph-7456l: Ready: * BootstrapConfigReady: DataSecretAvailable: Cluster demo has not signed its public information with the bootstrap token yet\n  * InfrastructureReady: BootstrapCompleted: the bootstrap data of Machine demo-workers-nwmph-7456l is not there yet\n  * NodeHealthy: waiting for a Node with spec.providerID docker:////demo-workers-nwmph-7456l-3sosbt\n* Machine demo-workers-nwmph-8bwvg: Ready: * BootstrapConfigReady: DataSecretAvailable: Cluster demo has not signed its public information with the bootstrap token yet\n  * InfrastructureReady: BootstrapCompleted: the bootstrap data of Machine demo-workers-nwmph-8bwvg is not there yet\n  * NodeHealthy: waiting for a Node with spec.providerID docker:////demo-workers-nwmph-8bwvg-3sosbt"
    reason: NotReady
    status: 'False'
    type: WorkerMachinesReady
  - lastTransitionTime: '2026-11-23T14:29:11Z'
    message: ''
    reason: UpToDate
    status: 'True'
    type: ControlPlaneMachinesUpToDate
  - lastTransitionTime: '2026-11-23T14:29:08Z'
    message: ''
    reason: UpToDate
    status: 'True'
    type: WorkerMachinesUpToDate
  - lastTransitionTime: '2026-11-23T14:29:21Z'
    message: ''
    reason: ProbeSucceeded
    status: 'True'
    type: RemoteConnectionProbe
  initialization:
    controlPlaneInitialized: true
    infrastructureProvisioned: true
  controlPlane:
    availableReplicas: 0
    desiredReplicas: 1
    readyReplicas: 0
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
  phase: Provisioned
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineDeployment
metadata:
  name: demo-workers
  namespace: default
  uid: a731af9e-8f3e-415a-b281-38486eea81bc
  labels:
    cluster.x-k8s.io/cluster-name: demo
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    kind: Cluster
    name: demo
    uid: ebed5d3a-99cc-464d-841d-204c8adee474
  creationTimestamp: '2026-11-23T14:29:07Z'
spec:
  clusterName: demo
  replicas: 2
status:
  conditions:
  - lastTransitionTime: '2026-11-23T14:29:07Z'
    message: 0 available replicas, at least 2 required (spec.replicas is 2)
    reason: NotAvailable
    status: 'False'
    type: Available
  - lastTransitionTime: '2026-11-23T14:29:08Z'
    message: "* Machine demo-workers-nwmph-7456l: Ready: * BootstrapConfigReady: DataSecretAvailable: Cluster demo has not signed its public information with the bootstrap token yet\n  * InfrastructureReady: BootstrapCompleted: the bootstrap data of Machine demo-workers-nwmph-7456l is not there yet\n  * NodeHealthy: waiting for a Node with spec.providerID docker:////demo-workers-nwmph-7456l-3sosbt\n* Machine demo-workers-nwmph-8bwvg: Ready: * BootstrapConfigReady: DataSecretAvailable: Cluster demo has not signed its public information with the bootstrap token yet\n  * InfrastructureReady: BootstrapCompleted: the bootstrap data of Machine demo-workers-nwmph-8bwvg is not there yet\n  * NodeHealthy: waiting for a Node with spec.providerID docker:////demo-workers-nwmph-8bwvg-3sosbt"
    reason: NotReady
    status: 'False'
    type: MachinesReady
  - lastTransitionTime: '2026-11-23T14:29:08Z'
    message: ''
    reason: UpToDate
    status: 'True'
    type: MachinesUpToDate
  replicas: 2
  readyReplicas: 0
  availableReplicas: 0
  upToDateReplicas: 2
  phase: Running
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineSet
metadata:
  name: demo-workers-nwmph
  namespace: default
  uid: a0775b22-d02f-4c0b-93e8-e418d5a1a3e0
  labels:
    cluster.x-k8s.io/cluster-name: demo
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    blockOwnerDeletion: true
    controller: true
    kind: MachineDeployment
    name: demo-workers
    uid: a731af9e-8f3e-415a-b281-38486eea81bc
  creationTimestamp: '2026-11-23T14:29:07Z'
spec:
  clusterName: demo
  replicas: 2
status:
  conditions:
  - lastTransitionTime: '2026-11-23T14:29:08Z'
    message: "* Machine demo-workers-nwmph-7456l: Ready: * BootstrapConfigReady: DataSecretAvailable: Cluster demo has not signed its public information with the bootstrap token yet\n  * InfrastructureReady: BootstrapCompleted: the bootstrap data of Machine demo-workers-nwmph-7456l is not there yet\n  * NodeHealthy: waiting for a Node with spec.providerID docker:////demo-workers-nwmph-7456l-3sosbt\n* Machine demo-workers-nwmph-8bwvg: Ready: * BootstrapConfigReady: DataSecretAvailable: Cluster demo has not signed its public information with the bootstrap token yet\n  * InfrastructureReady: BootstrapCompleted: the bootstrap data of Machine demo-workers-nwmph-8bwvg is not there yet\n  * NodeHealthy: waiting for a Node with spec.providerID docker:////demo-workers-nwmph-8bwvg-3sosbt"
    reason: NotReady
    status: 'False'
    type: MachinesReady
  - lastTransitionTime: '2026-11-23T14:29:08Z'
    message: ''
    reason: UpToDate
    status: 'True'
    type: MachinesUpToDate
  replicas: 2
  readyReplicas: 0
  availableReplicas: 0
  upToDateReplicas: 2
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata:
  name: demo-control-plane-qnp9h
  namespace: default
  uid: ebc03508-ff95-4a84-a56d-93a05fce1597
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
    uid: 2e4ed919-8136-4d10-86b5-e6d9a5e23ec3
  creationTimestamp: '2026-11-23T14:29:09Z'
spec:
  clusterName: demo
  infrastructureRef:
    apiGroup: infrastructure.cluster.x-k8s.io
    kind: DockerMachine
    name: demo-control-plane-qnp9h
  version: v1.37.1
  bootstrap:
    configRef:
      apiGroup: bootstrap.cluster.x-k8s.io
      kind: KubeadmConfig
      name: demo-control-plane-qnp9h
status:
  conditions:
  - lastTransitionTime: '2026-11-23T14:29:11Z'
    message: ''
    reason: Ready
    status: 'True'
    type: BootstrapConfigReady
  - lastTransitionTime: '2026-11-23T14:29:23Z'
    message: ''
    reason: Ready
    status: 'True'
    type: InfrastructureReady
  - lastTransitionTime: '2026-11-23T14:29:21Z'
    message: 'Node.Ready is False: container runtime network not ready: NetworkReady=false reason:NetworkPluginNotReady message:Network plugin returns error: cni plugin not initialized'
    reason: NodeNotReady
    status: 'False'
    type: NodeReady
  - lastTransitionTime: '2026-11-23T14:29:21Z'
    message: 'Node.Ready is False: container runtime network not ready: NetworkReady=false reason:NetworkPluginNotReady message:Network plugin returns error: cni plugin not initialized'
    reason: NodeNotHealthy
    status: 'False'
    type: NodeHealthy
  - lastTransitionTime: '2026-11-23T14:29:09Z'
    message: 'NodeHealthy: Node.Ready is False: container runtime network not ready: NetworkReady=false reason:NetworkPluginNotReady message:Network plugin returns error: cni plugin not initialized'
    reason: NotReady
    status: 'False'
    type: Ready
  - lastTransitionTime: '2026-11-23T14:29:09Z'
    message: ''
    reason: NotReady
    status: 'False'
    type: Available
  - lastTransitionTime: '2026-11-23T14:29:11Z'
    message: ''
    reason: UpToDate
    status: 'True'
    type: UpToDate
  - lastTransitionTime: '2026-11-23T14:29:24Z'
    message: ''
    reason: Running
    status: 'True'
    type: APIServerPodHealthy
  - lastTransitionTime: '2026-11-23T14:29:24Z'
    message: ''
    reason: Running
    status: 'True'
    type: ControllerManagerPodHealthy
  - lastTransitionTime: '2026-11-23T14:29:24Z'
    message: ''
    reason: Running
    status: 'True'
    type: SchedulerPodHealthy
  - lastTransitionTime: '2026-11-23T14:29:23Z'
    message: ''
    reason: Running
    status: 'True'
    type: EtcdPodHealthy
  initialization:
    bootstrapDataSecretCreated: true
    infrastructureProvisioned: true
  phase: Running
  nodeRef:
    name: demo-control-plane-qnp9h-3sosbt
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata:
  name: demo-workers-nwmph-7456l
  namespace: default
  uid: b06302f9-6a90-43ae-a39f-3b49c0db9a20
  labels:
    cluster.x-k8s.io/cluster-name: demo
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    blockOwnerDeletion: true
    controller: true
    kind: MachineSet
    name: demo-workers-nwmph
    uid: a0775b22-d02f-4c0b-93e8-e418d5a1a3e0
  creationTimestamp: '2026-11-23T14:29:07Z'
spec:
  clusterName: demo
  infrastructureRef:
    apiGroup: infrastructure.cluster.x-k8s.io
    kind: DockerMachine
    name: demo-workers-nwmph-7456l
  version: v1.37.1
  bootstrap:
    configRef:
      apiGroup: bootstrap.cluster.x-k8s.io
      kind: KubeadmConfig
      name: demo-workers-nwmph-7456l
status:
  conditions:
  - lastTransitionTime: '2026-11-23T14:29:07Z'
    message: 'DataSecretAvailable: Cluster demo has not signed its public information with the bootstrap token yet'
    reason: NotReady
    status: 'False'
    type: BootstrapConfigReady
  - lastTransitionTime: '2026-11-23T14:29:07Z'
    message: 'BootstrapCompleted: the bootstrap data of Machine demo-workers-nwmph-7456l is not there yet'
    reason: NotReady
    status: 'False'
    type: InfrastructureReady
  - lastTransitionTime: '2026-11-23T14:29:07Z'
    message: waiting for a Node with spec.providerID docker:////demo-workers-nwmph-7456l-3sosbt
    reason: NodeDoesNotExist
    status: Unknown
    type: NodeReady
  - lastTransitionTime: '2026-11-23T14:29:07Z'
    message: waiting for a Node with spec.providerID docker:////demo-workers-nwmph-7456l-3sosbt
    reason: NodeDoesNotExist
    status: Unknown
    type: NodeHealthy
  - lastTransitionTime: '2026-11-23T14:29:07Z'
    message: '* BootstrapConfigReady: DataSecretAvailable: Cluster demo has not signed its public information with the bootstrap token yet

      * InfrastructureReady: BootstrapCompleted: the bootstrap data of Machine demo-workers-nwmph-7456l is not there yet

      * NodeHealthy: waiting for a Node with spec.providerID docker:////demo-workers-nwmph-7456l-3sosbt'
    reason: NotReady
    status: 'False'
    type: Ready
  - lastTransitionTime: '2026-11-23T14:29:07Z'
    message: ''
    reason: NotReady
    status: 'False'
    type: Available
  - lastTransitionTime: '2026-11-23T14:29:08Z'
    message: ''
    reason: UpToDate
    status: 'True'
    type: UpToDate
  phase: Pending
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata:
  name: demo-workers-nwmph-8bwvg
  namespace: default
  uid: 56aeb2ec-370a-457e-a055-7ddcef1ca0f7
  labels:
    cluster.x-k8s.io/cluster-name: demo
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    blockOwnerDeletion: true
    controller: true
    kind: MachineSet
    name: demo-workers-nwmph
    uid: a0775b22-d02f-4c0b-93e8-e418d5a1a3e0
  creationTimestamp: '2026-11-23T14:29:07Z'
spec:
  clusterName: demo
  infrastructureRef:
    apiGroup: infrastructure.cluster.x-k8s.io
    kind: DockerMachine
    name: demo-workers-nwmph-8bwvg
  version: v1.37.1
  bootstrap:
    configRef:
      apiGroup: bootstrap.cluster.x-k8s.io
      kind: KubeadmConfig
      name: demo-workers-nwmph-8bwvg
status:
  conditions:
  - lastTransitionTime: '2026-11-23T14:29:08Z'
    message: 'DataSecretAvailable: Cluster demo has not signed its public information with the bootstrap token yet'
    reason: NotReady
    status: 'False'
    type: BootstrapConfigReady
  - lastTransitionTime: '2026-11-23T14:29:08Z'
    message: 'BootstrapCompleted: the bootstrap data of Machine demo-workers-nwmph-8bwvg is not there yet'
    reason: NotReady
    status: 'False'
    type: InfrastructureReady
  - lastTransitionTime: '2026-11-23T14:29:08Z'
    message: waiting for a Node with spec.providerID docker:////demo-workers-nwmph-8bwvg-3sosbt
    reason: NodeDoesNotExist
    status: Unknown
    type: NodeReady
  - lastTransitionTime: '2026-11-23T14:29:08Z'
    message: waiting for a Node with spec.providerID docker:////demo-workers-nwmph-8bwvg-3sosbt
    reason: NodeDoesNotExist
    status: Unknown
    type: NodeHealthy
  - lastTransitionTime: '2026-11-23T14:29:08Z'
    message: '* BootstrapConfigReady: DataSecretAvailable: Cluster demo has not signed its public information with the bootstrap token yet

      * InfrastructureReady: BootstrapCompleted: the bootstrap data of Machine demo-workers-nwmph-8bwvg is not there yet

      * NodeHealthy: waiting for a Node with spec.providerID docker:////demo-workers-nwmph-8bwvg-3sosbt'
    reason: NotReady
    status: 'False'
    type: Ready
  - lastTransitionTime: '2026-11-23T14:29:08Z'
    message: ''
    reason: NotReady
    status: 'False'
    type: Available
  - lastTransitionTime: '2026-11-23T14:29:08Z'
    message: ''
    reason: UpToDate
    status: 'True'
    type: UpToDate
  phase: Pending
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
  - lastTransitionTime: '2026-11-23T14:29:22Z'
    message: ''
    reason: Applied
    status: 'True'
    type: ResourcesApplied
---
apiVersion: addons.cluster.x-k8s.io/v1beta2
kind: ClusterResourceSetBinding
metadata:
  name: demo
  namespace: default
  uid: 6a9c3e49-0079-4544-a86a-350bb55b9664
  labels:
    cluster.x-k8s.io/cluster-name: demo
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    kind: Cluster
    name: demo
    uid: ebed5d3a-99cc-464d-841d-204c8adee474
  - apiVersion: addons.cluster.x-k8s.io/v1beta2
    kind: ClusterResourceSet
    name: default-network
    uid: 0037a132-3c35-4714-8d0f-dfe1ffd3a407
  creationTimestamp: '2026-11-23T14:29:22Z'
spec:
  clusterName: demo
  bindings:
  - clusterResourceSetName: default-network
    resources:
    - applied: true
      hash: sha256:efa0fb4825901dd4ec68143c1dcb03c981618f42298b88018ea779a78e5fa702
      kind: ConfigMap
      lastAppliedTime: '2026-11-23T14:29:22Z'
      name: default-network
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DockerCluster
metadata:
  name: demo
  namespace: default
  uid: f8978ac5-08b4-4824-8e9d-7cf1742ff076
  labels:
    cluster.x-k8s.io/cluster-name: demo
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    kind: Cluster
    name: demo
    uid: ebed5d3a-99cc-464d-841d-204c8adee474
  creationTimestamp: '2026-11-23T14:29:07Z'
status:
  conditions:
  - lastTransitionTime: '2026-11-23T14:29:09Z'
    message: ''
    reason: Ready
    status: 'True'
    type: Ready
  - lastTransitionTime: '2026-11-23T14:29:09Z'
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
  name: demo-control-plane-qnp9h
  namespace: default
  uid: 891dd2c7-8099-42f7-8cc7-322cf1d6d12f
  labels:
    cluster.x-k8s.io/cluster-name: demo
    cluster.x-k8s.io/control-plane: ''
    cluster.x-k8s.io/control-plane-name: demo-control-plane
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    blockOwnerDeletion: true
    controller: true
    kind: Machine
    name: demo-control-plane-qnp9h
    uid: ebc03508-ff95-4a84-a56d-93a05fce1597
  creationTimestamp: '2026-11-23T14:29:10Z'
status:
  conditions:
  - lastTransitionTime: '2026-11-23T14:29:22Z'
    message: ''
    reason: Ready
    status: 'True'
    type: Ready
  - lastTransitionTime: '2026-11-23T14:29:11Z'
    message: ''
    reason: Provisioned
    status: 'True'
    type: ContainerProvisioned
  - lastTransitionTime: '2026-11-23T14:29:22Z'
    message: ''
    reason: Completed
    status: 'True'
    type: BootstrapCompleted
  initialization:
    provisioned: true
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DockerMachine
metadata:
  name: demo-workers-nwmph-7456l
  namespace: default
  uid: 46093d40-cf40-4414-bf76-84884c1edd67
  labels:
    cluster.x-k8s.io/cluster-name: demo
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    blockOwnerDeletion: true
    controller: true
    kind: Machine
    name: demo-workers-nwmph-7456l
    uid: b06302f9-6a90-43ae-a39f-3b49c0db9a20
  creationTimestamp: '2026-11-23T14:29:08Z'
status:
  conditions:
  - lastTransitionTime: '2026-11-23T14:29:08Z'
    message: 'BootstrapCompleted: the bootstrap data of Machine demo-workers-nwmph-7456l is not there yet'
    reason: NotReady
    status: 'False'
    type: Ready
  - lastTransitionTime: '2026-11-23T14:29:10Z'
    message: ''
    reason: Provisioned
    status: 'True'
    type: ContainerProvisioned
  - lastTransitionTime: '2026-11-23T14:29:08Z'
    message: the bootstrap data of Machine demo-workers-nwmph-7456l is not there yet
    reason: WaitingForBootstrapData
    status: 'False'
    type: BootstrapCompleted
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DockerMachine
metadata:
  name: demo-workers-nwmph-8bwvg
  namespace: default
  uid: eb6325b6-6a81-4941-ba26-c64c7fd6f1a1
  labels:
    cluster.x-k8s.io/cluster-name: demo
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    blockOwnerDeletion: true
    controller: true
    kind: Machine
    name: demo-workers-nwmph-8bwvg
    uid: 56aeb2ec-370a-457e-a055-7ddcef1ca0f7
  creationTimestamp: '2026-11-23T14:29:08Z'
status:
  conditions:
  - lastTransitionTime: '2026-11-23T14:29:08Z'
    message: 'BootstrapCompleted: the bootstrap data of Machine demo-workers-nwmph-8bwvg is not there yet'
    reason: NotReady
    status: 'False'
    type: Ready
  - lastTransitionTime: '2026-11-23T14:29:10Z'
    message: ''
    reason: Provisioned
    status: 'True'
    type: ContainerProvisioned
  - lastTransitionTime: '2026-11-23T14:29:08Z'
    message: the bootstrap data of Machine demo-workers-nwmph-8bwvg is not there yet
    reason: WaitingForBootstrapData
    status: 'False'
    type: BootstrapCompleted
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: KubeadmControlPlane
metadata:
  name: demo-control-plane
  namespace: default
  uid: 2e4ed919-8136-4d10-86b5-e6d9a5e23ec3
  labels:
    cluster.x-k8s.io/cluster-name: demo
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    kind: Cluster
    name: demo
    uid: ebed5d3a-99cc-464d-841d-204c8adee474
  creationTimestamp: '2026-11-23T14:29:07Z'
spec:
  replicas: 1
  version: v1.37.1
status:
  conditions:
  - lastTransitionTime: '2026-11-23T14:29:24Z'
    message: ''
    reason: Available
    status: 'True'
    type: Available
  - lastTransitionTime: '2026-11-23T14:29:21Z'
    message: ''
    reason: Initialized
    status: 'True'
    type: Initialized
  - lastTransitionTime: '2026-11-23T14:29:08Z'
    message: ''
    reason: Available
    status: 'True'
    type: CertificatesAvailable
  - lastTransitionTime: '2026-11-23T14:29:23Z'
    message: ""
    reason: Healthy
    status: 'True'
    type: EtcdClusterHealthy
  - lastTransitionTime: '2026-11-23T14:29:24Z'
    message: ''
    reason: Healthy
    status: 'True'
    type: ControlPlaneComponentsHealthy
  - lastTransitionTime: '2026-11-23T14:29:10Z'
    message: 'Machine demo-control-plane-qnp9h: Ready: NodeHealthy: Node.Ready is False: container runtime network not ready: NetworkReady=false reason:NetworkPluginNotReady message:Network plugin returns error: cni plugin not initialized'
    reason: NotReady
    status: 'False'
    type: MachinesReady
  - lastTransitionTime: '2026-11-23T14:29:07Z'
    message: ''
    reason: UpToDate
    status: 'True'
    type: MachinesUpToDate
  replicas: 1
  readyReplicas: 0
  availableReplicas: 0
  upToDateReplicas: 1
  initialization:
    controlPlaneInitialized: true
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: KubeadmConfig
metadata:
  name: demo-control-plane-qnp9h
  namespace: default
  uid: 90d30665-c638-426e-830a-5da27d47aad0
  labels:
    cluster.x-k8s.io/cluster-name: demo
    cluster.x-k8s.io/control-plane: ''
    cluster.x-k8s.io/control-plane-name: demo-control-plane
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    blockOwnerDeletion: true
    controller: true
    kind: Machine
    name: demo-control-plane-qnp9h
    uid: ebc03508-ff95-4a84-a56d-93a05fce1597
  creationTimestamp: '2026-11-23T14:29:10Z'
status:
  conditions:
  - lastTransitionTime: '2026-11-23T14:29:10Z'
    message: ''
    reason: Ready
    status: 'True'
    type: Ready
  - lastTransitionTime: '2026-11-23T14:29:10Z'
    message: ''
    reason: Available
    status: 'True'
    type: CertificatesAvailable
  - lastTransitionTime: '2026-11-23T14:29:10Z'
    message: ''
    reason: Available
    status: 'True'
    type: DataSecretAvailable
  initialization:
    dataSecretCreated: true
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: KubeadmConfig
metadata:
  name: demo-workers-nwmph-7456l
  namespace: default
  uid: b7be1297-736b-4207-8a13-83d5b9a0cb5a
  labels:
    cluster.x-k8s.io/cluster-name: demo
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    blockOwnerDeletion: true
    controller: true
    kind: Machine
    name: demo-workers-nwmph-7456l
    uid: b06302f9-6a90-43ae-a39f-3b49c0db9a20
  creationTimestamp: '2026-11-23T14:29:08Z'
status:
  conditions:
  - lastTransitionTime: '2026-11-23T14:29:08Z'
    message: 'DataSecretAvailable: Cluster demo has not signed its public information with the bootstrap token yet'
    reason: NotReady
    status: 'False'
    type: Ready
  - lastTransitionTime: '2026-11-23T14:29:22Z'
    message: ''
    reason: Available
    status: 'True'
    type: CertificatesAvailable
  - lastTransitionTime: '2026-11-23T14:29:08Z'
    message: Cluster demo has not signed its public information with the bootstrap token yet
    reason: NotAvailable
    status: 'False'
    type: DataSecretAvailable
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: KubeadmConfig
metadata:
  name: demo-workers-nwmph-8bwvg
  namespace: default
  uid: d5515007-c7a1-4df3-8928-592cc5551a28
  labels:
    cluster.x-k8s.io/cluster-name: demo
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    blockOwnerDeletion: true
    controller: true
    kind: Machine
    name: demo-workers-nwmph-8bwvg
    uid: 56aeb2ec-370a-457e-a055-7ddcef1ca0f7
  creationTimestamp: '2026-11-23T14:29:08Z'
status:
  conditions:
  - lastTransitionTime: '2026-11-23T14:29:08Z'
    message: 'DataSecretAvailable: Cluster demo has not signed its public information with the bootstrap token yet'
    reason: NotReady
    status: 'False'
    type: Ready
  - lastTransitionTime: '2026-11-23T14:29:22Z'
    message: ''
    reason: Available
    status: 'True'
    type: CertificatesAvailable
  - lastTransitionTime: '2026-11-23T14:29:08Z'
    message: Cluster demo has not signed its public information with the bootstrap token yet
    reason: NotAvailable
    status: 'False'
    type: DataSecretAvailable
