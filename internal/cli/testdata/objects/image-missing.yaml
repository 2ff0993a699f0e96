# Read at 2026-11-23T14:24:30Z
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata:
  name: bad
  namespace: default
  uid: 87132708-b983-4bfc-b649-58c817d8fb01
  labels:
    cni: default
  creationTimestamp: '2026-11-23T14:24:22Z'
spec:
  infrastructureRef:
    apiGroup: infrastructure.cluster.x-k8s.io
    kind: DockerCluster
    name: bad
  controlPlaneRef:
    apiGroup: controlplane.cluster.x-k8s.io
    kind: KubeadmControlPlane
    name: bad-control-plane
  controlPlaneEndpoint:
    host: 192.168.222.223
    port: 6443
status:
  conditions:
  - lastTransitionTime: '2026-11-23T14:24:22Z'
    message: '* RemoteConnectionProbe: Remote connection not established yet

      * ControlPlaneAvailable: the control plane is not initialized yet'
    reason: NotAvailable
    status: 'False'
    type: Available
  - lastTransitionTime: '2026-11-23T14:24:25Z'
    message: ''
    reason: Ready
    status: 'True'
    type: InfrastructureReady
  - lastTransitionTime: '2026-11-23T14:24:22Z'
    message: Control plane not yet initialized
    reason: NotInitialized
    status: 'False'
    type: ControlPlaneInitialized
  - lastTransitionTime: '2026-11-23T14:24:22Z'
    message: the control plane is not initialized yet
    reason: NotAvailable
    status: 'False'
    type: ControlPlaneAvailable
  - lastTransitionTime: '2026-11-23T14:24:23Z'
    message: ''
    reason: Available
    status: 'True'
    type: WorkersAvailable
  - lastTransitionTime: '2026-11-23T14:24:25Z'
    message: "* Machine bad-control-plane-pktdv: Ready: * InfrastructureReady: * ContainerProvisioned: create container of DockerMachine default/bad-control-plane-pktdv: image \"slipway/node:v9.9.9\" is not on the container engine's host: build it with: slipway image build --kubernetes-version v9.9.9\n    * BootstrapCompleted: WaitingForContainer\n  * NodeHealthy: waiting for DockerMachine default/bad-control-plane-pktdv to report spec.providerID"
    reason: NotReady
    status: 'False'
    type: ControlPlaneMachinesReady
  - lastTransitionTime: '2026-11-23T14:24:22Z'
    message: ''
    reason: NoReplicas
    status: 'True'
    type: WorkerMachinesReady
  - lastTransitionTime: '2026-11-23T14:24:27Z'
    message: ''
    reason: UpToDate
    status: 'True'
    type: ControlPlaneMachinesUpToDate
  - lastTransitionTime: '2026-11-23T14:24:22Z'
    message: ''
    reason: NoReplicas
    status: 'True'
    type: WorkerMachinesUpToDate
  - lastTransitionTime: '2026-11-23T14:24:22Z'
    message: Remote connection not established yet
    reason: ProbeFailed
    status: 'False'
    type: RemoteConnectionProbe
  initialization:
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
    desiredReplicas: 0
    readyReplicas: 0
    replicas: 0
    upToDateReplicas: 0
  phase: Provisioned
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineDeployment
metadata:
  name: bad-workers
  namespace: default
  uid: 82c08b0a-c151-41e2-ac7b-54877a3c22d3
  labels:
    cluster.x-k8s.io/cluster-name: bad
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    kind: Cluster
    name: bad
    uid: 87132708-b983-4bfc-b649-58c817d8fb01
  creationTimestamp: '2026-11-23T14:24:22Z'
spec:
  clusterName: bad
  replicas: 0
status:
  conditions:
  - lastTransitionTime: '2026-11-23T14:24:22Z'
    message: ''
    reason: Available
    status: 'True'
    type: Available
  - lastTransitionTime: '2026-11-23T14:24:22Z'
    message: ''
    reason: NoReplicas
    status: 'True'
    type: MachinesReady
  - lastTransitionTime: '2026-11-23T14:24:22Z'
    message: ''
    reason: NoReplicas
    status: 'True'
    type: MachinesUpToDate
  replicas: 0
  readyReplicas: 0
  availableReplicas: 0
  upToDateReplicas: 0
  phase: Running
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineSet
metadata:
  name: bad-workers-ltpdj
  namespace: default
  uid: b8dfb18d-d147-4f00-8c34-077a23932944
  labels:
    cluster.x-k8s.io/cluster-name: bad
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    blockOwnerDeletion: true
    controller: true
    kind: MachineDeployment
    name: bad-workers
    uid: 82c08b0a-c151-41e2-ac7b-54877a3c22d3
  creationTimestamp: '2026-11-23T14:24:23Z'
spec:
  clusterName: bad
  replicas: 0
