// SPDX-License-Identifier: Apache-2.0

package update

import (
	"testing"

	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

func TestRedact(t *testing.T) {
	n := newTestNode(t)
	n.write("/etc/old", "former-password")
	u := &update{Node: n.open(), Work: protocol.Work{
		Secrets: [][]byte{[]byte("apiVersion: v1\r\nkey: correct horse \"battery\" staple\r\npin: x7$q\r\n")}, SecretPaths: []string{"/etc/old"},
		Kubeadm: "apiVersion: kubeadm", Owned: []string{"/etc/new"},
	}}
	for message, want := range map[string]string{
		"cannot unmarshal !!str `correct...` into a map":   "cannot unmarshal !!str `[redacted]...` into a map",
		`bad "key: correct horse \"battery\" staple\r\n"`:  `bad "[redacted]\[redacted]\[redacted]\r\n"`,
		"the pin \"x7$q\" is short\nnot former-password":   "the pin \"[redacted]\" is short\nnot [redacted]",
		"/etc/new: unknown apiVersion, and nothing secret": "/etc/new: unknown apiVersion, and nothing secret",
	} {
		if got := u.redact(message); got != want {
			t.Errorf("got %q; want %q", got, want)
		}
	}
}

func TestFailureQuotesNoSecret(t *testing.T) {
	n := newTestNode(t)
	n.carryOut(protocol.Work{Kubeadm: "bad", Secrets: [][]byte{[]byte("--bad\n")}})
	n.expect("bad", rolledBack, "the kubelet keeps exiting\nunknown flag: [redacted]", nil)
}
