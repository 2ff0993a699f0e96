// SPDX-License-Identifier: Apache-2.0

// Package authorities describes the rotation of a cluster's certificate authorities for the controller and the command line: its
// steps, its recorded progress, and the checks before it starts. It writes nothing.
package authorities
