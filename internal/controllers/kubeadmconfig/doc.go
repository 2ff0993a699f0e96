// SPDX-License-Identifier: Apache-2.0

// Package kubeadmconfig renders each KubeadmConfig into the Secret with the bootstrap data of its
// Machine or MachinePool. The data of a MachinePool follows its inputs, and its token is rotated.
//
// It decides which Machine initializes the control plane and which ones join, and when the data can be
// created. It owns the bootstrap token of each join: it creates one per Machine, refreshes it until the
// Machine has a Node, and then deletes it. It creates the cluster's certificates only for control
// planes without a control-plane object. It never creates or changes Machines. Package bootstrap
// renders the data.
package kubeadmconfig
