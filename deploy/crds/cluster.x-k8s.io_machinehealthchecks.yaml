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
  name: machinehealthchecks.cluster.x-k8s.io
spec:
  group: cluster.x-k8s.io
  names:
    categories:
    - cluster-api
    kind: MachineHealthCheck
    listKind: MachineHealthCheckList
    plural: machinehealthchecks
    shortNames:
    - mhc
    - mhcs
    singular: machinehealthcheck
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - description: Cluster of this MachineHealthCheck
      jsonPath: .spec.clusterName
      name: Cluster
      type: string
    - description: Machines that are checked
      jsonPath: .status.expectedMachines
      name: Replicas
      type: integer
    - description: Machines that are healthy
      jsonPath: .status.currentHealthy
      name: Healthy
      type: integer
    - description: Whether controllers leave the MachineHealthCheck alone
      jsonPath: .status.conditions[?(@.type=="Paused")].status
      name: Paused
      priority: 10
      type: string
    - description: Time since the MachineHealthCheck was created
      jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1beta2
    schema:
      openAPIV3Schema:
        description: MachineHealthCheck detects unhealthy Machines and requests their
          remediation.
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
            description: spec defines the Machines to check, the checks, and the remediation
              of unhealthy Machines.
            properties:
              checks:
                default:
                  nodeStartupTimeoutSeconds: 600
                description: |-
                  checks define when a Machine is unhealthy. One failed check is enough.

                  In addition, a Machine is unhealthy if its Node was deleted or if it has the annotation
                  cluster.x-k8s.io/remediate-machine.
                minProperties: 1
                properties:
                  nodeStartupTimeoutSeconds:
                    default: 600
                    description: |-
                      nodeStartupTimeoutSeconds is the time that a Machine can be without a Node. It counts from the latest of three
                      events: the Machine was created, the Cluster's infrastructure became ready, the control plane was initialized.
                      Defaults to 600; 0 disables the check.
                    format: int32
                    minimum: 0
                    type: integer
                    x-kubernetes-validations:
                    - message: 'a machine cannot have a node within less than 30 seconds:
                        set nodeStartupTimeoutSeconds to 30 or more, or to 0 for no
                        check'
                      rule: self == 0 || self >= 30
                  unhealthyExpressions:
                    description: |-
                      unhealthyExpressions are CEL expressions on the conditions of Node and Machine. One that is true makes the
                      Machine unhealthy.
                    items:
                      description: UnhealthyExpression is a CEL expression that makes
                        a Machine unhealthy while it is true.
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
                          description: message appears in the condition HealthCheckSucceeded
                            of an unhealthy Machine. Defaults to the expression.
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
                    description: |-
                      unhealthyMachineConditions are conditions of the Machine that make it unhealthy. They are ignored while the
                      Machine is being deleted. A condition that only reports an unreachable workload cluster does not count.
                    items:
                      description: UnhealthyMachineCondition is a condition of a Machine
                        that makes it unhealthy after a timeout.
                      properties:
                        status:
                          description: status is the unhealthy status of the condition.
                          enum:
                          - "True"
                          - "False"
                          - Unknown
                          type: string
                        timeoutSeconds:
                          description: timeoutSeconds is the time after which the
                            condition makes the Machine unhealthy.
                          format: int32
                          minimum: 0
                          type: integer
                        type:
                          description: type is the type of the Machine's condition.
                            Conditions that health checks themselves set are not allowed.
                          maxLength: 316
                          minLength: 1
                          pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                          type: string
                          x-kubernetes-validations:
                          - message: 'conditions that follow from health checks (Ready,
                              Available, HealthCheckSucceeded, OwnerRemediated, ExternallyRemediated)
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
                    x-kubernetes-validations:
                    - message: 'unhealthyMachineConditions names one type with the
                        same status twice: keep the entry with the timeoutSeconds
                        that you want'
                      rule: self.all(a, self.exists_one(b, a.type == b.type && a.status
                        == b.status))
                  unhealthyNodeConditions:
                    description: unhealthyNodeConditions are conditions of the Node
                      that make the Machine unhealthy.
                    items:
                      description: UnhealthyNodeCondition is a condition of a Node
                        that makes the machine unhealthy after a timeout.
                      properties:
                        status:
                          description: status is the unhealthy status of the condition.
                          maxLength: 316
                          minLength: 1
                          type: string
                        timeoutSeconds:
                          description: timeoutSeconds is the time after which the
                            condition makes the machine unhealthy.
                          format: int32
                          minimum: 0
                          type: integer
                        type:
                          description: type is the type of the Node's condition.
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
                    x-kubernetes-validations:
                    - message: 'unhealthyNodeConditions names one type with the same
                        status twice: keep the entry with the timeoutSeconds that
                        you want'
                      rule: self.all(a, self.exists_one(b, a.type == b.type && a.status
                        == b.status))
                type: object
              clusterName:
                description: clusterName is the name of the Machines' Cluster, in
                  the same namespace.
                maxLength: 63
                minLength: 1
                type: string
                x-kubernetes-validations:
                - message: 'clusterName cannot be changed: delete the MachineHealthCheck
                    and make one for the other Cluster'
                  rule: self == oldSelf
              remediation:
                description: |-
                  remediation defines the remediation of unhealthy Machines. By default, their owner replaces them, regardless of
                  their number.
                minProperties: 1
                properties:
                  templateRef:
                    description: |-
                      templateRef refers to a template for remediation objects. The controller creates one for each unhealthy Machine,
                      with the Machine's name, and deletes it when the Machine is healthy again. By default, the Machine's owner
                      replaces the Machine.
                    properties:
                      apiVersion:
                        description: apiVersion is the API version of the template,
                          in the form group/version.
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
                    description: triggerIf limits when unhealthy Machines are remediated.
                    minProperties: 1
                    properties:
                      unhealthyInRange:
                        description: unhealthyInRange is the range in which the number
                          of unhealthy Machines must be, for example [3-5].
                        maxLength: 32
                        minLength: 1
                        pattern: ^\[[0-9]+-[0-9]+\]$
                        type: string
                        x-kubernetes-validations:
                        - message: unhealthyInRange has to go from the smaller number
                            to the larger one, each of at most nine digits, such as
                            [3-5]
                          rule: '!self.matches(''^.[0-9]{1,9}-[0-9]{1,9}.$'') ? false
                            : int(self.substring(1, self.indexOf(''-''))) <= int(self.substring(self.indexOf(''-'')
                            + 1, self.size() - 1))'
                      unhealthyLessThanOrEqualTo:
                        anyOf:
                        - type: integer
                        - type: string
                        description: |-
                          unhealthyLessThanOrEqualTo is the maximum number of unhealthy Machines: a number, or a percentage of the checked
                          Machines, rounded down. Defaults to 100%. Ignored if unhealthyInRange is set.
                        x-kubernetes-int-or-string: true
                        x-kubernetes-validations:
                        - message: give unhealthyLessThanOrEqualTo as a number that
                            is not negative, or as a percentage such as 40%
                          rule: 'type(self) == int ? self >= 0 : self.matches(''^[0-9]+%$'')'
                    type: object
                type: object
              selector:
                description: |-
                  selector selects the Machines to check by their labels. It must not be empty. If several MachineHealthChecks
                  select a Machine, the oldest one checks it.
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
                - message: 'an empty selector would pick every Machine of the Cluster:
                    name a label of those to check, such as cluster.x-k8s.io/deployment-name
                    or cluster.x-k8s.io/control-plane'
                  rule: (has(self.matchLabels) && self.matchLabels.size() > 0) ||
                    (has(self.matchExpressions) && self.matchExpressions.size() >
                    0)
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
            required:
            - clusterName
            - selector
            type: object
            x-kubernetes-validations:
            - fieldPath: .selector
              message: 'the selector names another cluster than clusterName, so it
                would pick no Machine: remove cluster.x-k8s.io/cluster-name from it,
                or correct clusterName'
              optionalOldSelf: true
              rule: '!has(self.selector.matchLabels) || !(''cluster.x-k8s.io/cluster-name''
                in self.selector.matchLabels) || self.selector.matchLabels[''cluster.x-k8s.io/cluster-name'']
                == self.clusterName || (oldSelf.hasValue() && oldSelf.value().selector
                == self.selector)'
          status:
            description: status is the observed state of the MachineHealthCheck.
            minProperties: 1
            properties:
              conditions:
                description: 'conditions are the current conditions of the MachineHealthCheck:
                  RemediationAllowed and Paused.'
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
              currentHealthy:
                description: currentHealthy is the number of healthy Machines.
                format: int32
                minimum: 0
                type: integer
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
              expectedMachines:
                description: expectedMachines is the number of checked Machines.
                format: int32
                minimum: 0
                type: integer
              observedGeneration:
                description: observedGeneration is the metadata.generation that the
                  controller last observed.
                format: int64
                minimum: 1
                type: integer
              remediationsAllowed:
                description: remediationsAllowed is the number of additional Machines
                  that can become unhealthy before remediation stops.
                format: int32
                minimum: 0
                type: integer
              targets:
                description: targets are the names of the checked Machines, sorted.
                items:
                  maxLength: 253
                  minLength: 1
                  type: string
                maxItems: 10000
                type: array
                x-kubernetes-list-type: atomic
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}
