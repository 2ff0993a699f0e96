# SPDX-License-Identifier: Apache-2.0
# The cluster of make quickstart: three containers. Its class adds a Pod network, storage, a load balancer and metrics.
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata:
  name: quickstart
spec:
  topology:
    classRef:
      name: slipway-containers-v2
    version: v1.37.3
    controlPlane:
      replicas: 1
    workers:
      machineDeployments:
      - name: workers
        class: worker
        replicas: 2
