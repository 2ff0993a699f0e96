# A class of clusters on the Hosts of "slipway host add". The endpoint is a free address of their network:
#   slipway create cluster one --class hosts --set endpoint=10.0.0.100 --worker-machine-count 2 --wait
# One control plane needs no endpoint, but can then neither grow nor be replaced; see docs/guides/hosts.md.
apiVersion: cluster.x-k8s.io/v1beta2
kind: ClusterClass
metadata:
  name: hosts
  annotations:
    slipway.dev/public-variables: endpoint # no secret, so plans show its value
spec:
  infrastructure:
    templateRef: {apiVersion: infrastructure.slipway.dev/v1alpha1, kind: HostClusterTemplate, name: hosts}
  controlPlane:
    templateRef: {apiVersion: controlplane.cluster.x-k8s.io/v1beta2, kind: KubeadmControlPlaneTemplate, name: hosts}
    machineInfrastructure:
      templateRef: {apiVersion: infrastructure.slipway.dev/v1alpha1, kind: HostMachineTemplate, name: hosts}
    healthCheck: &checks
      checks:
        # A machine may wait for a free Host, and a server may take a quarter of an hour to reboot.
        nodeStartupTimeoutSeconds: 0
        unhealthyNodeConditions:
        - {type: Ready, status: Unknown, timeoutSeconds: 1200}
        - {type: Ready, status: "False", timeoutSeconds: 1200}
      remediation: {triggerIf: {unhealthyLessThanOrEqualTo: 1}}
  workers:
    machineDeployments:
    - class: worker
      bootstrap:
        templateRef: {apiVersion: bootstrap.cluster.x-k8s.io/v1beta2, kind: KubeadmConfigTemplate, name: hosts}
      infrastructure:
        templateRef: {apiVersion: infrastructure.slipway.dev/v1alpha1, kind: HostMachineTemplate, name: hosts}
      healthCheck: *checks
  variables:
  - name: endpoint
    required: false
    schema:
      openAPIV3Schema: {type: string, description: "address of the API servers; defaults to that of the only control plane's Host"}
  - name: endpointType
    required: false
    schema:
      openAPIV3Schema: {type: string, default: VirtualIP, enum: [VirtualIP, LoadBalancer], description: "LoadBalancer if the endpoint is yours"}
  patches:
  - name: endpoint
    enabledIf: "{{ if .endpoint }}true{{ end }}"
    definitions:
    - selector: &cluster
        apiVersion: infrastructure.slipway.dev/v1alpha1
        kind: HostClusterTemplate
        matchResources: {infrastructureCluster: true}
      jsonPatches:
      - {op: add, path: /spec/template/spec/controlPlaneEndpoint/host, valueFrom: {variable: endpoint}}
      - {op: add, path: /spec/template/spec/endpointType, valueFrom: {variable: endpointType}}
  - name: no-endpoint
    enabledIf: '{{ and (not .endpoint) (eq .endpointType "VirtualIP") }}'
    definitions:
    - selector: *cluster
      jsonPatches:
      - {op: add, path: /spec/template/spec/endpointType, value: Host}
---
apiVersion: infrastructure.slipway.dev/v1alpha1
kind: HostClusterTemplate
metadata:
  name: hosts
spec: {template: {spec: {controlPlaneEndpoint: {port: 6443}}}}
---
apiVersion: infrastructure.slipway.dev/v1alpha1
kind: HostMachineTemplate
metadata:
  name: hosts
spec: {template: {spec: {}}}
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: KubeadmControlPlaneTemplate
metadata:
  name: hosts
spec:
  template:
    # New clusters get encrypted Secrets and more; existing ones stay as they are. See docs/concepts/safe-defaults.md.
    metadata: {annotations: {slipway.dev/safe-defaults: "true"}}
    spec:
      rollout: {before: {certificatesExpiryDays: 30}}
      kubeadmConfigSpec:
        clusterConfiguration: {apiServer: {certSANs: [localhost, 127.0.0.1]}}
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: KubeadmConfigTemplate
metadata:
  name: hosts
spec:
  template:
    spec:
      joinConfiguration: {nodeRegistration: {criSocket: "unix:///var/run/containerd/containerd.sock"}}
