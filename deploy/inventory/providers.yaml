# SPDX-License-Identifier: Apache-2.0
# clusterctl's inventory of providers. The controllers add their own entries.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: providers.clusterctl.cluster.x-k8s.io
spec:
  group: clusterctl.cluster.x-k8s.io
  names:
    categories: [cluster-api]
    kind: Provider
    listKind: ProviderList
    plural: providers
    singular: provider
  scope: Namespaced
  versions:
  - name: v1alpha3
    served: true
    storage: true
    additionalPrinterColumns:
    - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
    - {name: Type, type: string, jsonPath: .type}
    - {name: Provider, type: string, jsonPath: .providerName}
    - {name: Version, type: string, jsonPath: .version}
    schema:
      openAPIV3Schema:
        description: Provider records an installed provider for clusterctl and slipway provider.
        type: object
        properties:
          apiVersion: {type: string}
          kind: {type: string}
          metadata: {type: object}
          providerName:
            description: providerName is the name without the type, such as aws.
            type: string
          type:
            description: type is the role of the provider, such as InfrastructureProvider.
            type: string
          version:
            description: version is the installed release.
            type: string
          watchedNamespace:
            description: watchedNamespace has no effect.
            type: string
