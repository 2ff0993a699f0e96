// SPDX-License-Identifier: Apache-2.0

package personal

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/pem"
	"fmt"
	"strings"
	"testing"
	"time"

	certificatesv1 "k8s.io/api/certificates/v1"
	"k8s.io/apimachinery/pkg/types"
)

var (
	testKey = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	demo    = types.NamespacedName{Namespace: "team", Name: "demo"}
)

func TestParse(t *testing.T) {
	weak, _ := ecdsa.GenerateKey(elliptic.P224(), rand.Reader)
	for _, c := range []struct {
		named, sender string
		key           crypto.Signer
		request       Request
		problem       string
	}{
		{"zoë@example.com", "zoë@example.com", testKey, Request{demo, Viewer, time.Hour}, ""},
		{"bob", "bob", testKey, Request{demo, "", 500_000 * time.Hour}, ""},
		{"bob", "backup-tool", testKey, Request{Cluster: demo}, "name of the sender"},
		{"system:anonymous", "system:anonymous", testKey, Request{Cluster: demo}, "anonymous"},
		{"bob", "bob", weak, Request{Cluster: demo}, "the key must"},
		{"bob", "bob", testKey, Request{Cluster: demo, Role: "master"}, "one URI"},
		{"bob", "bob", testKey, Request{Cluster: types.NamespacedName{Name: "demo"}}, "one URI"},
	} {
		spec, err := c.request.Spec(c.named, c.key, rand.Reader)
		if err != nil {
			t.Fatal(err)
		}
		spec.Username, c.request.Lifetime = c.sender, min(c.request.Lifetime, 24*time.Hour)
		got, key, err := Parse(spec)
		if !strings.Contains(fmt.Sprint(err), c.problem) || c.problem == "" && (got != c.request || !testKey.Public().(ed25519.PublicKey).Equal(key)) {
			t.Errorf("%s sends %v: got %v, %v; want %q", c.sender, c.request, got, err, c.problem)
		}
	}
}

func TestNamesDoNotCollide(t *testing.T) {
	seen := map[string]bool{}
	for _, user := range []string{"a", "teammate:a", "slipway:teammate:a", "system:serviceaccount:slipway-users:a", "system:node:a", "kubernetes-admin"} {
		name := UserName(user)
		if seen[name] || !strings.HasPrefix(name, "slipway:") {
			t.Errorf("%s becomes %s", user, name)
		}
		seen[name] = true
	}
}

func FuzzParse(f *testing.F) {
	spec, _ := Request{Cluster: demo}.Spec("bob", testKey, rand.Reader)
	block, _ := pem.Decode(spec.Request)
	f.Add(block.Bytes, int32(-1))
	f.Fuzz(func(t *testing.T, der []byte, seconds int32) {
		text := pem.EncodeToMemory(&pem.Block{Type: block.Type, Bytes: der})
		got, _, err := Parse(certificatesv1.CertificateSigningRequestSpec{Request: text, Username: "bob", ExpirationSeconds: &seconds})
		if err == nil && (got.Lifetime < MinLifetime || got.Lifetime > MaxLifetime || got.Cluster.Namespace == "" || got.Cluster.Name == "") {
			t.Errorf("accepted %+v", got)
		}
	})
}
