// SPDX-License-Identifier: Apache-2.0

package hosts

// BundleCondition on a running HostMachine exists only while the controllers lack the programs of its version, as after a restore of the
// management cluster on another machine. Its node works, but a successor could not be installed.
const BundleCondition = "BundleAvailable"
