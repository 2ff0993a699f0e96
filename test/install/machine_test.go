// SPDX-License-Identifier: Apache-2.0

package install

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/nodeimage/debian"
)

// installDebian writes an archive of Debian's essential packages and apt, of the oldest supported release. It runs as root,
// with the archive, the mirror and the keyring as arguments.
const installDebian = `set -e
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
debootstrap --variant=minbase --keyring="$3" bookworm "$folder/debian" "$2"
tar --create --numeric-owner --file "$1.unfinished" --directory "$folder/debian" .
mv "$1.unfinished" "$1"`

const archiveKeyring = "../../internal/nodeimage/debian/archive-keyring.gpg"

// machine is a container with an empty Debian, which uses the container engine and the network of this machine.
type machine struct {
	t    *testing.T
	name string
	// login is the name of the user.
	login string
	// environment contains variables for the user's commands.
	environment []string
}

// newMachine starts an empty Debian, whose ordinary user has access to the container engine.
func newMachine(t *testing.T, mounts ...string) *machine {
	t.Helper()
	socket := engineSocket(t)
	m := &machine{t: t, login: "user", name: fmt.Sprintf("slipway-install-%d", os.Getpid())}
	image := importDebian(t)
	arguments := []string{"run", "--detach", "--init", "--name", m.name, "--network", "host", "--volume", socket + ":/var/run/docker.sock"}
	for _, mount := range mounts {
		arguments = append(arguments, "--volume", mount)
	}
	t.Cleanup(func() { _, _ = docker("rm", "--force", "--volumes", m.name) })
	if output, err := docker(append(arguments, image, "sleep", "infinity")...); err != nil {
		t.Fatalf("start an empty Debian: %v\n%s", err, output)
	}
	m.root("groupadd --non-unique --gid $(stat --format %g /var/run/docker.sock) engine")
	m.root("useradd --create-home --groups engine user")
	return m
}

func engineSocket(t *testing.T) string {
	t.Helper()
	socket := "/var/run/docker.sock"
	if host := os.Getenv("DOCKER_HOST"); host != "" {
		var local bool
		if socket, local = strings.CutPrefix(host, "unix://"); !local {
			t.Fatalf("DOCKER_HOST is %s; this test shares the socket of a local engine with a container", host)
		}
	}
	return socket
}

func importDebian(t *testing.T) string {
	t.Helper()
	archive, err := filepath.Abs("../../.cache/debian.tar")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(archive); err != nil {
		if err := os.MkdirAll(filepath.Dir(archive), 0o755); err != nil {
			t.Fatal(err)
		}
		keyring, err := filepath.Abs(archiveKeyring)
		if err != nil {
			t.Fatal(err)
		}
		command := []string{"sh", "-c", installDebian, "sh", archive, debianMirrors(t).Release, keyring}
		if os.Geteuid() != 0 {
			command = append([]string{"sudo", "-n"}, command...)
		}
		began := time.Now()
		if output, err := exec.Command(command[0], command[1:]...).CombinedOutput(); err != nil {
			t.Fatalf("install an empty Debian: %v\n%s", err, output)
		}
		t.Logf("installed an empty Debian in %s", time.Since(began).Round(time.Second))
	}
	image := fmt.Sprintf("slipway-install:%d", os.Getpid())
	if output, err := docker("import", archive, image); err != nil {
		t.Fatalf("import an empty Debian: %v\n%s", err, output)
	}
	t.Cleanup(func() {
		if output, err := docker("rmi", image); err != nil {
			t.Errorf("remove the image %s: %v\n%s", image, err, output)
		}
	})
	return image
}

func debianMirrors(t *testing.T) debian.Mirrors {
	t.Helper()
	mirrors, err := debian.FindMirrors()
	if err != nil {
		t.Fatal(err)
	}
	return mirrors
}

// docker returns the output of a command for the container engine.
func docker(arguments ...string) (string, error) {
	output, err := exec.Command("docker", arguments...).CombinedOutput()
	return strings.TrimSpace(string(output)), err
}

// root runs a shell command as root.
func (m *machine) root(command string) string {
	m.t.Helper()
	return m.run("root", command)
}

// user runs a shell command as the user, in an empty environment except for m.environment.
func (m *machine) user(command string) string {
	m.t.Helper()
	return m.run(m.login, "cd && "+command)
}

// run returns the output of a shell command, and fails the test if the command fails.
func (m *machine) run(user, command string) string {
	m.t.Helper()
	arguments := []string{"exec", "--user", user, "--env", "DEBIAN_FRONTEND=noninteractive"}
	if user != "root" {
		arguments = append(arguments, "--env", "HOME=/home/"+user)
		for _, variable := range m.environment {
			arguments = append(arguments, "--env", variable)
		}
	}
	began := time.Now()
	output, err := docker(append(arguments, m.name, "bash", "-c", command)...)
	m.t.Logf("%s$ %s (%s)\n%s", user, command, time.Since(began).Round(time.Second/10), output)
	if err != nil {
		m.t.Fatalf("%s: %v", command, err)
	}
	return output
}
