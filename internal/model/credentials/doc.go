// SPDX-License-Identifier: Apache-2.0

// Package credentials generates, validates and encodes the credentials of a workload cluster: its certificate
// authorities and service account keys, its admin kubeconfig, the bootstrap tokens that nodes join with, and
// the Secrets that store them under the names and keys of the Cluster API contract.
//
// It has no side effects: time and randomness are parameters, and callers store the results. Functions named
// New... generate private keys, different ones at each call. Call them once and store the key.
//
// Errors name the Secret, the data key and the fix. No error and no String method contains private keys or the
// secret half of a token.
package credentials
