# Installs a chart from a private registry on the Clusters with the label sample=enabled, one at a time.
# docs/guides/charts.md shows how to create the Secrets.
apiVersion: addons.cluster.x-k8s.io/v1alpha1
kind: HelmChartProxy
metadata:
  name: sample
  namespace: default
  annotations:
    slipway.dev/max-changing-clusters: "1"
    slipway.dev/change-first: stage=canary
spec:
  clusterSelector:
    matchLabels:
      sample: enabled
  repoURL: oci://registry.example.com/charts
  chartName: sample
  version: 1.0.0
  namespace: sample
  credentials:
    secret:
      name: registry
  tlsConfig:
    caSecret:
      name: registry
  valuesTemplate: |
    clusterName: {{ .Cluster.metadata.name }}
  valuesFrom:
  - kind: Secret
    name: sample-values
