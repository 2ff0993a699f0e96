// SPDX-License-Identifier: Apache-2.0

// Package backups backs up a data directory, once or on a schedule, and restores it. Package backup has the format of the files.
package backups
