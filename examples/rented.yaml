# Three rented servers with one address each, and an encrypted Pod network. See docs/guides/rented-servers.md.
apiVersion: config.slipway.dev/v1alpha1
kind: ClusterSettings
metadata:
  name: prod
spec:
  clusterName: prod
  updateStrategy: InPlaceIfPossible
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata:
  name: prod
spec:
  topology:
    classRef:
      name: slipway-hosts-v2
    version: v1.37.3
    controlPlane:
      replicas: 3
    variables:
    - name: endpoint
      value: api.prod.internal
    - name: endpointType
      value: Name
