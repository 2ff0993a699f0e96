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
  name: hostclustertemplates.infrastructure.slipway.dev
spec:
  group: infrastructure.slipway.dev
  names:
    categories:
    - cluster-api
    kind: HostClusterTemplate
    listKind: HostClusterTemplateList
    plural: hostclustertemplates
    singular: hostclustertemplate
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - description: Time since the HostClusterTemplate was created
      jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: HostClusterTemplate is the template for the HostClusters of the
          Clusters of a ClusterClass.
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
                description: template is the template for HostClusters.
                properties:
                  metadata:
                    description: metadata is the metadata of new HostClusters.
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
                    description: spec is the spec of new HostClusters.
                    properties:
                      controlPlaneEndpoint:
                        description: controlPlaneEndpoint is the address and port
                          of the API servers. Defaults to that of the Cluster.
                        minProperties: 1
                        properties:
                          host:
                            description: host is a DNS name or an IP address, without
                              scheme and port.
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
                        description: hostSelector limits the Hosts of all machines
                          of the cluster.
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
                      site:
                        description: site is that of the cluster's Hosts. Clusters
                          of different sites can have the same addresses.
                        maxLength: 63
                        pattern: ^[-a-z0-9]*$
                        type: string
                    type: object
                required:
                - spec
                type: object
            required:
            - template
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources: {}
