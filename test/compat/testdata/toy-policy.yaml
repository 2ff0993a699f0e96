# SPDX-License-Identifier: Apache-2.0
# TestBreaksOfPolicies changes this policy.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: toys}
spec:
  failurePolicy: Ignore
  matchConstraints:
    resourceRules: [{apiGroups: [example.com], apiVersions: [v1], resources: [toys], operations: [CREATE]}]
  matchConditions: [{name: others, expression: "request.userInfo.username != 'admin'"}]
  variables:
  - {name: limit, expression: "int('9')"}
  - {name: problem, expression: "object.size > variables.limit ? 'is too large' : ''"}
  - {name: next, expression: "'hint'"}
  validations:
  - {expression: "variables.problem == ''", message: the toy is wrong, messageExpression: variables.problem + variables.next}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: toys} # of the binding
spec: {policyName: toys, validationActions: [Warn]}
