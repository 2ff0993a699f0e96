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
  name: dockermachinetemplates.infrastructure.cluster.x-k8s.io
spec:
  group: infrastructure.cluster.x-k8s.io
  names:
    categories:
    - cluster-api
    kind: DockerMachineTemplate
    listKind: DockerMachineTemplateList
    plural: dockermachinetemplates
    singular: dockermachinetemplate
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
        description: |-
          DockerMachineTemplate is the template for DockerMachines. It is immutable: to change machines, create another
          template and refer to that.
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
                description: template is the template for DockerMachines.
                properties:
                  metadata:
                    description: ObjectMeta is the metadata of new DockerMachines.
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
                    description: spec is the spec of new DockerMachines. Immutable.
                    properties:
                      bootstrapTimeout:
                        description: bootstrapTimeout limits the execution of the
                          bootstrap data, as a duration such as 5m. Defaults to 5m.
                        type: string
                      customImage:
                        description: customImage is the node image. Defaults to the
                          image for the Machine's version. Immutable.
                        type: string
                      extraMounts:
                        description: extraMounts are host paths to mount into the
                          machine.
                        items:
                          description: Mount is a host path to mount into a machine.
                          properties:
                            containerPath:
                              description: containerPath is the path in the machine.
                              type: string
                            hostPath:
                              description: hostPath is the path on the host.
                              type: string
                            readOnly:
                              description: readOnly mounts the path read-only.
                              type: boolean
                          type: object
                          x-kubernetes-validations:
                          - message: a mount needs both hostPath and containerPath
                            rule: has(self.hostPath) && has(self.containerPath)
                        type: array
                      preLoadImages:
                        description: preLoadImages are images of the host to load
                          into the machine before anything starts in it.
                        items:
                          type: string
                        type: array
                      providerID:
                        description: providerID is the ID of the container. The provider
                          sets it.
                        maxLength: 512
                        minLength: 1
                        type: string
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
                description: capacity is the capacity of a machine created from this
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
        type: object
    served: true
    storage: true
    subresources:
      status: {}
