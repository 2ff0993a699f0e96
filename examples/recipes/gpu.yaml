# A group of workers whose containerd has a second runtime handler. See docs/guides/recipes.md.
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata:
  name: prod
spec:
  topology:
    classRef:
      name: slipway-hosts-v2
    version: v1.37.3
    controlPlane:
      replicas: 3
    variables:
    - name: endpoint
      value: 10.0.0.100
    workers:
      machineDeployments:
      - name: gpu
        class: worker
        replicas: 1
        variables:
          overrides:
          - name: hostSelector
            value: {gpu: nvidia}
          - name: nodeLabels
            value: {gpu: nvidia}
          - name: groupFiles
            value:
            - path: /etc/containerd/conf.d/nvidia.toml
              content: |
                version = 3
                [plugins."io.containerd.cri.v1.runtime".containerd.runtimes.nvidia]
                runtime_type = "io.containerd.runc.v2"
                [plugins."io.containerd.cri.v1.runtime".containerd.runtimes.nvidia.options]
                BinaryName = "/usr/bin/nvidia-container-runtime"
                SystemdCgroup = true
