---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  labels:
    clusterctl.cluster.x-k8s.io: ""
  name: helmreleaseproxies.addons.cluster.x-k8s.io
spec:
  group: addons.cluster.x-k8s.io
  names:
    categories:
    - cluster-api
    kind: HelmReleaseProxy
    listKind: HelmReleaseProxyList
    plural: helmreleaseproxies
    shortNames:
    - hrp
    singular: helmreleaseproxy
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - description: Cluster of the release
      jsonPath: .spec.clusterRef.name
      name: Cluster
      type: string
    - description: Whether the release is deployed as specified
      jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - description: Reason of the condition Ready
      jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Reason
      type: string
    - description: Message of the condition Ready
      jsonPath: .status.conditions[?(@.type=="Ready")].message
      name: Message
      priority: 1
      type: string
    - description: Status of the release in Helm
      jsonPath: .status.status
      name: Status
      type: string
    - description: Revision of the release in Helm
      jsonPath: .status.revision
      name: Revision
      type: integer
    - description: Time since the HelmReleaseProxy was created
      jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: HelmReleaseProxy is the release of a Helm chart on one Cluster.
          A HelmChartProxy creates and updates it.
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
            description: spec is the desired state.
            properties:
              archive:
                description: archive holds a file of helm package, in place of a repository.
                properties:
                  key:
                    description: key is the name of the entry. An object with one
                      entry needs none.
                    maxLength: 253
                    type: string
                  kind:
                    description: kind is Secret or ConfigMap. A Secret must have the
                      type Opaque.
                    enum:
                    - Secret
                    - ConfigMap
                    type: string
                  name:
                    description: name is the name of the object.
                    maxLength: 253
                    minLength: 1
                    type: string
                required:
                - kind
                - name
                type: object
              chartDigest:
                description: chartDigest is the checksum of the chart in the repository.
                  If it is set, other content with the same version is not installed.
                maxLength: 256
                type: string
              chartName:
                description: chartName is the name of the chart in the repository.
                maxLength: 256
                minLength: 1
                type: string
              clusterRef:
                description: clusterRef names a Cluster in the same namespace.
                properties:
                  apiVersion:
                    description: API version of the referent.
                    type: string
                  fieldPath:
                    description: |-
                      If referring to a piece of an object instead of an entire object, this string
                      should contain a valid JSON/Go field access statement, such as desiredState.manifest.containers[2].
                      For example, if the object reference is to a container within a pod, this would take on a value like:
                      "spec.containers{name}" (where "name" refers to the name of the container that triggered
                      the event) or if no container name is specified "spec.containers[2]" (container with
                      index 2 in this pod). This syntax is chosen only to have some well-defined way of
                      referencing a part of an object.
                    type: string
                  kind:
                    description: |-
                      Kind of the referent.
                      More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#types-kinds
                    type: string
                  name:
                    description: |-
                      Name of the referent.
                      More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names
                    type: string
                  namespace:
                    description: |-
                      Namespace of the referent.
                      More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/namespaces/
                    type: string
                  resourceVersion:
                    description: |-
                      Specific resourceVersion to which this reference is made, if any.
                      More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#concurrency-control-and-consistency
                    type: string
                  uid:
                    description: |-
                      UID of the referent.
                      More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#uids
                    type: string
                type: object
                x-kubernetes-map-type: atomic
                x-kubernetes-validations:
                - message: clusterRef needs the name of a Cluster
                  rule: has(self.name)
                - message: 'clusterRef cannot change: create another HelmReleaseProxy'
                  rule: '!has(self.name) || !has(oldSelf.name) || self.name == oldSelf.name'
              contentDigest:
                description: |-
                  contentDigest identifies the content of archive and valuesFrom. If it is set, other content is not installed, so that an edited
                  Secret or ConfigMap reaches the Clusters in waves.
                maxLength: 64
                type: string
              credentials:
                description: credentials log in to the repository.
                properties:
                  key:
                    description: key is the name of the entry; by default config.json
                      or .dockerconfigjson, or else the two entries username and password.
                    maxLength: 253
                    type: string
                  secret:
                    description: secret holds the file. A Secret in another namespace
                      needs the annotation slipway.dev/share-with-namespaces.
                    properties:
                      name:
                        description: name is unique within a namespace to reference
                          a secret resource.
                        type: string
                      namespace:
                        description: namespace defines the space within which the
                          secret name must be unique.
                        type: string
                    type: object
                    x-kubernetes-map-type: atomic
                required:
                - secret
                type: object
              dependsOn:
                description: |-
                  dependsOn names HelmChartProxies in the same namespace. On each Cluster, their releases must be ready before this one is installed
                  or upgraded, and they are uninstalled after it.
                items:
                  maxLength: 63
                  minLength: 1
                  type: string
                maxItems: 32
                type: array
                x-kubernetes-list-type: set
              namespace:
                default: default
                description: namespace is the namespace of the release in the workload
                  cluster. Another namespace uninstalls the earlier release.
                maxLength: 63
                pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?)?$
                type: string
              options:
                default: {}
                description: options correspond to flags of the command helm.
                properties:
                  atomic:
                    description: atomic rolls a failed upgrade back. It implies wait,
                      and never uninstalls.
                    type: boolean
                  dependencyUpdate:
                    description: dependencyUpdate has no effect, because a packaged
                      chart contains its dependencies.
                    type: boolean
                  disableHooks:
                    description: disableHooks skips the hooks of the chart.
                    type: boolean
                  disableOpenAPIValidation:
                    description: disableOpenAPIValidation skips the check of the objects
                      against the schemas of the cluster.
                    type: boolean
                  enableClientCache:
                    default: false
                    description: enableClientCache has no effect.
                    type: boolean
                  install:
                    default: {}
                    description: install applies to the first revision.
                    properties:
                      createNamespace:
                        default: true
                        description: createNamespace creates a missing namespace.
                          It stays when the release is uninstalled.
                        type: boolean
                      includeCRDs:
                        description: includeCRDs has no effect; see skipCRDs.
                        type: boolean
                    type: object
                  legacyWait:
                    description: 'legacyWait waits as Helm 3 does: it ignores custom
                      resources, and allows the maxUnavailable of a DaemonSet.'
                    type: boolean
                  options:
                    description: options adds the notes of subcharts to the notes
                      of the release.
                    type: boolean
                  skipCRDs:
                    description: skipCRDs leaves out the folder crds of the chart.
                    type: boolean
                  takeOwnership:
                    description: takeOwnership adopts existing objects that do not
                      belong to the release.
                    type: boolean
                  timeout:
                    description: timeout limits each wait for objects or hooks, such
                      as 90s or 1h. The default is 10m.
                    pattern: ^(0|([0-9]{1,5}([.][0-9]+)?(ms|s|m|h)){1,4})$
                    type: string
                  uninstall:
                    description: uninstall applies to the removal.
                    properties:
                      description:
                        description: description is a text for the last revision.
                        type: string
                      keepHistory:
                        description: keepHistory leaves the revisions in the cluster.
                        type: boolean
                    type: object
                  upgrade:
                    default: {}
                    description: upgrade applies to later revisions.
                    properties:
                      cleanupOnFail:
                        description: cleanupOnFail deletes the objects that a failed
                          upgrade has added.
                        type: boolean
                      crds:
                        description: crds also applies the folder crds before each
                          new revision. Helm itself creates these CRDs once, and never
                          changes them.
                        type: boolean
                      force:
                        description: force replaces objects instead of patching them.
                        type: boolean
                      maxHistory:
                        default: 10
                        description: maxHistory is the number of revisions that Helm
                          keeps; 0 means 10.
                        format: int32
                        type: integer
                      recreate:
                        description: recreate has no effect.
                        type: boolean
                      resetThenReuseValues:
                        description: resetThenReuseValues is reuseValues with the
                          defaults of the new chart.
                        type: boolean
                      resetValues:
                        description: resetValues ignores the values of the last revision.
                        type: boolean
                      reuseValues:
                        description: reuseValues merges the values into the values
                          of the last revision, and keeps the defaults of its chart.
                        type: boolean
                    type: object
                  wait:
                    description: wait counts a release as deployed only when its objects
                      are ready. Waves, and charts on which others depend, always
                      wait.
                    type: boolean
                  waitForJobs:
                    description: waitForJobs extends wait to the completion of Jobs.
                    type: boolean
                type: object
              plainHTTP:
                description: plainHTTP reaches an OCI registry without TLS.
                type: boolean
              reconcileStrategy:
                description: reconcileStrategy is Continuous, the default, or InstallOnce,
                  which never upgrades or uninstalls an installed release.
                enum:
                - ""
                - Continuous
                - InstallOnce
                type: string
              releaseName:
                description: releaseName is the name of the release; by default the
                  name of the HelmChartProxy. Another name uninstalls the earlier
                  release.
                maxLength: 53
                pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*)?$
                type: string
              repoURL:
                description: repoURL is the repository without the name of the chart,
                  such as https://charts.example.com or oci://registry.example.com/charts.
                maxLength: 2048
                type: string
                x-kubernetes-validations:
                - message: 'repoURL is not the URL of a repository: begin it with
                    https://, http:// or oci://'
                  rule: self.matches('^(https?|oci)://[^/ ]')
              tlsConfig:
                description: tlsConfig configures the check of the repository's certificate.
                properties:
                  caSecret:
                    description: caSecret holds the authorities in its entry ca.crt.
                      A Secret in another namespace needs the annotation slipway.dev/share-with-namespaces.
                    properties:
                      name:
                        description: name is unique within a namespace to reference
                          a secret resource.
                        type: string
                      namespace:
                        description: namespace defines the space within which the
                          secret name must be unique.
                        type: string
                    type: object
                    x-kubernetes-map-type: atomic
                  insecureSkipTLSVerify:
                    description: insecureSkipTLSVerify accepts any certificate.
                    type: boolean
                type: object
              values:
                description: values are the values of the release as YAML, without
                  the content of valuesFrom.
                type: string
              valuesFrom:
                description: valuesFrom hold further values as YAML. Each entry overrides
                  the inline values and the entries before it.
                items:
                  description: ContentReference names an entry of a Secret or ConfigMap
                    in the same namespace.
                  properties:
                    key:
                      description: key is the name of the entry. An object with one
                        entry needs none.
                      maxLength: 253
                      type: string
                    kind:
                      description: kind is Secret or ConfigMap. A Secret must have
                        the type Opaque.
                      enum:
                      - Secret
                      - ConfigMap
                      type: string
                    name:
                      description: name is the name of the object.
                      maxLength: 253
                      minLength: 1
                      type: string
                  required:
                  - kind
                  - name
                  type: object
                maxItems: 16
                type: array
                x-kubernetes-list-type: atomic
              version:
                description: |-
                  version is a version of the chart, or a range such as 1.2.x. A HelmChartProxy follows the newest version in the range, or the newest
                  of all if this field is empty.
                maxLength: 256
                type: string
            required:
            - clusterRef
            type: object
            x-kubernetes-validations:
            - message: 'a chart has one source: set repoURL and chartName, or archive
                without repoURL and version'
              rule: 'has(self.archive) ? !has(self.repoURL) && !has(self.version)
                : has(self.repoURL) && has(self.chartName)'
            - message: 'reconcileStrategy cannot change: create another object for
                the same release, and then delete this one'
              rule: (has(self.reconcileStrategy) && self.reconcileStrategy == 'InstallOnce')
                == (has(oldSelf.reconcileStrategy) && oldSelf.reconcileStrategy ==
                'InstallOnce')
          status:
            default:
              observedGeneration: 0
            description: status is the observed state.
            properties:
              conditions:
                description: conditions are Ready, HelmReleaseReady, ClusterAvailable,
                  Paused and Reconciling.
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
                description: observedGeneration is the metadata.generation that the
                  controller last observed.
                format: int64
                minimum: 0
                type: integer
              revision:
                description: revision is the number of the last revision in Helm.
                format: int32
                type: integer
              status:
                description: status is the status of the last revision in Helm, such
                  as deployed or failed.
                type: string
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}
