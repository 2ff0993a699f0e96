// SPDX-License-Identifier: Apache-2.0

// Package supervisor runs and restarts the child processes of a management cluster, and explains their exits. It also stops the children
// of an earlier run, and checks that binaries fit the data.
package supervisor
