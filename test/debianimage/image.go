// SPDX-License-Identifier: Apache-2.0

// Package debianimage builds images for tests from Debian's packages, without a registry.
package debianimage

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeimage/debian"
)

// Image is a small Debian with further options of mmdebstrap.
type Image struct {
	Name    string
	Options []string
	// Suite is bookworm if it is empty. It is no part of the tag, so each needs another Name.
	Suite string
}

// String returns the image's reference. The tag is the hash of the options, so that later runs find the image.
func (i Image) String() string {
	return fmt.Sprintf("slipway/test-%s:%.6x", i.Name, sha256.Sum256([]byte(strings.Join(i.Options, "\n"))))
}

// Ensure builds the image unless the engine has it. The build needs root, or sudo without a password.
func (i Image) Ensure(ctx context.Context, repository string) error {
	if exec.CommandContext(ctx, "docker", "image", "inspect", i.String()).Run() == nil {
		return nil
	}
	mirrors, err := debian.FindMirrors()
	if err != nil {
		return err
	}
	keyring, err := publishKeyring(repository)
	if err != nil {
		return err
	}
	defer os.RemoveAll(filepath.Dir(keyring))
	suite := cmp.Or(i.Suite, "bookworm")
	argv := slices.Concat([]string{
		"mmdebstrap", "--quiet", "--variant=apt", "--format=tar", "--keyring=" + keyring, "--dpkgopt=force-unsafe-io",
		"--dpkgopt=path-exclude=/usr/share/doc/*", "--dpkgopt=path-exclude=/usr/share/man/*/*", "--dpkgopt=path-exclude=/usr/share/locale/*",
	}, i.Options, []string{suite, "-", "deb " + mirrors.Release + " " + suite + " main"})
	if os.Getuid() != 0 {
		argv = append([]string{"sudo", "-n", "--preserve-env=http_proxy,https_proxy,no_proxy"}, argv...)
	}
	// The archive is complete before the engine gets it, which would tag half of one too.
	var archive, problems bytes.Buffer
	build := exec.CommandContext(ctx, argv[0], argv[1:]...)
	build.Stdout, build.Stderr = &archive, &problems
	if err := build.Run(); err != nil {
		return fmt.Errorf("build %s (hack/prerequisites tests installs mmdebstrap): %w: %s", i, err, &problems)
	}
	load := exec.CommandContext(ctx, "docker", "import", "-", i.String())
	load.Stdin = &archive
	if output, err := load.CombinedOutput(); err != nil {
		return fmt.Errorf("import %s: %w: %s", i, err, output)
	}
	return nil
}

// publishKeyring copies Debian's keys into a new folder that all users can read. apt verifies signatures as the user _apt, who cannot
// enter a home with the mode 0750. $TMPDIR may be private too.
func publishKeyring(repository string) (string, error) {
	keys, err := os.ReadFile(filepath.Join(repository, "internal/nodeimage/debian/archive-keyring.gpg"))
	if err != nil {
		return "", err
	}
	folder, err := os.MkdirTemp("/tmp", "slipway-keyring-")
	if err != nil {
		return "", err
	}
	path := filepath.Join(folder, "archive-keyring.gpg")
	if err := errors.Join(os.WriteFile(path, keys, 0o644), os.Chmod(path, 0o644), os.Chmod(folder, 0o755)); err != nil {
		return "", errors.Join(err, os.RemoveAll(folder))
	}
	return path, nil
}
