// SPDX-License-Identifier: Apache-2.0

package pki

import (
	"crypto/tls"
	"net"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/test/homes"
)

var allFiles = []string{"ca", "etcd-ca", "kube-apiserver", "slipway-webhook", "etcd", "kube-apiserver-etcd-client",
	"slipway-etcd-client", "admin", "slipway-controllers", "kube-controller-manager", "service-account"}

func TestPKIIsRenewedBeforeExpiration(t *testing.T) {
	home := homes.New(t)
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	specs := CertificateSpecs(APIServerHosts(net.IPv4(127, 0, 0, 1)))
	leaves := allFiles[2:10]
	steps := []struct {
		name  string
		at    time.Duration
		start bool
		want  []string
	}{
		{"first", 0, true, allFiles},
		{"again", time.Hour, true, nil},
		{"a day before renewal", CertificateLifetime - renewBefore - 24*time.Hour, false, nil},
		{"renewal", CertificateLifetime - renewBefore + time.Hour, false, leaves},
		{"after expiration", 3 * CertificateLifetime, true, leaves},
		{"authority expires soon, cluster running", authorityLifetime - renewBefore + time.Hour, false, leaves},
		{"authority expires soon, cluster still running", authorityLifetime - renewBefore + 2*time.Hour, false, nil},
		{"authority expires soon, at a start", authorityLifetime - renewBefore + time.Hour, true, allFiles[:10]},
	}
	for _, step := range steps {
		got, err := Ensure(home, specs, now.Add(step.at), step.start)
		if err != nil {
			t.Fatalf("%s: %v", step.name, err)
		}
		if diff := cmp.Diff(step.want, got); diff != "" {
			t.Errorf("%s: %s", step.name, diff)
		}
	}
}

func TestInvalidCertificateIsReplaced(t *testing.T) {
	now := time.Now()
	specs := CertificateSpecs(APIServerHosts(net.IPv4(127, 0, 0, 1)))
	other := CertificateSpecs(APIServerHosts(net.ParseIP("192.0.2.7")))
	cases := map[string]struct {
		spoil func(t *testing.T, home datadir.Dir)
		specs []certificateSpec
		want  []string
	}{
		"new address": {func(*testing.T, datadir.Dir) {}, other, []string{"kube-apiserver"}},
		"wrong key": {func(t *testing.T, home datadir.Dir) {
			copyFile(t, home.KeyPath(EtcdFile), home.KeyPath(AdminFile))
		}, specs, []string{"admin"}},
		"missing certificate": {func(t *testing.T, home datadir.Dir) {
			homes.Remove(t, home.CertificatePath(ControllersFile))
		}, specs, []string{"slipway-controllers"}},
		"truncated certificate": {func(t *testing.T, home datadir.Dir) {
			if err := os.Truncate(home.CertificatePath(EtcdFile), 10); err != nil {
				t.Fatal(err)
			}
		}, specs, []string{"etcd"}},
		"wrong authority": {func(t *testing.T, home datadir.Dir) {
			copyFile(t, home.CertificatePath(EtcdFile), home.CertificatePath(APIServerFile))
			copyFile(t, home.KeyPath(EtcdFile), home.KeyPath(APIServerFile))
		}, specs, []string{"kube-apiserver"}},
		"authority without certificate after a crash": {func(t *testing.T, home datadir.Dir) {
			homes.Remove(t, home.CertificatePath(EtcdAuthorityFile))
		}, specs, []string{"etcd-ca", "etcd", "kube-apiserver-etcd-client", "slipway-etcd-client"}},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			home := homes.New(t)
			if _, err := Ensure(home, specs, now, true); err != nil {
				t.Fatal(err)
			}
			c.spoil(t, home)
			got, err := Ensure(home, c.specs, now, true)
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Error(diff)
			}
			pair, err := tls.LoadX509KeyPair(home.CertificatePath(APIServerFile), home.KeyPath(APIServerFile))
			if err != nil {
				t.Fatal(err)
			}
			for _, spec := range c.specs {
				for _, host := range spec.hosts {
					if spec.file == APIServerFile && pair.Leaf.VerifyHostname(host) != nil {
						t.Errorf("certificate does not include %s", host)
					}
				}
			}
		})
	}
}

func TestMissingAuthorityKeyIsReported(t *testing.T) {
	home := homes.New(t)
	if _, err := Ensure(home, nil, time.Now(), true); err != nil {
		t.Fatal(err)
	}
	homes.Remove(t, home.KeyPath(AuthorityFile))
	_, err := Ensure(home, nil, time.Now(), true)
	if err == nil || !strings.Contains(err.Error(), home.KeyPath(AuthorityFile)) {
		t.Errorf("missing key: %v", err)
	}
}

func TestKubeconfigKeepsItsNamespace(t *testing.T) {
	home := homes.New(t)
	if _, err := Ensure(home, CertificateSpecs(nil), time.Now(), true); err != nil {
		t.Fatal(err)
	}
	edited := newKubeconfig("https://127.0.0.1:1")
	edited.Contexts[contextName].Namespace = "team"
	if err := writeIfChanged(home.KubeconfigPath(), edited); err != nil {
		t.Fatal(err)
	}
	if err := WriteKubeconfig(home, "https://127.0.0.1:2"); err != nil {
		t.Fatal(err)
	}
	if text, err := os.ReadFile(home.KubeconfigPath()); err != nil || !strings.Contains(string(text), "namespace: team") {
		t.Errorf("the namespace is lost (%v)", err)
	}
}

func TestAPIServerHosts(t *testing.T) {
	if hosts := APIServerHosts(net.ParseIP("192.0.2.7")); !slices.Contains(hosts, "192.0.2.7") || !slices.Contains(hosts, "127.0.0.1") {
		t.Errorf("hosts %v", hosts)
	}
	name, _ := os.Hostname()
	if hosts := APIServerHosts(net.IPv4zero); !slices.Contains(hosts, name) || slices.Contains(hosts, "0.0.0.0") {
		t.Errorf("hosts %v", hosts)
	}
}
