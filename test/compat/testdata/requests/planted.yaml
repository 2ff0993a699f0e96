# SPDX-License-Identifier: Apache-2.0
# A new refusal, which the replay of requests has to report.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: planted}
spec:
  matchConstraints:
    resourceRules:
    - {apiGroups: [cluster.x-k8s.io], apiVersions: ["*"], resources: [machinehealthchecks], operations: [CREATE, UPDATE, DELETE]}
  validations: [{expression: "!request.dryRun"}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: planted}
spec: {policyName: planted, validationActions: [Deny]}
