// SPDX-License-Identifier: Apache-2.0

// Package etcdmodel is a model of how etcd manages its members: elections, learners, and the
// membership changes that a server refuses. The simulators and the in-memory provider run on it.
//
// It follows etcd's own server code (3.6, as kubeadm configures it) and imports nothing of
// Slipway. So it can check package etcd, which decides about the members of real clusters.
package etcdmodel
