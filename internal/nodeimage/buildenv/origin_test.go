// SPDX-License-Identifier: Apache-2.0

package buildenv

import (
	"strings"
	"testing"

	"github.com/slipway-project/slipway/test/buildtest"
)

func TestFrom(t *testing.T) {
	sum := "sha512:" + strings.Repeat("0f", 64)
	for _, c := range []struct {
		name, from, environment, checksum, want string
		problem                                 []string
	}{
		{name: "a probe decides"},
		{name: "option", from: "source", environment: "release", want: FromSource},
		{name: "environment", environment: "release", checksum: sum, want: FromRelease},
		{name: "unknown option", from: "Release", problem: []string{`--from is "Release"`, "release", "source"}},
		{name: "unknown environment", environment: "web", problem: []string{`SLIPWAY_FROM is "web"`}},
		{name: "checksum without algorithm", checksum: strings.Repeat("0f", 64)},
		{name: "short checksum", checksum: sum[:100], problem: []string{"--checksum", "128"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Setenv(FromEnvironment, c.environment)
			got, err := Options{From: c.from, Checksum: c.checksum}.Origin()
			if c.problem != nil {
				buildtest.ExpectError(t, err, c.problem...)
			} else if err != nil || got != c.want {
				t.Errorf("got %q, %v; want %q", got, err, c.want)
			}
		})
	}
}
