---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DockerCluster
metadata:
  annotations:
    cluster.x-k8s.io/cloned-from-groupkind: DockerClusterTemplate.infrastructure.cluster.x-k8s.io
    cluster.x-k8s.io/cloned-from-name: small
    slipway.dev/spec-hash: n9crq
  labels:
    cluster.x-k8s.io/cluster-name: one
    from: template
    topology.cluster.x-k8s.io/owned: ""
  name: one-298n6
  namespace: default
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    blockOwnerDeletion: true
    controller: true
    kind: Cluster
    name: one
    uid: 5e0b6a42-0000-4000-8000-000000000001
spec:
  loadBalancer: {}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DockerMachineTemplate
metadata:
  annotations:
    cluster.x-k8s.io/cloned-from-groupkind: DockerMachineTemplate.infrastructure.cluster.x-k8s.io
    cluster.x-k8s.io/cloned-from-name: small
    slipway.dev/spec-hash: dkll6
  labels:
    cluster.x-k8s.io/cluster-name: one
    topology.cluster.x-k8s.io/owned: ""
  name: one-control-plane-vwk78
  namespace: default
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    kind: Cluster
    name: one
    uid: 5e0b6a42-0000-4000-8000-000000000001
spec:
  template:
    spec:
      customImage: slipway/node:v1.37.3
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: KubeadmControlPlane
metadata:
  annotations:
    cluster.x-k8s.io/cloned-from-groupkind: KubeadmControlPlaneTemplate.controlplane.cluster.x-k8s.io
    cluster.x-k8s.io/cloned-from-name: small
    example.com/note: cluster
    slipway.dev/patch-annotations: '{}'
    slipway.dev/patch-rules: "2"
    slipway.dev/spec-hash: mzbrm
  labels:
    cluster.x-k8s.io/cluster-name: one
    tier: control
    topology.cluster.x-k8s.io/owned: ""
  name: one-wwbfk
  namespace: default
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    blockOwnerDeletion: true
    controller: true
    kind: Cluster
    name: one
    uid: 5e0b6a42-0000-4000-8000-000000000001
spec:
  kubeadmConfigSpec:
    clusterConfiguration:
      apiServer:
        certSANs:
        - localhost
      imageRepository: registry.example.com
  machineTemplate:
    metadata:
      annotations:
        example.com/note: cluster
      labels:
        cluster.x-k8s.io/cluster-name: one
        from: template
        tier: control
        topology.cluster.x-k8s.io/owned: ""
    spec:
      deletion:
        nodeDrainTimeoutSeconds: 60
      infrastructureRef:
        apiGroup: infrastructure.cluster.x-k8s.io
        kind: DockerMachineTemplate
        name: one-control-plane-vwk78
  replicas: 3
  version: v1.37.3
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineHealthCheck
metadata:
  labels:
    cluster.x-k8s.io/cluster-name: one
    topology.cluster.x-k8s.io/owned: ""
  name: one-wwbfk
  namespace: default
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    kind: Cluster
    name: one
    uid: 5e0b6a42-0000-4000-8000-000000000001
spec:
  checks:
    unhealthyNodeConditions:
    - status: Unknown
      timeoutSeconds: 300
      type: Ready
  clusterName: one
  selector:
    matchLabels:
      cluster.x-k8s.io/control-plane: ""
      topology.cluster.x-k8s.io/owned: ""
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: KubeadmConfigTemplate
metadata:
  annotations:
    cluster.x-k8s.io/cloned-from-groupkind: KubeadmConfigTemplate.bootstrap.cluster.x-k8s.io
    cluster.x-k8s.io/cloned-from-name: small
    slipway.dev/spec-hash: x9mcg
  labels:
    cluster.x-k8s.io/cluster-name: one
    topology.cluster.x-k8s.io/deployment-name: a
    topology.cluster.x-k8s.io/owned: ""
  name: one-a-2tvst
  namespace: default
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    kind: Cluster
    name: one
    uid: 5e0b6a42-0000-4000-8000-000000000001
spec:
  template:
    spec:
      joinConfiguration:
        nodeRegistration:
          kubeletExtraArgs:
          - name: v
            value: "2"
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DockerMachineTemplate
metadata:
  annotations:
    cluster.x-k8s.io/cloned-from-groupkind: DockerMachineTemplate.infrastructure.cluster.x-k8s.io
    cluster.x-k8s.io/cloned-from-name: small
    slipway.dev/spec-hash: dkll6
  labels:
    cluster.x-k8s.io/cluster-name: one
    topology.cluster.x-k8s.io/deployment-name: a
    topology.cluster.x-k8s.io/owned: ""
  name: one-a-vc4zv
  namespace: default
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    kind: Cluster
    name: one
    uid: 5e0b6a42-0000-4000-8000-000000000001
