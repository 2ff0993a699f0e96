# SPDX-License-Identifier: Apache-2.0
# A pool of workers for the cluster of examples/memory.yaml.
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachinePool
metadata:
  name: memory-pool
  namespace: default
spec:
  clusterName: memory
  replicas: 2
  template:
    spec:
      clusterName: memory
      version: v1.36.8
      bootstrap:
        configRef: {apiGroup: bootstrap.cluster.x-k8s.io, kind: KubeadmConfig, name: memory-pool}
      infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: DevMachinePool, name: memory-pool}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DevMachinePool
metadata:
  name: memory-pool
  namespace: default
spec:
  backend: {inMemory: {}}
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: KubeadmConfig
metadata:
  name: memory-pool
  namespace: default
spec:
  joinConfiguration:
    nodeRegistration:
      kubeletExtraArgs:
      - {name: node-labels, value: pool=memory-pool}
