// SPDX-License-Identifier: Apache-2.0

// Package host reconciles Hosts: it inspects them, reports their findings, and cleans them when their claim is released.
//
// It cleans only on request. A host whose machine is missing may belong to objects that are being restored or moved, so it keeps running.
package host
