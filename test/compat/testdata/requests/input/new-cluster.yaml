# SPDX-License-Identifier: Apache-2.0
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {name: applied, namespace: default}
spec:
  topology:
    classRef: {name: slipway-memory-v1}
    version: v1.36.3
    controlPlane: {replicas: 1}
---
apiVersion: config.slipway.dev/v1alpha1
kind: ClusterSettings
metadata: {name: applied, namespace: default}
spec: {clusterName: applied, runPodsWithoutWorkers: true}
