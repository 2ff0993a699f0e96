// SPDX-License-Identifier: Apache-2.0

package compat

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/crypto/ssh"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/test/ports"
	"github.com/slipway-project/slipway/test/sshtest"
)

const (
	// hostsTeam is the namespace of hosts.yaml.
	hostsTeam = "team-c"
	// hostsInside has the files of each host in an archive.
	hostsInside = "hosts"
	// hostsAddress is outside the addresses of clusters in memory, and unusual for other programs.
	hostsAddress = "127.63.0.1"
)

// The scripts on a host find only these programs. The idle ones do nothing, so that no script can install anything on this machine.
var (
	realPrograms = strings.Fields("base64 cat chmod cut date grep head ln mkdir nproc rm sed sh sha256sum stat uname")
	idlePrograms = strings.Fields("cp flock losetup mount sync systemctl systemd-run")
)

// trialOnly is a dd that writes only the file with which a check tries a folder.
const trialOnly = `#!/bin/sh
case $1 in of=*/.slipway-trial) cat >"${1#of=}" ;; esac
`

// loginShell keeps a command from setting its own PATH, and refuses one that it does not understand.
const loginShell = `#!/bin/sh
case $2 in *"export PATH=/"*) ;; *) echo "the test cannot limit the programs of this command" >&2; exit 1 ;; esac
exec /bin/sh -c "${2%%export PATH=/*}export IGNORED=/${2#*export PATH=/}"
`

// addHosts applies hosts.yaml with two Hosts, and waits until the control plane has claimed one.
func (m *management) addHosts() {
	m.Helper()
	values := []string{"USER-KEY", strconv.Quote(m.sshKey("user").Private)}
	for i, name := range []string{"one", "two"} {
		for path, content := range map[string]string{
			"proc/sys/kernel/hostname": name, "proc/sys/kernel/osrelease": "6.1.0", "proc/meminfo": "MemTotal: 8388608 kB", "etc/machine-id": name,
			"proc/net/fib_trie": fmt.Sprintf("  |-- 192.0.2.%d\n    /32 host LOCAL", i+1), "proc/net/route": "Iface", "run/systemd/system/.keep": "",
			"var/lib/.keep": "", "opt/.keep": "",
		} {
			m.write(filepath.Join(m.rootOf(name), path), content+"\n")
		}
		port := strconv.Itoa(ports.Free(m.T))
		m.serveHost(name, net.JoinHostPort(hostsAddress, port))
		values = append(values, "PORT-OF-"+name, port, "KEY-OF-"+name, m.sshKey(name).Public)
	}
	m.apply("hosts.yaml", append(values, "ADDRESS", hostsAddress)...)
	m.await(func() error {
		var machines []unstructured.Unstructured
		for _, machine := range m.list("Machine") {
			if machine.GetNamespace() == hostsTeam {
				machines = append(machines, machine)
			}
		}
		if len(machines) == 0 || typed[clusterv1.Machine](&machines[0]).Spec.Bootstrap.DataSecretName == nil {
			return errors.New("the Machine on a Host has no bootstrap data")
		}
		for _, name := range []string{"one", "two"} {
			if _, err := os.Stat(filepath.Join(m.rootOf(name), "var/lib/slipway/host/done")); err == nil {
				return nil
			}
		}
		return errors.New("no host has a claim")
	})
	m.keepsHosts(m.objects())
}

func (m *management) rootOf(host string) string {
	return filepath.Join(filepath.Dir(m.home), hostsInside, host)
}

func (m *management) write(path, content string) {
	m.Helper()
	m.must(errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(content), 0o755)))
}

// sshKey returns the same key in each run, because recorded objects name it.
func (m *management) sshKey(name string) *sshtest.Key {
	seed := sha256.Sum256([]byte(name))
	return sshtest.KeyOf(m.T, ed25519.NewKeyFromSeed(seed[:]))
}

func hostsIn(objects []unstructured.Unstructured) (hosts []*hostsv1.Host) {
	for _, object := range objects {
		if object.GetKind() == "Host" {
			hosts = append(hosts, typed[hostsv1.Host](&object))
		}
	}
	return hosts
}

// serveHosts answers at the addresses of recorded Hosts.
func (m *management) serveHosts(recorded []unstructured.Unstructured) {
	m.Helper()
	for _, host := range hostsIn(recorded) {
		m.serveHost(host.Name, net.JoinHostPort(host.Spec.Address, strconv.Itoa(int(host.Spec.Port))))
	}
}

// serveHost forwards an address to an SSH server, which chooses its own port and runs scripts on the files of a host.
func (m *management) serveHost(name, address string) {
	m.Helper()
	// The kernel is not a part of the recorded state.
	m.write(filepath.Join(m.rootOf(name), "sys/fs/cgroup/cgroup.controllers"), "cpuset cpu memory pids\n")
	path := m.TempDir()
	for _, program := range realPrograms {
		found, err := exec.LookPath(program)
		m.must(errors.Join(err, os.Symlink(found, filepath.Join(path, program))))
	}
	for _, program := range idlePrograms {
		m.write(filepath.Join(path, program), "#!/bin/sh\n")
	}
	m.write(filepath.Join(path, "dd"), trialOnly)
	m.write(filepath.Join(path, "login"), loginShell)
	server := sshtest.Start(m.T, sshtest.Options{
		Shell:    filepath.Join(path, "login"),
		HostKeys: []ssh.Signer{m.sshKey(name).Signer}, UserKey: m.sshKey("user"), Env: []string{"PATH=" + path, "SLIPWAY_ROOT=" + m.rootOf(name)},
	})
	listener, err := net.Listen("tcp", address)
	m.must(err)
	m.Cleanup(func() { _ = listener.Close() })
	go func() {
		for from, err := listener.Accept(); err == nil; from, err = listener.Accept() {
			go forward(from, net.JoinHostPort(server.Address, strconv.Itoa(int(server.Port))))
		}
	}()
}

func forward(from net.Conn, address string) {
	defer from.Close()
	to, err := net.Dial("tcp", address)
	if err != nil {
		return
	}
	go func() {
		_, _ = io.Copy(to, from)
		_ = to.Close()
	}()
	_, _ = io.Copy(from, to)
}

// keepsHosts asks for a check of each Host, because stored statuses prove nothing. The controllers have to log in with the recorded
// keys, and recognize the recorded claim file.
func (m *management) keepsHosts(recorded []unstructured.Unstructured) {
	m.Helper()
	check := rand.Text()
	for _, was := range hostsIn(recorded) {
		object, want := &unstructured.Unstructured{}, hostsv1.HostAvailable
		object.SetGroupVersionKind(was.GroupVersionKind())
		object.SetNamespace(was.Namespace)
		object.SetName(was.Name)
		if was.Spec.Claim != nil {
			want = hostsv1.HostClaimed
		}
		patch := fmt.Appendf(nil, `{"metadata": {"annotations": {%q: %q}}}`, hostsv1.CheckAnnotation, check)
		m.must(m.client.Patch(m.Context(), object, client.RawPatch(types.MergePatchType, patch)))
		m.await(func() error {
			m.must(m.client.Get(m.Context(), client.ObjectKeyFromObject(object), object))
			if typed[hostsv1.Host](object).Status.Checked != check {
				return fmt.Errorf("Host %s is not checked", was.Name)
			}
			return nil
		})
		if status := typed[hostsv1.Host](object).Status; status.State != want || isTrue(*object, hostsv1.ReachableCondition, clusterv1.ReadyCondition) != nil {
			m.Errorf("Host %s is not %s and ready: %+v", was.Name, want, status)
		}
	}
}
