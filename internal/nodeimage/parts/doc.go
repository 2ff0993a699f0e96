// SPDX-License-Identifier: Apache-2.0

// Package parts obtains the programs of nodes, such as Kubernetes, etcd and containerd, and records their origins in the cache.
package parts
