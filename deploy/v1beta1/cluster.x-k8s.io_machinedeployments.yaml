# SPDX-License-Identifier: Apache-2.0
# Generated; go test ./cmd/slipway -update writes it.
- op: add
  path: /spec/versions/-
  value:
    additionalPrinterColumns:
    - description: Cluster of this MachineDeployment
      jsonPath: .spec.clusterName
      name: Cluster
      type: string
    - description: Whether enough Machines are available
      jsonPath: .status.v1beta2.conditions[?(@.type=="Available")].status
      name: Available
      type: string
    - description: Machines asked for
      jsonPath: .spec.replicas
      name: Desired
      type: integer
    - description: Machines that exist
      jsonPath: .status.replicas
      name: Current
      type: integer
    - description: Machines that are ready
      jsonPath: .status.v1beta2.readyReplicas
      name: Ready
      type: integer
    - description: Machines that are available
      jsonPath: .status.v1beta2.availableReplicas
      name: Available
      type: integer
    - description: Machines that match their specification
      jsonPath: .status.v1beta2.upToDateReplicas
      name: Up-to-date
      type: integer
    - description: Whether controllers leave the MachineDeployment alone
      jsonPath: .status.v1beta2.conditions[?(@.type=="Paused")].status
      name: Paused
      priority: 10
      type: string
    - description: What the MachineDeployment is doing
      jsonPath: .status.phase
      name: Phase
      type: string
    - description: Time since the MachineDeployment was created
      jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - description: Kubernetes version asked for
      jsonPath: .spec.template.spec.version
      name: Version
      type: string
    deprecated: true
    deprecationWarning: cluster.x-k8s.io/v1beta1 MachineDeployment is deprecated;
      use cluster.x-k8s.io/v1beta2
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
              clusterName:
                maxLength: 63
                type: string
              machineNamingStrategy:
                description: This field is spec.machineNaming in v1beta2
                properties:
                  template:
                    maxLength: 256
                    type: string
                type: object
              minReadySeconds:
                description: This field is spec.template.spec.minReadySeconds in v1beta2
                format: int32
                type: integer
              paused:
                type: boolean
              progressDeadlineSeconds:
                description: 'This field has no effect: remove it'
                format: int32
                type: integer
              replicas:
                default: 1
                description: |-
                  replicas is the desired number of Machines, at most 10000. Defaults to 1, or to the minimum in the autoscaler's
                  annotations.

                  Omit the field from applied manifests if an autoscaler or `kubectl scale` sets it. The default applies only while
                  the object has no value, so applying a manifest without the field keeps the current number.
                format: int32
                minimum: 0
                type: integer
                x-kubernetes-validations:
                - message: 'a MachineDeployment keeps at most 10000 Machines: set
                    replicas to 10000 or less, and share more out among several'
                  rule: self <= 10000
              revisionHistoryLimit:
                description: 'This field has no effect: empty MachineSets are deleted'
                format: int32
                type: integer
              rolloutAfter:
                description: This field is spec.rollout.after in v1beta2
                format: date-time
                type: string
              selector:
                properties:
                  matchExpressions:
                    items:
                      properties:
                        key:
                          maxLength: 317
                          type: string
                        operator:
                          type: string
                        values:
                          items:
                            maxLength: 63
                            type: string
                          maxItems: 400
                          type: array
                          x-kubernetes-list-type: atomic
                      type: object
                    maxItems: 20
                    type: array
                    x-kubernetes-list-type: atomic
                  matchLabels:
                    additionalProperties:
                      maxLength: 63
                      type: string
                    maxProperties: 100
                    nullable: true
                    type: object
                type: object
                x-kubernetes-map-type: atomic
              strategy:
                description: This field is spec.rollout.strategy in v1beta2
                properties:
                  remediation:
                    properties:
                      maxInFlight:
                        anyOf:
                        - type: integer
                        - type: string
                        description: This field is spec.remediation.maxInFlight in
                          v1beta2
                        x-kubernetes-int-or-string: true
                    type: object
                  rollingUpdate:
                    properties:
                      deletePolicy:
                        description: This field is spec.deletion.order in v1beta2
                        enum:
                        - Random
                        - Newest
                        - Oldest
                        type: string
                      maxSurge:
                        anyOf:
                        - type: integer
                        - type: string
                        x-kubernetes-int-or-string: true
                      maxUnavailable:
                        anyOf:
                        - type: integer
                        - type: string
                        x-kubernetes-int-or-string: true
                    type: object
                  type:
                    enum:
                    - RollingUpdate
                    - OnDelete
                    type: string
                type: object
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
                      bootstrap:
                        properties:
                          configRef:
                            properties:
                              apiVersion:
                                description: This field is spec.template.spec.bootstrap.configRef.apiGroup
                                  in v1beta2
                                type: string
                              fieldPath:
                                type: string
                              kind:
                                maxLength: 63
                                pattern: ^[a-zA-Z]([-a-zA-Z0-9]*[a-zA-Z0-9])?$
                                type: string
                              name:
                                maxLength: 253
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                type: string
                              namespace:
                                type: string
                              resourceVersion:
                                type: string
                              uid:
                                type: string
                            type: object
                          dataSecretName:
                            maxLength: 253
                            type: string
                        type: object
                      clusterName:
                        maxLength: 63
                        type: string
                      failureDomain:
                        maxLength: 256
                        type: string
                      infrastructureRef:
                        properties:
                          apiVersion:
                            description: This field is spec.template.spec.infrastructureRef.apiGroup
                              in v1beta2
                            type: string
                          fieldPath:
                            type: string
                          kind:
                            maxLength: 63
                            pattern: ^[a-zA-Z]([-a-zA-Z0-9]*[a-zA-Z0-9])?$
                            type: string
                          name:
                            maxLength: 253
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                            type: string
                          namespace:
                            type: string
                          resourceVersion:
                            type: string
                          uid:
                            type: string
                        type: object
                      nodeDeletionTimeout:
                        description: This field is spec.template.spec.deletion.nodeDeletionTimeoutSeconds
                          in v1beta2
                        minLength: 1
                        pattern: ^[-+]?(0|([0-9]{1,6}(\.[0-9]*)?h)?([0-9]{1,7}(\.[0-9]*)?m)?([0-9]{1,9}(\.[0-9]*)?s)?([0-9]{1,9}(\.[0-9]*)?(ms|us|µs|ns))?)$
                        type: string
                      nodeDrainTimeout:
                        description: This field is spec.template.spec.deletion.nodeDrainTimeoutSeconds
                          in v1beta2
                        minLength: 1
                        pattern: ^[-+]?(0|([0-9]{1,6}(\.[0-9]*)?h)?([0-9]{1,7}(\.[0-9]*)?m)?([0-9]{1,9}(\.[0-9]*)?s)?([0-9]{1,9}(\.[0-9]*)?(ms|us|µs|ns))?)$
                        type: string
                      nodeVolumeDetachTimeout:
                        description: This field is spec.template.spec.deletion.nodeVolumeDetachTimeoutSeconds
                          in v1beta2
                        minLength: 1
                        pattern: ^[-+]?(0|([0-9]{1,6}(\.[0-9]*)?h)?([0-9]{1,7}(\.[0-9]*)?m)?([0-9]{1,9}(\.[0-9]*)?s)?([0-9]{1,9}(\.[0-9]*)?(ms|us|µs|ns))?)$
                        type: string
                      providerID:
                        maxLength: 512
                        type: string
                      readinessGates:
                        items:
                          properties:
                            conditionType:
                              maxLength: 316
                              pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                              type: string
                            polarity:
                              enum:
                              - Positive
                              - Negative
                              type: string
                          required:
                          - conditionType
                          type: object
                        maxItems: 32
                        type: array
                        x-kubernetes-list-map-keys:
                        - conditionType
                        x-kubernetes-list-type: map
                      taints:
                        items:
                          properties:
                            effect:
                              enum:
                              - NoSchedule
                              - PreferNoSchedule
                              - NoExecute
                              type: string
                            key:
                              maxLength: 317
                              pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*\/)?([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]$
                              type: string
                            propagation:
                              enum:
                              - Always
                              - OnInitialization
                              type: string
                            value:
                              maxLength: 63
                              pattern: ^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$
                              type: string
                          required:
                          - key
                          - effect
                          type: object
                        maxItems: 64
                        type: array
                        x-kubernetes-list-map-keys:
                        - key
                        - effect
                        x-kubernetes-list-type: map
                      version:
                        maxLength: 256
                        type: string
                    type: object
                type: object
            type: object
          status:
            properties:
              availableReplicas:
                description: This field is status.deprecated.v1beta1.availableReplicas
                  in v1beta2
                format: int32
                type: integer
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
              observedGeneration:
                format: int64
                type: integer
              phase:
                enum:
                - ScalingUp
                - ScalingDown
                - Running
                - Failed
                - Unknown
                type: string
              readyReplicas:
                description: This field is status.deprecated.v1beta1.readyReplicas
                  in v1beta2
                format: int32
                type: integer
              replicas:
                format: int32
                type: integer
              selector:
                maxLength: 4096
                type: string
              unavailableReplicas:
                description: This field is status.deprecated.v1beta1.unavailableReplicas
                  in v1beta2
                format: int32
                type: integer
              updatedReplicas:
                description: This field is status.deprecated.v1beta1.updatedReplicas
                  in v1beta2
                format: int32
                type: integer
              v1beta2:
                properties:
                  availableReplicas:
                    description: This field is status.availableReplicas in v1beta2
                    format: int32
                    type: integer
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
                  readyReplicas:
                    description: This field is status.readyReplicas in v1beta2
                    format: int32
                    type: integer
                  upToDateReplicas:
                    description: This field is status.upToDateReplicas in v1beta2
                    format: int32
                    type: integer
                type: object
              versions:
                items:
                  properties:
                    replicas:
                      format: int32
                      type: integer
                    version:
                      maxLength: 256
                      type: string
                  required:
                  - version
                  type: object
                maxItems: 100
                type: array
                x-kubernetes-list-map-keys:
                - version
                x-kubernetes-list-type: map
            type: object
        type: object
    served: true
    storage: false
    subresources:
      scale:
        labelSelectorPath: .status.selector
        specReplicasPath: .spec.replicas
        statusReplicasPath: .status.replicas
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
