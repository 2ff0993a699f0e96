// SPDX-License-Identifier: Apache-2.0

package testhosts

import (
	"bytes"
	"context"
	"crypto/sha256"
	_ "embed"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeimage/debian"
)

//go:embed makeimage
var recipe string

// image has the hash of the recipe as its tag, so that later runs find it.
var image = fmt.Sprintf("slipway/test-host:%.6x", sha256.Sum256([]byte(recipe)))

// ensureImage builds the image unless the engine has it.
func ensureImage(ctx context.Context, repository string) error {
	if _, err := docker(ctx, nil, "image", "inspect", image); err == nil {
		return nil
	}
	mirrors, err := debian.FindMirrors()
	if err != nil {
		return err
	}
	keyring, err := filepath.Abs(filepath.Join(repository, "internal/nodeimage/debian/archive-keyring.gpg"))
	if err != nil {
		return err
	}
	argv := []string{"sh", "-c", recipe, "makeimage", mirrors.Release, keyring}
	if os.Getuid() != 0 {
		argv = append([]string{"sudo", "-n", "--preserve-env=http_proxy,https_proxy,no_proxy"}, argv...)
	}
	// The archive is complete before the engine gets it, which would tag half of one too.
	archive, err := run(ctx, nil, argv...)
	if err != nil {
		return fmt.Errorf("build the image of test hosts (hack/prerequisites tests installs mmdebstrap): %w", err)
	}
	_, err = docker(ctx, strings.NewReader(archive), "import", "-", image)
	return err
}

func docker(ctx context.Context, stdin io.Reader, arguments ...string) (string, error) {
	return run(ctx, stdin, append([]string{"docker"}, arguments...)...)
}

// run returns the standard output of a command, also if that fails.
func run(ctx context.Context, stdin io.Reader, argv ...string) (string, error) {
	command := exec.CommandContext(ctx, argv[0], argv[1:]...)
	var stdout, stderr bytes.Buffer
	command.Stdin, command.Stdout, command.Stderr = stdin, &stdout, &stderr
	if err := command.Run(); err != nil {
		return stdout.String(), fmt.Errorf("%.100s: %w: %s", strings.Join(argv, " "), err, bytes.TrimSpace(stderr.Bytes()))
	}
	return stdout.String(), nil
}