status:
  conditions:
  - lastTransitionTime: '2026-11-23T14:24:23Z'
    message: ''
    reason: NoReplicas
    status: 'True'
    type: MachinesReady
  - lastTransitionTime: '2026-11-23T14:24:23Z'
    message: ''
    reason: NoReplicas
    status: 'True'
    type: MachinesUpToDate
  replicas: 0
  readyReplicas: 0
  availableReplicas: 0
  upToDateReplicas: 0
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata:
  name: bad-control-plane-pktdv
  namespace: default
  uid: d930f181-6ff6-48da-8fe4-e9d2a50b1241
  labels:
    cluster.x-k8s.io/cluster-name: bad
    cluster.x-k8s.io/control-plane: ''
    cluster.x-k8s.io/control-plane-name: bad-control-plane
  ownerReferences:
  - apiVersion: controlplane.cluster.x-k8s.io/v1beta2
    blockOwnerDeletion: true
    controller: true
    kind: KubeadmControlPlane
    name: bad-control-plane
    uid: 632a6e81-284b-415e-8fce-10cc781cd86b
  creationTimestamp: '2026-11-23T14:24:25Z'
spec:
  clusterName: bad
  infrastructureRef:
    apiGroup: infrastructure.cluster.x-k8s.io
    kind: DockerMachine
    name: bad-control-plane-pktdv
  version: v1.37.1
  bootstrap:
    configRef:
      apiGroup: bootstrap.cluster.x-k8s.io
      kind: KubeadmConfig
      name: bad-control-plane-pktdv
status:
  conditions:
  - lastTransitionTime: '2026-11-23T14:24:27Z'
    message: ''
    reason: Ready
    status: 'True'
    type: BootstrapConfigReady
  - lastTransitionTime: '2026-11-23T14:24:25Z'
    message: '* ContainerProvisioned: create container of DockerMachine default/bad-control-plane-pktdv: image "slipway/node:v9.9.9" is not on the container engine''s host: build it with: slipway image build --kubernetes-version v9.9.9

      * BootstrapCompleted: WaitingForContainer'
    reason: NotReady
    status: 'False'
    type: InfrastructureReady
  - lastTransitionTime: '2026-11-23T14:24:25Z'
    message: waiting for DockerMachine default/bad-control-plane-pktdv to report spec.providerID
    reason: InspectionFailed
    status: Unknown
    type: NodeReady
  - lastTransitionTime: '2026-11-23T14:24:25Z'
    message: waiting for DockerMachine default/bad-control-plane-pktdv to report spec.providerID
    reason: InspectionFailed
    status: Unknown
    type: NodeHealthy
  - lastTransitionTime: '2026-11-23T14:24:25Z'
    message: "* InfrastructureReady: * ContainerProvisioned: create container of DockerMachine default/bad-control-plane-pktdv: image \"slipway/node:v9.9.9\" is not on the container engine's host: build it with: slipway image build --kubernetes-version v9.9.9\n  * BootstrapCompleted: WaitingForContainer\n* NodeHealthy: waiting for DockerMachine default/bad-control-plane-pktdv to report spec.providerID"
    reason: NotReady
    status: 'False'
    type: Ready
  - lastTransitionTime: '2026-11-23T14:24:25Z'
    message: ''
    reason: NotReady
    status: 'False'
    type: Available
  - lastTransitionTime: '2026-11-23T14:24:26Z'
    message: ''
    reason: UpToDate
    status: 'True'
    type: UpToDate
  - lastTransitionTime: '2026-11-23T14:24:26Z'
    message: the control plane is not initialized yet
    reason: InspectionFailed
    status: Unknown
    type: APIServerPodHealthy
  - lastTransitionTime: '2026-11-23T14:24:26Z'
    message: the control plane is not initialized yet
    reason: InspectionFailed
    status: Unknown
    type: ControllerManagerPodHealthy
  - lastTransitionTime: '2026-11-23T14:24:26Z'
    message: the control plane is not initialized yet
    reason: InspectionFailed
    status: Unknown
    type: SchedulerPodHealthy
  - lastTransitionTime: '2026-11-23T14:24:26Z'
    message: the control plane is not initialized yet
    reason: InspectionFailed
    status: Unknown
    type: EtcdPodHealthy
  initialization:
    bootstrapDataSecretCreated: true
  phase: Provisioning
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
    message: not applied yet to Clusters [bad]; the events of a Cluster say what stands in the way
    reason: NotApplied
    status: 'False'
    type: ResourcesApplied
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DockerCluster
metadata:
  name: bad
  namespace: default
  uid: 49974699-bc1e-426d-afc6-209744a8756c
  labels:
    cluster.x-k8s.io/cluster-name: bad
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    kind: Cluster
    name: bad
    uid: 87132708-b983-4bfc-b649-58c817d8fb01
  creationTimestamp: '2026-11-23T14:24:22Z'
