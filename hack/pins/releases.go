// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/slipway-project/slipway/internal/nodeimage/debian"
	"github.com/slipway-project/slipway/internal/nodeimage/releases"
)

// releasePins returns the newest official release of each program that has a pinned checksum, by the module
// of the same versions.
func releasePins() []pin {
	var pins []pin
	for program, module := range map[releases.Program]string{
		releases.KubernetesServer:  "k8s.io/kubernetes",
		releases.EtcdServer:        "go.etcd.io/etcd/server/v3",
		releases.ContainerdRuntime: "github.com/containerd/containerd/v2",
		releases.RuncRuntime:       "github.com/opencontainers/runc",
		releases.CNI:               "github.com/containernetworking/plugins",
	} {
		if versions := releases.PinnedVersions(program, "amd64"); len(versions) > 0 {
			pins = append(pins, pin{name: module, version: versions[0], places: []string{"internal/nodeimage/releases/pins.txt"}})
		}
	}
	return pins
}

// checkDebian compares the Debian release of the images with the present stable release.
func checkDebian(ctx context.Context, now time.Time) ([]outdatedPin, error) {
	text, err := debian.Describe(ctx, "stable")
	if err != nil {
		return nil, fmt.Errorf("the newest release of Debian: %w", err)
	}
	return compareDebian(debian.Suite, text, "internal/nodeimage/debian/mirrors.go", now)
}

// debianReleases are the days on which stable releases appeared. Their descriptions have only the day of the
// last update.
var debianReleases = map[string]string{"bookworm": "2023-06-10", "trixie": "2025-08-09"}

// compareDebian returns the suite as outdated if the description is that of another release.
func compareDebian(suite string, description []byte, place string, now time.Time) ([]outdatedPin, error) {
	fields := map[string]string{}
	for lines := bufio.NewScanner(bytes.NewReader(description)); lines.Scan(); {
		if name, value, found := strings.Cut(lines.Text(), ": "); found {
			fields[name] = value
		}
	}
	stable := fields["Codename"]
	if stable == "" {
		return nil, errors.New("the newest release of Debian: its description has no codename")
	}
	if stable == suite {
		return nil, nil
	}
	found := outdatedPin{pin: pin{name: "Debian", version: suite, places: []string{place}}, newest: stable}
	if released, err := time.Parse(time.DateOnly, debianReleases[stable]); err == nil {
		found.days = daysBetween(released, now)
	}
	return []outdatedPin{found}, nil
}
