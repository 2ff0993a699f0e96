// SPDX-License-Identifier: Apache-2.0

// Package remote runs commands as root on hosts by SSH.
//
// It accepts only the pinned key of a server, and closes a connection that stays silent. The command line that it sends is a constant;
// arguments travel encoded on standard input, so no shell interprets them. Failures that a person can solve are a *hosts.Problem.
package remote
