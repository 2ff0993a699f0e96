---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  labels:
    cluster.x-k8s.io/v1beta2: v1alpha1
    clusterctl.cluster.x-k8s.io: ""
    clusterctl.cluster.x-k8s.io/move: ""
  name: hosts.infrastructure.slipway.dev
spec:
  group: infrastructure.slipway.dev
  names:
    categories:
    - cluster-api
    kind: Host
    listKind: HostList
    plural: hosts
    singular: host
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - description: Address of the SSH server
      jsonPath: .spec.address
      name: Address
      type: string
    - description: Whether the host can be used
      jsonPath: .status.state
      name: State
      type: string
    - description: HostMachine that uses the host
      jsonPath: .spec.claim.machine
      name: Machine
      type: string
    - description: Failure domain of the host
      jsonPath: .spec.failureDomain
      name: Failure domain
      type: string
    - description: Whether Clusters may write files
      jsonPath: .spec.allowFiles
      name: Files
      priority: 10
      type: boolean
    - description: Number of processors
      jsonPath: .status.system.cpus
      name: CPUs
      priority: 10
      type: integer
    - description: Size of the memory
      jsonPath: .status.system.memory
      name: Memory
      priority: 10
      type: string
    - description: Distribution
      jsonPath: .status.system.operatingSystem
      name: System
      priority: 10
      type: string
    - description: Time since the Host was created
      jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: Host is a Linux machine that the controllers reach by SSH. It
          serves one Machine of its namespace at a time.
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
            description: spec has the access to the host, and its claim.
            properties:
              address:
                description: address is the server's IP address or DNS name.
                maxLength: 253
                type: string
                x-kubernetes-validations:
                - message: write an IP address or a DNS name, without user and port
                  rule: isIP(self) || self.matches('^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9.])?$')
              allowFiles:
                description: |-
                  allowFiles lets Clusters of the built-in classes write files, set sysctls and load kernel modules on the host. That makes everyone
                  who may edit such a Cluster root on it. Setting it back to false removes nothing from the host.
                type: boolean
              claim:
                description: claim names the machine that uses the host. The controllers
                  and "slipway host release" write it.
                properties:
                  cluster:
                    description: cluster is the Cluster of that HostMachine.
                    maxLength: 253
                    type: string
                  id:
                    description: id identifies the claim. It stays the same when the
                      objects are restored or moved.
                    maxLength: 100
                    pattern: ^[-A-Za-z0-9.]+$
                    type: string
                  machine:
                    description: machine is the HostMachine that made the claim.
                    maxLength: 253
                    type: string
                  message:
                    description: message is the cause of a quarantine.
                    maxLength: 4096
                    type: string
                  nodeAddress:
                    description: nodeAddress is the address that the machine has chosen,
                      if the host has several.
                    format: ipv4
                    maxLength: 15
                    type: string
                  phase:
                    description: phase is Active while the machine exists, then Releasing.
                      It is Quarantined if the host could not be cleaned.
                    enum:
                    - Active
                    - Releasing
                    - Quarantined
                    type: string
                required:
                - id
                - phase
                type: object
              failureDomain:
                description: failureDomain is a group of hosts that can fail together,
                  such as a rack. Control planes spread over failure domains.
                maxLength: 256
                minLength: 1
                type: string
              hostKey:
                description: hostKey is the server's public key, as in "ssh-ed25519
                  AAAA...". A server with another key is refused.
                maxLength: 4096
                pattern: ^[-a-z0-9@.]+ [A-Za-z0-9+/]+=*( .*)?\n?$
                type: string
              ignoreChecks:
                description: ignoreChecks are checks whose errors count as warnings
                  for this host.
                items:
                  description: Check names a check of hosts.
                  enum:
                  - CgroupV2
                  - Clock
                  - Disk
                  - Firewall
                  - Identity
                  - Kernel
                  - Routes
                  - Size
                  type: string
                maxItems: 32
                type: array
                x-kubernetes-list-type: set
              jump:
                description: jump is the SSH server through which the host is reached.
                properties:
                  address:
                    description: address is the server's IP address or DNS name.
                    maxLength: 253
                    type: string
                    x-kubernetes-validations:
                    - message: write an IP address or a DNS name, without user and
                        port
                      rule: isIP(self) || self.matches('^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9.])?$')
                  hostKey:
                    description: hostKey is the server's public key, as in "ssh-ed25519
                      AAAA...". A server with another key is refused.
                    maxLength: 4096
                    pattern: ^[-a-z0-9@.]+ [A-Za-z0-9+/]+=*( .*)?\n?$
                    type: string
                  keySecret:
                    description: |-
                      keySecret names a Secret of the type kubernetes.io/ssh-auth in the Host's namespace. Its key has no passphrase. The entry
                      ssh-certificate may have a user certificate for the key.
                    maxLength: 253
                    pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                    type: string
                  port:
                    default: 22
                    description: port is the server's port.
                    format: int32
                    maximum: 65535
                    minimum: 1
                    type: integer
                  user:
                    description: user is the account. On a host it is root, or may
                      use sudo without a password.
                    maxLength: 256
                    pattern: ^[A-Za-z0-9_][-A-Za-z0-9_.@$]*$
                    type: string
                required:
                - address
                - hostKey
                - keySecret
                - user
                type: object
              keySecret:
                description: |-
                  keySecret names a Secret of the type kubernetes.io/ssh-auth in the Host's namespace. Its key has no passphrase. The entry
                  ssh-certificate may have a user certificate for the key.
                maxLength: 253
                pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                type: string
              nodeAddress:
                description: |-
                  nodeAddress is the host's IPv4 address in the cluster. Defaults to the one in the network of the cluster's endpoint, else to
                  the one at which the SSH connection arrives.
                format: ipv4
                maxLength: 15
                type: string
              port:
                default: 22
                description: port is the server's port.
                format: int32
                maximum: 65535
                minimum: 1
                type: integer
              site:
                description: site names the host's network, if others have the same
                  private addresses. Only a HostCluster of this site takes the Host.
                maxLength: 63
                pattern: ^[-a-z0-9]*$
                type: string
              user:
                description: user is the account. On a host it is root, or may use
                  sudo without a password.
                maxLength: 256
                pattern: ^[A-Za-z0-9_][-A-Za-z0-9_.@$]*$
                type: string
            required:
            - address
            - hostKey
            - keySecret
            - user
            type: object
          status:
            description: status is the observed state of the host.
            properties:
              admittedNodes:
                description: admittedNodes are the addresses for which Slipway has
                  opened the internal ports. It is empty if Slipway has no rules on
                  the host.
                items:
                  type: string
                maxItems: 5000
                type: array
                x-kubernetes-list-type: atomic
              checked:
                description: checked is the value that the annotation slipway.dev/check
                  had when the host was last checked.
                type: string
              conditions:
                description: conditions are the current conditions of the Host.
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
              findings:
                description: findings are the problems of the host. An error keeps
                  a free host from being used.
                items:
                  description: Finding is a problem of a host.
                  properties:
                    cause:
                      description: |-
                        cause distinguishes some findings of a check for programs: AddressChanging, AddressLost, DiskFills, JumpHostFails, NoRoute,
                        RulesNotWritten or VolumeDiskFills.
                      type: string
                    check:
                      description: check is the check that found it.
                      type: string
                    message:
                      description: message describes the problem.
                      type: string
                    remedy:
                      description: remedy is the next step.
                      type: string
                    severity:
                      description: severity is Error or Warning.
                      type: string
                  required:
                  - check
                  - message
                  - remedy
                  - severity
                  type: object
                maxItems: 64
                type: array
                x-kubernetes-list-type: atomic
              foreignClaimID:
                description: foreignClaimID is the id of a claim that is on the host
                  but not in spec.claim.
                maxLength: 100
                type: string
              internalPortsClosed:
                description: internalPortsClosed is true if Slipway's rules on the
                  host admit only admittedNodes to etcd, the kubelet and the tunnel.
                type: boolean
              state:
                description: state is Available, Unreachable, Unfit, Foreign, Claimed,
                  Cleaning or Quarantined.
                maxLength: 32
                type: string
              system:
                description: system describes the host as it was when it last answered.
                properties:
                  architecture:
                    description: architecture is the processor architecture, such
                      as amd64.
                    type: string
                  cloud:
                    description: cloud is the cloud that the firmware names, such
                      as Amazon EC2, if Slipway knows it.
                    type: string
                  container:
                    description: container is true if the host shares its kernel with
                      others.
                    type: boolean
                  cpus:
                    description: cpus is the number of processors.
                    format: int32
                    type: integer
                  disks:
                    description: disks are the host's disks.
                    items:
                      description: Disk is a block device of a host.
                      properties:
                        name:
                          description: name is the name below /dev.
                          type: string
                        size:
                          anyOf:
                          - type: integer
                          - type: string
                          description: size is the size of the disk.
                          pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          x-kubernetes-int-or-string: true
                      required:
                      - name
                      - size
                      type: object
                    maxItems: 128
                    type: array
                    x-kubernetes-list-type: atomic
                  firewall:
                    description: firewall is ufw or firewalld, if one of them is active.
                    type: string
                  hostname:
                    description: hostname is the host's name in lower case, which
                      its Node gets.
                    type: string
                  kernel:
                    description: kernel is the version of Linux.
                    type: string
                  macAddress:
                    description: macAddress is the hardware address of the interface
                      with nodeAddress.
                    type: string
                  machineID:
                    description: machineID is the content of /etc/machine-id.
                    type: string
                  memory:
                    anyOf:
                    - type: integer
                    - type: string
                    description: memory is the size of the memory.
                    pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    x-kubernetes-int-or-string: true
                  mtu:
                    description: mtu is the MTU of that interface.
                    format: int32
                    type: integer
                  nodeAddress:
                    description: nodeAddress is the host's address in the cluster
                      with the length of its network's prefix, as in 10.0.0.5/24.
                    type: string
                  operatingSystem:
                    description: operatingSystem is the distribution with its version.
                    type: string
                  otherAddresses:
                    description: otherAddresses are the host's addresses in other
                      networks, in the form of nodeAddress. They are omitted while
                      it has a node.
                    items:
                      type: string
                    maxItems: 256
                    type: array
                    x-kubernetes-list-type: atomic
                  productUUID:
                    description: productUUID is the UUID in the firmware.
                    type: string
                  rebootRequired:
                    description: rebootRequired is true if updated packages ask for
                      a reboot.
                    type: boolean
                  routes:
                    description: routes are further destinations in the host's main
                      routing table, without default routes. They are omitted while
                      it has a node.
                    items:
                      type: string
                    maxItems: 256
                    type: array
                    x-kubernetes-list-type: atomic
                  storage:
                    anyOf:
                    - type: integer
                    - type: string
                    description: storage is the size of the file system of /var/lib.
                    pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    x-kubernetes-int-or-string: true
                type: object
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}
