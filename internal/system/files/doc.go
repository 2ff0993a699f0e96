// SPDX-License-Identifier: Apache-2.0

// Package files replaces files atomically: after a crash, a file has either the old or the new content. It also rewrites
// JSON files without dropping fields that this program does not have.
package files
