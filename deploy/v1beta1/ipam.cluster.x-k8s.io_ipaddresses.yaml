# SPDX-License-Identifier: Apache-2.0
# Generated; go test ./cmd/slipway -update writes it.
- op: add
  path: /spec/versions/-
  value:
    additionalPrinterColumns:
    - description: The allocated address
      jsonPath: .spec.address
      name: Address
      type: string
    - description: Name of the pool of the address
      jsonPath: .spec.poolRef.name
      name: Pool Name
      type: string
    - description: Kind of the pool of the address
      jsonPath: .spec.poolRef.kind
      name: Pool Kind
      type: string
    - description: Time since the IPAddress was created
      jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    deprecated: true
    deprecationWarning: ipam.cluster.x-k8s.io/v1beta1 IPAddress is deprecated; use
      ipam.cluster.x-k8s.io/v1beta2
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
              address:
                maxLength: 39
                type: string
              claimRef:
                properties:
                  name:
                    maxLength: 253
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                type: object
              gateway:
                maxLength: 39
                type: string
              poolRef:
                properties:
                  apiGroup:
                    maxLength: 253
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                  kind:
                    maxLength: 63
                    pattern: ^[a-zA-Z]([-a-zA-Z0-9]*[a-zA-Z0-9])?$
                    type: string
                  name:
                    maxLength: 253
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                type: object
              prefix:
                format: int32
                maximum: 128
                type: integer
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
