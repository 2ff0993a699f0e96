# Three control planes on your Hosts, with add-ons and encrypted Secrets. See docs/guides/settings.md.
apiVersion: config.slipway.dev/v1alpha1
kind: ClusterSettings
metadata:
  name: prod
spec:
  clusterName: prod
  addons:
  - storage
  - metrics
  - load-balancer
  loadBalancer:
    addresses:
    - 10.0.0.200-10.0.0.220
  updateStrategy: InPlaceIfPossible
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata:
  name: prod
  annotations:
    slipway.dev/deletion-protection: "true"
spec:
  topology:
    classRef:
      name: slipway-hosts-v2
    version: v1.37.3
    controlPlane:
      replicas: 3
    variables:
    - name: endpoint
      value: 10.0.0.100
