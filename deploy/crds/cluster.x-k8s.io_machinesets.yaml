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
  name: machinesets.cluster.x-k8s.io
spec:
  group: cluster.x-k8s.io
  names:
    categories:
    - cluster-api
    kind: MachineSet
    listKind: MachineSetList
    plural: machinesets
    shortNames:
    - ms
    singular: machineset
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - description: Cluster of this MachineSet
      jsonPath: .spec.clusterName
      name: Cluster
      type: string
    - description: Machines asked for
      jsonPath: .spec.replicas
      name: Desired
      type: integer
    - description: Machines that exist
      jsonPath: .status.replicas
      name: Current
      type: integer
    - description: Machines that are ready
      jsonPath: .status.readyReplicas
      name: Ready
      type: integer
    - description: Machines that are available
      jsonPath: .status.availableReplicas
      name: Available
      type: integer
    - description: Machines that match their specification
      jsonPath: .status.upToDateReplicas
      name: Up-to-date
      type: integer
    - description: Whether controllers leave the MachineSet alone
      jsonPath: .status.conditions[?(@.type=="Paused")].status
      name: Paused
      priority: 10
      type: string
    - description: Time since the MachineSet was created
      jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - description: Kubernetes version asked for
      jsonPath: .spec.template.spec.version
      name: Version
      type: string
    name: v1beta2
    schema:
      openAPIV3Schema:
        description: MachineSet runs a number of Machines that are created from one
          template.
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
            description: spec is the desired state of the MachineSet.
            properties:
              clusterName:
                description: clusterName is the name of the Machines' Cluster, in
                  the same namespace.
                maxLength: 63
                minLength: 1
                type: string
                x-kubernetes-validations:
                - message: 'clusterName cannot be changed: delete the MachineSet and
                    make one for the other Cluster'
                  rule: self == oldSelf
              deletion:
                default:
                  order: Random
                description: deletion defines the order in which Machines are deleted
                  when there are too many.
                minProperties: 1
                properties:
                  order:
                    description: |-
                      order is the order among Machines with the same deletion priority. Defaults to Random. The priorities are,
                      highest first: Machines that are already being deleted, that have the annotation cluster.x-k8s.io/delete-machine,
                      that are unhealthy, that are unavailable, and all others.
                    enum:
                    - Random
                    - Newest
                    - Oldest
                    type: string
                type: object
              machineNaming:
                description: machineNaming defines the names of new Machines.
                minProperties: 1
                properties:
                  template:
                    description: |-
                      template is a Go template for the names of new Machines. It can use .cluster.name, .machineSet.name and .random
                      (five letters or digits). It must contain .random, which keeps names unique. A name longer than 63 characters is
                      truncated before the random part. Defaults to `{{ .machineSet.name }}-{{ .random }}`.
                    maxLength: 256
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: 'every Machine needs a name of its own: use {{ .random
                        }} in the template, such as {{ .machineSet.name }}-{{ .random
                        }}'
                      rule: self.matches('[{][{]-? *[.]random *-?[}][}]')
                    - message: 'the names made from the template would not be valid:
                        outside of {{ }} use lower-case letters, digits, ''-'' and
                        ''.'' only, with a letter, a digit or {{ }} first and last'
                      rule: self.matches('^([a-z0-9]|[{][{][^{}]*[}][}])(([a-z0-9.-]|[{][{][^{}]*[}][}])*([a-z0-9]|[{][{][^{}]*[}][}]))?$')
                type: object
              replicas:
                default: 1
                description: |-
                  replicas is the desired number of Machines, at most 10000. Defaults to 1.

                  Omit the field from applied manifests if an autoscaler or `kubectl scale` sets it. The default applies only while
                  the object has no value, so applying a manifest without the field keeps the current number.
                format: int32
                minimum: 0
                type: integer
                x-kubernetes-validations:
                - message: 'a MachineSet keeps at most 10000 Machines: set replicas
                    to 10000 or less, and share more out among several'
                  rule: self <= 10000
              selector:
                description: |-
                  selector selects Machines by their labels. It must match the labels of the template. If it is empty, the
                  controller uses the labels that it sets itself.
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
                          maxLength: 317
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
                            maxLength: 63
                            type: string
                          maxItems: 400
                          type: array
                          x-kubernetes-list-type: atomic
                      required:
                      - key
                      - operator
                      type: object
                    maxItems: 20
                    type: array
                    x-kubernetes-list-type: atomic
                  matchLabels:
                    additionalProperties:
                      maxLength: 63
                      type: string
                    description: |-
                      matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels
                      map is equivalent to an element of matchExpressions, whose key field is "key", the
                      operator is "In", and the values array contains only "value". The requirements are ANDed.
                    maxProperties: 100
                    type: object
                type: object
                x-kubernetes-map-type: atomic
                x-kubernetes-validations:
                - message: 'one of selector.matchExpressions is not valid: use the
                    operator In or NotIn with values, or Exists or DoesNotExist without'
                  rule: '!has(self.matchExpressions) || self.matchExpressions.all(e,
                    e.operator in [''In'', ''NotIn''] ? has(e.values) && e.values.size()
                    > 0 : e.operator in [''Exists'', ''DoesNotExist''] && (!has(e.values)
                    || e.values.size() == 0))'
                - message: 'selector asks for a label that cannot be: write each key
                    as a name or prefix/name, and key and value each as at most 63
                    letters, digits, ''-'', ''_'' and ''.'' that begin and end with
                    a letter or digit'
                  rule: (!has(self.matchLabels) || self.matchLabels.all(k, !format.qualifiedName().validate(k).hasValue()
                    && !format.labelValue().validate(self.matchLabels[k]).hasValue()))
                    && (!has(self.matchExpressions) || self.matchExpressions.all(e,
                    !format.qualifiedName().validate(e.key).hasValue() && (!has(e.values)
                    || e.values.all(v, !format.labelValue().validate(v).hasValue()))))
                - message: 'selector cannot be changed: make another MachineSet with
                    the selector you want, then delete this one'
                  rule: self == oldSelf || (!has(oldSelf.matchLabels) || oldSelf.matchLabels.size()
                    == 0) && !has(oldSelf.matchExpressions) && !has(self.matchExpressions)
                    && has(self.matchLabels) && self.matchLabels.all(k, k in ['cluster.x-k8s.io/cluster-name',
                    'cluster.x-k8s.io/set-name']) || has(oldSelf.matchLabels) && oldSelf.matchLabels.all(k,
                    k in ['cluster.x-k8s.io/cluster-name', 'cluster.x-k8s.io/set-name'])
                    && !has(oldSelf.matchExpressions) && (!has(self.matchLabels) ||
                    self.matchLabels.size() == 0) && !has(self.matchExpressions)
              template:
                description: template is the template for new Machines.
                properties:
                  metadata:
                    description: ObjectMeta is the metadata of new Machines.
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
                    description: spec is the spec of new Machines. Its references
                      name templates, from which each Machine gets its own objects.
                    properties:
                      bootstrap:
                        description: bootstrap defines the source of the bootstrap
                          data, which turns the host into a node.
                        properties:
                          configRef:
                            description: |-
                              configRef refers to the bootstrap provider's object that produces the data. In a Machine, this is the
                              configuration; in a MachineSet or MachineDeployment, it is a template.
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
                                description: 'kind is the kind of the object: letters,
                                  digits and ''-'', starting with a letter.'
                                maxLength: 63
                                minLength: 1
                                pattern: ^[a-zA-Z]([-a-zA-Z0-9]*[a-zA-Z0-9])?$
                                type: string
                              name:
                                description: name is the name of the object, in the
                                  namespace of the referring object.
                                maxLength: 253
                                minLength: 1
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                type: string
                            required:
                            - apiGroup
                            - kind
                            - name
                            type: object
                          dataSecretName:
                            description: dataSecretName is the name of a Secret in
                              the same namespace that holds the data under the key
                              value.
                            maxLength: 253
                            minLength: 0
                            type: string
                        type: object
                        x-kubernetes-validations:
                        - message: 'without bootstrap data no node comes of the machine:
                            give bootstrap.configRef, or bootstrap.dataSecretName'
                          rule: has(self.configRef) || has(self.dataSecretName)
                      clusterName:
                        description: clusterName is the name of the Machine's Cluster,
                          in the same namespace.
                        maxLength: 63
                        minLength: 1
                        type: string
                      deletion:
                        default:
                          nodeDeletionTimeoutSeconds: 10
                        description: deletion limits the steps of the Machine's deletion.
                        minProperties: 1
                        properties:
                          nodeDeletionTimeoutSeconds:
                            default: 10
                            description: |-
                              nodeDeletionTimeoutSeconds limits the attempts to delete the Node object after the host is deleted. Defaults to
                              10; 0 means no limit.
                            format: int32
                            minimum: 0
                            type: integer
                          nodeDrainTimeoutSeconds:
                            description: |-
                              nodeDrainTimeoutSeconds limits the time for draining the node, counted from the first attempt. Defaults to 0, no
                              limit.
                            format: int32
                            minimum: 0
                            type: integer
                          nodeVolumeDetachTimeoutSeconds:
                            description: |-
                              nodeVolumeDetachTimeoutSeconds limits the wait until all volumes are detached from the node. Defaults to 0, no
                              limit.
                            format: int32
                            minimum: 0
                            type: integer
                        type: object
                      failureDomain:
                        description: |-
                          failureDomain is the failure domain for the machine, one of the Cluster's status.failureDomains. By default, the
                          infrastructure provider selects one.
                        maxLength: 256
                        minLength: 1
                        type: string
                      infrastructureRef:
                        description: |-
                          infrastructureRef refers to the infrastructure provider's object. In a Machine, this is the object of the
                          machine; in a MachineSet or MachineDeployment, it is a template.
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
                            description: 'kind is the kind of the object: letters,
                              digits and ''-'', starting with a letter.'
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
                      minReadySeconds:
                        description: minReadySeconds is the time that the Machine
                          must be continuously Ready to be Available. Defaults to
                          0.
                        format: int32
                        minimum: 0
                        type: integer
                      providerID:
                        description: |-
                          providerID is the ID of the host at its provider, copied from the infrastructure object. The controller finds the
                          Node by it, because the Node has the same spec.providerID.
                        maxLength: 512
                        minLength: 1
                        type: string
                      readinessGates:
                        description: readinessGates are additional conditions that
                          the Machine needs to be Ready.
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
                      taints:
                        description: taints are the taints of the node.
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
                        x-kubernetes-validations:
                        - message: 'the key of one of the taints is too long: use
                            at most 253 characters before its ''/'' and 63 after it'
                          rule: self.all(t, !format.qualifiedName().validate(t.key).hasValue())
                      version:
                        description: version is the Kubernetes version of the node,
                          for example v1.37.1. The v is optional.
                        maxLength: 256
                        minLength: 1
                        type: string
                        x-kubernetes-validations:
                        - message: 'not a version of Kubernetes: write all three numbers,
                            such as v1.37.1'
                          rule: 'self.startsWith(''v'') ? isSemver(self.substring(1))
                            : isSemver(self)'
                    required:
                    - bootstrap
                    - clusterName
                    - infrastructureRef
                    type: object
                required:
                - spec
                type: object
            required:
            - clusterName
            - selector
            - template
            type: object
            x-kubernetes-validations:
            - message: template.spec.clusterName has to be the same as clusterName
              rule: self.template.spec.clusterName == self.clusterName
            - message: 'selector would not match the Machines: put every label of
                selector.matchLabels into template.metadata.labels, with the same
                value; only cluster.x-k8s.io/cluster-name, which is clusterName on
                every Machine, need not be there'
              rule: '!has(self.selector.matchLabels) || self.selector.matchLabels.all(k,
                k == ''cluster.x-k8s.io/cluster-name'' ? self.selector.matchLabels[k]
                == self.clusterName : has(self.template.metadata) && has(self.template.metadata.labels)
                && k in self.template.metadata.labels && self.template.metadata.labels[k]
                == self.selector.matchLabels[k])'
            - message: 'selector would not match the Machines: correct template.metadata.labels,
                or the entry of selector.matchExpressions that they do not fit'
              rule: '!has(self.selector.matchExpressions) || self.selector.matchExpressions.all(e,
                (e.operator in [''In'', ''Exists'']) == (e.key == ''cluster.x-k8s.io/cluster-name''
                ? !has(e.values) || e.values.size() == 0 || self.clusterName in e.values
                : has(self.template.metadata) && has(self.template.metadata.labels)
                && e.key in self.template.metadata.labels && (!has(e.values) || e.values.size()
                == 0 || self.template.metadata.labels[e.key] in e.values)))'
            - message: 'the taint node-role.kubernetes.io/control-plane is for machines
                of the control plane: take it out of template.spec.taints'
              rule: '!has(self.template.spec.taints) || self.template.spec.taints.all(t,
                t.key != ''node-role.kubernetes.io/control-plane'')'
          status:
            description: status is the observed state of the MachineSet.
            minProperties: 1
            properties:
              availableReplicas:
                description: availableReplicas is the number of Available Machines.
                format: int32
                type: integer
              conditions:
                description: conditions are the current conditions of the MachineSet.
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
                      availableReplicas:
                        description: availableReplicas is the number of Machines that
                          were available as defined by v1beta1.
                        format: int32
                        type: integer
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
                      fullyLabeledReplicas:
                        description: fullyLabeledReplicas is the number of Machines
                          with all labels of the template.
                        format: int32
                        type: integer
                      readyReplicas:
                        description: readyReplicas is the number of Machines that
                          were ready as defined by v1beta1.
                        format: int32
                        type: integer
                    type: object
                type: object
              observedGeneration:
                description: observedGeneration is the metadata.generation that the
                  controller last observed.
                format: int64
                minimum: 1
                type: integer
              readyReplicas:
                description: readyReplicas is the number of Ready Machines.
                format: int32
                type: integer
              replicas:
                description: replicas is the number of existing Machines.
                format: int32
                type: integer
              selector:
                description: selector is spec.selector in string form, for the scale
                  subresource.
                maxLength: 4096
                minLength: 1
                type: string
              upToDateReplicas:
                description: upToDateReplicas is the number of Machines that match
                  the current spec.
                format: int32
                type: integer
              versions:
                description: versions is the number of Machines of each Kubernetes
                  version, lowest version first.
                items:
                  description: StatusVersion is the number of machines of one Kubernetes
                    version.
                  properties:
                    replicas:
                      description: replicas is the number of machines of that version.
                        It is not set where machines are not counted.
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
                maxItems: 100
                minItems: 1
                type: array
                x-kubernetes-list-map-keys:
                - version
                x-kubernetes-list-type: map
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      scale:
        labelSelectorPath: .status.selector
        specReplicasPath: .spec.replicas
        statusReplicasPath: .status.replicas
      status: {}
