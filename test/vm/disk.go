// SPDX-License-Identifier: Apache-2.0

package vm

import (
	"crypto/ed25519"
	"encoding/pem"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"golang.org/x/crypto/ssh"
)

// Options describe what a machine has in addition to Debian.
type Options struct {
	// Packages are installed from Debian.
	Packages []string
	// Locale is the system's, such as de_DE.UTF-8. It needs the package locales.
	Locale string
	// Tap connects the machine to this host by a tap device. Otherwise this host reaches only its SSH server.
	Tap bool
	// Files maps paths in the home directory of root, where commands run, to files or folders of this host.
	Files map[string]string
	// Images are the images of this host's container engine that the machine's engine has too.
	Images []string
}

// makeDisk writes the disk, the kernel and the initrd to the machine's folder.
func (m *Machine) makeDisk(options Options, network string) {
	m.t.Helper()
	files := filepath.Join(m.folder, "files")
	for target, source := range options.Files {
		target = filepath.Join(files, "root", target)
		m.check(os.MkdirAll(filepath.Dir(target), 0o755))
		m.onHost("cp", "--archive", "--no-target-directory", source, target)
	}
	m.key = m.writeKey(m.KeyFile())
	m.write(filepath.Join(files, "root/.ssh/authorized_keys"), ssh.MarshalAuthorizedKey(m.key.PublicKey()))
	m.HostKey = m.writeKey(filepath.Join(files, "etc/ssh/ssh_host_ed25519_key")).PublicKey()
	images := filepath.Join(m.folder, "images.tar")
	if len(options.Images) > 0 {
		m.onHost(append([]string{"docker", "save", "--output", images}, options.Images...)...)
	}

	checkout := m.onHost("go", "list", "-m", "-f", "{{.Dir}}", "github.com/slipway-project/slipway")
	cache := filepath.Join(checkout, ".cache/vm")
	m.check(os.MkdirAll(cache, 0o755))
	m.onHost(asRoot("unshare", "--mount", "--pid", "--fork", "--mount-proc", "--kill-child", filepath.Join(checkout, "test/vm/makedisk"),
		m.folder, cache, m.onHost(filepath.Join(checkout, "hack/debian-mirror")), strings.Join(options.Packages, ","), network, options.Locale)...)
	m.check(os.RemoveAll(files))
	m.check(os.RemoveAll(images))
}

func asRoot(command ...string) []string {
	if os.Geteuid() == 0 {
		return command
	}
	return append([]string{"sudo", "-n"}, command...)
}

// writeKey writes a new private key for SSH.
func (m *Machine) writeKey(path string) ssh.Signer {
	m.t.Helper()
	_, key, err := ed25519.GenerateKey(nil)
	m.check(err)
	block, err := ssh.MarshalPrivateKey(key, "")
	m.check(err)
	m.write(path, pem.EncodeToMemory(block))
	signer, err := ssh.NewSignerFromKey(key)
	m.check(err)
	return signer
}

func (m *Machine) write(path string, content []byte) {
	m.t.Helper()
	m.check(os.MkdirAll(filepath.Dir(path), 0o755))
	m.check(os.WriteFile(path, content, 0o600))
}

// onHost returns the standard output of a command on this host, and fails the test if the command fails.
func (m *Machine) onHost(arguments ...string) string {
	m.t.Helper()
	var stderr strings.Builder
	command := exec.CommandContext(m.t.Context(), arguments[0], arguments[1:]...)
	command.Stderr = &stderr
	output, err := command.Output()
	if err != nil {
		m.t.Fatalf("%s: %v\n%s", strings.Join(arguments, " "), err, &stderr)
	}
	return strings.TrimSpace(string(output))
}

func (m *Machine) check(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}
