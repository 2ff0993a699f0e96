// SPDX-License-Identifier: Apache-2.0

package cloudconfig

import "github.com/slipway-project/slipway/internal/nodeagent/protocol"

const redactedText = protocol.Redacted

// Redact replaces likely secrets and removes control characters, by the patterns that the agent uses too.
func Redact(text string) string { return protocol.Redact(text) }

// PlainText removes the codes for terminals from the output of a node.
func PlainText(text string) string { return protocol.PlainText(text) }
