// SPDX-License-Identifier: Apache-2.0

// Package protection has the rule by which an annotation protects a Cluster from deletion, with all that it needs and that no controller
// can rebuild, and the ValidatingAdmissionPolicies that enforce it (docs/adr/0116-protection.md). The controller for Clusters copies the
// annotation to the control plane and the infrastructure cluster; the policies find the other dependencies through the Index.
// Other policies protect the records of unfinished operations and the namespaces of Hosts in use, and warn of numbers of machines that a class sets back.
package protection
