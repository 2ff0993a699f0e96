# Read at 2026-11-23T14:29:09Z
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
status:
  conditions:
  - lastTransitionTime: '2026-11-23T14:29:07Z'
    message: '* RemoteConnectionProbe: Remote connection not established yet

      * InfrastructureReady: LoadBalancerAvailable: NotAvailable

      * ControlPlaneAvailable: the control plane is not initialized yet

      * WorkersAvailable: MachineDeployment demo-workers: Available: 0 available replicas, at least 2 required (spec.replicas is 2)'
    reason: NotAvailable
    status: 'False'
    type: Available
  - lastTransitionTime: '2026-11-23T14:29:07Z'
    message: 'LoadBalancerAvailable: NotAvailable'
    reason: NotReady
    status: 'False'
    type: InfrastructureReady
  - lastTransitionTime: '2026-11-23T14:29:07Z'
    message: Control plane not yet initialized
    reason: NotInitialized
    status: 'False'
    type: ControlPlaneInitialized
  - lastTransitionTime: '2026-11-23T14:29:07Z'
    message: the control plane is not initialized yet
    reason: NotAvailable
    status: 'False'
    type: ControlPlaneAvailable
  - lastTransitionTime: '2026-11-23T14:29:07Z'
    message: 'MachineDeployment demo-workers: Available: 0 available replicas, at least 2 required (spec.replicas is 2)'
    reason: NotAvailable
    status: 'False'
    type: WorkersAvailable
  - lastTransitionTime: '2026-11-23T14:29:07Z'
    message: ''
    reason: NoReplicas
    status: 'True'
    type: ControlPlaneMachinesReady
  - lastTransitionTime: '2026-11-23T14:29:08Z'
    message: "* Machine demo-workers-nwmph-7456l: Ready: * BootstrapConfigReady: * DataSecretAvailable: the infrastructure of Cluster demo is not provisioned yet\n    * CertificatesAvailable: not looked at yet: the infrastructure of Cluster demo is not provisioned yet\n  * InfrastructureReady: DockerMachine default/demo-workers-nwmph-7456l is not provisioned yet\n  * NodeHealthy: waiting for DockerMachine default/demo-workers-nwmph-7456l to report spec.providerID\n* Machine demo-workers-nwmph-8bwvg: Ready: * BootstrapConfigReady: * DataSecretAvailable: the infrastructure of Cluster demo is not provisioned yet\n    * CertificatesAvailable: not looked at yet: the infrastructure of Cluster demo is not provisioned yet\n  * InfrastructureReady: DockerMachine default/demo-workers-nwmph-8bwvg is not provisioned yet\n  * NodeHealthy: waiting for DockerMachine default/demo-workers-nwmph-8bwvg to report spec.providerID"
    reason: NotReady
    status: 'False'
    type: WorkerMachinesReady
  - lastTransitionTime: '2026-11-23T14:29:07Z'
    message: ''
    reason: NoReplicas
    status: 'True'
    type: ControlPlaneMachinesUpToDate
  - lastTransitionTime: '2026-11-23T14:29:07Z'
    message: 'Machines demo-workers-nwmph-7456l, demo-workers-nwmph-8bwvg: UpToDate: not reported yet'
    reason: UpToDateUnknown
    status: Unknown
    type: WorkerMachinesUpToDate
  - lastTransitionTime: '2026-11-23T14:29:07Z'
    message: Remote connection not established yet
    reason: ProbeFailed
    status: 'False'
    type: RemoteConnectionProbe
  - lastTransitionTime: '2026-11-23T14:29:07Z'
    message: 'KubeadmControlPlane demo-control-plane: Scaling up from 0 to 1 replica'
    reason: ScalingUp
    status: 'True'
    type: ScalingUp
  controlPlane:
    availableReplicas: 0
    desiredReplicas: 1
    readyReplicas: 0
    replicas: 0
    upToDateReplicas: 0
  workers:
    availableReplicas: 0
    desiredReplicas: 2
    readyReplicas: 0
    replicas: 2
    upToDateReplicas: 0
    versions:
    - replicas: 2
      version: v1.37.1
  phase: Provisioning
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
    message: "* Machine demo-workers-nwmph-7456l: Ready: * BootstrapConfigReady: * DataSecretAvailable: the infrastructure of Cluster demo is not provisioned yet\n    * CertificatesAvailable: not looked at yet: the infrastructure of Cluster demo is not provisioned yet\n  * InfrastructureReady: * ContainerProvisioned: the infrastructure of Cluster demo is not provisioned yet\n    * BootstrapCompleted: WaitingForContainer\n  * NodeHealthy: waiting for DockerMachine default/demo-workers-nwmph-7456l to report spec.providerID\n* Machine demo-workers-nwmph-8bwvg: Ready: * BootstrapConfigReady: * DataSecretAvailable: the infrastructure of Cluster demo is not provisioned yet\n    * CertificatesAvailable: not looked at yet: the infrastructure of Cluster demo is not provisioned yet\n  * InfrastructureReady: * ContainerProvisioned: the infrastructure of Cluster demo is not provisioned yet\n    * BootstrapCompleted: WaitingForContainer\n  * NodeHealthy: waiting for DockerMachine default/demo-workers-nwmph-8bwvg\
      \ to report spec.providerID"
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
    message: "* Machine demo-workers-nwmph-7456l: Ready: * BootstrapConfigReady: * DataSecretAvailable: the infrastructure of Cluster demo is not provisioned yet\n    * CertificatesAvailable: not looked at yet: the infrastructure of Cluster demo is not provisioned yet\n  * InfrastructureReady: * ContainerProvisioned: the infrastructure of Cluster demo is not provisioned yet\n    * BootstrapCompleted: WaitingForContainer\n  * NodeHealthy: waiting for DockerMachine default/demo-workers-nwmph-7456l to report spec.providerID\n* Machine demo-workers-nwmph-8bwvg: Ready: * BootstrapConfigReady: * DataSecretAvailable: the infrastructure of Cluster demo is not provisioned yet\n    * CertificatesAvailable: not looked at yet: the infrastructure of Cluster demo is not provisioned yet\n  * InfrastructureReady: * ContainerProvisioned: the infrastructure of Cluster demo is not provisioned yet\n    * BootstrapCompleted: WaitingForContainer\n  * NodeHealthy: waiting for DockerMachine default/demo-workers-nwmph-8bwvg\
      \ to report spec.providerID"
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
    message: '* DataSecretAvailable: the infrastructure of Cluster demo is not provisioned yet

      * CertificatesAvailable: not looked at yet: the infrastructure of Cluster demo is not provisioned yet'
    reason: NotReady
    status: 'False'
    type: BootstrapConfigReady
  - lastTransitionTime: '2026-11-23T14:29:07Z'
    message: '* ContainerProvisioned: the infrastructure of Cluster demo is not provisioned yet

      * BootstrapCompleted: WaitingForContainer'
    reason: NotReady
    status: 'False'
    type: InfrastructureReady
  - lastTransitionTime: '2026-11-23T14:29:07Z'
    message: waiting for DockerMachine default/demo-workers-nwmph-7456l to report spec.providerID
    reason: InspectionFailed
    status: Unknown
    type: NodeReady
  - lastTransitionTime: '2026-11-23T14:29:07Z'
    message: waiting for DockerMachine default/demo-workers-nwmph-7456l to report spec.providerID
    reason: InspectionFailed
    status: Unknown
    type: NodeHealthy
  - lastTransitionTime: '2026-11-23T14:29:07Z'
    message: "* BootstrapConfigReady: * DataSecretAvailable: the infrastructure of Cluster demo is not provisioned yet\n  * CertificatesAvailable: not looked at yet: the infrastructure of Cluster demo is not provisioned yet\n* InfrastructureReady: * ContainerProvisioned: the infrastructure of Cluster demo is not provisioned yet\n  * BootstrapCompleted: WaitingForContainer\n* NodeHealthy: waiting for DockerMachine default/demo-workers-nwmph-7456l to report spec.providerID"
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
    message: '* DataSecretAvailable: the infrastructure of Cluster demo is not provisioned yet

      * CertificatesAvailable: not looked at yet: the infrastructure of Cluster demo is not provisioned yet'
    reason: NotReady
    status: 'False'
    type: BootstrapConfigReady
  - lastTransitionTime: '2026-11-23T14:29:08Z'
    message: '* ContainerProvisioned: the infrastructure of Cluster demo is not provisioned yet

      * BootstrapCompleted: WaitingForContainer'
    reason: NotReady
    status: 'False'
    type: InfrastructureReady
  - lastTransitionTime: '2026-11-23T14:29:08Z'
    message: waiting for DockerMachine default/demo-workers-nwmph-8bwvg to report spec.providerID
    reason: InspectionFailed
    status: Unknown
    type: NodeReady
  - lastTransitionTime: '2026-11-23T14:29:08Z'
    message: waiting for DockerMachine default/demo-workers-nwmph-8bwvg to report spec.providerID
    reason: InspectionFailed
    status: Unknown
    type: NodeHealthy
  - lastTransitionTime: '2026-11-23T14:29:08Z'
    message: "* BootstrapConfigReady: * DataSecretAvailable: the infrastructure of Cluster demo is not provisioned yet\n  * CertificatesAvailable: not looked at yet: the infrastructure of Cluster demo is not provisioned yet\n* InfrastructureReady: * ContainerProvisioned: the infrastructure of Cluster demo is not provisioned yet\n  * BootstrapCompleted: WaitingForContainer\n* NodeHealthy: waiting for DockerMachine default/demo-workers-nwmph-8bwvg to report spec.providerID"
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
  - lastTransitionTime: '2026-11-23T14:29:07Z'
    message: not applied yet to Clusters [demo]; the events of a Cluster say what stands in the way
    reason: NotApplied
    status: 'False'
    type: ResourcesApplied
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
  - lastTransitionTime: '2026-11-23T14:29:07Z'
    message: 'LoadBalancerAvailable: NotAvailable'
    reason: NotReady
    status: 'False'
    type: Ready
  - lastTransitionTime: '2026-11-23T14:29:07Z'
    message: ''
    reason: NotAvailable
    status: 'False'
    type: LoadBalancerAvailable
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
    message: '* ContainerProvisioned: the infrastructure of Cluster demo is not provisioned yet

      * BootstrapCompleted: WaitingForContainer'
    reason: NotReady
    status: 'False'
    type: Ready
  - lastTransitionTime: '2026-11-23T14:29:08Z'
    message: the infrastructure of Cluster demo is not provisioned yet
    reason: WaitingForClusterInfrastructureReady
    status: 'False'
    type: ContainerProvisioned
  - lastTransitionTime: '2026-11-23T14:29:08Z'
    message: ''
    reason: WaitingForContainer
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
    message: '* ContainerProvisioned: the infrastructure of Cluster demo is not provisioned yet

      * BootstrapCompleted: WaitingForContainer'
    reason: NotReady
    status: 'False'
    type: Ready
  - lastTransitionTime: '2026-11-23T14:29:08Z'
    message: the infrastructure of Cluster demo is not provisioned yet
    reason: WaitingForClusterInfrastructureReady
    status: 'False'
    type: ContainerProvisioned
  - lastTransitionTime: '2026-11-23T14:29:08Z'
    message: ''
    reason: WaitingForContainer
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
  - lastTransitionTime: '2026-11-23T14:29:07Z'
    message: the control plane is not initialized yet
    reason: NotAvailable
    status: 'False'
    type: Available
  - lastTransitionTime: '2026-11-23T14:29:07Z'
    message: ''
    reason: NotInitialized
    status: 'False'
    type: Initialized
  - lastTransitionTime: '2026-11-23T14:29:08Z'
    message: ''
    reason: Available
    status: 'True'
    type: CertificatesAvailable
  - lastTransitionTime: '2026-11-23T14:29:07Z'
    message: the control plane is not initialized yet
    reason: HealthUnknown
    status: Unknown
    type: EtcdClusterHealthy
  - lastTransitionTime: '2026-11-23T14:29:07Z'
    message: the control plane is not initialized yet
    reason: HealthUnknown
    status: Unknown
    type: ControlPlaneComponentsHealthy
  - lastTransitionTime: '2026-11-23T14:29:07Z'
    message: ''
    reason: NoReplicas
    status: 'True'
    type: MachinesReady
  - lastTransitionTime: '2026-11-23T14:29:07Z'
    message: ''
    reason: NoReplicas
    status: 'True'
    type: MachinesUpToDate
  - lastTransitionTime: '2026-11-23T14:29:07Z'
    message: 'Scaling up from 0 to 1 replica does not go on: the infrastructure of Cluster demo is not provisioned yet'
    reason: ScalingUp
    status: 'True'
    type: ScalingUp
  replicas: 0
  readyReplicas: 0
  availableReplicas: 0
  upToDateReplicas: 0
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
    message: '* DataSecretAvailable: the infrastructure of Cluster demo is not provisioned yet

      * CertificatesAvailable: not looked at yet: the infrastructure of Cluster demo is not provisioned yet'
    reason: NotReady
    status: 'False'
    type: Ready
  - lastTransitionTime: '2026-11-23T14:29:08Z'
    message: 'not looked at yet: the infrastructure of Cluster demo is not provisioned yet'
    reason: AvailableUnknown
    status: Unknown
    type: CertificatesAvailable
  - lastTransitionTime: '2026-11-23T14:29:08Z'
    message: the infrastructure of Cluster demo is not provisioned yet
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
    message: '* DataSecretAvailable: the infrastructure of Cluster demo is not provisioned yet

      * CertificatesAvailable: not looked at yet: the infrastructure of Cluster demo is not provisioned yet'
    reason: NotReady
    status: 'False'
    type: Ready
  - lastTransitionTime: '2026-11-23T14:29:08Z'
    message: 'not looked at yet: the infrastructure of Cluster demo is not provisioned yet'
    reason: AvailableUnknown
    status: Unknown
    type: CertificatesAvailable
  - lastTransitionTime: '2026-11-23T14:29:08Z'
    message: the infrastructure of Cluster demo is not provisioned yet
    reason: NotAvailable
    status: 'False'
    type: DataSecretAvailable
