# SPDX-License-Identifier: Apache-2.0
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DevMachineTemplate
metadata: {name: slow, namespace: default}
spec:
  template:
    spec:
      backend:
        inMemory: {vm: {provisioning: {startupDuration: 1h}}}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DevCluster
metadata: {name: leaving, namespace: default, finalizers: [example.com/keep]}
spec:
  backend:
    inMemory: {}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {name: leaving, namespace: default}
spec:
  infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: DevCluster, name: leaving}
