# An audit policy of your own, and Pod Security defaults for all namespaces. See docs/guides/recipes.md.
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
    - name: apiServerFlags
      value:
        audit-policy-file: /etc/kubernetes/control-plane/audit.yaml
        admission-control-config-file: /etc/kubernetes/control-plane/admission.yaml
    - name: files
      value:
      - path: /etc/kubernetes/control-plane/audit.yaml
        content: |
          apiVersion: audit.k8s.io/v1
          kind: Policy
          omitStages: [RequestReceived]
          rules:
          - level: None
            resources: [{group: coordination.k8s.io}, {group: authentication.k8s.io}, {group: authorization.k8s.io}]
          - level: RequestResponse
            verbs: [create, update, patch, delete, deletecollection]
            resources: [{group: rbac.authorization.k8s.io}]
          - level: Metadata
            resources: [{group: "", resources: [secrets, pods/exec, pods/attach, pods/portforward]}]
          - level: Metadata
            verbs: [create, update, patch, delete, deletecollection]
      - path: /etc/kubernetes/control-plane/admission.yaml
        content: |
          apiVersion: apiserver.config.k8s.io/v1
          kind: AdmissionConfiguration
          plugins:
          - name: PodSecurity
            configuration:
              apiVersion: pod-security.admission.config.k8s.io/v1
              kind: PodSecurityConfiguration
              defaults: {enforce: baseline, warn: restricted}
              exemptions:
                namespaces: [kube-system]
