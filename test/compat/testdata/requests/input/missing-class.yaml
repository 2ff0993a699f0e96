# SPDX-License-Identifier: Apache-2.0
# The Cluster is blocked until its class arrives.
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {name: early, namespace: default}
spec:
  topology:
    classRef: {name: later}
    version: v1.36.3
