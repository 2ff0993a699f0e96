// SPDX-License-Identifier: Apache-2.0

package credentials

import (
	"crypto/rand"
	"crypto/x509/pkix"
	"testing"
	"time"
)

func TestClientCertificatesInRotation(t *testing.T) {
	at := time.Unix(1e9, 0)
	old, _ := NewPair(ClusterCA, ECDSAP256, 0, at, rand.Reader)
	next, _ := NewPair(ClusterCA, ECDSAP256, 0, at, rand.Reader)
	key, _ := newKey(ECDSAP256, rand.Reader)
	both := old.WithSuccessor(next)
	// The results are for servers that trust the old authority, both, and the new one.
	for want, ca := range map[[3]bool]Pair{{true, true, false}: old, {true, true, true}: both, {false, true, true}: both.Advance()} {
		chain, err := SignClient(ca, pkix.Name{CommonName: "a"}, key.Public(), time.Hour, at, rand.Reader)
		got := [3]bool{AcceptsClient(old.Cert, chain, at), AcceptsClient(both.Cert, chain, at), AcceptsClient(next.Cert, chain, at)}
		if err != nil || got != want || AcceptsClient(both.Cert, chain, at.Add(time.Hour+time.Second)) {
			t.Errorf("%s: got %v, %v; want %v for one hour", ca.Stage(), got, err, want)
		}
	}
}
