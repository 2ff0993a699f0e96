# SPDX-License-Identifier: Apache-2.0
# Generated; go test ./cmd/slipway -update writes it.
- op: add
  path: /spec/versions/-
  value:
    additionalPrinterColumns:
    - description: Cluster of this binding
      jsonPath: .spec.clusterName
      name: Cluster
      type: string
    - description: Time since the binding was created
      jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    deprecated: true
    deprecationWarning: addons.cluster.x-k8s.io/v1beta1 ClusterResourceSetBinding
      is deprecated; use addons.cluster.x-k8s.io/v1beta2
    name: v1beta1
    schema:
      openAPIV3Schema:
        description: Deprecated. v1beta2 describes the fields.
        properties:
          apiVersion:
            type: string
          kind:
            type: string
          metadata:
            type: object
          spec:
            properties:
              bindings:
                items:
                  properties:
                    clusterResourceSetName:
                      maxLength: 253
                      type: string
                    resources:
                      items:
                        properties:
                          applied:
                            type: boolean
                          hash:
                            maxLength: 256
                            type: string
                          kind:
                            enum:
                            - Secret
                            - ConfigMap
                            type: string
                          lastAppliedTime:
                            format: date-time
                            type: string
                          name:
                            maxLength: 253
                            type: string
                        type: object
                      maxItems: 100
                      type: array
                      x-kubernetes-list-type: atomic
                  type: object
                maxItems: 100
                type: array
                x-kubernetes-list-type: atomic
              clusterName:
                maxLength: 63
                type: string
            type: object
        type: object
    served: true
    storage: false
    subresources: {}
- op: add
  path: /spec/conversion
  value:
    strategy: Webhook
    webhook:
      clientConfig:
        service:
          name: slipway-controllers-conversion
          namespace: kube-system
          path: /convert
          port: 443
      conversionReviewVersions:
      - v1
- op: add
  path: /metadata/labels/cluster.x-k8s.io~1v1beta1
  value: v1beta1
