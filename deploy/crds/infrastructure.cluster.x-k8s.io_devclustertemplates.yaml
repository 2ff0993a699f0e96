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
    clusterctl.cluster.x-k8s.io/move: ""
  name: devclustertemplates.infrastructure.cluster.x-k8s.io
spec:
  group: infrastructure.cluster.x-k8s.io
  names:
    categories:
    - cluster-api
    kind: DevClusterTemplate
    listKind: DevClusterTemplateList
    plural: devclustertemplates
    singular: devclustertemplate
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - description: Time since the template was created
      jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1beta2
    schema:
      openAPIV3Schema:
        description: DevClusterTemplate is the template for the DevClusters of the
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
                description: template is the template for DevClusters.
                properties:
                  metadata:
                    description: ObjectMeta is the metadata of new DevClusters.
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
                    description: spec is the spec of new DevClusters. Immutable.
                    properties:
                      backend:
                        description: backend selects the type of the infrastructure.
                          The type is immutable.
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
                                  description: FailureDomain is a unit of infrastructure
                                    that can fail as a whole, such as a zone or a
                                    rack.
                                  properties:
                                    attributes:
                                      additionalProperties:
                                        type: string
                                      description: attributes are additional properties
                                        from the infrastructure provider. No controller
                                        reads them.
                                      type: object
                                    controlPlane:
                                      description: controlPlane is true if control-plane
                                        machines can be placed in the failure domain.
                                      type: boolean
                                    name:
                                      description: name is the name of the failure
                                        domain, as used in failureDomain of a Machine.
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
                                - message: 'failureDomains have to stand in the order
                                    of their names: sort them by name'
                                  rule: self.all(i, d, i == 0 || self[i - 1].name
                                    < d.name)
                              loadBalancer:
                                description: loadBalancer configures the load balancer
                                  of the API servers.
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
                                    description: imageRepository is the part of the
                                      image's name before the last '/'.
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
                        - message: 'a backend is either docker or inMemory: remove
                            one of them'
                          rule: '!has(self.docker) || !has(self.inMemory)'
                        - message: 'a backend cannot be changed for another one: make
                            another cluster'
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
        type: object
    served: true
    storage: true
    subresources: {}
