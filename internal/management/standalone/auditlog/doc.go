// SPDX-License-Identifier: Apache-2.0

// Package auditlog checks audit policies, writes the API server's audit events to rotated files, and reads them.
package auditlog
