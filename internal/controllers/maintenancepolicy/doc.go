// SPDX-License-Identifier: Apache-2.0

// Package maintenancepolicy reports the windows of a MaintenancePolicy, and gives its Clusters newer patch versions in waves.
//
// The specified and the running versions show how far each Cluster is, also after a move or a restore. It writes only
// versions, a mark with each, and copies of templates. The owners of the machines do the rest, and keep to the windows themselves.
package maintenancepolicy
