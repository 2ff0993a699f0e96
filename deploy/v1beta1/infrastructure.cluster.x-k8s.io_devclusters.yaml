# SPDX-License-Identifier: Apache-2.0
# Generated; go test ./cmd/slipway -update writes it.
- op: add
  path: /spec/versions/-
  value:
    additionalPrinterColumns:
    - description: Cluster of this DevCluster
      jsonPath: .metadata.labels['cluster\.x-k8s\.io/cluster-name']
      name: Cluster
      type: string
    - description: Time since the DevCluster was created
      jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    deprecated: true
    deprecationWarning: infrastructure.cluster.x-k8s.io/v1beta1 DevCluster is deprecated;
      use infrastructure.cluster.x-k8s.io/v1beta2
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
              backend:
                properties:
                  docker:
                    properties:
                      failureDomains:
                        additionalProperties:
                          properties:
                            attributes:
                              additionalProperties:
                                type: string
                              type: object
                            controlPlane:
                              type: boolean
                          type: object
                        description: This field is a list of items with a name in
                          v1beta2
                        type: object
                      loadBalancer:
                        properties:
                          customHAProxyConfigTemplateRef:
                            properties:
                              name:
                                type: string
                            type: object
                            x-kubernetes-map-type: atomic
                          imageRepository:
                            type: string
                          imageTag:
                            type: string
                        type: object
                    type: object
                  inMemory:
                    type: object
                type: object
              controlPlaneEndpoint:
                properties:
                  host:
                    maxLength: 512
                    type: string
                  port:
                    format: int32
                    maximum: 65535
                    type: integer
                type: object
            type: object
          status:
            properties:
              conditions:
                description: This field is status.deprecated.v1beta1.conditions in
                  v1beta2
                items:
                  properties:
                    lastTransitionTime:
                      format: date-time
                      type: string
                    message:
                      type: string
                    reason:
                      type: string
                    severity:
                      maxLength: 32
                      type: string
                    status:
                      type: string
                    type:
                      maxLength: 256
                      type: string
                  type: object
                type: array
              failureDomains:
                additionalProperties:
                  properties:
                    attributes:
                      additionalProperties:
                        type: string
                      type: object
                    controlPlane:
                      type: boolean
                  type: object
                description: This field is a list of items with a name in v1beta2
                type: object
              ready:
                description: This field is status.initialization.provisioned in v1beta2
                type: boolean
              v1beta2:
                properties:
                  conditions:
                    description: This field is status.conditions in v1beta2
                    items:
                      properties:
                        lastTransitionTime:
                          format: date-time
                          type: string
                        message:
                          maxLength: 32768
                          type: string
                        observedGeneration:
                          format: int64
                          type: integer
                        reason:
                          maxLength: 1024
                          pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                          type: string
                        status:
                          enum:
                          - "True"
                          - "False"
                          - Unknown
                          type: string
                        type:
                          maxLength: 316
                          pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                          type: string
                      required:
                      - type
                      type: object
                    maxItems: 32
                    type: array
                    x-kubernetes-list-map-keys:
                    - type
                    x-kubernetes-list-type: map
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
