# SPDX-License-Identifier: Apache-2.0
# Generated; go test ./cmd/slipway -update writes it.
- op: add
  path: /spec/versions/-
  value:
    additionalPrinterColumns:
    - description: Time since the template was created
      jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    deprecated: true
    deprecationWarning: infrastructure.cluster.x-k8s.io/v1beta1 DockerMachineTemplate
      is deprecated; use infrastructure.cluster.x-k8s.io/v1beta2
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
              template:
                properties:
                  metadata:
                    properties:
                      annotations:
                        additionalProperties:
                          type: string
                        maxProperties: 200
                        type: object
                      labels:
                        additionalProperties:
                          maxLength: 63
                          type: string
                        maxProperties: 200
                        type: object
                    type: object
                  spec:
                    properties:
                      bootstrapTimeout:
                        type: string
                      customImage:
                        type: string
                      extraMounts:
                        items:
                          properties:
                            containerPath:
                              type: string
                            hostPath:
                              type: string
                            readOnly:
                              type: boolean
                          type: object
                        type: array
                      preLoadImages:
                        items:
                          type: string
                        type: array
                      providerID:
                        maxLength: 512
                        type: string
                    type: object
                type: object
            type: object
          status:
            properties:
              capacity:
                additionalProperties:
                  anyOf:
                  - type: integer
                  - type: string
                  pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                  x-kubernetes-int-or-string: true
                type: object
              nodeInfo:
                properties:
                  architecture:
                    maxLength: 63
                    type: string
                  operatingSystem:
                    maxLength: 63
                    type: string
                type: object
            type: object
        type: object
    served: true
    storage: false
    subresources:
      status: {}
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
