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
  name: devmachinepooltemplates.infrastructure.cluster.x-k8s.io
spec:
  group: infrastructure.cluster.x-k8s.io
  names:
    categories:
    - cluster-api
    kind: DevMachinePoolTemplate
    listKind: DevMachinePoolTemplateList
    plural: devmachinepooltemplates
    singular: devmachinepooltemplate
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
        description: DevMachinePoolTemplate is the template for pools of machines
          for development and tests.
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
                description: template is the template for DevMachinePools.
                properties:
                  metadata:
                    description: ObjectMeta is the metadata of new DevMachinePools.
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
                  spec:
                    description: spec is the spec of new DevMachinePools.
                    properties:
                      backend:
                        description: backend selects the type of the machines.
                        properties:
                          docker:
                            description: docker creates containers.
                            properties:
                              customImage:
                                description: customImage is the node image. Defaults
                                  to the image for the pool's version.
                                type: string
                              extraMounts:
                                description: extraMounts are host paths to mount into
                                  each machine.
                                items:
                                  description: Mount is a host path to mount into
                                    a machine.
                                  properties:
                                    containerPath:
                                      description: containerPath is the path in the
                                        machine.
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
                                description: preLoadImages are images of the host
                                  to load into each machine before anything starts
                                  in it.
                                items:
                                  type: string
                                type: array
                            type: object
                          inMemory:
                            description: inMemory simulates the machines in the controllers'
                              process.
                            properties:
                              apiServer:
                                description: apiServer is the API server of a control-plane
                                  machine.
                                properties:
                                  provisioning:
                                    description: provisioning configures the start-up
                                      of the component.
                                    properties:
                                      startupDuration:
                                        description: startupDuration is the minimum
                                          start-up time, for example 10s.
                                        type: string
                                      startupJitter:
                                        description: |-
                                          startupJitter is the maximum additional start-up time as a fraction of startupDuration, for example "0.2" for up
                                          to a fifth. The actual value depends on the machine's identity. Defaults to none.
                                        type: string
                                    required:
                                    - startupDuration
                                    type: object
                                type: object
                              etcd:
                                description: etcd is the etcd member of a control-plane
                                  machine. It is a learner until the end of its start-up
                                  and then votes.
                                properties:
                                  provisioning:
                                    description: provisioning configures the start-up
                                      of the component.
                                    properties:
                                      startupDuration:
                                        description: startupDuration is the minimum
                                          start-up time, for example 10s.
                                        type: string
                                      startupJitter:
                                        description: |-
                                          startupJitter is the maximum additional start-up time as a fraction of startupDuration, for example "0.2" for up
                                          to a fifth. The actual value depends on the machine's identity. Defaults to none.
                                        type: string
                                    required:
                                    - startupDuration
                                    type: object
                                type: object
                              node:
                                description: node is the machine's Node. It becomes
                                  Ready at the end of its start-up.
                                properties:
                                  provisioning:
                                    description: provisioning configures the start-up
                                      of the component.
                                    properties:
                                      startupDuration:
                                        description: startupDuration is the minimum
                                          start-up time, for example 10s.
                                        type: string
                                      startupJitter:
                                        description: |-
                                          startupJitter is the maximum additional start-up time as a fraction of startupDuration, for example "0.2" for up
                                          to a fifth. The actual value depends on the machine's identity. Defaults to none.
                                        type: string
                                    required:
                                    - startupDuration
                                    type: object
                                type: object
                              vm:
                                description: vm is the machine itself. It starts when
                                  the bootstrap data exists.
                                properties:
                                  provisioning:
                                    description: provisioning configures the start-up
                                      of the component.
                                    properties:
                                      startupDuration:
                                        description: startupDuration is the minimum
                                          start-up time, for example 10s.
                                        type: string
                                      startupJitter:
                                        description: |-
                                          startupJitter is the maximum additional start-up time as a fraction of startupDuration, for example "0.2" for up
                                          to a fifth. The actual value depends on the machine's identity. Defaults to none.
                                        type: string
                                    required:
                                    - startupDuration
                                    type: object
                                type: object
                            type: object
                        type: object
                        x-kubernetes-validations:
                        - message: 'a backend is either docker or inMemory: remove
                            one of them'
                          rule: '!has(self.docker) || !has(self.inMemory)'
                      providerID:
                        description: providerID is the ID of the pool. The provider
                          sets it.
                        type: string
                      providerIDList:
                        description: providerIDList are the IDs of the machines. The
                          provider sets it.
                        items:
                          type: string
                        type: array
                    type: object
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
