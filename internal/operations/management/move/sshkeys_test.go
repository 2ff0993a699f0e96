// SPDX-License-Identifier: Apache-2.0

package move

import (
	"bytes"
	"crypto/ed25519"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"testing"

	"golang.org/x/crypto/ssh"
	"k8s.io/apimachinery/pkg/api/equality"
)

// A host add after a pivot stores the key again, and the former management cluster keeps the earlier text.
func TestSameSSHKeyInAnotherText(t *testing.T) {
	encode := func(seed byte) string {
		block, err := ssh.MarshalPrivateKey(ed25519.NewKeyFromSeed(bytes.Repeat([]byte{seed}, ed25519.SeedSize)), "")
		if err != nil {
			t.Fatal(err)
		}
		return base64.StdEncoding.EncodeToString(pem.EncodeToMemory(block))
	}
	secret := func(data string) *graph {
		return graphOf(t, fmt.Sprintf("Secret key {type: kubernetes.io/ssh-auth, data: {ssh-privatekey: %s}}", data))
	}
	for name, c := range map[string]struct {
		source, target string
		equal          bool
	}{
		"the same key":          {encode(1), encode(1), true},
		"another key":           {encode(1), encode(2), false},
		"another certificate":   {encode(1) + ", certificate: YQ==", encode(1) + ", certificate: Yg==", false},
		"texts that are no key": {"YQ==", "Yg==", false},
	} {
		m, o := &mover{target: secret(c.target)}, secret(c.source).objects[0]
		before := o.DeepCopy()
		if err := m.checkName(o, false); (err == nil) != c.equal || c.source == c.target {
			t.Errorf("%s: got %v; want equal=%t for two different texts", name, err, c.equal)
		}
		if !equality.Semantic.DeepEqual(before, o) {
			t.Errorf("%s: the comparison has changed the Secret", name)
		}
	}
}
