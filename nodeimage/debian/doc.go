// SPDX-License-Identifier: Apache-2.0

// Package debian finds the Debian mirror of a host.
package debian
