# SPDX-License-Identifier: Apache-2.0
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {name: "${CLUSTER_NAME}", labels: null}
spec:
  controlPlaneRef: {apiGroup: controlplane.cluster.x-k8s.io, kind: CloudControlPlane, name: "${CLUSTER_NAME}"}
