---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  labels:
    cluster.x-k8s.io/provider: infrastructure-docker
    cluster.x-k8s.io/v1beta2: v1beta2
    clusterctl.cluster.x-k8s.io: ""
  name: devclusters.infrastructure.cluster.x-k8s.io
spec:
  group: infrastructure.cluster.x-k8s.io
  names:
    categories:
    - cluster-api
    kind: DevCluster
    listKind: DevClusterList
    plural: devclusters
    singular: devcluster
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - description: Cluster of this DevCluster
      jsonPath: .metadata.labels['cluster\.x-k8s\.io/cluster-name']
      name: Cluster
      type: string
    - description: Time since the DevCluster was created
      jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1beta2
    schema:
      openAPIV3Schema:
        description: |-
          DevCluster is the infrastructure of a cluster for development and tests. It consists of containers or runs in the
          memory of the controllers' process.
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
            description: spec is the desired state of the infrastructure.
            properties:
              backend:
                description: backend selects the type of the infrastructure. The type
                  is immutable.
                properties:
                  docker:
                    description: |-
                      docker creates containers, as a DockerCluster does. The cluster's machines must be DevMachines with the same
                      backend.
                    properties:
                      failureDomains:
                        description: |-
                          failureDomains are simulated failure domains, sorted by name. All containers run on one host; use the names to
                          test how machines are spread.
                        items:
                          description: FailureDomain is a unit of infrastructure that
                            can fail as a whole, such as a zone or a rack.
                          properties:
                            attributes:
                              additionalProperties:
                                type: string
                              description: attributes are additional properties from
                                the infrastructure provider. No controller reads them.
                              type: object
                            controlPlane:
                              description: controlPlane is true if control-plane machines
                                can be placed in the failure domain.
                              type: boolean
                            name:
                              description: name is the name of the failure domain,
                                as used in failureDomain of a Machine.
                              maxLength: 256
                              minLength: 1
                              type: string
                          required:
                          - name
                          type: object
                        maxItems: 100
                        minItems: 1
                        type: array
                        x-kubernetes-list-map-keys:
                        - name
                        x-kubernetes-list-type: map
                        x-kubernetes-validations:
                        - message: 'failureDomains have to stand in the order of their
                            names: sort them by name'
                          rule: self.all(i, d, i == 0 || self[i - 1].name < d.name)
                      loadBalancer:
                        description: loadBalancer configures the load balancer of
                          the API servers.
                        properties:
                          customHAProxyConfigTemplateRef:
                            description: |-
                              customHAProxyConfigTemplateRef refers to a ConfigMap in the same namespace. Its key value holds a Go template for
                              the configuration of HAProxy. Defaults to the provider's own template.
                            properties:
                              name:
                                default: ""
                                description: |-
                                  Name of the referent.
                                  This field is effectively required, but due to backwards compatibility is
                                  allowed to be empty. Instances of this type with an empty value here are
                                  almost certainly wrong.
                                  More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names
                                type: string
                            type: object
                            x-kubernetes-map-type: atomic
                          imageRepository:
                            description: imageRepository is the part of the image's
                              name before the last '/'.
                            type: string
                          imageTag:
                            description: imageTag is the tag of the image.
                            type: string
                        type: object
                    type: object
                  inMemory:
                    description: inMemory simulates the cluster in the controllers'
                      process.
                    type: object
                type: object
                x-kubernetes-validations:
                - message: 'a backend is either docker or inMemory: remove one of
                    them'
                  rule: '!has(self.docker) || !has(self.inMemory)'
                - message: 'a backend cannot be changed for another one: make another
                    cluster'
                  rule: has(self.inMemory) == has(oldSelf.inMemory)
              controlPlaneEndpoint:
                description: controlPlaneEndpoint is the address of the cluster's
                  API server. The provider sets it.
                minProperties: 1
                properties:
                  host:
                    description: host is a DNS name or an IP address.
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
            required:
            - backend
            type: object
          status:
            description: status is the observed state of the infrastructure.
            properties:
              conditions:
                description: conditions are the current conditions of the DevCluster.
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
              deprecated:
                description: deprecated holds status fields of earlier API versions.
                  Clients of v1beta1 write them.
                properties:
                  v1beta1:
                    description: v1beta1 holds the status fields of API version v1beta1.
                    properties:
                      conditions:
                        description: conditions are the conditions in v1beta1 form.
                        items:
                          description: Condition is a condition in the form of API
                            version v1beta1.
                          properties:
                            lastTransitionTime:
                              description: lastTransitionTime is the time when the
                                status last changed.
                              format: date-time
                              type: string
                            message:
                              description: message is a human-readable explanation
                                of the status.
                              maxLength: 10240
                              minLength: 1
                              type: string
                            reason:
                              description: reason is a CamelCase reason for the status.
                              maxLength: 256
                              minLength: 1
                              type: string
                            severity:
                              description: severity is the severity of a condition
                                that is not True.
                              maxLength: 32
                              type: string
                            status:
                              description: 'status is the status of the condition:
                                True, False or Unknown.'
                              type: string
                            type:
                              description: type is the type of the condition.
                              maxLength: 256
                              minLength: 1
                              type: string
                          required:
                          - lastTransitionTime
                          - status
                          - type
                          type: object
                        type: array
                    type: object
                type: object
              failureDomains:
                description: failureDomains are the failure domains for machines.
                items:
                  description: FailureDomain is a unit of infrastructure that can
                    fail as a whole, such as a zone or a rack.
                  properties:
                    attributes:
                      additionalProperties:
                        type: string
                      description: attributes are additional properties from the infrastructure
                        provider. No controller reads them.
                      type: object
                    controlPlane:
                      description: controlPlane is true if control-plane machines
                        can be placed in the failure domain.
                      type: boolean
                    name:
                      description: name is the name of the failure domain, as used
                        in failureDomain of a Machine.
                      maxLength: 256
                      minLength: 1
                      type: string
                  required:
                  - name
                  type: object
                maxItems: 100
                minItems: 1
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              initialization:
                description: initialization reports the steps that other controllers
                  wait for. Its fields never change from true to false.
                minProperties: 1
                properties:
                  provisioned:
                    description: provisioned is true once the endpoint exists.
                    type: boolean
                type: object
            type: object
        type: object
    served: true
    storage: true
    subresources:
      status: {}
