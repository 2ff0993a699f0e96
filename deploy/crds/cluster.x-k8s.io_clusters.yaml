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
  name: clusters.cluster.x-k8s.io
spec:
  group: cluster.x-k8s.io
  names:
    categories:
    - cluster-api
    kind: Cluster
    listKind: ClusterList
    plural: clusters
    shortNames:
    - cl
    singular: cluster
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - description: ClusterClass of this Cluster; empty when its topology is not managed
      jsonPath: .spec.topology.classRef.name
      name: ClusterClass
      type: string
    - description: Whether the Cluster can be used
      jsonPath: .status.conditions[?(@.type=="Available")].status
      name: Available
      type: string
    - description: Control-plane machines asked for
      jsonPath: .status.controlPlane.desiredReplicas
      name: CP Desired
      type: integer
    - description: Control-plane machines that exist
      jsonPath: .status.controlPlane.replicas
      name: CP Current
      priority: 10
      type: integer
    - description: Control-plane machines that are ready
      jsonPath: .status.controlPlane.readyReplicas
      name: CP Ready
      priority: 10
      type: integer
    - description: Control-plane machines that are available
      jsonPath: .status.controlPlane.availableReplicas
      name: CP Available
      type: integer
    - description: Control-plane machines that match their specification
      jsonPath: .status.controlPlane.upToDateReplicas
      name: CP Up-to-date
      type: integer
    - description: Worker machines asked for
      jsonPath: .status.workers.desiredReplicas
      name: W Desired
      type: integer
    - description: Worker machines that exist
      jsonPath: .status.workers.replicas
      name: W Current
      priority: 10
      type: integer
    - description: Worker machines that are ready
      jsonPath: .status.workers.readyReplicas
      name: W Ready
      priority: 10
      type: integer
    - description: Worker machines that are available
      jsonPath: .status.workers.availableReplicas
      name: W Available
      type: integer
    - description: Worker machines that match their specification
      jsonPath: .status.workers.upToDateReplicas
      name: W Up-to-date
      type: integer
    - description: Whether controllers leave the Cluster alone
      jsonPath: .status.conditions[?(@.type=="Paused")].status
      name: Paused
      priority: 10
      type: string
    - description: How far the Cluster has come
      jsonPath: .status.phase
      name: Phase
      type: string
    - description: Time since the Cluster was created
      jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - description: Kubernetes version of the topology, if it is managed
      jsonPath: .spec.topology.version
      name: Version
      type: string
    name: v1beta2
    schema:
      openAPIV3Schema:
        description: |-
          Cluster is a Kubernetes cluster. It connects the objects of an infrastructure provider and a control-plane provider
          and reports the state of the whole cluster.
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
            description: spec is the desired state of the Cluster.
            minProperties: 1
            properties:
              availabilityGates:
                description: availabilityGates are additional conditions that the
                  Cluster needs to be Available.
                items:
                  description: ClusterAvailabilityGate is an additional condition
                    that a Cluster needs to be Available.
                  properties:
                    conditionType:
                      description: |-
                        conditionType is the type of a condition in the Cluster's status.conditions. If the condition is missing, the
                        Cluster is not available.
                      maxLength: 316
                      minLength: 1
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                      type: string
                    polarity:
                      description: polarity is Positive if True is the desired status
                        and Negative if False is. Defaults to Positive.
                      enum:
                      - Positive
                      - Negative
                      type: string
                  required:
                  - conditionType
                  type: object
                maxItems: 32
                minItems: 1
                type: array
                x-kubernetes-list-map-keys:
                - conditionType
                x-kubernetes-list-type: map
              clusterNetwork:
                description: |-
                  clusterNetwork defines the networks inside the cluster. Providers read it when they create machines; changes do
                  not affect existing machines.
                minProperties: 1
                properties:
                  apiServerPort:
                    description: apiServerPort is the TCP port that API servers bind
                      on their machines. Defaults to 6443.
                    format: int32
                    maximum: 65535
                    minimum: 1
                    type: integer
                  pods:
                    description: pods are the networks for the IP addresses of pods.
                    properties:
                      cidrBlocks:
                        description: 'cidrBlocks are networks such as 10.244.0.0/16
                          or fd00::/64: either one network or one of each IP family.'
                        items:
                          maxLength: 43
                          minLength: 1
                          type: string
                          x-kubernetes-validations:
                          - message: 'not a network in CIDR notation: write it like
                              10.244.0.0/16 or fd00:10:244::/56'
                            rule: isCIDR(self)
                        maxItems: 100
                        minItems: 1
                        type: array
                        x-kubernetes-list-type: atomic
                    required:
                    - cidrBlocks
                    type: object
                  serviceDomain:
                    description: serviceDomain is the DNS domain of Services. Defaults
                      to cluster.local.
                    maxLength: 253
                    minLength: 1
                    type: string
                  services:
                    description: services are the networks for the IP addresses of
                      Services.
                    properties:
                      cidrBlocks:
                        description: 'cidrBlocks are networks such as 10.244.0.0/16
                          or fd00::/64: either one network or one of each IP family.'
                        items:
                          maxLength: 43
                          minLength: 1
                          type: string
                          x-kubernetes-validations:
                          - message: 'not a network in CIDR notation: write it like
                              10.244.0.0/16 or fd00:10:244::/56'
                            rule: isCIDR(self)
                        maxItems: 100
                        minItems: 1
                        type: array
                        x-kubernetes-list-type: atomic
                    required:
                    - cidrBlocks
                    type: object
                type: object
              controlPlaneEndpoint:
                description: |-
                  controlPlaneEndpoint is the address of the API server. By default, it is copied from the infrastructure or
                  control-plane object once that object reports it.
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
              controlPlaneRef:
                description: |-
                  controlPlaneRef refers to the control-plane provider's object, for example a KubeadmControlPlane. You can create
                  that object after the Cluster.
                properties:
                  apiGroup:
                    description: |-
                      apiGroup is the API group of the object, without a version. It must not be empty, because providers have no kinds
                      in the core group.
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                  kind:
                    description: 'kind is the kind of the object: letters, digits
                      and ''-'', starting with a letter.'
                    maxLength: 63
                    minLength: 1
                    pattern: ^[a-zA-Z]([-a-zA-Z0-9]*[a-zA-Z0-9])?$
                    type: string
                  name:
                    description: name is the name of the object, in the namespace
                      of the referring object.
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                required:
                - apiGroup
                - kind
                - name
                type: object
              infrastructureRef:
                description: |-
                  infrastructureRef refers to the infrastructure provider's object, for example a DockerCluster. You can create
                  that object after the Cluster.
                properties:
                  apiGroup:
                    description: |-
                      apiGroup is the API group of the object, without a version. It must not be empty, because providers have no kinds
                      in the core group.
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                  kind:
                    description: 'kind is the kind of the object: letters, digits
                      and ''-'', starting with a letter.'
                    maxLength: 63
                    minLength: 1
                    pattern: ^[a-zA-Z]([-a-zA-Z0-9]*[a-zA-Z0-9])?$
                    type: string
                  name:
                    description: name is the name of the object, in the namespace
                      of the referring object.
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                required:
                - apiGroup
                - kind
                - name
                type: object
              paused:
                description: paused stops all controllers from acting on this Cluster
                  and its objects.
                type: boolean
              topology:
                description: |-
                  topology describes the whole cluster based on a ClusterClass. The controllers create the infrastructure, the
                  control plane and the workers from it, and set controlPlaneRef and infrastructureRef.
                properties:
                  classRef:
                    description: classRef refers to the ClusterClass.
                    properties:
                      name:
                        description: name is the name of the ClusterClass.
                        maxLength: 253
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        type: string
                      namespace:
                        description: namespace is the namespace of the ClusterClass.
                          Defaults to the Cluster's namespace.
                        maxLength: 63
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        type: string
                    required:
                    - name
                    type: object
                  controlPlane:
                    description: controlPlane configures the control plane.
                    minProperties: 1
                    properties:
                      deletion:
                        description: deletion limits the steps of a machine's deletion.
                        minProperties: 1
                        properties:
                          nodeDeletionTimeoutSeconds:
                            description: nodeDeletionTimeoutSeconds limits the attempts
                              to delete the Node object. 0 means no limit.
                            format: int32
                            minimum: 0
                            type: integer
                          nodeDrainTimeoutSeconds:
                            description: nodeDrainTimeoutSeconds limits the time for
                              draining the node. 0 means no limit.
                            format: int32
                            minimum: 0
                            type: integer
                          nodeVolumeDetachTimeoutSeconds:
                            description: nodeVolumeDetachTimeoutSeconds limits the
                              wait until all volumes are detached. 0 means no limit.
                            format: int32
                            minimum: 0
                            type: integer
                        type: object
                      healthCheck:
                        description: healthCheck overrides the ClusterClass's health
                          check for the control plane.
                        minProperties: 1
                        properties:
                          checks:
                            description: checks define when a machine is unhealthy.
                            minProperties: 1
                            properties:
                              nodeStartupTimeoutSeconds:
                                description: nodeStartupTimeoutSeconds is the time
                                  that a machine can be without a Node. 0 disables
                                  the check.
                                format: int32
                                minimum: 0
                                type: integer
                                x-kubernetes-validations:
                                - message: 'a machine cannot have a node within less
                                    than 30 seconds: set nodeStartupTimeoutSeconds
                                    to 30 or more, or to 0 for no check'
                                  rule: self == 0 || self >= 30
                              unhealthyExpressions:
                                description: |-
                                  unhealthyExpressions are CEL expressions on the conditions of Node and Machine. One that is true makes the
                                  Machine unhealthy.
                                items:
                                  description: UnhealthyExpression is a CEL expression
                                    that makes a Machine unhealthy while it is true.
                                  properties:
                                    expression:
                                      description: |-
                                        expression has the variables node and machine. Both have the functions has_condition(type, status) and
                                        has_condition_since(type, status, duration), with an optional reason after the status. An example is
                                        node.has_condition_since("Ready", "False", "5m"). An expression that uses node is false for a Machine without a
                                        Node. An invalid expression makes no Machine unhealthy, and the MachineHealthCheck reports it.
                                      maxLength: 4096
                                      minLength: 1
                                      type: string
                                    message:
                                      description: message appears in the condition
                                        HealthCheckSucceeded of an unhealthy Machine.
                                        Defaults to the expression.
                                      maxLength: 1024
                                      minLength: 1
                                      type: string
                                  required:
                                  - expression
                                  type: object
                                maxItems: 10
                                minItems: 1
                                type: array
                                x-kubernetes-list-type: atomic
                              unhealthyMachineConditions:
                                description: unhealthyMachineConditions are conditions
                                  of the Machine that make it unhealthy. One is enough.
                                items:
                                  description: UnhealthyMachineCondition is a condition
                                    of a Machine that makes it unhealthy after a timeout.
                                  properties:
                                    status:
                                      description: status is the unhealthy status
                                        of the condition.
                                      enum:
                                      - "True"
                                      - "False"
                                      - Unknown
                                      type: string
                                    timeoutSeconds:
                                      description: timeoutSeconds is the time after
                                        which the condition makes the Machine unhealthy.
                                      format: int32
                                      minimum: 0
                                      type: integer
                                    type:
                                      description: type is the type of the Machine's
                                        condition. Conditions that health checks themselves
                                        set are not allowed.
                                      maxLength: 316
                                      minLength: 1
                                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                                      type: string
                                      x-kubernetes-validations:
                                      - message: 'conditions that follow from health
                                          checks (Ready, Available, HealthCheckSucceeded,
                                          OwnerRemediated, ExternallyRemediated) cannot
                                          be checked: name another condition'
                                        rule: '!(self in [''Ready'',''Available'',''HealthCheckSucceeded'',''OwnerRemediated'',''ExternallyRemediated''])'
                                  required:
                                  - status
                                  - timeoutSeconds
                                  - type
                                  type: object
                                maxItems: 100
                                minItems: 1
                                type: array
                                x-kubernetes-list-type: atomic
                              unhealthyNodeConditions:
                                description: unhealthyNodeConditions are conditions
                                  of the Node that make the machine unhealthy. One
                                  is enough.
                                items:
                                  description: UnhealthyNodeCondition is a condition
                                    of a Node that makes the machine unhealthy after
                                    a timeout.
                                  properties:
                                    status:
                                      description: status is the unhealthy status
                                        of the condition.
                                      maxLength: 316
                                      minLength: 1
                                      type: string
                                    timeoutSeconds:
                                      description: timeoutSeconds is the time after
                                        which the condition makes the machine unhealthy.
                                      format: int32
                                      minimum: 0
                                      type: integer
                                    type:
                                      description: type is the type of the Node's
                                        condition.
                                      maxLength: 316
                                      minLength: 1
                                      type: string
                                  required:
                                  - status
                                  - timeoutSeconds
                                  - type
                                  type: object
                                maxItems: 100
                                minItems: 1
                                type: array
                                x-kubernetes-list-type: atomic
                            type: object
                          enabled:
                            description: enabled turns the health check on or off,
                              regardless of the ClusterClass.
                            type: boolean
                          remediation:
                            description: remediation defines the remediation of unhealthy
                              machines.
                            minProperties: 1
                            properties:
                              templateRef:
                                description: templateRef refers to a template for
                                  remediation objects. By default, the machine's owner
                                  replaces the machine.
                                properties:
                                  apiVersion:
                                    description: apiVersion is the API version of
                                      the template, in the form group/version.
                                    maxLength: 317
                                    minLength: 1
                                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*\/[a-z]([-a-z0-9]*[a-z0-9])?$
                                    type: string
                                  kind:
                                    description: kind is the kind of the template.
                                    maxLength: 63
                                    minLength: 1
                                    pattern: ^[a-zA-Z]([-a-zA-Z0-9]*[a-zA-Z0-9])?$
                                    type: string
                                  name:
                                    description: name is the name of the template.
                                    maxLength: 253
                                    minLength: 1
                                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                    type: string
                                required:
                                - apiVersion
                                - kind
                                - name
                                type: object
                              triggerIf:
                                description: triggerIf limits when unhealthy machines
                                  are remediated.
                                minProperties: 1
                                properties:
                                  unhealthyInRange:
                                    description: unhealthyInRange is the range in
                                      which the number of unhealthy machines must
                                      be, for example [3-5].
                                    maxLength: 32
                                    minLength: 1
                                    pattern: ^\[[0-9]+-[0-9]+\]$
                                    type: string
                                  unhealthyLessThanOrEqualTo:
                                    anyOf:
                                    - type: integer
                                    - type: string
                                    description: 'unhealthyLessThanOrEqualTo is the
                                      maximum number of unhealthy machines: a number
                                      or a percentage.'
                                    x-kubernetes-int-or-string: true
                                type: object
                            type: object
                        type: object
                      metadata:
                        description: metadata is the metadata of the control plane
                          and its machines.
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
                                write it as a name or prefix/name, the name as at
                                most 63 letters, digits, ''-'', ''_'' and ''.'' that
                                begin and end with a letter or digit'
                              rule: self.all(k, !format.qualifiedName().validate(k.lowerAscii()).hasValue())
                            - message: 'annotations hold more than the 256 KiB that
                                an object can have: take some out'
                              rule: self.map(k, k.size() + self[k].size()).sum() <=
                                262144
                          labels:
                            additionalProperties:
                              maxLength: 63
                              type: string
                            description: labels are added to every object created
                              from the template, in addition to the labels that controllers
                              set.
                            maxProperties: 200
                            type: object
                            x-kubernetes-validations:
                            - message: 'the key of one of the labels is not valid:
                                write it as a name or prefix/name, the name as at
                                most 63 letters, digits, ''-'', ''_'' and ''.'' that
                                begin and end with a letter or digit'
                              rule: self.all(k, !format.qualifiedName().validate(k).hasValue())
                        type: object
                      readinessGates:
                        description: readinessGates are additional conditions that
                          a machine needs to be Ready.
                        items:
                          description: MachineReadinessGate is an additional condition
                            that a Machine needs to be Ready.
                          properties:
                            conditionType:
                              description: |-
                                conditionType is the type of a condition in the Machine's status.conditions. If the condition is missing, the
                                Machine is not ready.
                              maxLength: 316
                              minLength: 1
                              pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                              type: string
                            polarity:
                              description: polarity is Positive if True is the desired
                                status and Negative if False is. Defaults to Positive.
                              enum:
                              - Positive
                              - Negative
                              type: string
                          required:
                          - conditionType
                          type: object
                        maxItems: 32
                        minItems: 1
                        type: array
                        x-kubernetes-list-map-keys:
                        - conditionType
                        x-kubernetes-list-type: map
                      replicas:
                        description: replicas is the desired number of control-plane
                          machines, at most 9.
                        format: int32
                        maximum: 9
                        minimum: 0
                        type: integer
                      rollout:
                        description: rollout defines when machines are replaced.
                        minProperties: 1
                        properties:
                          after:
                            description: |-
                              after is a time. Once it has passed, machines that were created earlier are replaced, even if they are up to
                              date.
                            format: date-time
                            type: string
                        type: object
                      taints:
                        description: taints are the taints of the nodes.
                        items:
                          description: MachineTaint is a taint for the node of a Machine.
                            Key and effect together identify it.
                          properties:
                            effect:
                              description: effect is the effect on pods that do not
                                tolerate the taint.
                              enum:
                              - NoSchedule
                              - PreferNoSchedule
                              - NoExecute
                              type: string
                            key:
                              description: key is the key of the taint, with an optional
                                DNS prefix before a '/'.
                              maxLength: 317
                              minLength: 1
                              pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*\/)?([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]$
                              type: string
                              x-kubernetes-validations:
                              - message: 'the taints node.cluster.x-k8s.io/uninitialized
                                  and node.cluster.x-k8s.io/outdated-revision, and
                                  those that begin with node.kubernetes.io/ (but node.kubernetes.io/out-of-service)
                                  or node.cloudprovider.kubernetes.io/, are set by
                                  controllers: choose another key'
                                rule: '!(self in [''node.cluster.x-k8s.io/uninitialized'',
                                  ''node.cluster.x-k8s.io/outdated-revision'']) &&
                                  !self.startsWith(''node.cloudprovider.kubernetes.io/'')
                                  && (!self.startsWith(''node.kubernetes.io/'') ||
                                  self == ''node.kubernetes.io/out-of-service'')'
                              - message: 'Kubernetes no longer uses the taint node-role.kubernetes.io/master:
                                  choose another key'
                                rule: self != 'node-role.kubernetes.io/master'
                            propagation:
                              description: |-
                                propagation is Always or OnInitialization. Always restores the taint if it is removed from the node, and removes
                                it from the node when it is removed from this list. OnInitialization sets it once, when the node first appears.
                              enum:
                              - Always
                              - OnInitialization
                              type: string
                            value:
                              description: value is the value of the taint. Empty
                                by default.
                              maxLength: 63
                              minLength: 1
                              pattern: ^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$
                              type: string
                          required:
                          - effect
                          - key
                          - propagation
                          type: object
                        maxItems: 64
                        minItems: 1
                        type: array
                        x-kubernetes-list-map-keys:
                        - key
                        - effect
                        x-kubernetes-list-type: map
                      variables:
                        description: variables override variables for the control
                          plane.
                        minProperties: 1
                        properties:
                          overrides:
                            description: overrides replace the topology's variables
                              of the same name.
                            items:
                              description: ClusterVariable is the value of a ClusterClass's
                                variable.
                              properties:
                                name:
                                  description: name is the name of the variable.
                                  maxLength: 256
                                  minLength: 1
                                  type: string
                                value:
                                  description: value is any JSON value that matches
                                    the schema in the ClusterClass.
                                  x-kubernetes-preserve-unknown-fields: true
                              required:
                              - name
                              - value
                              type: object
                            maxItems: 1000
                            minItems: 1
                            type: array
                            x-kubernetes-list-map-keys:
                            - name
                            x-kubernetes-list-type: map
                        type: object
                    type: object
                  variables:
                    description: variables are the values of the ClusterClass's variables.
                    items:
                      description: ClusterVariable is the value of a ClusterClass's
                        variable.
                      properties:
                        name:
                          description: name is the name of the variable.
                          maxLength: 256
                          minLength: 1
                          type: string
                        value:
                          description: value is any JSON value that matches the schema
                            in the ClusterClass.
                          x-kubernetes-preserve-unknown-fields: true
                      required:
                      - name
                      - value
                      type: object
                    maxItems: 1000
                    minItems: 1
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  version:
                    description: |-
                      version is the Kubernetes version of the control plane and of all workers without a version of their own, for
                      example v1.37.1. The v is optional.
                    maxLength: 256
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: 'not a version of Kubernetes: write all three numbers,
                        such as v1.37.1'
                      rule: 'self.startsWith(''v'') ? isSemver(self.substring(1))
                        : isSemver(self)'
                  workers:
                    description: workers defines the groups of worker machines.
                    minProperties: 1
                    properties:
                      machineDeployments:
                        description: machineDeployments are the MachineDeployments
                          of the cluster.
                        items:
                          description: MachineDeploymentTopology is one MachineDeployment
                            of a managed topology.
                          properties:
                            class:
                              description: class is the name of a worker class in
                                the ClusterClass.
                              maxLength: 256
                              minLength: 1
                              type: string
                            deletion:
                              description: deletion defines the order in which machines
                                are deleted and limits the steps of a deletion.
                              minProperties: 1
                              properties:
                                nodeDeletionTimeoutSeconds:
                                  description: nodeDeletionTimeoutSeconds limits the
                                    attempts to delete the Node object. 0 means no
                                    limit.
                                  format: int32
                                  minimum: 0
                                  type: integer
                                nodeDrainTimeoutSeconds:
                                  description: nodeDrainTimeoutSeconds limits the
                                    time for draining the node. 0 means no limit.
                                  format: int32
                                  minimum: 0
                                  type: integer
                                nodeVolumeDetachTimeoutSeconds:
                                  description: nodeVolumeDetachTimeoutSeconds limits
                                    the wait until all volumes are detached. 0 means
                                    no limit.
                                  format: int32
                                  minimum: 0
                                  type: integer
                                order:
                                  description: order is the order among machines with
                                    the same deletion priority.
                                  enum:
                                  - Random
                                  - Newest
                                  - Oldest
                                  type: string
                              type: object
                            failureDomain:
                              description: failureDomain is the failure domain for
                                the machines.
                              maxLength: 256
                              minLength: 1
                              type: string
                            healthCheck:
                              description: healthCheck overrides the ClusterClass's
                                health check for this group.
                              minProperties: 1
                              properties:
                                checks:
                                  description: checks define when a machine is unhealthy.
                                  minProperties: 1
                                  properties:
                                    nodeStartupTimeoutSeconds:
                                      description: nodeStartupTimeoutSeconds is the
                                        time that a machine can be without a Node.
                                        0 disables the check.
                                      format: int32
                                      minimum: 0
                                      type: integer
                                      x-kubernetes-validations:
                                      - message: 'a machine cannot have a node within
                                          less than 30 seconds: set nodeStartupTimeoutSeconds
                                          to 30 or more, or to 0 for no check'
                                        rule: self == 0 || self >= 30
                                    unhealthyExpressions:
                                      description: |-
                                        unhealthyExpressions are CEL expressions on the conditions of Node and Machine. One that is true makes the
                                        Machine unhealthy.
                                      items:
                                        description: UnhealthyExpression is a CEL
                                          expression that makes a Machine unhealthy
                                          while it is true.
                                        properties:
                                          expression:
                                            description: |-
                                              expression has the variables node and machine. Both have the functions has_condition(type, status) and
                                              has_condition_since(type, status, duration), with an optional reason after the status. An example is
                                              node.has_condition_since("Ready", "False", "5m"). An expression that uses node is false for a Machine without a
                                              Node. An invalid expression makes no Machine unhealthy, and the MachineHealthCheck reports it.
                                            maxLength: 4096
                                            minLength: 1
                                            type: string
                                          message:
                                            description: message appears in the condition
                                              HealthCheckSucceeded of an unhealthy
                                              Machine. Defaults to the expression.
                                            maxLength: 1024
                                            minLength: 1
                                            type: string
                                        required:
                                        - expression
                                        type: object
                                      maxItems: 10
                                      minItems: 1
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    unhealthyMachineConditions:
                                      description: unhealthyMachineConditions are
                                        conditions of the Machine that make it unhealthy.
                                        One is enough.
                                      items:
                                        description: UnhealthyMachineCondition is
                                          a condition of a Machine that makes it unhealthy
                                          after a timeout.
                                        properties:
                                          status:
                                            description: status is the unhealthy status
                                              of the condition.
                                            enum:
                                            - "True"
                                            - "False"
                                            - Unknown
                                            type: string
                                          timeoutSeconds:
                                            description: timeoutSeconds is the time
                                              after which the condition makes the
                                              Machine unhealthy.
                                            format: int32
                                            minimum: 0
                                            type: integer
                                          type:
                                            description: type is the type of the Machine's
                                              condition. Conditions that health checks
                                              themselves set are not allowed.
                                            maxLength: 316
                                            minLength: 1
                                            pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                                            type: string
                                            x-kubernetes-validations:
                                            - message: 'conditions that follow from
                                                health checks (Ready, Available, HealthCheckSucceeded,
                                                OwnerRemediated, ExternallyRemediated)
                                                cannot be checked: name another condition'
                                              rule: '!(self in [''Ready'',''Available'',''HealthCheckSucceeded'',''OwnerRemediated'',''ExternallyRemediated''])'
                                        required:
                                        - status
                                        - timeoutSeconds
                                        - type
                                        type: object
                                      maxItems: 100
                                      minItems: 1
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    unhealthyNodeConditions:
                                      description: unhealthyNodeConditions are conditions
                                        of the Node that make the machine unhealthy.
                                        One is enough.
                                      items:
                                        description: UnhealthyNodeCondition is a condition
                                          of a Node that makes the machine unhealthy
                                          after a timeout.
                                        properties:
                                          status:
                                            description: status is the unhealthy status
                                              of the condition.
                                            maxLength: 316
                                            minLength: 1
                                            type: string
                                          timeoutSeconds:
                                            description: timeoutSeconds is the time
                                              after which the condition makes the
                                              machine unhealthy.
                                            format: int32
                                            minimum: 0
                                            type: integer
                                          type:
                                            description: type is the type of the Node's
                                              condition.
                                            maxLength: 316
                                            minLength: 1
                                            type: string
                                        required:
                                        - status
                                        - timeoutSeconds
                                        - type
                                        type: object
                                      maxItems: 100
                                      minItems: 1
                                      type: array
                                      x-kubernetes-list-type: atomic
                                  type: object
                                enabled:
                                  description: enabled turns the health check on or
                                    off, regardless of the ClusterClass.
                                  type: boolean
                                remediation:
                                  description: remediation defines the remediation
                                    of unhealthy machines.
                                  minProperties: 1
                                  properties:
                                    maxInFlight:
                                      anyOf:
                                      - type: integer
                                      - type: string
                                      description: |-
                                        maxInFlight is the maximum number of unhealthy machines that are replaced at the same time: a number or a
                                        percentage.
                                      x-kubernetes-int-or-string: true
                                    templateRef:
                                      description: templateRef refers to a template
                                        for remediation objects. By default, the machine's
                                        owner replaces the machine.
                                      properties:
                                        apiVersion:
                                          description: apiVersion is the API version
                                            of the template, in the form group/version.
                                          maxLength: 317
                                          minLength: 1
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*\/[a-z]([-a-z0-9]*[a-z0-9])?$
                                          type: string
                                        kind:
                                          description: kind is the kind of the template.
                                          maxLength: 63
                                          minLength: 1
                                          pattern: ^[a-zA-Z]([-a-zA-Z0-9]*[a-zA-Z0-9])?$
                                          type: string
                                        name:
                                          description: name is the name of the template.
                                          maxLength: 253
                                          minLength: 1
                                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                          type: string
                                      required:
                                      - apiVersion
                                      - kind
                                      - name
                                      type: object
                                    triggerIf:
                                      description: triggerIf limits when unhealthy
                                        machines are remediated.
                                      minProperties: 1
                                      properties:
                                        unhealthyInRange:
                                          description: unhealthyInRange is the range
                                            in which the number of unhealthy machines
                                            must be, for example [3-5].
                                          maxLength: 32
                                          minLength: 1
                                          pattern: ^\[[0-9]+-[0-9]+\]$
                                          type: string
                                        unhealthyLessThanOrEqualTo:
                                          anyOf:
                                          - type: integer
                                          - type: string
                                          description: 'unhealthyLessThanOrEqualTo
                                            is the maximum number of unhealthy machines:
                                            a number or a percentage.'
                                          x-kubernetes-int-or-string: true
                                      type: object
                                  type: object
                              type: object
                            metadata:
                              description: metadata is the metadata of the MachineDeployment
                                and its machines.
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
                                  - message: 'the key of one of the annotations is
                                      not valid: write it as a name or prefix/name,
                                      the name as at most 63 letters, digits, ''-'',
                                      ''_'' and ''.'' that begin and end with a letter
                                      or digit'
                                    rule: self.all(k, !format.qualifiedName().validate(k.lowerAscii()).hasValue())
                                  - message: 'annotations hold more than the 256 KiB
                                      that an object can have: take some out'
                                    rule: self.map(k, k.size() + self[k].size()).sum()
                                      <= 262144
                                labels:
                                  additionalProperties:
                                    maxLength: 63
                                    type: string
                                  description: labels are added to every object created
                                    from the template, in addition to the labels that
                                    controllers set.
                                  maxProperties: 200
                                  type: object
                                  x-kubernetes-validations:
                                  - message: 'the key of one of the labels is not
                                      valid: write it as a name or prefix/name, the
                                      name as at most 63 letters, digits, ''-'', ''_''
                                      and ''.'' that begin and end with a letter or
                                      digit'
                                    rule: self.all(k, !format.qualifiedName().validate(k).hasValue())
                              type: object
                            minReadySeconds:
                              description: minReadySeconds is the time that a machine
                                must be continuously Ready to be Available.
                              format: int32
                              minimum: 0
                              type: integer
                            name:
                              description: name is the name of the group in the topology.
                                The name of the MachineDeployment is derived from
                                it.
                              maxLength: 63
                              minLength: 1
                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                              type: string
                            readinessGates:
                              description: readinessGates are additional conditions
                                that a machine needs to be Ready.
                              items:
                                description: MachineReadinessGate is an additional
                                  condition that a Machine needs to be Ready.
                                properties:
                                  conditionType:
                                    description: |-
                                      conditionType is the type of a condition in the Machine's status.conditions. If the condition is missing, the
                                      Machine is not ready.
                                    maxLength: 316
                                    minLength: 1
                                    pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                                    type: string
                                  polarity:
                                    description: polarity is Positive if True is the
                                      desired status and Negative if False is. Defaults
                                      to Positive.
                                    enum:
                                    - Positive
                                    - Negative
                                    type: string
                                required:
                                - conditionType
                                type: object
                              maxItems: 32
                              minItems: 1
                              type: array
                              x-kubernetes-list-map-keys:
                              - conditionType
                              x-kubernetes-list-type: map
                            replicas:
                              description: |-
                                replicas is the desired number of machines, at most 10000. Omit it if an autoscaler or another controller sets
                                the number.
                              format: int32
                              maximum: 10000
                              minimum: 0
                              type: integer
                            rollout:
                              description: rollout defines when and how machines are
                                replaced.
                              minProperties: 1
                              properties:
                                after:
                                  description: |-
                                    after is a time. Once it has passed, machines that were created earlier are replaced, even if they are up to
                                    date.
                                  format: date-time
                                  type: string
                                strategy:
                                  description: strategy defines how outdated machines
                                    are replaced.
                                  minProperties: 1
                                  properties:
                                    rollingUpdate:
                                      description: rollingUpdate configures the strategy
                                        RollingUpdate.
                                      minProperties: 1
                                      properties:
                                        maxSurge:
                                          anyOf:
                                          - type: integer
                                          - type: string
                                          description: 'maxSurge is the maximum number
                                            of machines above replicas: a number or
                                            a percentage.'
                                          x-kubernetes-int-or-string: true
                                        maxUnavailable:
                                          anyOf:
                                          - type: integer
                                          - type: string
                                          description: 'maxUnavailable is the maximum
                                            number of unavailable machines: a number
                                            or a percentage.'
                                          x-kubernetes-int-or-string: true
                                      type: object
                                      x-kubernetes-validations:
                                      - message: 'with maxSurge and maxUnavailable
                                          both 0 no Machine could ever be replaced:
                                          raise one of them'
                                        rule: '!has(self.maxSurge) || !has(self.maxUnavailable)
                                          || !((self.maxSurge == 0 || self.maxSurge
                                          == ''0%'') && (self.maxUnavailable == 0
                                          || self.maxUnavailable == ''0%''))'
                                    type:
                                      description: type is the type of the strategy.
                                      enum:
                                      - RollingUpdate
                                      - OnDelete
                                      type: string
                                  required:
                                  - type
                                  type: object
                              type: object
                            taints:
                              description: taints are the taints of the nodes.
                              items:
                                description: MachineTaint is a taint for the node
                                  of a Machine. Key and effect together identify it.
                                properties:
                                  effect:
                                    description: effect is the effect on pods that
                                      do not tolerate the taint.
                                    enum:
                                    - NoSchedule
                                    - PreferNoSchedule
                                    - NoExecute
                                    type: string
                                  key:
                                    description: key is the key of the taint, with
                                      an optional DNS prefix before a '/'.
                                    maxLength: 317
                                    minLength: 1
                                    pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*\/)?([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]$
                                    type: string
                                    x-kubernetes-validations:
                                    - message: 'the taints node.cluster.x-k8s.io/uninitialized
                                        and node.cluster.x-k8s.io/outdated-revision,
                                        and those that begin with node.kubernetes.io/
                                        (but node.kubernetes.io/out-of-service) or
                                        node.cloudprovider.kubernetes.io/, are set
                                        by controllers: choose another key'
                                      rule: '!(self in [''node.cluster.x-k8s.io/uninitialized'',
                                        ''node.cluster.x-k8s.io/outdated-revision''])
                                        && !self.startsWith(''node.cloudprovider.kubernetes.io/'')
                                        && (!self.startsWith(''node.kubernetes.io/'')
                                        || self == ''node.kubernetes.io/out-of-service'')'
                                    - message: 'Kubernetes no longer uses the taint
                                        node-role.kubernetes.io/master: choose another
                                        key'
                                      rule: self != 'node-role.kubernetes.io/master'
                                  propagation:
                                    description: |-
                                      propagation is Always or OnInitialization. Always restores the taint if it is removed from the node, and removes
                                      it from the node when it is removed from this list. OnInitialization sets it once, when the node first appears.
                                    enum:
                                    - Always
                                    - OnInitialization
                                    type: string
                                  value:
                                    description: value is the value of the taint.
                                      Empty by default.
                                    maxLength: 63
                                    minLength: 1
                                    pattern: ^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$
                                    type: string
                                required:
                                - effect
                                - key
                                - propagation
                                type: object
                              maxItems: 64
                              minItems: 1
                              type: array
                              x-kubernetes-list-map-keys:
                              - key
                              - effect
                              x-kubernetes-list-type: map
                            variables:
                              description: variables override variables for this group.
                              minProperties: 1
                              properties:
                                overrides:
                                  description: overrides replace the topology's variables
                                    of the same name.
                                  items:
                                    description: ClusterVariable is the value of a
                                      ClusterClass's variable.
                                    properties:
                                      name:
                                        description: name is the name of the variable.
                                        maxLength: 256
                                        minLength: 1
                                        type: string
                                      value:
                                        description: value is any JSON value that
                                          matches the schema in the ClusterClass.
                                        x-kubernetes-preserve-unknown-fields: true
                                    required:
                                    - name
                                    - value
                                    type: object
                                  maxItems: 1000
                                  minItems: 1
                                  type: array
                                  x-kubernetes-list-map-keys:
                                  - name
                                  x-kubernetes-list-type: map
                              type: object
                            version:
                              description: |-
                                version pins the Kubernetes version of this group, which then takes no part in upgrades of the cluster. It cannot
                                be lower than the version that the group has, higher than the control plane's, or more than three minor versions
                                behind it. Defaults to the version of the topology. The v is optional.
                              maxLength: 256
                              minLength: 1
                              type: string
                              x-kubernetes-validations:
                              - message: 'not a version of Kubernetes: write all three
                                  numbers, such as v1.37.1'
                                rule: 'self.startsWith(''v'') ? isSemver(self.substring(1))
                                  : isSemver(self)'
                          required:
                          - class
                          - name
                          type: object
                          x-kubernetes-validations:
                          - message: 'replicas is the autoscaler''s to choose where
                              metadata.annotations hold its bounds: take replicas
                              out, or the annotations'
                            rule: '!has(self.replicas) || !has(self.metadata) || !has(self.metadata.annotations)
                              || !(''cluster.x-k8s.io/cluster-api-autoscaler-node-group-min-size''
                              in self.metadata.annotations || ''cluster.x-k8s.io/cluster-api-autoscaler-node-group-max-size''
                              in self.metadata.annotations)'
                        maxItems: 2000
                        minItems: 1
                        type: array
                        x-kubernetes-list-map-keys:
                        - name
                        x-kubernetes-list-type: map
                      machinePools:
                        description: machinePools are the MachinePools of the cluster.
                        items:
                          description: MachinePoolTopology is one MachinePool of a
                            managed topology.
                          properties:
                            class:
                              description: class is the name of a pool class in the
                                ClusterClass.
                              maxLength: 256
                              minLength: 1
                              type: string
                            deletion:
                              description: deletion limits the steps of a machine's
                                deletion.
                              minProperties: 1
                              properties:
                                nodeDeletionTimeoutSeconds:
                                  description: nodeDeletionTimeoutSeconds limits the
                                    attempts to delete the Node object. 0 means no
                                    limit.
                                  format: int32
                                  minimum: 0
                                  type: integer
                                nodeDrainTimeoutSeconds:
                                  description: nodeDrainTimeoutSeconds limits the
                                    time for draining the node. 0 means no limit.
                                  format: int32
                                  minimum: 0
                                  type: integer
                                nodeVolumeDetachTimeoutSeconds:
                                  description: nodeVolumeDetachTimeoutSeconds limits
                                    the wait until all volumes are detached. 0 means
                                    no limit.
                                  format: int32
                                  minimum: 0
                                  type: integer
                              type: object
                            failureDomains:
                              description: failureDomains are the failure domains
                                for the machines.
                              items:
                                maxLength: 256
                                minLength: 1
                                type: string
                              maxItems: 100
                              minItems: 1
                              type: array
                              x-kubernetes-list-type: atomic
                            metadata:
                              description: metadata is the metadata of the MachinePool.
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
                                  - message: 'the key of one of the annotations is
                                      not valid: write it as a name or prefix/name,
                                      the name as at most 63 letters, digits, ''-'',
                                      ''_'' and ''.'' that begin and end with a letter
                                      or digit'
                                    rule: self.all(k, !format.qualifiedName().validate(k.lowerAscii()).hasValue())
                                  - message: 'annotations hold more than the 256 KiB
                                      that an object can have: take some out'
                                    rule: self.map(k, k.size() + self[k].size()).sum()
                                      <= 262144
                                labels:
                                  additionalProperties:
                                    maxLength: 63
                                    type: string
                                  description: labels are added to every object created
                                    from the template, in addition to the labels that
                                    controllers set.
                                  maxProperties: 200
                                  type: object
                                  x-kubernetes-validations:
                                  - message: 'the key of one of the labels is not
                                      valid: write it as a name or prefix/name, the
                                      name as at most 63 letters, digits, ''-'', ''_''
                                      and ''.'' that begin and end with a letter or
                                      digit'
                                    rule: self.all(k, !format.qualifiedName().validate(k).hasValue())
                              type: object
                            minReadySeconds:
                              description: minReadySeconds is the time that a machine
                                must be continuously Ready to be Available.
                              format: int32
                              minimum: 0
                              type: integer
                            name:
                              description: name is the name of the pool in the topology.
                                The name of the MachinePool is derived from it.
                              maxLength: 63
                              minLength: 1
                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                              type: string
                            replicas:
                              description: |-
                                replicas is the desired number of machines, at most 10000. Omit it if an autoscaler or another controller sets
                                the number.
                              format: int32
                              maximum: 10000
                              minimum: 0
                              type: integer
                            taints:
                              description: taints are the taints of the nodes.
                              items:
                                description: MachineTaint is a taint for the node
                                  of a Machine. Key and effect together identify it.
                                properties:
                                  effect:
                                    description: effect is the effect on pods that
                                      do not tolerate the taint.
                                    enum:
                                    - NoSchedule
                                    - PreferNoSchedule
                                    - NoExecute
                                    type: string
                                  key:
                                    description: key is the key of the taint, with
                                      an optional DNS prefix before a '/'.
                                    maxLength: 317
                                    minLength: 1
                                    pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*\/)?([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]$
                                    type: string
                                    x-kubernetes-validations:
                                    - message: 'the taints node.cluster.x-k8s.io/uninitialized
                                        and node.cluster.x-k8s.io/outdated-revision,
                                        and those that begin with node.kubernetes.io/
                                        (but node.kubernetes.io/out-of-service) or
                                        node.cloudprovider.kubernetes.io/, are set
                                        by controllers: choose another key'
                                      rule: '!(self in [''node.cluster.x-k8s.io/uninitialized'',
                                        ''node.cluster.x-k8s.io/outdated-revision''])
                                        && !self.startsWith(''node.cloudprovider.kubernetes.io/'')
                                        && (!self.startsWith(''node.kubernetes.io/'')
                                        || self == ''node.kubernetes.io/out-of-service'')'
                                    - message: 'Kubernetes no longer uses the taint
                                        node-role.kubernetes.io/master: choose another
                                        key'
                                      rule: self != 'node-role.kubernetes.io/master'
                                  propagation:
                                    description: |-
                                      propagation is Always or OnInitialization. Always restores the taint if it is removed from the node, and removes
                                      it from the node when it is removed from this list. OnInitialization sets it once, when the node first appears.
                                    enum:
                                    - Always
                                    - OnInitialization
                                    type: string
                                  value:
                                    description: value is the value of the taint.
                                      Empty by default.
                                    maxLength: 63
                                    minLength: 1
                                    pattern: ^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$
                                    type: string
                                required:
                                - effect
                                - key
                                - propagation
                                type: object
                              maxItems: 64
                              minItems: 1
                              type: array
                              x-kubernetes-list-map-keys:
                              - key
                              - effect
                              x-kubernetes-list-type: map
                            variables:
                              description: variables override variables for this pool.
                              minProperties: 1
                              properties:
                                overrides:
                                  description: overrides replace the topology's variables
                                    of the same name.
                                  items:
                                    description: ClusterVariable is the value of a
                                      ClusterClass's variable.
                                    properties:
                                      name:
                                        description: name is the name of the variable.
                                        maxLength: 256
                                        minLength: 1
                                        type: string
                                      value:
                                        description: value is any JSON value that
                                          matches the schema in the ClusterClass.
                                        x-kubernetes-preserve-unknown-fields: true
                                    required:
                                    - name
                                    - value
                                    type: object
                                  maxItems: 1000
                                  minItems: 1
                                  type: array
                                  x-kubernetes-list-map-keys:
                                  - name
                                  x-kubernetes-list-type: map
                              type: object
                            version:
                              description: |-
                                version pins the Kubernetes version of this pool, which then takes no part in upgrades of the cluster. It cannot
                                be lower than the version that the pool has, higher than the control plane's, or more than three minor versions
                                behind it. Defaults to the version of the topology. The v is optional.
                              maxLength: 256
                              minLength: 1
                              type: string
                              x-kubernetes-validations:
                              - message: 'not a version of Kubernetes: write all three
                                  numbers, such as v1.37.1'
                                rule: 'self.startsWith(''v'') ? isSemver(self.substring(1))
                                  : isSemver(self)'
                          required:
                          - class
                          - name
                          type: object
                        maxItems: 2000
                        minItems: 1
                        type: array
                        x-kubernetes-list-map-keys:
                        - name
                        x-kubernetes-list-type: map
                    type: object
                required:
                - classRef
                - version
                type: object
            type: object
            x-kubernetes-validations:
            - message: 'a Cluster needs at least one of infrastructureRef, controlPlaneRef
                and topology, or nothing can be made of it: give infrastructureRef
                and controlPlaneRef'
              rule: has(self.controlPlaneRef) || has(self.infrastructureRef) || has(self.topology)
            - fieldPath: .controlPlaneEndpoint.host
              message: 'controlPlaneEndpoint.host has to be a DNS name or an IP address
                alone, such as api.example.com or 192.0.2.10: leave out the scheme,
                brackets and the path, and give the port in controlPlaneEndpoint.port'
              optionalOldSelf: true
              rule: '!has(self.controlPlaneEndpoint) || !has(self.controlPlaneEndpoint.host)
                || !has(self.controlPlaneRef) || self.controlPlaneRef.kind != ''KubeadmControlPlane''
                || self.controlPlaneEndpoint.host.matches(''^[A-Za-z0-9._-]+$'') ||
                isIP(self.controlPlaneEndpoint.host) || (oldSelf.hasValue() && has(oldSelf.value().controlPlaneEndpoint)
                && has(oldSelf.value().controlPlaneEndpoint.host) && oldSelf.value().controlPlaneEndpoint.host
                == self.controlPlaneEndpoint.host)'
            - fieldPath: .clusterNetwork.serviceDomain
              message: 'not a DNS domain for kubeadm: use lower-case letters, digits,
                ''-'' and ''.'', and begin and end with a letter or digit, such as
                cluster.local'
              optionalOldSelf: true
              rule: '!has(self.clusterNetwork) || !has(self.controlPlaneRef) || self.controlPlaneRef.kind
                != ''KubeadmControlPlane'' || !has(self.clusterNetwork.serviceDomain)
                || !format.dns1123Subdomain().validate(self.clusterNetwork.serviceDomain).hasValue()
                || (oldSelf.hasValue() && has(oldSelf.value().clusterNetwork) && has(oldSelf.value().clusterNetwork.serviceDomain)
                && oldSelf.value().clusterNetwork.serviceDomain == self.clusterNetwork.serviceDomain)'
            - fieldPath: .clusterNetwork.services
              message: 'Kubernetes does not support the size of this network of Services:
                use a prefix from /12 to /28 for IPv4, and from /108 to /124 for IPv6'
              optionalOldSelf: true
              rule: '!has(self.clusterNetwork) || !has(self.controlPlaneRef) || self.controlPlaneRef.kind
                != ''KubeadmControlPlane'' || !has(self.clusterNetwork.services) ||
                self.clusterNetwork.services.cidrBlocks.all(c, !isCIDR(c) || (cidr(c).ip().family()
                == 4 ? cidr(c).prefixLength() >= 12 && cidr(c).prefixLength() <= 28
                : cidr(c).prefixLength() >= 108 && cidr(c).prefixLength() <= 124))
                || (oldSelf.hasValue() && has(oldSelf.value().clusterNetwork) && has(oldSelf.value().clusterNetwork.services)
                && oldSelf.value().clusterNetwork.services.cidrBlocks == self.clusterNetwork.services.cidrBlocks)'
            - fieldPath: .clusterNetwork.services
              message: 'several networks of one IP family: give one, or one of IPv4
                and one of IPv6'
              optionalOldSelf: true
              rule: '!has(self.clusterNetwork) || !has(self.controlPlaneRef) || self.controlPlaneRef.kind
                != ''KubeadmControlPlane'' || !has(self.clusterNetwork.services) ||
                self.clusterNetwork.services.cidrBlocks.exists(c, !isCIDR(c)) || self.clusterNetwork.services.cidrBlocks.size()
                == 1 || (self.clusterNetwork.services.cidrBlocks.size() == 2 && cidr(self.clusterNetwork.services.cidrBlocks[0]).ip().family()
                != cidr(self.clusterNetwork.services.cidrBlocks[1]).ip().family())
                || (oldSelf.hasValue() && has(oldSelf.value().clusterNetwork) && has(oldSelf.value().clusterNetwork.services)
                && oldSelf.value().clusterNetwork.services.cidrBlocks == self.clusterNetwork.services.cidrBlocks)'
            - fieldPath: .clusterNetwork.pods
              message: 'several networks of one IP family: give one, or one of IPv4
                and one of IPv6'
              optionalOldSelf: true
              rule: '!has(self.clusterNetwork) || !has(self.controlPlaneRef) || self.controlPlaneRef.kind
                != ''KubeadmControlPlane'' || !has(self.clusterNetwork.pods) || self.clusterNetwork.pods.cidrBlocks.exists(c,
                !isCIDR(c)) || self.clusterNetwork.pods.cidrBlocks.size() == 1 ||
                (self.clusterNetwork.pods.cidrBlocks.size() == 2 && cidr(self.clusterNetwork.pods.cidrBlocks[0]).ip().family()
                != cidr(self.clusterNetwork.pods.cidrBlocks[1]).ip().family()) ||
                (oldSelf.hasValue() && has(oldSelf.value().clusterNetwork) && has(oldSelf.value().clusterNetwork.pods)
                && oldSelf.value().clusterNetwork.pods.cidrBlocks == self.clusterNetwork.pods.cidrBlocks)'
            - message: 'controlPlaneRef cannot be removed once it is set: put it back,
                or delete the Cluster'
              rule: '!has(oldSelf.controlPlaneRef) || has(self.controlPlaneRef)'
            - message: 'infrastructureRef cannot be removed once it is set: put it
                back, or delete the Cluster'
              rule: '!has(oldSelf.infrastructureRef) || has(self.infrastructureRef)'
            - message: 'topology cannot be removed once it is set: put it back, or
                delete the Cluster'
              rule: '!has(oldSelf.topology) || has(self.topology)'
          status:
            default:
              observedGeneration: 0
            description: status is the observed state of the Cluster.
            minProperties: 1
            properties:
              conditions:
                description: 'conditions are the current conditions of the Cluster:
                  Available and the conditions that it summarizes.'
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
                maxItems: 64
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              controlPlane:
                description: controlPlane is the number of control-plane machines
                  by state.
                properties:
                  availableReplicas:
                    description: availableReplicas is the number of Available machines.
                    format: int32
                    type: integer
                  desiredReplicas:
                    description: desiredReplicas is the number of desired machines.
                    format: int32
                    type: integer
                  readyReplicas:
                    description: readyReplicas is the number of Ready machines.
                    format: int32
                    type: integer
                  replicas:
                    description: replicas is the number of existing machines.
                    format: int32
                    type: integer
                  upToDateReplicas:
                    description: upToDateReplicas is the number of machines that match
                      the current spec.
                    format: int32
                    type: integer
                  upgradePlan:
                    description: |-
                      upgradePlan lists the remaining versions in the upgrade of a managed topology, next version first. No controller
                      sets it.
                    items:
                      description: StatusUpgradePlanVersion is one remaining version
                        in an upgrade.
                      properties:
                        version:
                          description: version is the Kubernetes version, with a leading
                            v.
                          maxLength: 256
                          minLength: 1
                          type: string
                      required:
                      - version
                      type: object
                    maxItems: 32
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: atomic
                  versions:
                    description: versions is the number of machines of each Kubernetes
                      version, lowest version first.
                    items:
                      description: StatusVersion is the number of machines of one
                        Kubernetes version.
                      properties:
                        replicas:
                          description: replicas is the number of machines of that
                            version. It is not set where machines are not counted.
                          format: int32
                          minimum: 1
                          type: integer
                        version:
                          description: version is the Kubernetes version, with a leading
                            v.
                          maxLength: 256
                          minLength: 1
                          type: string
                      required:
                      - version
                      type: object
                    maxItems: 32
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: atomic
                type: object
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
                      failureMessage:
                        description: failureMessage describes a terminal failure.
                        maxLength: 10240
                        minLength: 1
                        type: string
                      failureReason:
                        description: failureReason is a CamelCase reason for a terminal
                          failure.
                        type: string
                    type: object
                type: object
              failureDomains:
                description: failureDomains are the failure domains for machines,
                  as reported by the infrastructure provider.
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
                  controlPlaneInitialized:
                    description: controlPlaneInitialized is true once the API server
                      has answered for the first time.
                    type: boolean
                  infrastructureProvisioned:
                    description: infrastructureProvisioned is true once the infrastructure
                      object has reported that it is provisioned.
                    type: boolean
                type: object
              observedGeneration:
                description: observedGeneration is the metadata.generation that the
                  controller last observed.
                format: int64
                minimum: 0
                type: integer
              phase:
                description: phase summarizes the progress of the Cluster for users.
                enum:
                - Pending
                - Provisioning
                - Provisioned
                - Deleting
                - Failed
                - Unknown
                type: string
              workers:
                description: workers is the number of worker machines by state.
                properties:
                  availableReplicas:
                    description: availableReplicas is the number of Available machines.
                    format: int32
                    type: integer
                  desiredReplicas:
                    description: desiredReplicas is the number of desired machines.
                    format: int32
                    type: integer
                  readyReplicas:
                    description: readyReplicas is the number of Ready machines.
                    format: int32
                    type: integer
                  replicas:
                    description: replicas is the number of existing machines.
                    format: int32
                    type: integer
                  upToDateReplicas:
                    description: upToDateReplicas is the number of machines that match
                      the current spec.
                    format: int32
                    type: integer
                  upgradePlan:
                    description: |-
                      upgradePlan lists the remaining versions in the upgrade of a managed topology, next version first. No controller
                      sets it.
                    items:
                      description: StatusUpgradePlanVersion is one remaining version
                        in an upgrade.
                      properties:
                        version:
                          description: version is the Kubernetes version, with a leading
                            v.
                          maxLength: 256
                          minLength: 1
                          type: string
                      required:
                      - version
                      type: object
                    maxItems: 32
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: atomic
                  versions:
                    description: versions is the number of machines of each Kubernetes
                      version, lowest version first.
                    items:
                      description: StatusVersion is the number of machines of one
                        Kubernetes version.
                      properties:
                        replicas:
                          description: replicas is the number of machines of that
                            version. It is not set where machines are not counted.
                          format: int32
                          minimum: 1
                          type: integer
                        version:
                          description: version is the Kubernetes version, with a leading
                            v.
                          maxLength: 256
                          minLength: 1
                          type: string
                      required:
                      - version
                      type: object
                    maxItems: 32
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: atomic
                type: object
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: 'the name of a Cluster is used as the value of a label: choose
            one of at most 63 characters'
          rule: self.metadata.name.size() <= 63
    served: true
    storage: true
    subresources:
      status: {}
