// SPDX-License-Identifier: Apache-2.0

// Package policy lets an administrator restrict the host paths and images of machines that are containers.
//
// The lists are in a ConfigMap in kube-system. The provider applies them before it creates a container, so no object can
// avoid them. A ValidatingAdmissionPolicy (Objects) applies the same rules to objects of users, so that they see the problem
// at once. testdata/cases.yaml tests both implementations.
//
// The engine follows symbolic links on its host, which the controllers cannot see. A machine must therefore not be able to
// place a link in a path that another machine may mount: a writable path is allowed only by itself, and paths below a
// directory are read-only.
package policy
