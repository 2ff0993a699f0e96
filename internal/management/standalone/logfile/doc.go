// SPDX-License-Identifier: Apache-2.0

// Package logfile limits the size of log files by rotating them, and reads their last lines.
package logfile
