// SPDX-License-Identifier: Apache-2.0

// Package conformance builds and runs Kubernetes' own test suite, with images from Go modules and Debian's packages.
package conformance

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/slipway-project/slipway/test/debianimage"
)

var debian = debianimage.Image{Name: "conformance", Options: []string{
	"--include=bash-static,busybox-static,curl,wget,netcat-openbsd,bind9-dnsutils,iproute2,socat,procps,mount,nginx-light",
}}

// Suite is the built suite of one version.
type Suite struct {
	folder string
	// Images are in the container engine, under the names of the originals.
	Images []string
}

// Build takes minutes the first time. The user's cache keeps the programs.
func Build(ctx context.Context, repository, version string) (*Suite, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return nil, err
	}
	s := &Suite{folder: filepath.Join(cache, "slipway-tests/programs/conformance-"+version)}
	if _, err := output(ctx, filepath.Join(repository, "test/conformance/programs"), version, s.folder); err != nil {
		return nil, err
	}
	if err := debian.Ensure(ctx, repository); err != nil {
		return nil, err
	}
	return s, s.buildImages(ctx, filepath.Join(repository, "test/conformance/Dockerfile"))
}

var testImage = regexp.MustCompile(`(?m)^\S+/e2e-test-images/([^:\s]+):\S+$`)

func (s *Suite) buildImages(ctx context.Context, dockerfile string) error {
	stages, err := os.ReadFile(dockerfile)
	if err != nil {
		return err
	}
	list, err := output(ctx, filepath.Join(s.folder, "e2e.test"), "--list-images")
	if err != nil {
		return err
	}
	for _, match := range testImage.FindAllStringSubmatch(list, -1) {
		reference, stage := match[0], match[1]
		if !bytes.Contains(stages, []byte(" AS "+stage+"\n")) {
			continue // no conformance test runs it
		}
		// The label gives two tags of one stage different IDs.
		_, err := output(ctx, "docker", "build", "--network=none", "--file", dockerfile, "--build-arg", "DEBIAN="+debian.String(),
			"--target", stage, "--tag", reference, "--label", "slipway-test-replaces="+reference, filepath.Join(s.folder, "images"))
		if err != nil {
			return err
		}
		s.Images = append(s.Images, reference)
	}
	return nil
}

func output(ctx context.Context, argv ...string) (string, error) {
	text, err := exec.CommandContext(ctx, argv[0], argv[1:]...).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("%s: %w: %s", strings.Join(argv, " "), err, text)
	}
	return string(text), nil
}
