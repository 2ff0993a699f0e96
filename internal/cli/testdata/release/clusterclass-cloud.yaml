# SPDX-License-Identifier: Apache-2.0
apiVersion: cluster.x-k8s.io/v1beta2
kind: ClusterClass
metadata: {name: cloud}
spec:
  infrastructure: {templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1, kind: CloudClusterTemplate, name: "${CLOUD_ZONE}"}}
  controlPlane:
    templateRef: {apiVersion: controlplane.cluster.x-k8s.io/v1beta2, kind: KubeadmControlPlaneTemplate, name: cloud}
    healthCheck: {checks: {nodeStartupTimeoutSeconds: 60}}
