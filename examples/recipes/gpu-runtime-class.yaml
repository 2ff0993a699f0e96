# The RuntimeClass for the workers of gpu.yaml. Apply it in the workload cluster.
apiVersion: node.k8s.io/v1
kind: RuntimeClass
metadata:
  name: nvidia
handler: nvidia
scheduling:
  nodeSelector: {gpu: nvidia}
