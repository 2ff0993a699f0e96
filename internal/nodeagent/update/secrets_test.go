// SPDX-License-Identifier: Apache-2.0

package update

import (
	"slices"
	"strings"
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

func TestHidingLeavesPatternsIntact(t *testing.T) {
	u := &update{Node: newTestNode(t).open(), Work: protocol.Work{Secrets: [][]byte{[]byte("password: 0123456\nPRIVATE KEY\ninvalid: value\n")}}}
	for message, want := range map[string]string{
		"join with abcdef.0123456789abcdef":                                "join with [redacted]",
		"--password=another":                                               "--[redacted]=[redacted]",
		"-----BEGIN PRIVATE KEY-----\nMIIE\n-----END PRIVATE KEY----- bad": "[redacted] bad",
		`invalid value "another" for flag -key`:                            `invalid value "another" for flag -key`, // the controllers remove it
	} {
		if got := u.redact(message); got != want {
			t.Errorf("got %q; want %q", got, want)
		}
	}
}

func TestRecordOfSecretsOutlastsARollback(t *testing.T) {
	n := newTestNode(t)
	n.write("/etc/old", "old")
	work := protocol.Work{Kubeadm: "bad", Secrets: [][]byte{[]byte("new")}, SecretPaths: []string{"/etc/old"}}
	for _, want := range [][]string{nil, {"b2xk", "bmV3"}, {"b2xk", "bmV3"}} {
		n.carryOut(work)
		n.expect("bad", rolledBack, "the kubelet keeps exiting", nil)
		n.do("cleanup", "bad")
		if got := n.open().Lines(protocol.SecretsRecord); !slices.Equal(got, want) {
			t.Errorf("got %q; want %q", got, want)
		}
		n.write(protocol.MarkerFile, "A heading")
	}
}

func TestFullRecordOfSecretsLosesTheOldest(t *testing.T) {
	n := newTestNode(t).open()
	n.RecordSecrets([]string{"new", strings.Repeat("a", 1<<20), "old"})
	n.RecordSecrets([]string{"new", strings.Repeat("b", 1<<20)})
	if got := n.Lines(protocol.SecretsRecord); len(got) != 3 || got[0] != "b2xk" || got[1] != "bmV3" {
		t.Errorf("got %.8q", got)
	}
}
