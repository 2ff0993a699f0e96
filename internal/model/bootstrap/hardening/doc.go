// SPDX-License-Identifier: Apache-2.0

// Package hardening has the safe defaults of new clusters: encrypted Secrets, an audit log, no profiling, and the settings of kubelets on hosts.
//
// They are added to a configuration when it is rendered, because a patch of the user replaces whole lists of the spec. An entry in one of
// the cluster's Secrets is both the key and the record that the cluster has them.
package hardening
