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
  name: ipaddresses.ipam.cluster.x-k8s.io
spec:
  group: ipam.cluster.x-k8s.io
  names:
    categories:
    - cluster-api
    kind: IPAddress
    listKind: IPAddressList
    plural: ipaddresses
    singular: ipaddress
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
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
    name: v1beta2
    schema:
      openAPIV3Schema:
        description: IPAddress is an address that an IPAM provider has allocated for
          an IPAddressClaim.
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
            description: spec describes the address. Immutable.
            properties:
              address:
                description: address is an IPv4 or IPv6 address.
                maxLength: 39
                minLength: 1
                type: string
                x-kubernetes-validations:
                - message: must be an IP address, such as 10.0.0.5
                  rule: isIP(self)
              claimRef:
                description: claimRef names the IPAddressClaim that requested the
                  address.
                properties:
                  name:
                    description: name is the name of the object.
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                required:
                - name
                type: object
              gateway:
                description: gateway is the address of the network's gateway.
                maxLength: 39
                minLength: 1
                type: string
                x-kubernetes-validations:
                - message: must be an IP address, such as 10.0.0.1
                  rule: isIP(self)
              poolRef:
                description: poolRef names the pool of the address.
                properties:
                  apiGroup:
                    description: apiGroup is the API group of the pool.
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                  kind:
                    description: kind is the kind of the pool.
                    maxLength: 63
                    minLength: 1
                    pattern: ^[a-zA-Z]([-a-zA-Z0-9]*[a-zA-Z0-9])?$
                    type: string
                  name:
                    description: name is the name of the pool.
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                required:
                - apiGroup
                - kind
                - name
                type: object
              prefix:
                description: prefix is the length of the network's prefix in bits.
                format: int32
                maximum: 128
                minimum: 0
                type: integer
            required:
            - address
            - claimRef
            - poolRef
            - prefix
            type: object
            x-kubernetes-validations:
            - message: 'the spec of an IPAddress cannot be changed: delete its IPAddressClaim
                and create another one'
              rule: self == oldSelf
            - fieldPath: .prefix
              message: 'an IPv4 address has 32 bits: set prefix to at most 32'
              rule: self.prefix <= 32 || self.address.contains(':')
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources: {}
