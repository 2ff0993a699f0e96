---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  labels:
    clusterctl.cluster.x-k8s.io: ""
    clusterctl.cluster.x-k8s.io/move: ""
  name: etcdsnapshotpolicies.etcd.slipway.dev
spec:
  group: etcd.slipway.dev
  names:
    categories:
    - cluster-api
    kind: EtcdSnapshotPolicy
    listKind: EtcdSnapshotPolicyList
    plural: etcdsnapshotpolicies
    singular: etcdsnapshotpolicy
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - description: Time between snapshots
      jsonPath: .spec.schedule.every
      name: Every
      type: string
    - description: Folder of the snapshots
      jsonPath: .spec.store.folder
      name: Folder
      type: string
    - description: Bucket of the snapshots
      jsonPath: .spec.store.s3.bucket
      name: Bucket
      type: string
    - description: Time since the policy was created
      jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: EtcdSnapshotPolicy saves encrypted snapshots of the etcd of Clusters.
          Each Cluster reports on them in its condition EtcdSnapshotCurrent.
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
            description: spec selects the Clusters, and states schedule, retention
              and store.
            properties:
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
              keySecret:
                description: keySecret names a Secret whose entry "key" is the private
                  key of a recipient. Without it, a restore needs the key from a person.
                properties:
                  name:
                    description: name is the name of the Secret.
                    maxLength: 253
                    minLength: 1
                    type: string
                required:
                - name
                type: object
              recipients:
                description: recipients are the public age keys for which snapshots
                  are encrypted. slipway backup key creates one.
                items:
                  maxLength: 4096
                  type: string
                maxItems: 16
                minItems: 1
                type: array
                x-kubernetes-list-type: atomic
                x-kubernetes-validations:
                - message: 'one of the recipients is not a public key: write the text
                    that starts with age1, and never the secret key'
                  rule: self.all(r, r.startsWith('age1'))
              retention:
                default: {}
                description: retention selects the snapshots that stay. The others
                  are removed after a new one has been verified.
                properties:
                  daily:
                    default: 7
                    description: daily is the number of days (UTC) whose last snapshot
                      stays. Days without a snapshot do not count.
                    format: int32
                    maximum: 500
                    minimum: 1
                    type: integer
                  newest:
                    default: 6
                    description: newest is the number of the newest snapshots that
                      stay.
                    format: int32
                    maximum: 500
                    minimum: 1
                    type: integer
                type: object
              schedule:
                default: {}
                description: schedule is how often a snapshot is saved.
                properties:
                  every:
                    default: 1h
                    description: every is the time between snapshots in minutes, hours
                      or days, such as 30m, 6h or 1d. Each Cluster has its own offset
                      in this time.
                    maxLength: 64
                    type: string
                    x-kubernetes-validations:
                    - message: 'every is not an interval: write a number with m, h
                        or d, such as 30m, 6h or 1d'
                      rule: self.matches('^[1-9][0-9]{0,3}[mhd]$')
                type: object
              store:
                description: store is the place of the snapshots. The files of a Cluster
                  are below NAMESPACE/NAME in it.
                properties:
                  folder:
                    description: folder is an absolute path on the machine of the
                      controllers. Its administrator allows it with a file .slipway-snapshots
                      in it.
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
                        description: endpoint is the URL of the server without a path,
                          such as https://s3.eu-central-1.amazonaws.com.
                        maxLength: 512
                        type: string
                        x-kubernetes-validations:
                        - message: 'endpoint is not the URL of a server: write it
                            like https://s3.example.com, without a bucket or a password'
                          rule: self.matches('^https?://[^/@?# ]+/?$')
                      prefix:
                        description: prefix is a folder in the bucket.
                        maxLength: 256
                        type: string
                      region:
                        description: region is the region of the bucket. Without it,
                          the server is asked.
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
              unattendedRecovery:
                description: |-
                  unattendedRecovery starts the recovery from a lost quorum without a person, but only if the provider proves that the lost machines
                  are gone. It uses a snapshot only with keySecret. Recent writes may be lost.
                type: boolean
            required:
            - recipients
            - store
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources: {}
