// SPDX-License-Identifier: Apache-2.0

package update

import (
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

// refusals are the phrases by which the controllers find an error, and the values in it that they remove (foreign.LastLoggedError).
const refusals = ` invalid argument " invalid boolean value " invalid value " for flag -- for "--, path: &TypeMeta is missing in ' Invalid value: ` +
	`level=error level=fatal error: Error: "error":`

// secrets returns the old and the new contents of files from Secrets.
func (u *update) secrets() (contents []string) {
	for _, path := range u.SecretPaths {
		path = u.resolve(path)
		contents = append(contents, u.Tree.Text(saved+path), u.Tree.Text(path))
	}
	for _, content := range u.Secrets {
		contents = append(contents, string(content))
	}
	return contents
}

// redact removes them from the messages of a program.
func (u *update) redact(messages string) string {
	return protocol.HideSecrets(messages, u.secrets(), strings.Join(slices.Concat([]string{u.Kubeadm, refusals}, u.Owned), "\n"))
}

// recordSecrets comes before any program can read the new files. Only the built-in classes have their files hidden in logs.
func (u *update) recordSecrets() {
	if u.Has(protocol.MarkerFile) || slices.Contains(u.Owned, protocol.MarkerFile) {
		u.RecordSecrets(u.secrets())
	}
}
