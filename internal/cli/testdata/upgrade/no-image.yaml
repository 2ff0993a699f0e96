apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: KubeadmControlPlane
metadata:
  name: demo-control-plane
  namespace: default
spec:
  version: v1.37.1
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineDeployment
metadata:
  name: demo-workers
  namespace: default
spec:
  template:
    spec:
      version: v1.37.1
---
images: [slipway/node:v1.37.1]
note: KubeadmControlPlane default/demo-control-plane keeps DockerMachineTemplate demo-control-plane-v1-36-3, which has no image: its machines use the image of their version.
note: MachineDeployment default/demo-workers keeps DockerMachineTemplate demo-workers-v1-36-3, which has no image: its machines use the image of their version.
