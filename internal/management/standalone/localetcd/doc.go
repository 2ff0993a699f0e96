// SPDX-License-Identifier: Apache-2.0

// Package localetcd configures, maintains and reads the etcd of a management cluster, also while it is stopped.
package localetcd
