// SPDX-License-Identifier: Apache-2.0

package install

import (
	"bytes"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/ProtonMail/go-crypto/openpgp"

	"github.com/slipway-project/slipway/internal/nodeimage/debian"
)

// TestEmptyRoot builds an image as an ordinary user in a container that has only the program and Debian's keyring of
// 2021, as Ubuntu 22.04 has it. The load balancer's image needs all Debian packages of nodes too.
func TestEmptyRoot(t *testing.T) {
	if os.Getenv(packageVariable) == "" {
		t.Skipf("creates containers: set %s", packageVariable)
	}
	root := t.TempDir()
	writeOldKeyring(t, filepath.Join(root, "usr/share/keyrings/debian-archive-keyring.gpg"))
	image := fmt.Sprintf("slipway-empty-root:%d", os.Getpid())
	const create = `CGO_ENABLED=0 go build -o "$1" ../../cmd/slipway && chmod -R a+rX "$1" && tar --create --directory "$1" . | docker import - "$2"`
	if output, err := exec.Command("sh", "-c", create, "sh", root, image).CombinedOutput(); err != nil {
		t.Fatalf("create an empty root: %v\n%s", err, output)
	}
	t.Cleanup(func() { _, _ = docker("rmi", image) })
	putImagesAside(t)

	socket := engineSocket(t)
	var owner syscall.Stat_t
	if err := syscall.Stat(socket, &owner); err != nil {
		t.Fatal(err)
	}
	mirrors := debianMirrors(t)
	arguments := []string{
		"run", "--rm", "--network", "host", "--user", fmt.Sprintf("1000:%d", owner.Gid), "--volume", socket + ":/var/run/docker.sock",
		"--tmpfs", "/cache:mode=1777", "--env", "SLIPWAY_CACHE=/cache", "--env", "HOME=/cache", "--env", "http_proxy", "--env", "https_proxy", "--env", "no_proxy",
	}
	for name, mirror := range map[string]string{debian.MirrorEnvironment: mirrors.Release, debian.SecurityMirrorEnvironment: mirrors.Security} {
		arguments = append(arguments, "--env", name+"="+mirror)
		if folder, err := url.Parse(mirror); err == nil && folder.Scheme == "file" {
			arguments = append(arguments, "--volume", folder.Path+":"+folder.Path+":ro")
		}
	}
	output, err := docker(append(arguments, image, "/slipway", "image", "build", "--load-balancer")...)
	t.Log(output)
	if err != nil || mirrors.Security != "" && strings.Contains(output, "without "+debian.SecuritySuite) {
		t.Fatalf("no image with security fixes: %v", err)
	}
	if output, err := docker("run", "--rm", "--network", "none", "--entrypoint", "haproxy", "slipway/haproxy", "-v"); err != nil || !strings.Contains(output, "HAProxy version") {
		t.Errorf("the image does not run: %v\n%s", err, output)
	}
}

func writeOldKeyring(t *testing.T, path string) {
	t.Helper()
	current, err := os.ReadFile(archiveKeyring)
	if err != nil {
		t.Fatal(err)
	}
	keys, err := openpgp.ReadKeyRing(bytes.NewReader(current))
	var old bytes.Buffer
	for _, key := range keys {
		if err == nil && key.PrimaryKey.CreationTime.Year() <= 2021 {
			err = key.Serialize(&old)
		}
	}
	if err == nil {
		err = os.MkdirAll(filepath.Dir(path), 0o755)
	}
	if err == nil {
		err = os.WriteFile(path, old.Bytes(), 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
}
