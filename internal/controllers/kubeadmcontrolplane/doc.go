// SPDX-License-Identifier: Apache-2.0

// Package kubeadmcontrolplane manages the control plane of a cluster that kubeadm sets up: its
// certificates and kubeconfig, its Machines with their bootstrap and infrastructure objects, its etcd
// members, and its add-ons.
//
// plan_steps.go holds the list of steps that each plan follows: repair, adoption, rollout, scaling,
// joins, add-ons. They keep the quorum of etcd and change its membership once at a time. Before a host
// is deleted, its member hands over the leadership and is removed. Changes that need no new host are
// made in place.
//
// Package workload reads the etcd members and carries out the operations of package etcd.
//
// A Machine is created before the objects that it refers to, so that each of them has an owner. After a
// crash in between, the next plan creates the missing objects.
package kubeadmcontrolplane
