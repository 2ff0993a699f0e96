// SPDX-License-Identifier: Apache-2.0

package update

import (
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

// redact removes the old and the new content of files from Secrets from the messages of a program.
func (u *update) redact(messages string) string {
	var contents []string
	for _, content := range u.Secrets {
		contents = append(contents, string(content))
	}
	for _, path := range u.SecretPaths {
		path = u.resolve(path)
		contents = append(contents, u.Tree.Text(path), u.Tree.Text(saved+path))
	}
	return protocol.HideSecrets(messages, contents, strings.Join(slices.Concat([]string{u.Kubeadm}, u.Owned), "\n"))
}
