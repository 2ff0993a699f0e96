# SPDX-License-Identifier: Apache-2.0
# No present Host is in the network of this virtual IP. The Cluster has no control plane, so nothing connects to the address.
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {name: before-its-hosts, namespace: team-c}
spec:
  infrastructureRef: {apiGroup: infrastructure.slipway.dev, kind: HostCluster, name: before-its-hosts}
---
apiVersion: infrastructure.slipway.dev/v1alpha1
kind: HostCluster
metadata: {name: before-its-hosts, namespace: team-c}
spec: {controlPlaneEndpoint: {host: 198.51.100.10, port: 6443}}
