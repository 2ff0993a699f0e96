# SPDX-License-Identifier: Apache-2.0
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {name: "${CLUSTER_NAME}"}
spec:
  topology: {classRef: {name: "${CLOUD_CLASS:=cloud}"}, version: "${KUBERNETES_VERSION:=v1.30.0}"}
