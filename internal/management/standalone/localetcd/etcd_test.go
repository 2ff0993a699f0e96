// SPDX-License-Identifier: Apache-2.0

package localetcd

import (
	"crypto/tls"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/management/standalone/pki"
	"github.com/slipway-project/slipway/test/homes"
)

func TestShouldDefragment(t *testing.T) {
	for _, c := range []struct {
		size, used int64
		want       bool
	}{{100 << 20, 30 << 20, true}, {100 << 20, 60 << 20, false}, {60 << 20, 1 << 20, false}, {1 << 30, 600 << 20, false}} {
		if got := shouldDefragment(Database{SizeBytes: c.size, InUseBytes: c.used}); got != c.want {
			t.Errorf("%d of %d MiB in use: %v", c.used>>20, c.size>>20, got)
		}
	}
}

func TestEtcdClientUsesRenewedCertificate(t *testing.T) {
	home := homes.New(t)
	if _, err := etcdTLS(home); err == nil {
		t.Error("no error without a certificate")
	}
	specs := pki.CertificateSpecs(nil)
	now := time.Now()
	if _, err := pki.Ensure(home, specs, now, true); err != nil {
		t.Fatal(err)
	}
	config, err := etcdTLS(home)
	if err != nil {
		t.Fatal(err)
	}
	shown := func() time.Time {
		t.Helper()
		pair, err := config.GetClientCertificate(&tls.CertificateRequestInfo{})
		if err != nil {
			t.Fatal(err)
		}
		return pair.Leaf.NotAfter
	}
	first := shown()
	if _, err := pki.Ensure(home, specs, now.Add(pki.CertificateLifetime), false); err != nil {
		t.Fatal(err)
	}
	if second := shown(); !second.After(first.Add(pki.CertificateLifetime / 2)) {
		t.Errorf("the new certificate expires %s, the old one %s", second, first)
	}
}
