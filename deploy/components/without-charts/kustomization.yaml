# SPDX-License-Identifier: Apache-2.0
# Leaves HelmChartProxies to Cluster API's add-on provider for Helm. The controllers for charts stay off without Slipway's CRDs.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
- patch: |
    apiVersion: apiextensions.k8s.io/v1
    kind: CustomResourceDefinition
    metadata:
      name: helmchartproxies.addons.cluster.x-k8s.io
    $patch: delete
- patch: |
    apiVersion: apiextensions.k8s.io/v1
    kind: CustomResourceDefinition
    metadata:
      name: helmreleaseproxies.addons.cluster.x-k8s.io
    $patch: delete
