---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  labels:
    clusterctl.cluster.x-k8s.io: ""
    clusterctl.cluster.x-k8s.io/move: ""
  name: clustersettings.config.slipway.dev
spec:
  group: config.slipway.dev
  names:
    categories:
    - cluster-api
    kind: ClusterSettings
    listKind: ClusterSettingsList
    plural: clustersettings
    singular: clustersettings
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - description: Number of selected Clusters
      jsonPath: .status.clusters
      name: Clusters
      type: integer
    - description: Progress of the last change
      jsonPath: .status.conditions[?(@.type=="SettingsApplied")].reason
      name: State
      type: string
    - description: Time since the object was created
      jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: |-
          ClusterSettings gives Clusters of its namespace their network, add-ons, registries and other settings. An annotation with the same purpose
          overrides a field. With a built-in class of version 2, or with resetOnRemoval, a setting returns to its default when you remove its field or
          the object, or when the object no longer selects the Cluster. Other Clusters keep the last value.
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
            description: spec selects the Clusters, and has their settings.
            properties:
              addons:
                description: addons are the add-ons that Slipway installs on containers
                  and hosts. One that leaves the list is removed.
                items:
                  enum:
                  - storage
                  - load-balancer
                  - metrics
                  type: string
                maxItems: 3
                type: array
                x-kubernetes-list-type: atomic
              behavior:
                description: |-
                  behavior ClusterAPI creates control planes one by one, refuses a version during the hooks of an upgrade and an edit that does not fit
                  the class, and updates in place if a runtime extension offers that.
                enum:
                - Slipway
                - ClusterAPI
                type: string
              className:
                description: className selects the Clusters of a ClusterClass.
                maxLength: 253
                minLength: 1
                type: string
              clusterName:
                description: clusterName selects one Cluster.
                maxLength: 63
                minLength: 1
                type: string
              clusterSelector:
                description: clusterSelector selects Clusters by their labels; all
                  of them if it is empty.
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
              drains:
                description: drains is about the drains before updates in place, reboots
                  and maintenance.
                properties:
                  allowOutage:
                    description: |-
                      allowOutage also stops Pods whose PodDisruptionBudget would never let the drain end. If no other Node takes them, they are down until
                      their Node returns. The drain before the deletion of a Machine keeps all budgets.
                    type: boolean
                type: object
              loadBalancer:
                description: loadBalancer has the addresses of the add-on load-balancer
                  on hosts.
                properties:
                  addresses:
                    description: addresses are free IPv4 addresses of the hosts' network,
                      each like 10.0.0.200-10.0.0.220, 10.0.0.192/28 or 10.0.0.200.
                    items:
                      maxLength: 31
                      pattern: ^[0-9]{1,3}([.][0-9]{1,3}){3}(/[0-9]{1,2}|-[0-9]{1,3}([.][0-9]{1,3}){3})?$
                      type: string
                    maxItems: 64
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: atomic
                  nodeAddresses:
                    description: |-
                      nodeAddresses serves each Service on the addresses of the nodes themselves, so two Services cannot have the same port. It has no
                      effect on a Cluster with addresses. The built-in class for hosts switches it on for an endpoint of the type Name.
                    type: boolean
                  subnet:
                    description: subnet contains the addresses, such as 10.0.0.0/24.
                      Set it if the hosts are in several subnets, so that only Nodes
                      in it announce them.
                    maxLength: 18
                    pattern: ^[0-9]{1,3}([.][0-9]{1,3}){3}/[0-9]{1,2}$
                    type: string
                type: object
                x-kubernetes-validations:
                - message: 'Services get either addresses or nodeAddresses: remove
                    one'
                  rule: '!has(self.nodeAddresses) || !self.nodeAddresses || !has(self.addresses)'
              network:
                description: network is the network of Pods.
                properties:
                  closeInternalPorts:
                    description: |-
                      closeInternalPorts admits only the cluster's nodes to etcd, the kubelets and the tunnel on Hosts, with or without a firewall there.
                      The built-in class for hosts switches it on.
                    type: boolean
                  encrypt:
                    description: |-
                      encrypt sends all traffic between Pods of different nodes through WireGuard, which the nodes' kernels must have. A running Cluster
                      can switch it on. The built-in class for hosts does that for an endpoint of the type Name.
                    type: boolean
                  policies:
                    description: policies makes Slipway's Pod network enforce NetworkPolicies.
                    type: boolean
                  provider:
                    description: provider is Default for Slipway's Pod network, or
                      None if you install one. It cannot change in a running Cluster.
                    enum:
                    - Default
                    - None
                    type: string
                type: object
              priority:
                description: |-
                  priority decides between objects that give a Cluster different values for a field: the highest applies, and equal ones are a conflict.
                  It is 0 by default.
                format: int32
                type: integer
              registries:
                description: registries are the mirrors, authorities and credentials
                  with which nodes pull images.
                properties:
                  secretName:
                    description: secretName names a Secret with the key registries.yaml.
                      An empty name removes the settings from the nodes.
                    maxLength: 253
                    pattern: ^[-.a-z0-9]*$
                    type: string
                type: object
              resetOnRemoval:
                description: |-
                  resetOnRemoval returns a setting to its default when this object no longer gives it. Clusters of the built-in classes of version 2
                  always do that.
                type: boolean
              rollout:
                description: rollout spreads a change over the running Clusters. New
                  Clusters get the settings at once.
                properties:
                  changeFirst:
                    description: changeFirst selects by labels the Clusters that change
                      before all others, such as stage=canary.
                    maxLength: 1024
                    type: string
                  maxChangingClusters:
                    anyOf:
                    - type: integer
                    - type: string
                    description: maxChangingClusters is the number of Clusters in
                      a wave, such as 10 or 5%; one by default. The next wave begins
                      when these are healthy.
                    x-kubernetes-int-or-string: true
                  minHealthySeconds:
                    description: minHealthySeconds is the time for which the Clusters
                      of a wave must stay healthy before the next wave begins; at
                      most 30 days.
                    format: int32
                    maximum: 2592000
                    minimum: 0
                    type: integer
                type: object
              runPodsWithoutWorkers:
                description: runPodsWithoutWorkers lets Pods run on the control plane
                  while the Cluster has no workers.
                type: boolean
              safeDefaults:
                description: |-
                  safeDefaults encrypts Secrets and hardens the nodes. It takes effect only before the first Machine. The built-in classes
                  and slipway create cluster switch it on by an annotation, which takes precedence.
                type: boolean
              updateStrategy:
                description: updateStrategy is the way in which a change reaches the
                  Machines of the control plane and of all MachineDeployments.
                enum:
                - Replace
                - InPlaceIfPossible
                - InPlaceOnly
                type: string
              volumes:
                description: volumes overrides the same fields of a VolumePolicy,
                  and needs none.
                properties:
                  allowOutage:
                    description: allowOutage also stops Pods whose PodDisruptionBudget
                      can never allow that.
                    type: boolean
                  moveWithRollouts:
                    description: moveWithRollouts takes volumes along in replacements,
                      scale-downs and rotations.
                    type: boolean
                type: object
            type: object
            x-kubernetes-validations:
            - message: 'the settings name no Clusters: set clusterName, className,
                or clusterSelector, which selects all if it is {}'
              rule: has(self.clusterName) || has(self.className) || has(self.clusterSelector)
            - message: 'two Clusters cannot share the addresses in loadBalancer: set
                clusterName'
              rule: '!has(self.loadBalancer) || has(self.loadBalancer.nodeAddresses)
                && !has(self.loadBalancer.addresses) && !has(self.loadBalancer.subnet)
                || has(self.clusterName)'
          status:
            default:
              observedGeneration: 0
            description: status reports the progress of the last change.
            properties:
              clusters:
                description: clusters is the number of selected Clusters.
                format: int32
                type: integer
              conditions:
                description: conditions are SettingsApplied and Reconciling.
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
              observedGeneration:
                description: observedGeneration is the generation that the status
                  describes.
                format: int64
                type: integer
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}
