// SPDX-License-Identifier: Apache-2.0

package creation

import (
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/model/bootstrap/rules"
	"github.com/slipway-project/slipway/internal/operations"
)

// localNames are in the certificate of each API server, for clients behind a forwarded port.
var localNames = []string{"localhost", "127.0.0.1"}

// maxCertNames is the limit of the field certSANs.
const maxCertNames = 100

// certNames returns each name once, except the ones that the certificate has anyway.
func (r Request) certNames(present []string) (names []string, err error) {
	if len(r.CertNames) == 0 {
		return nil, nil
	}
	if r.Provider == ProviderMemory {
		return nil, operations.UsageErrorf("--cert-name is for clusters of containers or hosts")
	}
	for given := range strings.SplitSeq(strings.Join(r.CertNames, ","), ",") {
		name := strings.ToLower(strings.TrimSpace(given))
		if !rules.IsSAN(name) {
			return nil, operations.UsageErrorf("--cert-name: %q is neither a DNS name nor an IP address; leave out https:// and a port", given)
		}
		if !slices.Contains(names, name) && !slices.Contains(present, name) {
			names = append(names, name)
		}
	}
	if limit := maxCertNames - len(present); len(names) > limit {
		return nil, operations.UsageErrorf("--cert-name: %d names are too many; use at most %d, or a name such as *.example.com", len(names), limit)
	}
	return names, nil
}
