// SPDX-License-Identifier: Apache-2.0

package inventory

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-project/slipway/internal/providers/hosts/operations"
	"github.com/slipway-project/slipway/internal/providers/hosts/remote"
	"github.com/slipway-project/slipway/test/testhosts"
)

// hardenedServer starts a second sshd, and leaves the user's files in /root/keys.
const hardenedServer = `mkdir /root/keys; cd /root/keys
for name in authority wrong certified expired; do ssh-keygen -q -t ed25519 -N '' -f $name; done
ssh-keygen -q -t rsa -b 2048 -N '' -f right; ssh-keygen -q -t ed25519 -a 1 -N passphrase -f locked
cat right.pub >>/home/admin/.ssh/authorized_keys
ssh-keygen -q -s authority -I a -n admin -V -1h:+1h certified.pub; ssh-keygen -q -s authority -I a -n admin -V -2h:-1h expired.pub
cp certified elsewhere
systemd-run /usr/sbin/sshd -D -p 2222 -o PidFile=none -o MaxSessions=1 -o MaxAuthTries=3 -o Banner=/etc/issue \
  -o AllowTcpForwarding=no -o TrustedUserCAKeys=$PWD/authority.pub -o KexAlgorithms=diffie-hellman-group16-sha512
for _ in $(seq 600); do grep -q :08AE /proc/net/tcp && break; sleep 0.1; done`

func TestLoginsAgreeWithOpenSSH(t *testing.T) {
	server := &testhosts.Host{Name: "a"}
	testhosts.StartForTest(t, "../../../..", server)
	server.MustRun(t, hardenedServer)
	files := map[string]string{}
	for _, name := range strings.Fields("wrong wrong.pub right locked certified certified-cert.pub expired expired-cert.pub elsewhere") {
		files[name] = server.MustRun(t, "cat /root/keys/"+name)
	}
	for name, test := range map[string]struct{ settings, refusal string }{
		"second key":       {"IdentityFile @/wrong\nIdentityFile @/right", ""},
		"unusable keys":    {"IdentityFile @/locked\nIdentityFile @/wrong.pub\nIdentityFile ${HOME}/.ssh/right", ""},
		"certificate":      {"IdentityFile @/certified", ""},
		"CertificateFile":  {"IdentityFile @/elsewhere\nCertificateFile @/certified-cert.pub", ""},
		"expired":          {"IdentityFile @/expired", "renew the certificate"},
		"too many refused": {"IdentityFile @/wrong\nIdentityFile @/elsewhere\nIdentityFile @/locked\nIdentityFile @/right", "refuses the key"},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t)
			b.needSSH()
			for name, text := range files {
				b.write(name, text)
			}
			const common = "User admin\nPort 2222\nUserKnownHostsFile @/known\nKexAlgorithms +diffie-hellman-group16-sha512\n"
			config := b.write("config", strings.ReplaceAll(common+test.settings+"\n", "@", filepath.Dir(b.keyFile)))
			output, err := exec.CommandContext(t.Context(), "ssh", "-F", config, "-oBatchMode=yes", "-oStrictHostKeyChecking=accept-new", server.Address,
				"true").CombinedOutput()
			if (err == nil) != (test.refusal == "") {
				t.Fatalf("ssh disagrees with the test: %v: %s", err, output)
			}
			added, err := b.Add(t.Context(), AddRequest{Destinations: []string{server.Address}})
			if test.refusal != "" {
				wantError(t, err, test.refusal)
				return
			}
			if b.ok(err); len(b.secrets()) != 1 {
				t.Errorf("%d keys are stored", len(b.secrets()))
			}
			pool := remote.NewPool()
			defer pool.Close()
			var group errgroup.Group
			for range 2 {
				group.Go(func() error {
					facts, err := operations.NewClient(pool, b.Client).Inspect(t.Context(), &added[0])
					if err == nil && facts.CertificateEnd.IsZero() == strings.Contains(test.settings, "certified") {
						return fmt.Errorf("the login ends at %s", facts.CertificateEnd)
					}
					return err
				})
			}
			b.ok(group.Wait())
		})
	}
}
