# SPDX-License-Identifier: Apache-2.0
# A management cluster of Cluster API's managers, reduced to one object for each case.
apiVersion: apps/v1
kind: Deployment
metadata: {namespace: capi-system, name: capi, labels: {cluster.x-k8s.io/provider: cluster-api}}
spec:
  replicas: 2
  selector: {matchLabels: {app: capi}}
  template: {spec: {containers: [{name: manager, image: "registry:5000/capi:v1.13.0", args: [--leader-elect, --namespace=]}]}}
status: {availableReplicas: 1}
---
apiVersion: apps/v1
kind: Deployment
metadata: {namespace: capa-system, name: capa, labels: {cluster.x-k8s.io/provider: infrastructure-aws}}
spec:
  replicas: 1
  template: {spec: {containers: [{name: manager, image: "registry:5000/capa:v2.10.0@sha256:0", args: [--namespace=team]}]}}
---
apiVersion: clusterctl.cluster.x-k8s.io/v1alpha3
kind: Provider
metadata: {namespace: capi-system, name: cluster-api, labels: {cluster.x-k8s.io/provider: cluster-api}}
version: v1.14.2
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: clusters.cluster.x-k8s.io
  labels: {cluster.x-k8s.io/provider: cluster-api}
  annotations: {cert-manager.io/inject-ca-from: capi-system/certificate}
spec:
  conversion: {strategy: Webhook, webhook: {clientConfig: {caBundle: YQ==, service: {namespace: capi-system, name: webhook}}}}
status: {storedVersions: [v1beta2]}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata: {name: capi, labels: {cluster.x-k8s.io/provider: cluster-api}}
webhooks: [{name: default.cluster.x-k8s.io}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata: {name: capa, labels: {cluster.x-k8s.io/provider: infrastructure-aws}}
---
apiVersion: v1
kind: ServiceAccount
metadata: {namespace: kube-system, name: existing}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {namespace: team, name: paused, annotations: {cluster.x-k8s.io/paused: "by a user"}}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineDeployment
metadata: {namespace: team, name: workers, finalizers: [machinedeployment.topology.cluster.x-k8s.io, cluster.x-k8s.io/machinedeployment]}
