// SPDX-License-Identifier: Apache-2.0

// Package classadoption lets an existing cluster follow a ClusterClass, if that replaces no machine.
package classadoption
