// SPDX-License-Identifier: Apache-2.0

// Package machineimage finds the node image in the objects of the Docker provider, and the way to build it or a bundle for hosts.
package machineimage
