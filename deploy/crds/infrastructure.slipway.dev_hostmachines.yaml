---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  labels:
    cluster.x-k8s.io/v1beta2: v1alpha1
    clusterctl.cluster.x-k8s.io: ""
  name: hostmachines.infrastructure.slipway.dev
spec:
  group: infrastructure.slipway.dev
  names:
    categories:
    - cluster-api
    kind: HostMachine
    listKind: HostMachineList
    plural: hostmachines
    singular: hostmachine
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - description: Cluster of this object
      jsonPath: .metadata.labels['cluster\.x-k8s\.io/cluster-name']
      name: Cluster
      type: string
    - description: Host of the machine
      jsonPath: .spec.claim.host
      name: Host
      type: string
    - description: Failure domain of the Host
      jsonPath: .status.failureDomain
      name: Failure domain
      type: string
    - description: Whether the bootstrap has started
      jsonPath: .status.initialization.provisioned
      name: Provisioned
      type: string
    - description: Time since the HostMachine was created
      jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: HostMachine is a machine on a Host. It claims a Host that fits,
          and returns it when it is deleted.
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
            description: spec is the desired state of the machine.
            properties:
              architecture:
                description: architecture limits the Hosts to one processor architecture.
                enum:
                - amd64
                - arm64
                type: string
              bootstrapTimeoutSeconds:
                description: bootstrapTimeoutSeconds limits the execution of the bootstrap
                  data. Defaults to 900.
                format: int32
                maximum: 86400
                minimum: 10
                type: integer
              claim:
                description: claim is the Host that the machine has chosen. The provider
                  sets it.
                properties:
                  host:
                    description: host is the name of the Host.
                    maxLength: 253
                    minLength: 1
                    type: string
                  id:
                    description: id is spec.claim.id of the Host while it belongs
                      to this machine.
                    maxLength: 100
                    pattern: ^[-A-Za-z0-9.]+$
                    type: string
                required:
                - host
                - id
                type: object
              hostSelector:
                description: hostSelector limits the Hosts by their labels.
                properties:
                  matchExpressions:
                    description: matchExpressions is a list of label selector requirements.
                      The requirements are ANDed.
                    items:
                      description: |-
                        A label selector requirement is a selector that contains values, a key, and an operator that
                        relates the key and values.
                      properties:
                        key:
                          description: key is the label key that the selector applies
                            to.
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
                    description: memory is the size of the memory, such as 15Gi. Linux
                      reports a little less than is installed.
                    pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    x-kubernetes-int-or-string: true
                  storage:
                    anyOf:
                    - type: integer
                    - type: string
                    description: storage is the size of the file system of /var/lib,
                      such as 100Gi.
                    pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    x-kubernetes-int-or-string: true
                type: object
              providerID:
                description: providerID is the ID of the machine. The provider sets
                  it when the claim is on the host.
                maxLength: 512
                minLength: 1
                type: string
            type: object
          status:
            description: status is the observed state of the machine.
            properties:
              addresses:
                description: addresses are the name and the address of the Host.
                items:
                  description: MachineAddress is an address of a Machine.
                  properties:
                    address:
                      description: address is the host name or IP address.
                      maxLength: 256
                      minLength: 1
                      type: string
                    type:
                      description: type is the type of the address.
                      enum:
                      - Hostname
                      - ExternalIP
                      - InternalIP
                      - ExternalDNS
                      - InternalDNS
                      type: string
                  required:
                  - address
                  - type
                  type: object
                maxItems: 8
                type: array
                x-kubernetes-list-type: atomic
              conditions:
                description: conditions are the current conditions of the HostMachine.
                items:
                  description: Condition contains details for one aspect of the current
                    state of this API Resource.
                  properties:
                    lastTransitionTime:
                      description: |-
                        lastTransitionTime is the last time the condition transitioned from one status to another.
                        This should be when the underlying condition changed.  If that is not known, then using the time when the API field changed is acceptable.
                      format: date-time
                      type: string
                    message:
                      description: |-
                        message is a human readable message indicating details about the transition.
                        This may be an empty string.
                      maxLength: 32768
                      type: string
                    observedGeneration:
                      description: |-
                        observedGeneration represents the .metadata.generation that the condition was set based upon.
                        For instance, if .metadata.generation is currently 12, but the .status.conditions[x].observedGeneration is 9, the condition is out of date
                        with respect to the current state of the instance.
                      format: int64
                      minimum: 0
                      type: integer
                    reason:
                      description: |-
                        reason contains a programmatic identifier indicating the reason for the condition's last transition.
                        Producers of specific condition types may define expected values and meanings for this field,
                        and whether the values are considered a guaranteed API.
                        The value should be a CamelCase string.
                        This field may not be empty.
                      maxLength: 1024
                      minLength: 1
                      pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                      type: string
                    status:
                      description: status of the condition, one of True, False, Unknown.
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      type: string
                    type:
                      description: type of condition in CamelCase or in foo.example.com/CamelCase.
                      maxLength: 316
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                      type: string
                  required:
                  - lastTransitionTime
                  - message
                  - reason
                  - status
                  - type
                  type: object
                maxItems: 32
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              failureDomain:
                description: failureDomain is the failure domain of the Host.
                maxLength: 256
                minLength: 1
                type: string
              initialization:
                description: initialization reports the steps that other controllers
                  wait for. Its fields never change from true to false.
                minProperties: 1
                properties:
                  provisioned:
                    description: provisioned is true once an endpoint is valid, or
                      the bootstrap of a machine has started.
                    type: boolean
                type: object
            type: object
        type: object
        x-kubernetes-validations:
        - message: 'spec.providerID and spec.claim cannot be changed once the machine
            is on its Host: delete the Machine to replace it'
          rule: '!has(oldSelf.spec) || !has(oldSelf.spec.providerID) || !has(oldSelf.spec.claim)
            || (has(self.spec) && has(self.spec.providerID) && has(self.spec.claim)
            && self.spec.providerID == oldSelf.spec.providerID && self.spec.claim
            == oldSelf.spec.claim)'
    served: true
    storage: true
    subresources:
      status: {}
