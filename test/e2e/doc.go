// SPDX-License-Identifier: Apache-2.0

// Package e2e tests the built slipway binary with clusters of real containers. It uses the commands as a user does, and
// checks the results through the container engine, kubectl and the Kubernetes API.
//
// Each test has its own management cluster with its own data directory, on a network without a route out of the host. At
// its end it fails if it has left anything behind. The tests import names, types and clients from Slipway's packages, but
// no controllers.
//
// The tests run if SLIPWAY_TEST_E2E is set. They need a container engine, the images slipway/node:<version> and
// slipway/haproxy, and the Kubernetes binaries that "slipway image build" leaves in the cache. Other variables:
//
//	SLIPWAY_E2E_VERSION       Kubernetes version of the clusters (default: the newest)
//	SLIPWAY_E2E_TALK_VERSION  version for the manifests of examples/talk (default: SLIPWAY_E2E_VERSION)
//	SLIPWAY_E2E_KILLS         number of kills in TestKill (default 20)
//	SLIPWAY_E2E_SEED          seed of TestKill, TestMoveFaults and the pivots (default: a new one, which the test logs)
//	SLIPWAY_E2E_UPGRADE       if set, run the long tests too: upgrades to the next minor version, faults during rollouts and moves, five
//	                          control planes, lost quorum, clusterctl, the Dev kinds, a node image like kind's, and a cluster that cloud-init bootstraps;
//	                          "make e2e-long" sets it, and builds the images of both versions first
//	SLIPWAY_E2E_HOSTS         if set, run the long tests on hosts too; "make e2e-hosts" sets it. Package testhosts describes the hosts
//	SLIPWAY_E2E_PIVOT         if set, run the pivots on containers and on hosts too; "make e2e-pivot" sets it
//	SLIPWAY_E2E_PROGRAM       the slipway under test (default: built from this checkout)
//	SLIPWAY_E2E_IDS           file to which each management cluster's id and data directory are appended (default: none)
package e2e
