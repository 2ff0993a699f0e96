// SPDX-License-Identifier: Apache-2.0

// Package extensionconfig asks runtime extensions for their handlers, and copies their certificate authorities from Secrets.
package extensionconfig
