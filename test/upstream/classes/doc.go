// SPDX-License-Identifier: Apache-2.0

// Package classes compares how Slipway and Cluster API's core manager treat ClusterClasses. Each runs on a kube-apiserver
// of its own, and both get the same generated classes, Clusters and edits. After each edit the test compares whether it was
// refused, the resulting objects, and which machines it replaces.
//
//	make compare-classes            # 500 seeds
//	make compare-classes SEEDS=50   # the first 50
//	make compare-classes SEED=42    # one seed, with its inputs and differences
//
// Every difference fails, unless deliberate_test.go lists it. The files in testdata contain the parts of the cases.
//
// The program in ../manager is a runtime extension. Both sides call it in TestExtensions, and bin/slipway runs it as a provider in
// TestExtensionBesideUp. It is in the manager's module, because Cluster API would change the versions of our template functions.
//
// The manager is the unmodified program of the version in ../manager/go.mod. Its webhooks listen on all addresses, so the test
// runs in a network namespace that has only loopback. No Machines exist: on both sides, only the controllers of classes,
// topologies and Clusters work. Upgrades are compared without pools, for which the manager needs a workload cluster.
package classes
