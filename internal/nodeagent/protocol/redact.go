// SPDX-License-Identifier: Apache-2.0

package protocol

import (
	"regexp"
	"strings"
)

// Redacted takes the place of a secret.
const Redacted = "[redacted]"

var secretPatterns = []struct {
	pattern *regexp.Regexp
	with    string
}{
	{regexp.MustCompile(`(?s)-----BEGIN [A-Z ]*PRIVATE KEY-----.*?(-----END [A-Z ]*PRIVATE KEY-----|$)`), Redacted},
	// The end of a truncated key, for example at the start of a log tail.
	{regexp.MustCompile(`(?s)\A.*?-----END [A-Z ]*PRIVATE KEY-----`), Redacted},
	// https://user:password@host, or a token in place of the user.
	{regexp.MustCompile(`(\b[A-Za-z][A-Za-z0-9+.-]*://)[^/\s"'<>]+@`), "${1}" + Redacted + "@"},
	// -u user:password, as in curl.
	{regexp.MustCompile(`((?:^|[\s"'\[,(])(?:-[uU]|--(?:proxy-)?user)["']?[ =,]*)("[^"\n]*:[^"\n]*"|'[^'\n]*:[^'\n]*'|[^\s"':]+:[^\s"']+)`), "${1}" + Redacted},
	// Bootstrap tokens.
	{regexp.MustCompile(`\b[a-z0-9]{6}\.[a-z0-9]{16}\b`), Redacted},
	// --token x, --certificate-key=x and similar.
	{regexp.MustCompile(`(--[a-z-]*(?:token|certificate-key|password|passwd|secret)[ =]+)("[^"]*"|'[^']*'|[^\s"']+)`), "${1}" + Redacted},
	// token: x, "password"="x" and similar, but not --discovery-token-ca-cert-hash, which is public.
	{regexp.MustCompile(`(?i)\b((?:[a-z_-]*(?:token|password|passwd|secret|certificatekey|certificate[-_ ]key|private[-_ ]key))["']?[ \t]*[:=][ \t]*)` +
		`("[^"\n]*"|'[^'\n]*'|[^\s"']+)`), "${1}" + Redacted},
	// AWS_SECRET_ACCESS_KEY=x, registryPassword2=x and similar. Upper-case names, as of environment variables, also
	// with a colon.
	{regexp.MustCompile(`(?i)\b([a-z0-9_]*(?:secret|password|passwd|token|access_?key)[a-z0-9_]*["']?[ \t]*=[ \t]*)("[^"\n]*"|'[^'\n]*'|[^\s"']+)`),
		"${1}" + Redacted},
	{regexp.MustCompile(`\b([A-Z0-9_]*(?:SECRET|PASSWORD|PASSWD|TOKEN|ACCESS_?KEY)[A-Z0-9_]*["']?[ \t]*:[ \t]*)("[^"\n]*"|'[^'\n]*'|[^\s"']+)`),
		"${1}" + Redacted},
	{regexp.MustCompile(`(?i)\b(authorization:\s*(?:bearer|basic)\s+)\S+`), "${1}" + Redacted},
	// kubeadm prints the certificate key, 32 bytes in hexadecimal, on its own line.
	{regexp.MustCompile(`(?m)^([ \t]*)[0-9a-f]{64}[ \t]*$`), "${1}" + Redacted},
}

// Redact replaces likely secrets (tokens, keys, passwords) and removes control characters, so that the text can be
// used in conditions, events and logs.
func Redact(text string) string {
	text = PlainText(text) // first, because a colour code inside a secret would hide it from the patterns
	for _, secret := range secretPatterns {
		text = secret.pattern.ReplaceAllString(text, secret.with)
	}
	return strings.Map(func(r rune) rune {
		if (r < ' ' && r != '\n' && r != '\t') || r == 0x7f {
			return -1
		}
		return r
	}, text)
}

// terminalCodes matches colours and cursor movements, titles and links, character sets, and colours that a logger has quoted.
var terminalCodes = regexp.MustCompile(`\x1b(?:\[[0-?]*[ -/]*[@-~]?|\][^\a\x1b\n]*\a?|[ -/]*[0-~]?)|\\(?:x1b|u001b)\[[0-9;]*m`)

// PlainText removes the codes for terminals from the output of a node.
func PlainText(text string) string { return terminalCodes.ReplaceAllString(text, "") }
