// SPDX-License-Identifier: Apache-2.0

// Package ports chooses and checks the address and the ports of a management cluster.
package ports
