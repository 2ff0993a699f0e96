// SPDX-License-Identifier: Apache-2.0

// Package terminal prints foreign text safely. Users write it in objects, providers and nodes in conditions, servers in
// errors. A terminal executes some control characters (they move the cursor, change the title or reverse a line) and
// hides others. This package replaces them with visible escapes.
//
// Writer escapes all text that passes through it. Output for programs (JSON, YAML, a kubeconfig) bypasses it with
// Unwrap.
package terminal
