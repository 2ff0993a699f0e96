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
note: Warning: RackMachineTemplate demo-control-plane-v1-36-3 pins an image in spec.template.spec.customImage, so new machines may still run v1.36.3 and not v1.37.1; create a template with the new image, and choose it with --control-plane-template.
note: Warning: RackMachineTemplate demo-workers-v1-36-3 pins an image in spec.template.spec.customImage, so new machines may still run v1.36.3 and not v1.37.1; create a template with the new image, and choose it with --workers-template.