status:
  conditions:
  - lastTransitionTime: '2026-11-23T14:24:25Z'
    message: ''
    reason: Ready
    status: 'True'
    type: Ready
  - lastTransitionTime: '2026-11-23T14:24:25Z'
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
  name: bad-control-plane-pktdv
  namespace: default
  uid: eb03dfb2-b1b2-4aee-be5e-689bbd043151
  labels:
    cluster.x-k8s.io/cluster-name: bad
    cluster.x-k8s.io/control-plane: ''
    cluster.x-k8s.io/control-plane-name: bad-control-plane
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    blockOwnerDeletion: true
    controller: true
    kind: Machine
    name: bad-control-plane-pktdv
    uid: d930f181-6ff6-48da-8fe4-e9d2a50b1241
  creationTimestamp: '2026-11-23T14:24:26Z'
spec:
  customImage: slipway/node:v9.9.9
status:
  conditions:
  - lastTransitionTime: '2026-11-23T14:24:26Z'
    message: '* ContainerProvisioned: create container of DockerMachine default/bad-control-plane-pktdv: image "slipway/node:v9.9.9" is not on the container engine''s host: build it with: slipway image build --kubernetes-version v9.9.9

      * BootstrapCompleted: WaitingForContainer'
    reason: NotReady
    status: 'False'
    type: Ready
  - lastTransitionTime: '2026-11-23T14:24:26Z'
    message: 'create container of DockerMachine default/bad-control-plane-pktdv: image "slipway/node:v9.9.9" is not on the container engine''s host: build it with: slipway image build --kubernetes-version v9.9.9'
    reason: ImageNotAvailable
    status: 'False'
    type: ContainerProvisioned
  - lastTransitionTime: '2026-11-23T14:24:26Z'
    message: ''
    reason: WaitingForContainer
    status: 'False'
    type: BootstrapCompleted
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: KubeadmControlPlane
metadata:
  name: bad-control-plane
  namespace: default
  uid: 632a6e81-284b-415e-8fce-10cc781cd86b
  labels:
    cluster.x-k8s.io/cluster-name: bad
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    kind: Cluster
    name: bad
    uid: 87132708-b983-4bfc-b649-58c817d8fb01
  creationTimestamp: '2026-11-23T14:24:22Z'
spec:
  replicas: 1
  version: v1.37.1
status:
  conditions:
  - lastTransitionTime: '2026-11-23T14:24:22Z'
    message: the control plane is not initialized yet
    reason: NotAvailable
    status: 'False'
    type: Available
  - lastTransitionTime: '2026-11-23T14:24:22Z'
    message: ''
    reason: NotInitialized
    status: 'False'
    type: Initialized
  - lastTransitionTime: '2026-11-23T14:24:23Z'
    message: ''
    reason: Available
    status: 'True'
    type: CertificatesAvailable
  - lastTransitionTime: '2026-11-23T14:24:22Z'
    message: the control plane is not initialized yet
    reason: HealthUnknown
    status: Unknown
    type: EtcdClusterHealthy
  - lastTransitionTime: '2026-11-23T14:24:22Z'
    message: the control plane is not initialized yet
    reason: HealthUnknown
    status: Unknown
    type: ControlPlaneComponentsHealthy
  - lastTransitionTime: '2026-11-23T14:24:26Z'
    message: "* Machine bad-control-plane-pktdv: Ready: * InfrastructureReady: * ContainerProvisioned: create container of DockerMachine default/bad-control-plane-pktdv: image \"slipway/node:v9.9.9\" is not on the container engine's host: build it with: slipway image build --kubernetes-version v9.9.9\n    * BootstrapCompleted: WaitingForContainer\n  * NodeHealthy: waiting for DockerMachine default/bad-control-plane-pktdv to report spec.providerID"
    reason: NotReady
    status: 'False'
    type: MachinesReady
  - lastTransitionTime: '2026-11-23T14:24:22Z'
    message: ''
    reason: UpToDate
    status: 'True'
    type: MachinesUpToDate
  replicas: 1
  readyReplicas: 0
  availableReplicas: 0
  upToDateReplicas: 1
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: KubeadmConfig
metadata:
  name: bad-control-plane-pktdv
  namespace: default
  uid: 6cd201ea-6d8b-442d-9c7f-ecfb7155e94b
  labels:
    cluster.x-k8s.io/cluster-name: bad
    cluster.x-k8s.io/control-plane: ''
    cluster.x-k8s.io/control-plane-name: bad-control-plane
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    blockOwnerDeletion: true
    controller: true
    kind: Machine
    name: bad-control-plane-pktdv
    uid: d930f181-6ff6-48da-8fe4-e9d2a50b1241
  creationTimestamp: '2026-11-23T14:24:26Z'
status:
  conditions:
  - lastTransitionTime: '2026-11-23T14:24:26Z'
    message: ''
    reason: Ready
    status: 'True'
    type: Ready
  - lastTransitionTime: '2026-11-23T14:24:26Z'
    message: ''
    reason: Available
    status: 'True'
    type: CertificatesAvailable
  - lastTransitionTime: '2026-11-23T14:24:26Z'
    message: ''
    reason: Available
    status: 'True'
    type: DataSecretAvailable
  initialization:
    dataSecretCreated: true
