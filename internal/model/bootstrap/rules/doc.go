// SPDX-License-Identifier: Apache-2.0

// Package rules finds settings that kubeadm, or a component that kubeadm starts, refuses on the machine. Controllers and
// commands report such settings before a machine exists.
//
// The rules refuse only what certainly fails: a configuration that works is accepted. TestAgainstKubeadm compares them with
// "kubeadm config validate", and its list of exceptions names each intended difference.
package rules
