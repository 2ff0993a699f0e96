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
images: []
note: KubeadmControlPlane default/demo-control-plane keeps RackMachineTemplate demo-control-plane-v1-36-3, because slipway cannot set the image of this kind; only the version changes. If the template has an image for a version, create another template and choose it with --control-plane-template.
note: MachineDeployment default/demo-workers keeps RackMachineTemplate demo-workers-v1-36-3, because slipway cannot set the image of this kind; only the version changes. If the template has an image for a version, create another template and choose it with --workers-template.
