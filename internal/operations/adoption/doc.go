// SPDX-License-Identifier: Apache-2.0

// Package adoption lets an existing cluster follow a ClusterClass, if that replaces no machine.
package adoption
