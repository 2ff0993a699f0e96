---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  labels:
    clusterctl.cluster.x-k8s.io: ""
    clusterctl.cluster.x-k8s.io/move: ""
  name: volumepolicies.storage.slipway.dev
spec:
  group: storage.slipway.dev
  names:
    categories:
    - cluster-api
    kind: VolumePolicy
    listKind: VolumePolicyList
    plural: volumepolicies
    singular: volumepolicy
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - description: Whether rollouts take volumes along
      jsonPath: .spec.moveWithRollouts
      name: Moves
      type: boolean
    - description: Time between backups
      jsonPath: .spec.backups.schedule.every
      name: Every
      type: string
    - description: Time since the policy was created
      jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: VolumePolicy moves the local volumes of Clusters off Machines
          that are deleted, and backs them up.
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
            description: spec selects the Clusters, and switches moves and backups
              on.
            properties:
              allowOutage:
                description: allowOutage also stops Pods whose PodDisruptionBudget
                  can never allow that, as for a database with one replica.
                type: boolean
              backups:
                description: backups saves the volumes with restic. Each Cluster reports
                  on them in its condition VolumeBackupsCurrent.
                properties:
                  claims:
                    description: claims are rules, of which the first that matches
                      a claim applies. Other claims are saved with the consistency
                      None.
                    items:
                      description: ClaimRule states how some claims are saved.
                      properties:
                        commands:
                          description: commands run before and after the last pass.
                          properties:
                            after:
                              description: after also runs if before or the backup
                                has failed.
                              items:
                                maxLength: 4096
                                type: string
                              maxItems: 64
                              type: array
                              x-kubernetes-list-type: atomic
                            before:
                              description: before is a program with its arguments,
                                which can write a dump into the volume or pause the
                                writes.
                              items:
                                maxLength: 4096
                                type: string
                              maxItems: 64
                              minItems: 1
                              type: array
                              x-kubernetes-list-type: atomic
                            container:
                              description: container is the name of the container.
                                The default is the first that mounts the claim.
                              maxLength: 63
                              type: string
                          required:
                          - before
                          type: object
                        consistency:
                          description: |-
                            consistency is None for a copy of files that may be changing, Freeze to pause the containers for the last pass, Stop to stop the Pods
                            for it, or Commands.
                          enum:
                          - None
                          - Freeze
                          - Stop
                          - Commands
                          type: string
                        match:
                          description: match is NAMESPACE/NAME of a PersistentVolumeClaim.
                            A * matches any part of a name, as in shop/data-db-*.
                          maxLength: 317
                          type: string
                          x-kubernetes-validations:
                          - message: 'match names no claims: write NAMESPACE/NAME,
                              such as shop/data-db-*'
                            rule: self.matches('^[a-z0-9*-]+/[a-z0-9.*-]+$')
                        maxFreezeSeconds:
                          description: |-
                            maxFreezeSeconds is the longest pause, after which the containers continue and the backup fails. The default is 30. Liveness probes
                            can shorten it.
                          format: int32
                          maximum: 600
                          minimum: 1
                          type: integer
                        skip:
                          description: skip leaves the claims out of the schedule.
                          type: boolean
                      required:
                      - match
                      type: object
                      x-kubernetes-validations:
                      - message: 'commands belong to consistency: Commands; set both
                          or neither'
                        rule: (has(self.consistency) && self.consistency == 'Commands')
                          == has(self.commands)
                      - message: 'maxFreezeSeconds belongs to consistency: Freeze;
                          set that, or remove it'
                        rule: '!has(self.maxFreezeSeconds) || has(self.consistency)
                          && self.consistency == ''Freeze'''
                    maxItems: 100
                    type: array
                    x-kubernetes-list-type: atomic
                  retention:
                    default: {}
                    description: retention selects the backups of a volume that stay.
                      The others are removed after a scheduled one has been verified.
                    properties:
                      daily:
                        default: 7
                        description: daily is the number of days (UTC) whose last
                          snapshot stays. Days without a snapshot do not count.
                        format: int32
                        maximum: 500
                        minimum: 1
                        type: integer
                      newest:
                        default: 6
                        description: newest is the number of the newest snapshots
                          that stay.
                        format: int32
                        maximum: 500
                        minimum: 1
                        type: integer
                    type: object
                  schedule:
                    default: {}
                    description: schedule is how often each volume is saved.
                    properties:
                      at:
                        description: at is a time of day at which backups begin, such
                          as "03:30". With a shorter interval than a day, the others
                          follow from it.
                        maxLength: 32
                        type: string
                        x-kubernetes-validations:
                        - message: 'at is not a time of day: write it like 03:30 or
                            22:00'
                          rule: self.matches('^([01][0-9]|2[0-3]):[0-5][0-9]$')
                      every:
                        default: 1d
                        description: |-
                          every is the time between backups in minutes, hours or days, such as 30m, 6h or 1d. Without at, each Cluster has its own offset in
                          this time.
                        maxLength: 64
                        type: string
                        x-kubernetes-validations:
                        - message: 'every is not an interval: write a number with
                            m, h or d, such as 30m, 6h or 1d'
                          rule: self.matches('^[1-9][0-9]{0,3}[mhd]$')
                      timeZone:
                        description: timeZone is the IANA name of the zone of at,
                          such as Europe/Berlin. The default is UTC.
                        maxLength: 64
                        type: string
                    type: object
                    x-kubernetes-validations:
                    - message: 'timeZone belongs to at: set at, or remove timeZone'
                      rule: has(self.at) || !has(self.timeZone)
                  store:
                    description: store is the place of the backups, which snapshots
                      of etcd may share. Each claim has a repository below NAMESPACE/CLUSTER/volumes
                      in it.
                    properties:
                      folder:
                        description: folder is an absolute path on the machine of
                          the controllers. Its administrator allows it with a file
                          .slipway-snapshots in it.
                        maxLength: 1024
                        pattern: ^/
                        type: string
                      s3:
                        description: s3 is a bucket of a server with the API of S3.
                        properties:
                          bucket:
                            description: bucket is the name of an existing bucket.
                            maxLength: 63
                            minLength: 3
                            type: string
                          credentialsSecret:
                            description: |-
                              credentialsSecret names a Secret with the entries AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and optionally AWS_SESSION_TOKEN and
                              ca.crt. The controllers never use credentials of their own.
                            properties:
                              name:
                                description: name is the name of the Secret.
                                maxLength: 253
                                minLength: 1
                                type: string
                            required:
                            - name
                            type: object
                          endpoint:
                            description: endpoint is the URL of the server without
                              a path, such as https://s3.eu-central-1.amazonaws.com.
                            maxLength: 512
                            type: string
                            x-kubernetes-validations:
                            - message: 'endpoint is not the URL of a server: write
                                it like https://s3.example.com, without a bucket or
                                a password'
                              rule: self.matches('^https?://[^/@?# ]+/?$')
                          prefix:
                            description: prefix is a folder in the bucket.
                            maxLength: 256
                            type: string
                          region:
                            description: region is the region of the bucket. Without
                              it, the server is asked.
                            maxLength: 64
                            type: string
                        required:
                        - bucket
                        - credentialsSecret
                        - endpoint
                        type: object
                    type: object
                    x-kubernetes-validations:
                    - message: 'a store is one place: set either folder or s3'
                      rule: has(self.folder) != has(self.s3)
                  verifyPercentPerMonth:
                    description: |-
                      verifyPercentPerMonth is how much of a repository the checks after its backups download again in 30 days, whatever the schedule.
                      The default is 30.
                    format: int32
                    maximum: 3000
                    minimum: 0
                    type: integer
                required:
                - store
                type: object
              clusterSelector:
                description: |-
                  clusterSelector selects Clusters in the same namespace by their labels; all of them if it is empty. Of several policies that
                  select a Cluster, the oldest applies.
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
              moveWithRollouts:
                description: |-
                  moveWithRollouts allows replacements, scale-downs and rotations to delete healthy Machines with volumes. The volumes move to other
                  Machines before the drain.
                type: boolean
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources: {}
