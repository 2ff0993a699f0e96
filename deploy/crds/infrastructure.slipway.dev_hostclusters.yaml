---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  labels:
    cluster.x-k8s.io/v1beta2: v1alpha1
    clusterctl.cluster.x-k8s.io: ""
  name: hostclusters.infrastructure.slipway.dev
spec:
  group: infrastructure.slipway.dev
  names:
    categories:
    - cluster-api
    kind: HostCluster
    listKind: HostClusterList
    plural: hostclusters
    singular: hostcluster
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - description: Cluster of this object
      jsonPath: .metadata.labels['cluster\.x-k8s\.io/cluster-name']
      name: Cluster
      type: string
    - description: Address of the API servers
      jsonPath: .spec.controlPlaneEndpoint.host
      name: Endpoint
      type: string
    - description: How the address is served
      jsonPath: .spec.endpointType
      name: Type
      type: string
    - description: Time since the HostCluster was created
      jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: 'HostCluster is the infrastructure of a cluster on Hosts: the
          endpoint of its API servers.'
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
            default: {}
            description: spec is the desired state of the infrastructure.
            properties:
              controlPlaneEndpoint:
                description: controlPlaneEndpoint is the address and port of the API
                  servers. Defaults to that of the Cluster.
                minProperties: 1
                properties:
                  host:
                    description: host is a DNS name or an IP address, without scheme
                      and port.
                    maxLength: 512
                    minLength: 1
                    type: string
                  port:
                    description: port is a TCP port.
                    format: int32
                    maximum: 65535
                    minimum: 1
                    type: integer
                type: object
              endpointType:
                default: VirtualIP
                description: |-
                  endpointType is VirtualIP if the control planes hold the address among themselves. It is then a free IPv4 address of their network.
                  With LoadBalancer, the address belongs to a load balancer that you run.
                  With Host, it is that of the Host of the only control plane, which can then never be replaced. It defaults to that of a free Host.
                  With Name, it is a DNS name that needs no record, because each node leads it to a ready API server by itself.
                enum:
                - VirtualIP
                - LoadBalancer
                - Host
                - Name
                type: string
              hostSelector:
                description: hostSelector limits the Hosts of all machines of the
                  cluster.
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
              site:
                description: site is that of the cluster's Hosts. Clusters of different
                  sites can have the same addresses.
                maxLength: 63
                pattern: ^[-a-z0-9]*$
                type: string
            type: object
          status:
            description: status is the observed state of the infrastructure.
            properties:
              apiServers:
                description: apiServers are the control planes behind an endpoint
                  of the type Name.
                items:
                  description: APIServer is a control plane, as clients outside its
                    cluster reach it.
                  properties:
                    address:
                      description: address is the IPv4 address for a DNS record of
                        the endpoint.
                      maxLength: 15
                      type: string
                    host:
                      description: host is the name of the Host.
                      maxLength: 253
                      type: string
                  required:
                  - address
                  - host
                  type: object
                maxItems: 32
                type: array
                x-kubernetes-list-type: atomic
              conditions:
                description: conditions are the current conditions of the HostCluster.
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
              throughSSH:
                description: throughSSH is true if a Host of the cluster has a jump
                  host. Slipway then reaches the endpoint through the Hosts.
                type: boolean
            type: object
        type: object
        x-kubernetes-validations:
        - message: 'the endpoint cannot be changed once it is provisioned, because
            it is in the certificates: set it back, or create another cluster'
          rule: '!has(oldSelf.status) || !has(oldSelf.status.initialization) || (self.spec.endpointType
            == oldSelf.spec.endpointType && has(self.spec.controlPlaneEndpoint) &&
            self.spec.controlPlaneEndpoint == oldSelf.spec.controlPlaneEndpoint)'
        - message: 'site cannot be changed, because new machines would take Hosts
            of another network: set it back, or create another cluster'
          rule: '!has(oldSelf.status) || !has(oldSelf.status.initialization) || !has(oldSelf.spec.site)
            || has(self.spec.site) && self.spec.site == oldSelf.spec.site'
    served: true
    storage: true
    subresources:
      status: {}
