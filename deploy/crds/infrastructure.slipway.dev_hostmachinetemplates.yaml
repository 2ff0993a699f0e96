---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  labels:
    cluster.x-k8s.io/v1beta2: v1alpha1
    clusterctl.cluster.x-k8s.io: ""
    clusterctl.cluster.x-k8s.io/move: ""
  name: hostmachinetemplates.infrastructure.slipway.dev
spec:
  group: infrastructure.slipway.dev
  names:
    categories:
    - cluster-api
    kind: HostMachineTemplate
    listKind: HostMachineTemplateList
    plural: hostmachinetemplates
    singular: hostmachinetemplate
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - description: Time since the HostMachineTemplate was created
      jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: 'HostMachineTemplate is the template for HostMachines. It is
          immutable: to change machines, create another template and refer to that.'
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
            description: spec holds the template.
            properties:
              template:
                description: template is the template for HostMachines.
                properties:
                  metadata:
                    description: metadata is the metadata of new HostMachines.
                    minProperties: 1
                    properties:
                      annotations:
                        additionalProperties:
                          type: string
                        description: |-
                          annotations are added to every object created from the template, in addition to the annotations that controllers
                          set.
                        maxProperties: 200
                        type: object
                        x-kubernetes-validations:
                        - message: 'the key of one of the annotations is not valid:
                            write it as a name or prefix/name, the name as at most
                            63 letters, digits, ''-'', ''_'' and ''.'' that begin
                            and end with a letter or digit'
                          rule: self.all(k, !format.qualifiedName().validate(k.lowerAscii()).hasValue())
                        - message: 'annotations hold more than the 256 KiB that an
                            object can have: take some out'
                          rule: self.map(k, k.size() + self[k].size()).sum() <= 262144
                      labels:
                        additionalProperties:
                          maxLength: 63
                          type: string
                        description: labels are added to every object created from
                          the template, in addition to the labels that controllers
                          set.
                        maxProperties: 200
                        type: object
                        x-kubernetes-validations:
                        - message: 'the key of one of the labels is not valid: write
                            it as a name or prefix/name, the name as at most 63 letters,
                            digits, ''-'', ''_'' and ''.'' that begin and end with
                            a letter or digit'
                          rule: self.all(k, !format.qualifiedName().validate(k).hasValue())
                    type: object
                    x-kubernetes-validations:
                    - message: 'the value of one of the labels is not valid: write
                        it as at most 63 letters, digits, ''-'', ''_'' and ''.'' that
                        begin and end with a letter or digit, or leave it empty'
                      rule: '!has(self.labels) || self.labels.all(k, !format.labelValue().validate(self.labels[k]).hasValue())'
                  spec:
                    description: spec is the spec of new HostMachines. Immutable.
                    properties:
                      architecture:
                        description: architecture limits the Hosts to one processor
                          architecture.
                        enum:
                        - amd64
                        - arm64
                        type: string
                      bootstrapTimeoutSeconds:
                        description: bootstrapTimeoutSeconds limits the execution
                          of the bootstrap data. Defaults to 900.
                        format: int32
                        maximum: 86400
                        minimum: 10
                        type: integer
                      hostSelector:
                        description: hostSelector limits the Hosts by their labels.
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
                                    type: string
                                  type: array
                                  x-kubernetes-list-type: atomic
                              required:
                              - key
                              - operator
                              type: object
                            type: array
                            x-kubernetes-list-type: atomic
                          matchLabels:
                            additionalProperties:
                              type: string
                            description: |-
                              matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels
                              map is equivalent to an element of matchExpressions, whose key field is "key", the
                              operator is "In", and the values array contains only "value". The requirements are ANDed.
                            type: object
                        type: object
                        x-kubernetes-map-type: atomic
                      minimum:
                        description: minimum is the smallest size of a Host.
                        properties:
                          cpus:
                            description: cpus is the number of processors.
                            format: int32
                            minimum: 1
                            type: integer
                          memory:
                            anyOf:
                            - type: integer
                            - type: string
                            description: memory is the size of the memory, such as
                              15Gi. Linux reports a little less than is installed.
                            pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                            x-kubernetes-int-or-string: true
                          storage:
                            anyOf:
                            - type: integer
                            - type: string
                            description: storage is the size of the file system of
                              /var/lib, such as 100Gi.
                            pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                            x-kubernetes-int-or-string: true
                        type: object
                    type: object
                    x-kubernetes-validations:
                    - message: 'spec.template.spec cannot be changed: make another
                        template and refer to that one'
                      rule: self == oldSelf
                required:
                - spec
                type: object
            required:
            - template
            type: object
          status:
            description: status describes the machines to an autoscaler before any
              exist.
            properties:
              capacity:
                additionalProperties:
                  anyOf:
                  - type: integer
                  - type: string
                  pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                  x-kubernetes-int-or-string: true
                description: capacity is the least that each Host has which fits the
                  template.
                type: object
              nodeInfo:
                description: nodeInfo describes the Node of such a machine.
                properties:
                  architecture:
                    description: architecture is the processor architecture, such
                      as amd64.
                    maxLength: 63
                    type: string
                  operatingSystem:
                    description: operatingSystem is the operating system, such as
                      linux.
                    maxLength: 63
                    type: string
                type: object
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}
