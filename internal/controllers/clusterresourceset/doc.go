// SPDX-License-Identifier: Apache-2.0

// Package clusterresourceset applies the manifests of ClusterResourceSets to the workload clusters that they
// select.
//
// It has two controllers. The binding controller reconciles one Cluster: it applies the resources one by one,
// so that a failing one does not block others. Its ClusterResourceSetBinding records which are applied, and an
// annotation records why others are not. Only this controller writes the binding. The other controller
// summarizes the progress on each ClusterResourceSet.
//
// Neither deletes objects from a workload cluster or repairs changes there. With the strategy Reconcile, a
// changed manifest is applied again. With both strategies, so is one that a restore of etcd has undone.
package clusterresourceset
