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
    - description: Move, Backup or Restore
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
          VolumeTask is one move, backup or restore of a local volume. The commands of slipway volume and VolumePolicies create them. Its deletion
          cancels it.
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
                description: action is Move, Backup or Restore.
                enum:
                - Move
                - Backup
                - Restore
                type: string
              allowOutage:
                description: allowOutage also stops Pods whose PodDisruptionBudget
                  can never allow that.
                type: boolean
              backup:
                description: backup has the options of that action.
                properties:
                  stop:
                    description: stop uses the consistency Stop instead of that of
                      the policy.
                    type: boolean
                  verifyAll:
                    description: verifyAll reads all data of the earlier backups too,
                      instead of a sample.
                    type: boolean
                type: object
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
                      The default is claim.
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
                  overwrite:
                    description: overwrite consents to the loss of the data that the
                      claim has now, and to an outage of its Pods.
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
                != 'Backup')
          status:
            description: status is the progress.
            properties:
              blocked:
                description: blocked is true if the task probably needs a person.
                type: boolean
              message:
                description: message is the progress, the result or the problem.
                maxLength: 10240
                type: string
              step:
                description: step is Checking, Copying, Stopping, Finishing, Starting,
                  Cleaning or Reverting, and at the end Succeeded or Failed.
                maxLength: 32
                type: string
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}
