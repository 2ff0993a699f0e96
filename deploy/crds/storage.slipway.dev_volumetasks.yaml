---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  labels:
    clusterctl.cluster.x-k8s.io: ""
  name: volumetasks.storage.slipway.dev
spec:
  group: storage.slipway.dev
  names:
    categories:
    - cluster-api
    kind: VolumeTask
    listKind: VolumeTaskList
    plural: volumetasks
    singular: volumetask
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - description: Cluster of the claim
      jsonPath: .spec.clusterName
      name: Cluster
      type: string
    - description: Move, Backup, Restore, Drill or Prune
      jsonPath: .spec.action
      name: Action
      type: string
    - description: PersistentVolumeClaim
      jsonPath: .spec.claim
      name: Claim
      type: string
    - description: Present step
      jsonPath: .status.step
      name: Step
      type: string
    - description: Time since the task was created
      jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - description: Progress or problem
      jsonPath: .status.message
      name: Message
      type: string
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: |-
          VolumeTask is one operation on a local volume, such as a move, a backup or a restore. The commands of slipway volume and VolumePolicies
          create them. Its deletion cancels it.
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
            description: spec names the claim and the action.
            properties:
              action:
                description: |-
                  action is Move, Backup, Restore, Drill or Prune. Drill restores the newest backup beside the volume, compares it, and removes it.
                  Prune applies the retention without a new backup.
                enum:
                - Move
                - Backup
                - Restore
                - Drill
                - Prune
                type: string
              allowOutage:
                description: allowOutage also stops Pods whose PodDisruptionBudget
                  can never allow that.
                type: boolean
              backup:
                description: backup has the options of that action.
                properties:
                  freeze:
                    description: freeze uses the consistency Freeze instead of that
                      of the policy.
                    type: boolean
                  stop:
                    description: stop uses the consistency Stop instead of that of
                      the policy.
                    type: boolean
                  verifyAll:
                    description: verifyAll reads all data of the earlier backups too,
                      instead of a sample.
                    type: boolean
                type: object
                x-kubernetes-validations:
                - message: 'stop and freeze are two methods: choose one'
                  rule: '!has(self.stop) || !self.stop || !has(self.freeze) || !self.freeze'
              claim:
                description: claim is NAMESPACE/NAME of a PersistentVolumeClaim in
                  that cluster. A move or a consistent backup includes the other local
                  claims of its Pods.
                maxLength: 317
                type: string
                x-kubernetes-validations:
                - message: 'this is no claim: write NAMESPACE/NAME, such as default/data-db-0'
                  rule: self.matches('^[a-z0-9][a-z0-9-]*/[a-z0-9][a-z0-9.-]*$')
              clusterName:
                description: clusterName is the name of a Cluster in the same namespace.
                maxLength: 63
                minLength: 1
                type: string
              restore:
                description: restore has the options of that action.
                properties:
                  fromClaim:
                    description: fromClaim is NAMESPACE/NAME of the claim of the backup.
                      The default is claim. With it, no other claim returns.
                    maxLength: 317
                    type: string
                    x-kubernetes-validations:
                    - message: 'this is no claim: write NAMESPACE/NAME, such as default/data-db-0'
                      rule: self.matches('^[a-z0-9][a-z0-9-]*/[a-z0-9][a-z0-9.-]*$')
                  fromCluster:
                    description: fromCluster is the Cluster of the backup in this
                      namespace, which need not exist any more. The default is clusterName.
                    maxLength: 63
                    type: string
                  id:
                    description: id is the ID of the backup, or its first eight characters.
                      The default is the newest.
                    maxLength: 64
                    type: string
                  ifMissing:
                    description: |-
                      ifMissing restores the claim, and the claims that were saved with it, if their volumes have lost their folders or their Machine. It
                      overwrites no data.
                    type: boolean
                  overwrite:
                    description: overwrite consents to the loss of the data that the
                      claim has now, and to an outage of its Pods.
                    type: boolean
                  together:
                    description: together extends overwrite to the claims that were
                      saved with this one. Without it, only claims without a volume
                      return too.
                    type: boolean
                type: object
              revert:
                description: revert returns the claim to its old data while the task
                  waits for its Pods. Writes to the new copy are lost.
                type: boolean
              toMachine:
                description: toMachine is the Machine, or its Node, that gets the
                  data. The default is one with room on which the Pods may run.
                maxLength: 253
                type: string
            required:
            - action
            - claim
            - clusterName
            type: object
            x-kubernetes-validations:
            - message: 'clusterName, claim and action cannot change: create another
                VolumeTask'
              rule: self.clusterName == oldSelf.clusterName && self.claim == oldSelf.claim
                && self.action == oldSelf.action
            - message: 'backup, restore or toMachine does not belong to this action:
                remove it'
              rule: (!has(self.backup) || self.action == 'Backup') && (!has(self.restore)
                || self.action == 'Restore') && (!has(self.toMachine) || self.action
                in ['Move', 'Restore'])
          status:
            description: status is the progress.
            properties:
              blocked:
                description: blocked is true if the task probably needs a person.
                type: boolean
              bytes:
                description: bytes is the size of the claims.
                format: int64
                type: integer
              bytesDone:
                description: bytesDone is the part of them that the present pass has
                  read.
                format: int64
                type: integer
              claimWithData:
                description: claimWithData is the claim whose data keeps a restore
                  from beginning.
                maxLength: 317
                type: string
              conditions:
                description: conditions are Succeeded and PodsStopped.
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
              message:
                description: message is the progress, the result or the problem.
                maxLength: 10240
                type: string
              source:
                description: source has the data from before the task.
                properties:
                  machine:
                    description: machine is the name of the Machine.
                    maxLength: 253
                    type: string
                  node:
                    description: node is the name of its Node.
                    maxLength: 253
                    type: string
                type: object
              step:
                description: step is Checking, Copying, Stopping, Finishing, Switching,
                  Starting, Cleaning or Reverting, and at the end Succeeded or Failed.
                maxLength: 32
                type: string
              target:
                description: target gets the data of a move or a restore.
                properties:
                  machine:
                    description: machine is the name of the Machine.
                    maxLength: 253
                    type: string
                  node:
                    description: node is the name of its Node.
                    maxLength: 253
                    type: string
                type: object
              warning:
                description: warning is a risk of the task, or a problem that has
                  not made it fail.
                maxLength: 10240
                type: string
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}
