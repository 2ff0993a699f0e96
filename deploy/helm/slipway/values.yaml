# SPDX-License-Identifier: Apache-2.0

image:
  # Push the image to a registry that your nodes can reach, or import it on each node.
  repository: localhost/slipway-controllers
  # The default is the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

replicas: 2
# Processes share the clusters. With false, one works and the others stand by.
share: true
# Namespaces with clusters, which must exist. The controllers then have no rights in others, and read no Secrets there. One process
# works and the others stand by. The default is all namespaces.
namespaces: []

# The container engine that runs clusters of containers. All replicas need the same one.
docker:
  # With false, Slipway does not serve the kinds of this provider, and another provider can.
  enabled: true
  # Address of an engine, such as tcp://docker.example.com:2376.
  host: ""
  # Secret in kube-system with ca.pem, cert.pem and key.pem for that address.
  tlsSecret: ""
  # Socket of the engine on the node, such as /var/run/docker.sock. In a cluster of several machines, also set nodeSelector.
  socket: ""
  # Group of the socket, which "stat -c %g /var/run/docker.sock" prints on the node. Its members are administrators of the node.
  socketGroup: null
  # Keep the traffic of the clusters on the engine's host.
  isolated: false

controllers:
  # Keep the ConfigMap default-network in each namespace with Clusters.
  defaultNetwork: true
  # Serve HelmChartProxies. Beside Cluster API's add-on provider for Helm they stay off; only "helm template" needs false for that.
  charts: true
  # Serve clusters in the memory of these processes (DevCluster).
  inMemoryClusters: false
  # Multiply the limits on how often controllers replace machines; 0 for no limits.
  runawayLimit: 1
  debug: false
# Further arguments of "slipway controllers" and variables.
extraArgs: []
extraEnv: []

metrics:
  enabled: true
  port: 8080

resources:
  requests:
    cpu: 100m
    memory: 256Mi
nodeSelector: {}
tolerations: []
# The default prefers different nodes.
affinity: {}
priorityClassName: ""
podAnnotations: {}

crds:
  # Install and update Slipway's kinds. Uninstalling the chart keeps them with all clusters.
  install: true
  # Serve the older API version too. The controllers then see all objects of these kinds, also outside of their namespaces.
  serveV1beta1: true
