// SPDX-License-Identifier: Apache-2.0

// Package operations reads and changes hosts. Plans contain its operations as data, and Client performs them by SSH.
//
// Each operation is idempotent, and does nothing on a host whose claim file has another id. Long work runs in units of systemd, which
// outlive the connection, and its progress is in files on the host. The scripts are constants: all values are their arguments.
package operations
