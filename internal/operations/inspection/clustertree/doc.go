// SPDX-License-Identifier: Apache-2.0

// Package clustertree collects a Cluster and the objects that belong to it.
//
// It is pure: callers read the objects. It reads objects of providers by the contract, so it supports every
// provider.
package clustertree
