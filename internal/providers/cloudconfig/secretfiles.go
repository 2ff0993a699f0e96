// SPDX-License-Identifier: Apache-2.0

package cloudconfig

import (
	"encoding/base64"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

// SecretFilesScript prints the paths and the contents of a node's files from Secrets, for HideSecretFiles. Each content appears once, so the
// limit for the Secrets of a Cluster limits the output too. Tests set SLIPWAY_ROOT.
const SecretFilesScript = `secret_paths() { grep -s '^/' "${SLIPWAY_ROOT:-}` + protocol.MarkerFile + `"; }
secret_paths | sed 's/^/secret-path=/'
secret_paths | while IFS= read -r path; do
  echo "secret=$(head -c 262144 "${SLIPWAY_ROOT:-}$path" 2>/dev/null | base64 | tr -d '\n')"
done | LC_ALL=C sort -u`

// HideSecretFiles removes quotations of the files that SecretFilesScript has printed. It must follow Redact, which needs the words around
// other secrets.
func HideSecretFiles(text, printed string) string {
	var contents []string
	public := redactedText
	for line := range strings.Lines(printed) {
		switch key, value, _ := strings.Cut(strings.TrimSpace(line), "="); key {
		case "secret":
			content, _ := base64.StdEncoding.DecodeString(value) // the part before a damage still counts
			contents = append(contents, string(content))
		case "secret-path":
			public += "\n" + value
		}
	}
	return protocol.HideSecrets(text, contents, public)
}
