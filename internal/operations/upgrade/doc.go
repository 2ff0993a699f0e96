// SPDX-License-Identifier: Apache-2.0

// Package upgrade upgrades clusters without a ClusterClass: it edits the versions and templates of the control plane and then of the
// workers, whose controllers replace the machines. Each step can be repeated after an interruption.
package upgrade
