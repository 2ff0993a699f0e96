# SPDX-License-Identifier: Apache-2.0
# A pool of containers for the cluster demo. Its version must have the minor version of the control plane.
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachinePool
metadata:
  name: demo-pool
  namespace: default
spec:
  clusterName: demo
  replicas: 1
  template:
    spec:
      clusterName: demo
      version: v1.36.8
      bootstrap:
        configRef: {apiGroup: bootstrap.cluster.x-k8s.io, kind: KubeadmConfig, name: demo-pool}
      infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: DockerMachinePool, name: demo-pool}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DockerMachinePool
metadata:
  name: demo-pool
  namespace: default
spec:
  template: {} # customImage, preLoadImages, extraMounts
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: KubeadmConfig
metadata:
  name: demo-pool
  namespace: default
spec:
  joinConfiguration:
    nodeRegistration:
      kubeletExtraArgs:
      - {name: node-labels, value: pool=demo-pool}
      # Nodes see the disk of the host. Its usage must not evict Pods or remove images.
      - {name: eviction-hard, value: "nodefs.available<0%,nodefs.inodesFree<0%,imagefs.available<0%"}
      - {name: image-gc-high-threshold, value: "100"}
