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
  name: extensionconfigs.runtime.cluster.x-k8s.io
spec:
  group: runtime.cluster.x-k8s.io
  names:
    categories:
    - cluster-api
    kind: ExtensionConfig
    listKind: ExtensionConfigList
    plural: extensionconfigs
    shortNames:
    - ext
    singular: extensionconfig
  scope: Cluster
  versions:
  - additionalPrinterColumns:
    - description: Whether it is paused
      jsonPath: .status.conditions[?(@.type=="Paused")].status
      name: Paused
      priority: 10
      type: string
    - description: Whether it answers
      jsonPath: .status.conditions[?(@.type=="Discovered")].status
      name: Discovered
      type: string
    - description: Time since the ExtensionConfig was created
      jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1beta2
    schema:
      openAPIV3Schema:
        description: 'ExtensionConfig registers a runtime extension: an HTTPS server
          with handlers for hooks.'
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
            description: spec describes the extension.
            properties:
              clientConfig:
                description: clientConfig is the address of the extension.
                minProperties: 1
                properties:
                  caBundle:
                    description: caBundle has the authorities of the server's certificate
                      in PEM format. The default is the authorities of the system.
                    format: byte
                    maxLength: 51200
                    minLength: 1
                    type: string
                  service:
                    description: service names a Service in the management cluster.
                    properties:
                      name:
                        description: name is the name of the Service.
                        maxLength: 63
                        minLength: 1
                        type: string
                      namespace:
                        description: namespace is the namespace of the Service.
                        maxLength: 63
                        minLength: 1
                        type: string
                      path:
                        description: path is a prefix for the paths of all hooks.
                        maxLength: 512
                        minLength: 1
                        type: string
                      port:
                        description: port is a port of the Service. The default is
                          443.
                        format: int32
                        type: integer
                    required:
                    - name
                    - namespace
                    type: object
                  url:
                    description: url is the address as https://HOST:PORT/PATH.
                    maxLength: 512
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: 'extensions are called with TLS: start the url with
                        https://'
                      rule: self.startsWith('https://')
                type: object
                x-kubernetes-validations:
                - message: set either url or service
                  rule: has(self.url) != has(self.service)
              namespaceSelector:
                description: namespaceSelector selects the namespaces for whose objects
                  the extension is called. The default is all.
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
                            type: string
                          type: array
                          x-kubernetes-list-type: atomic
                      required:
                      - key
                      - operator
                      type: object
                    type: array
                    x-kubernetes-list-type: atomic
                  matchLabels:
                    additionalProperties:
                      type: string
                    description: |-
                      matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels
                      map is equivalent to an element of matchExpressions, whose key field is "key", the
                      operator is "In", and the values array contains only "value". The requirements are ANDed.
                    type: object
                type: object
                x-kubernetes-map-type: atomic
              settings:
                additionalProperties:
                  type: string
                description: settings are sent with each call. The settings of a patch
                  in a ClusterClass override them.
                type: object
            required:
            - clientConfig
            type: object
          status:
            description: status is the result of the discovery.
            minProperties: 1
            properties:
              conditions:
                description: conditions are Discovered and Paused.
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
              handlers:
                description: handlers are the result of the last successful discovery.
                items:
                  description: ExtensionHandler is the handler of an extension for
                    one hook.
                  properties:
                    failurePolicy:
                      description: failurePolicy is Fail by default. Ignore skips
                        an unreachable handler of a life-cycle hook or of ValidateTopology.
                      enum:
                      - Ignore
                      - Fail
                      type: string
                    name:
                      description: name is HANDLER.EXTENSIONCONFIG, as a ClusterClass
                        refers to it.
                      maxLength: 512
                      minLength: 1
                      type: string
                    requestHook:
                      description: requestHook is the hook that it handles.
                      properties:
                        apiVersion:
                          description: apiVersion is the group and version of the
                            hook.
                          maxLength: 512
                          minLength: 1
                          type: string
                        hook:
                          description: hook is the name of the hook.
                          maxLength: 256
                          minLength: 1
                          type: string
                      required:
                      - apiVersion
                      - hook
                      type: object
                    timeoutSeconds:
                      description: timeoutSeconds limits a call. The default is 10.
                      format: int32
                      minimum: 1
                      type: integer
                  required:
                  - name
                  - requestHook
                  type: object
                maxItems: 512
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}
  - additionalPrinterColumns:
    - description: Whether it is paused
      jsonPath: .status.conditions[?(@.type=="Paused")].status
      name: Paused
      priority: 10
      type: string
    - description: Whether it answers
      jsonPath: .status.conditions[?(@.type=="Discovered")].status
      name: Discovered
      type: string
    - description: Time since the ExtensionConfig was created
      jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    deprecated: true
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: 'ExtensionConfig registers a runtime extension: an HTTPS server
          with handlers for hooks.'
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
            description: spec describes the extension.
            properties:
              clientConfig:
                description: clientConfig is the address of the extension.
                minProperties: 1
                properties:
                  caBundle:
                    description: caBundle has the authorities of the server's certificate
                      in PEM format. The default is the authorities of the system.
                    format: byte
                    maxLength: 51200
                    minLength: 1
                    type: string
                  service:
                    description: service names a Service in the management cluster.
                    properties:
                      name:
                        description: name is the name of the Service.
                        maxLength: 63
                        minLength: 1
                        type: string
                      namespace:
                        description: namespace is the namespace of the Service.
                        maxLength: 63
                        minLength: 1
                        type: string
                      path:
                        description: path is a prefix for the paths of all hooks.
                        maxLength: 512
                        minLength: 1
                        type: string
                      port:
                        description: port is a port of the Service. The default is
                          443.
                        format: int32
                        type: integer
                    required:
                    - name
                    - namespace
                    type: object
                  url:
                    description: url is the address as https://HOST:PORT/PATH.
                    maxLength: 512
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: 'extensions are called with TLS: start the url with
                        https://'
                      rule: self.startsWith('https://')
                type: object
                x-kubernetes-validations:
                - message: set either url or service
                  rule: has(self.url) != has(self.service)
              namespaceSelector:
                description: namespaceSelector selects the namespaces for whose objects
                  the extension is called. The default is all.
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
                            type: string
                          type: array
                          x-kubernetes-list-type: atomic
                      required:
                      - key
                      - operator
                      type: object
                    type: array
                    x-kubernetes-list-type: atomic
                  matchLabels:
                    additionalProperties:
                      type: string
                    description: |-
                      matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels
                      map is equivalent to an element of matchExpressions, whose key field is "key", the
                      operator is "In", and the values array contains only "value". The requirements are ANDed.
                    type: object
                type: object
                x-kubernetes-map-type: atomic
              settings:
                additionalProperties:
                  type: string
                description: settings are sent with each call. The settings of a patch
                  in a ClusterClass override them.
                type: object
            required:
            - clientConfig
            type: object
          status:
            description: status is the result of the discovery.
            minProperties: 1
            properties:
              conditions:
                description: conditions are Discovered and Paused.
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
              handlers:
                description: handlers are the result of the last successful discovery.
                items:
                  description: ExtensionHandler is the handler of an extension for
                    one hook.
                  properties:
                    failurePolicy:
                      description: failurePolicy is Fail by default. Ignore skips
                        an unreachable handler of a life-cycle hook or of ValidateTopology.
                      enum:
                      - Ignore
                      - Fail
                      type: string
                    name:
                      description: name is HANDLER.EXTENSIONCONFIG, as a ClusterClass
                        refers to it.
                      maxLength: 512
                      minLength: 1
                      type: string
                    requestHook:
                      description: requestHook is the hook that it handles.
                      properties:
                        apiVersion:
                          description: apiVersion is the group and version of the
                            hook.
                          maxLength: 512
                          minLength: 1
                          type: string
                        hook:
                          description: hook is the name of the hook.
                          maxLength: 256
                          minLength: 1
                          type: string
                      required:
                      - apiVersion
                      - hook
                      type: object
                    timeoutSeconds:
                      description: timeoutSeconds limits a call. The default is 10.
                      format: int32
                      minimum: 1
                      type: integer
                  required:
                  - name
                  - requestHook
                  type: object
                maxItems: 512
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
            type: object
        required:
        - spec
        type: object
    served: true
    storage: false
    subresources:
      status: {}
