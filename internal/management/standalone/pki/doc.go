// SPDX-License-Identifier: Apache-2.0

// Package pki creates and renews the authorities, certificates and kubeconfigs in a data directory.
package pki