spec:
  template:
    spec:
      customImage: slipway/node:v1.37.3
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineDeployment
metadata:
  annotations:
    example.com/note: class
  labels:
    cluster.x-k8s.io/cluster-name: one
    tier: worker
    topology.cluster.x-k8s.io/deployment-name: a
    topology.cluster.x-k8s.io/owned: ""
  name: one-a-fhnb2
  namespace: default
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    kind: Cluster
    name: one
    uid: 5e0b6a42-0000-4000-8000-000000000001
spec:
  clusterName: one
  remediation:
    maxInFlight: 1
  replicas: 2
  selector:
    matchLabels:
      cluster.x-k8s.io/cluster-name: one
      topology.cluster.x-k8s.io/deployment-name: a
      topology.cluster.x-k8s.io/owned: ""
  template:
    metadata:
      annotations:
        example.com/note: class
      labels:
        cluster.x-k8s.io/cluster-name: one
        tier: worker
        topology.cluster.x-k8s.io/deployment-name: a
        topology.cluster.x-k8s.io/owned: ""
    spec:
      bootstrap:
        configRef:
          apiGroup: bootstrap.cluster.x-k8s.io
          kind: KubeadmConfigTemplate
          name: one-a-2tvst
      clusterName: one
      infrastructureRef:
        apiGroup: infrastructure.cluster.x-k8s.io
        kind: DockerMachineTemplate
        name: one-a-vc4zv
      minReadySeconds: 5
      version: v1.37.3
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineHealthCheck
metadata:
  labels:
    cluster.x-k8s.io/cluster-name: one
    topology.cluster.x-k8s.io/owned: ""
  name: one-a-fhnb2
  namespace: default
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    kind: Cluster
    name: one
    uid: 5e0b6a42-0000-4000-8000-000000000001
spec:
  checks:
    unhealthyNodeConditions:
    - status: "False"
      timeoutSeconds: 300
      type: Ready
  clusterName: one
  selector:
    matchLabels:
      topology.cluster.x-k8s.io/deployment-name: a
      topology.cluster.x-k8s.io/owned: ""
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: KubeadmConfigTemplate
metadata:
  annotations:
    cluster.x-k8s.io/cloned-from-groupkind: KubeadmConfigTemplate.bootstrap.cluster.x-k8s.io
    cluster.x-k8s.io/cloned-from-name: small
    slipway.dev/spec-hash: w4zzw
  labels:
    cluster.x-k8s.io/cluster-name: one
    topology.cluster.x-k8s.io/deployment-name: b
    topology.cluster.x-k8s.io/owned: ""
  name: one-b-6nc4x
  namespace: default
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    kind: Cluster
    name: one
    uid: 5e0b6a42-0000-4000-8000-000000000001
spec:
  template:
    spec:
      files:
      - content: static {{ not a template }}
        path: /etc/example
      joinConfiguration:
        nodeRegistration:
          kubeletExtraArgs:
          - name: v
            value: "2"
          - name: max-pods
            value: "110"
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DockerMachineTemplate
metadata:
  annotations:
    cluster.x-k8s.io/cloned-from-groupkind: DockerMachineTemplate.infrastructure.cluster.x-k8s.io
    cluster.x-k8s.io/cloned-from-name: small
    slipway.dev/spec-hash: xx9p8
  labels:
    cluster.x-k8s.io/cluster-name: one
    topology.cluster.x-k8s.io/deployment-name: b
    topology.cluster.x-k8s.io/owned: ""
  name: one-b-wctgj
  namespace: default
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    kind: Cluster
    name: one
    uid: 5e0b6a42-0000-4000-8000-000000000001
spec:
  template:
    spec:
      customImage: example.com/gpu:v1.37.3
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineDeployment
metadata:
  annotations:
    example.com/note: cluster
  labels:
    cluster.x-k8s.io/cluster-name: one
    tier: worker
    topology.cluster.x-k8s.io/deployment-name: b
    topology.cluster.x-k8s.io/owned: ""
  name: one-b-sb8d5
  namespace: default
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    kind: Cluster
    name: one
    uid: 5e0b6a42-0000-4000-8000-000000000001
spec:
  clusterName: one
  remediation:
    maxInFlight: 1
  selector:
    matchLabels:
      cluster.x-k8s.io/cluster-name: one
      topology.cluster.x-k8s.io/deployment-name: b
      topology.cluster.x-k8s.io/owned: ""
  template:
    metadata:
      annotations:
        example.com/note: cluster
      labels:
        cluster.x-k8s.io/cluster-name: one
        tier: worker
        topology.cluster.x-k8s.io/deployment-name: b
        topology.cluster.x-k8s.io/owned: ""
    spec:
      bootstrap:
        configRef:
          apiGroup: bootstrap.cluster.x-k8s.io
          kind: KubeadmConfigTemplate
          name: one-b-6nc4x
      clusterName: one
      infrastructureRef:
        apiGroup: infrastructure.cluster.x-k8s.io
        kind: DockerMachineTemplate
        name: one-b-wctgj
      minReadySeconds: 5
      version: v1.37.3
