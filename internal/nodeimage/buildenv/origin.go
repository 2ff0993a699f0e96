// SPDX-License-Identifier: Apache-2.0

package buildenv

import (
	"fmt"
	"os"

	"github.com/slipway-project/slipway/internal/nodeimage/releases"
)

// FromEnvironment is the environment variable with the default of Options.From.
const FromEnvironment = "SLIPWAY_FROM"

// Values of Options.From.
const (
	// FromRelease uses official releases and never compiles Kubernetes.
	FromRelease = "release"
	// FromSource compiles all programs and downloads no release, except runc for another architecture.
	FromSource = "source"
)

// Origin returns the validated value of From or its default, which can be empty. It also validates
// Checksum.
func (o Options) Origin() (string, error) {
	from, setting := o.From, "--from"
	if from == "" {
		from, setting = os.Getenv(FromEnvironment), FromEnvironment
	}
	if from != "" && from != FromRelease && from != FromSource {
		return "", fmt.Errorf("%s is %q; use %s (official releases) or %s (compile everything), or leave it out to use releases where the network has them", setting, from, FromRelease, FromSource)
	}
	if o.Checksum != "" {
		if _, err := releases.ParseChecksum(o.Checksum); err != nil {
			return "", fmt.Errorf("--checksum must be that of the Kubernetes server archive: %w", err)
		}
	}
	return from, nil
}
