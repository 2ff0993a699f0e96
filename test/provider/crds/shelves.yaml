# SPDX-License-Identifier: Apache-2.0
# The operator creates this CRD when it runs. Its image has the folder crds in its working directory.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: shelves.racks.example.com
  annotations: {cert-manager.io/inject-ca-from: rack-system/operator}
spec:
  group: racks.example.com
  names: {kind: Shelf, plural: shelves}
  scope: Namespaced
  versions:
  - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}
  - {name: v2, served: true, storage: false, schema: {openAPIV3Schema: {type: object}}}
  conversion:
    strategy: Webhook
    webhook:
      conversionReviewVersions: [v1]
      clientConfig:
        service: {name: operator, namespace: rack-system, path: /convert, port: 443}
