---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  labels:
    clusterctl.cluster.x-k8s.io: ""
    clusterctl.cluster.x-k8s.io/move: ""
  name: maintenancepolicies.maintenance.slipway.dev
spec:
  group: maintenance.slipway.dev
  names:
    categories:
    - cluster-api
    kind: MaintenancePolicy
    listKind: MaintenancePolicyList
    plural: maintenancepolicies
    singular: maintenancepolicy
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - description: The policy can be evaluated
      jsonPath: .status.conditions[?(@.type=="Valid")].status
      name: Valid
      type: string
    - description: Number of selected Clusters
      jsonPath: .status.clusters
      name: Clusters
      type: integer
    - description: Planned work may start
      jsonPath: .status.conditions[?(@.type=="Open")].status
      name: Open
      type: string
    - description: Start of the next window
      jsonPath: .status.nextOpening
      name: Next opening
      type: string
    - description: No patch version is pending
      jsonPath: .status.conditions[?(@.type=="Patched")].status
      name: Patched
      type: string
    - description: Time since the policy was created
      jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: MaintenancePolicy limits the times at which planned replacements,
          updates and reboots of machines start. Repairs and scaling do not wait.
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
            description: spec selects the Clusters, and states their windows and automatic
              work.
            properties:
              clusterSelector:
                description: |-
                  clusterSelector selects Clusters in the same namespace by their labels; all of them if it is empty. If several policies select
                  a Cluster, work starts only while all of them allow it.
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
                - message: 'one of clusterSelector.matchExpressions is not valid:
                    use the operator In or NotIn with values, or Exists or DoesNotExist
                    without'
                  rule: '!has(self.matchExpressions) || self.matchExpressions.all(e,
                    e.operator in [''In'', ''NotIn''] ? has(e.values) && e.values.size()
                    > 0 : e.operator in [''Exists'', ''DoesNotExist''] && (!has(e.values)
                    || e.values.size() == 0))'
                - message: 'clusterSelector asks for a label that cannot be: write
                    each key as a name or prefix/name, and key and value each as at
                    most 63 letters, digits, ''-'', ''_'' and ''.'' that begin and
                    end with a letter or digit'
                  rule: (!has(self.matchLabels) || self.matchLabels.all(k, !format.qualifiedName().validate(k).hasValue()
                    && !format.labelValue().validate(self.matchLabels[k]).hasValue()))
                    && (!has(self.matchExpressions) || self.matchExpressions.all(e,
                    !format.qualifiedName().validate(e.key).hasValue() && (!has(e.values)
                    || e.values.all(v, !format.labelValue().validate(v).hasValue()))))
              freezes:
                description: freezes are dates on which no work starts, not even in
                  a window.
                items:
                  description: Freeze is a range of whole days.
                  properties:
                    from:
                      description: from is the first day, such as "2027-12-20".
                      format: date
                      maxLength: 32
                      type: string
                    to:
                      description: to is the last day. Without it, the freeze lasts
                        one day.
                      format: date
                      maxLength: 32
                      type: string
                  required:
                  - from
                  type: object
                  x-kubernetes-validations:
                  - message: 'the freeze ends before it begins: set to to its last
                      day'
                    rule: '!has(self.to) || self.from <= self.to'
                maxItems: 100
                type: array
                x-kubernetes-list-type: atomic
              maxMachineAgeDays:
                description: maxMachineAgeDays replaces older Machines in the next
                  window. Each Machine is due up to a tenth earlier, which spreads
                  a fleet.
                format: int32
                maximum: 3650
                minimum: 1
                type: integer
              patchVersions:
                description: patchVersions upgrades the Clusters to newer patch versions.
                  An upgrade begins only inside a window.
                properties:
                  changeFirst:
                    description: changeFirst selects by labels the Clusters that are
                      upgraded before all others, such as stage=canary.
                    maxLength: 1024
                    type: string
                  maxChangingClusters:
                    anyOf:
                    - type: integer
                    - type: string
                    default: 1
                    description: maxChangingClusters is the number of Clusters in
                      a wave, such as 10 or 5%. The next wave begins when these are
                      upgraded and available.
                    x-kubernetes-int-or-string: true
                  minHealthySeconds:
                    description: minHealthySeconds is the time for which the Clusters
                      of a wave must stay available before the next wave begins; at
                      most 30 days.
                    format: int32
                    maximum: 2592000
                    minimum: 0
                    type: integer
                  versions:
                    description: |-
                      versions are the approved versions, such as v1.37.3. A Cluster gets the newest one of its own minor version, and never an older
                      one than it has.
                    items:
                      maxLength: 64
                      type: string
                    maxItems: 32
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: atomic
                    x-kubernetes-validations:
                    - message: 'one of the versions is not valid: write it like v1.37.3'
                      rule: self.all(v, v.matches('^v[0-9]+[.][0-9]+[.][0-9]+([-+][0-9A-Za-z.+-]+)?$'))
                required:
                - versions
                type: object
              reboots:
                description: reboots drains and reboots the Hosts that ask for it,
                  one at a time.
                properties:
                  allowOutage:
                    description: allowOutage also reboots a single control plane,
                      whose API is then down.
                    type: boolean
                  patchCommandSecret:
                    description: patchCommandSecret names a Secret of the type slipway.dev/patch-command.
                      Its entry "command" runs as root before each reboot.
                    maxLength: 253
                    pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                    type: string
                type: object
              timeZone:
                default: UTC
                description: timeZone is the IANA name of the zone of windows and
                  freezes, such as Europe/Berlin. With an unknown name, no planned
                  work starts.
                maxLength: 64
                type: string
              windows:
                description: windows are the times at which work may start. Without
                  any, it may start at all times outside the freezes.
                items:
                  description: Window is open while the local clock shows a time from
                    start to before end, also on the days on which the clock changes.
                  properties:
                    days:
                      description: days are the weekdays on which the window opens;
                        every day if there are none.
                      items:
                        enum:
                        - Monday
                        - Tuesday
                        - Wednesday
                        - Thursday
                        - Friday
                        - Saturday
                        - Sunday
                        type: string
                      maxItems: 7
                      type: array
                      x-kubernetes-list-type: atomic
                    end:
                      description: end is the time at which it closes, such as "04:00".
                        A time before start is on the next day.
                      maxLength: 32
                      type: string
                      x-kubernetes-validations:
                      - message: 'end is not a time of day: write it like 04:00'
                        rule: self.matches('^(([01][0-9]|2[0-3]):[0-5][0-9]|24:00)$')
                    start:
                      description: start is the time at which the window opens, such
                        as "22:00".
                      maxLength: 32
                      type: string
                      x-kubernetes-validations:
                      - message: 'start is not a time of day: write it like 02:30
                          or 22:00'
                        rule: self.matches('^([01][0-9]|2[0-3]):[0-5][0-9]$')
                  required:
                  - end
                  - start
                  type: object
                  x-kubernetes-validations:
                  - message: 'start and end are equal: write 00:00 and 24:00 for a
                      whole day'
                    rule: self.start != self.end
                maxItems: 32
                type: array
                x-kubernetes-list-type: atomic
            type: object
          status:
            default:
              observedGeneration: 0
            description: status reports the next window and the pending patch versions.
            properties:
              clusters:
                description: clusters is the number of selected Clusters.
                format: int32
                type: integer
              conditions:
                description: conditions are Valid, Open, Patched and Reconciling.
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
              nextOpening:
                description: nextOpening is the start of the next window, while none
                  is open.
                format: date-time
                type: string
              observedGeneration:
                description: observedGeneration is the generation that this status
                  describes.
                format: int64
                minimum: 0
                type: integer
              openUntil:
                description: openUntil is the end of the open window.
                format: date-time
                type: string
              patches:
                description: patches are the first Clusters that lack a patch version.
                items:
                  description: PendingPatch is a Cluster that lacks a patch version.
                  properties:
                    cluster:
                      description: cluster is the name of the Cluster.
                      type: string
                    message:
                      description: message explains the reason.
                      type: string
                    reason:
                      description: reason is the state of its upgrade in one word.
                      type: string
                    version:
                      description: version is the version that it lacks.
                      type: string
                  required:
                  - cluster
                  - reason
                  - version
                  type: object
                maxItems: 100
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
