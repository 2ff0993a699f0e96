---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  labels:
    cluster.x-k8s.io/provider: cluster-api
    cluster.x-k8s.io/v1beta2: v1beta2
    clusterctl.cluster.x-k8s.io: ""
    clusterctl.cluster.x-k8s.io/move: ""
  name: machinedrainrules.cluster.x-k8s.io
spec:
  group: cluster.x-k8s.io
  names:
    categories:
    - cluster-api
    kind: MachineDrainRule
    listKind: MachineDrainRuleList
    plural: machinedrainrules
    singular: machinedrainrule
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - description: What is done with the pods
      jsonPath: .spec.drain.behavior
      name: Behavior
      type: string
    - description: Batch in which the pods are evicted, the lowest first
      jsonPath: .spec.drain.order
      name: Order
      type: string
    - description: Time since the MachineDrainRule was created
      jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1beta2
    schema:
      openAPIV3Schema:
        description: |-
          MachineDrainRule defines whether and in which order pods are evicted from a node before its Machine is deleted. If
          several rules match a Machine and a pod, the first one by name applies. Pods that match no rule are evicted with
          order 0. Pods of DaemonSets, static pods and completed pods are never evicted.
        properties:
          apiVersion:
            description: |-
              APIVersion defines the versioned schema of this representation of an object.
              Servers should convert recognized schemas to the latest internal value, and
              may reject unrecognized values.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#resources
            type: string
          kind:
            description: |-
              Kind is a string value representing the REST resource this object represents.
              Servers may infer this from the endpoint the client submits requests to.
              Cannot be updated.
              In CamelCase.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#types-kinds
            type: string
          metadata:
            type: object
          spec:
            description: spec defines the rule.
            properties:
              drain:
                description: drain defines how the pods are drained.
                properties:
                  behavior:
                    description: |-
                      behavior is Drain, Skip or WaitCompleted. Drain evicts the pods. Skip leaves them running until the host is
                      deleted. WaitCompleted never evicts them but waits, in the batch of order 0, until they complete.
                    enum:
                    - Drain
                    - Skip
                    - WaitCompleted
                    type: string
                  order:
                    description: |-
                      order is the batch in which the pods are evicted, lowest order first. A batch starts when all pods of the
                      previous batches have left the node. Valid only with behavior Drain. Defaults to 0.
                    format: int32
                    type: integer
                required:
                - behavior
                type: object
                x-kubernetes-validations:
                - message: 'only pods that are evicted have an order: take out order,
                    or set behavior to Drain'
                  rule: '!has(self.order) || self.behavior == ''Drain'''
              machines:
                description: |-
                  machines selects Machines of all Clusters in the namespace. A Machine matches if at least one entry matches. By
                  default, all Machines match.
                items:
                  description: MachineDrainRuleMachineSelector selects Machines that
                    match both selectors.
                  minProperties: 1
                  properties:
                    clusterSelector:
                      description: clusterSelector selects Machines by the labels
                        of their Cluster. All Clusters match if it is empty or not
                        set.
                      properties:
                        matchExpressions:
                          description: matchExpressions is a list of label selector
                            requirements. The requirements are ANDed.
                          items:
                            description: |-
                              A label selector requirement is a selector that contains values, a key, and an operator that
                              relates the key and values.
                            properties:
                              key:
                                description: key is the label key that the selector
                                  applies to.
                                maxLength: 317
                                type: string
                              operator:
                                description: |-
                                  operator represents a key's relationship to a set of values.
                                  Valid operators are In, NotIn, Exists and DoesNotExist.
                                type: string
                              values:
                                description: |-
                                  values is an array of string values. If the operator is In or NotIn,
                                  the values array must be non-empty. If the operator is Exists or DoesNotExist,
                                  the values array must be empty. This array is replaced during a strategic
                                  merge patch.
                                items:
                                  maxLength: 63
                                  pattern: ^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$
                                  type: string
                                maxItems: 400
                                type: array
                                x-kubernetes-list-type: atomic
                            required:
                            - key
                            - operator
                            type: object
                          maxItems: 20
                          type: array
                          x-kubernetes-list-type: atomic
                        matchLabels:
                          additionalProperties:
                            maxLength: 63
                            type: string
                          description: |-
                            matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels
                            map is equivalent to an element of matchExpressions, whose key field is "key", the
                            operator is "In", and the values array contains only "value". The requirements are ANDed.
                          maxProperties: 100
                          type: object
                      type: object
                      x-kubernetes-map-type: atomic
                      x-kubernetes-validations:
                      - message: 'one of clusterSelector.matchExpressions is not valid:
                          use the operator In or NotIn with values, or Exists or DoesNotExist
                          without'
                        rule: '!has(self.matchExpressions) || self.matchExpressions.all(e,
                          e.operator in [''In'', ''NotIn''] ? has(e.values) && e.values.size()
                          > 0 : e.operator in [''Exists'', ''DoesNotExist''] && (!has(e.values)
                          || e.values.size() == 0))'
                      - message: 'clusterSelector asks for a label that cannot be:
                          write each key as a name or prefix/name, and key and value
                          each as at most 63 letters, digits, ''-'', ''_'' and ''.''
                          that begin and end with a letter or digit'
                        rule: (!has(self.matchLabels) || self.matchLabels.all(k, !format.qualifiedName().validate(k).hasValue()
                          && !format.labelValue().validate(self.matchLabels[k]).hasValue()))
                          && (!has(self.matchExpressions) || self.matchExpressions.all(e,
                          !format.qualifiedName().validate(e.key).hasValue()))
                    selector:
                      description: selector selects Machines by their labels. All
                        Machines match if it is empty or not set.
                      properties:
                        matchExpressions:
                          description: matchExpressions is a list of label selector
                            requirements. The requirements are ANDed.
                          items:
                            description: |-
                              A label selector requirement is a selector that contains values, a key, and an operator that
                              relates the key and values.
                            properties:
                              key:
                                description: key is the label key that the selector
                                  applies to.
                                maxLength: 317
                                type: string
                              operator:
                                description: |-
                                  operator represents a key's relationship to a set of values.
                                  Valid operators are In, NotIn, Exists and DoesNotExist.
                                type: string
                              values:
                                description: |-
                                  values is an array of string values. If the operator is In or NotIn,
                                  the values array must be non-empty. If the operator is Exists or DoesNotExist,
                                  the values array must be empty. This array is replaced during a strategic
                                  merge patch.
                                items:
                                  maxLength: 63
                                  pattern: ^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$
                                  type: string
                                maxItems: 400
                                type: array
                                x-kubernetes-list-type: atomic
                            required:
                            - key
                            - operator
                            type: object
                          maxItems: 20
                          type: array
                          x-kubernetes-list-type: atomic
                        matchLabels:
                          additionalProperties:
                            maxLength: 63
                            type: string
                          description: |-
                            matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels
                            map is equivalent to an element of matchExpressions, whose key field is "key", the
                            operator is "In", and the values array contains only "value". The requirements are ANDed.
                          maxProperties: 100
                          type: object
                      type: object
                      x-kubernetes-map-type: atomic
                      x-kubernetes-validations:
                      - message: 'one of selector.matchExpressions is not valid: use
                          the operator In or NotIn with values, or Exists or DoesNotExist
                          without'
                        rule: '!has(self.matchExpressions) || self.matchExpressions.all(e,
                          e.operator in [''In'', ''NotIn''] ? has(e.values) && e.values.size()
                          > 0 : e.operator in [''Exists'', ''DoesNotExist''] && (!has(e.values)
                          || e.values.size() == 0))'
                      - message: 'selector asks for a label that cannot be: write
                          each key as a name or prefix/name, and key and value each
                          as at most 63 letters, digits, ''-'', ''_'' and ''.'' that
                          begin and end with a letter or digit'
                        rule: (!has(self.matchLabels) || self.matchLabels.all(k, !format.qualifiedName().validate(k).hasValue()
                          && !format.labelValue().validate(self.matchLabels[k]).hasValue()))
                          && (!has(self.matchExpressions) || self.matchExpressions.all(e,
                          !format.qualifiedName().validate(e.key).hasValue()))
                  type: object
                maxItems: 32
                minItems: 1
                type: array
                x-kubernetes-list-type: atomic
                x-kubernetes-validations:
                - message: 'one of the entries of machines is there twice: take one
                    of them out'
                  rule: self.all(x, self.exists_one(y, x == y))
              pods:
                description: pods selects pods. A pod matches if at least one entry
                  matches. By default, all pods match.
                items:
                  description: MachineDrainRulePodSelector selects pods that match
                    both selectors.
                  minProperties: 1
                  properties:
                    namespaceSelector:
                      description: namespaceSelector selects pods by the labels of
                        their namespace. All namespaces match if it is empty or not
                        set.
                      properties:
                        matchExpressions:
                          description: matchExpressions is a list of label selector
                            requirements. The requirements are ANDed.
                          items:
                            description: |-
                              A label selector requirement is a selector that contains values, a key, and an operator that
                              relates the key and values.
                            properties:
                              key:
                                description: key is the label key that the selector
                                  applies to.
                                maxLength: 317
                                type: string
                              operator:
                                description: |-
                                  operator represents a key's relationship to a set of values.
                                  Valid operators are In, NotIn, Exists and DoesNotExist.
                                type: string
                              values:
                                description: |-
                                  values is an array of string values. If the operator is In or NotIn,
                                  the values array must be non-empty. If the operator is Exists or DoesNotExist,
                                  the values array must be empty. This array is replaced during a strategic
                                  merge patch.
                                items:
                                  maxLength: 63
                                  pattern: ^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$
                                  type: string
                                maxItems: 400
                                type: array
                                x-kubernetes-list-type: atomic
                            required:
                            - key
                            - operator
                            type: object
                          maxItems: 20
                          type: array
                          x-kubernetes-list-type: atomic
                        matchLabels:
                          additionalProperties:
                            maxLength: 63
                            type: string
                          description: |-
                            matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels
                            map is equivalent to an element of matchExpressions, whose key field is "key", the
                            operator is "In", and the values array contains only "value". The requirements are ANDed.
                          maxProperties: 100
                          type: object
                      type: object
                      x-kubernetes-map-type: atomic
                      x-kubernetes-validations:
                      - message: 'one of namespaceSelector.matchExpressions is not
                          valid: use the operator In or NotIn with values, or Exists
                          or DoesNotExist without'
                        rule: '!has(self.matchExpressions) || self.matchExpressions.all(e,
                          e.operator in [''In'', ''NotIn''] ? has(e.values) && e.values.size()
                          > 0 : e.operator in [''Exists'', ''DoesNotExist''] && (!has(e.values)
                          || e.values.size() == 0))'
                      - message: 'namespaceSelector asks for a label that cannot be:
                          write each key as a name or prefix/name, and key and value
                          each as at most 63 letters, digits, ''-'', ''_'' and ''.''
                          that begin and end with a letter or digit'
                        rule: (!has(self.matchLabels) || self.matchLabels.all(k, !format.qualifiedName().validate(k).hasValue()
                          && !format.labelValue().validate(self.matchLabels[k]).hasValue()))
                          && (!has(self.matchExpressions) || self.matchExpressions.all(e,
                          !format.qualifiedName().validate(e.key).hasValue()))
                    selector:
                      description: selector selects pods by their labels. All pods
                        match if it is empty or not set.
                      properties:
                        matchExpressions:
                          description: matchExpressions is a list of label selector
                            requirements. The requirements are ANDed.
                          items:
                            description: |-
                              A label selector requirement is a selector that contains values, a key, and an operator that
                              relates the key and values.
                            properties:
                              key:
                                description: key is the label key that the selector
                                  applies to.
                                maxLength: 317
                                type: string
                              operator:
                                description: |-
                                  operator represents a key's relationship to a set of values.
                                  Valid operators are In, NotIn, Exists and DoesNotExist.
                                type: string
                              values:
                                description: |-
                                  values is an array of string values. If the operator is In or NotIn,
                                  the values array must be non-empty. If the operator is Exists or DoesNotExist,
                                  the values array must be empty. This array is replaced during a strategic
                                  merge patch.
                                items:
                                  maxLength: 63
                                  pattern: ^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$
                                  type: string
                                maxItems: 400
                                type: array
                                x-kubernetes-list-type: atomic
                            required:
                            - key
                            - operator
                            type: object
                          maxItems: 20
                          type: array
                          x-kubernetes-list-type: atomic
                        matchLabels:
                          additionalProperties:
                            maxLength: 63
                            type: string
                          description: |-
                            matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels
                            map is equivalent to an element of matchExpressions, whose key field is "key", the
                            operator is "In", and the values array contains only "value". The requirements are ANDed.
                          maxProperties: 100
                          type: object
                      type: object
                      x-kubernetes-map-type: atomic
                      x-kubernetes-validations:
                      - message: 'one of selector.matchExpressions is not valid: use
                          the operator In or NotIn with values, or Exists or DoesNotExist
                          without'
                        rule: '!has(self.matchExpressions) || self.matchExpressions.all(e,
                          e.operator in [''In'', ''NotIn''] ? has(e.values) && e.values.size()
                          > 0 : e.operator in [''Exists'', ''DoesNotExist''] && (!has(e.values)
                          || e.values.size() == 0))'
                      - message: 'selector asks for a label that cannot be: write
                          each key as a name or prefix/name, and key and value each
                          as at most 63 letters, digits, ''-'', ''_'' and ''.'' that
                          begin and end with a letter or digit'
                        rule: (!has(self.matchLabels) || self.matchLabels.all(k, !format.qualifiedName().validate(k).hasValue()
                          && !format.labelValue().validate(self.matchLabels[k]).hasValue()))
                          && (!has(self.matchExpressions) || self.matchExpressions.all(e,
                          !format.qualifiedName().validate(e.key).hasValue()))
                  type: object
                maxItems: 32
                minItems: 1
                type: array
                x-kubernetes-list-type: atomic
                x-kubernetes-validations:
                - message: 'one of the entries of pods is there twice: take one of
                    them out'
                  rule: self.all(x, self.exists_one(y, x == y))
            required:
            - drain
            type: object
        required:
        - metadata
        - spec
        type: object
    served: true
    storage: true
    subresources: {}
