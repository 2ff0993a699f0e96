// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"crypto/tls"
	"net"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

var allFiles = []string{"ca", "etcd-ca", "kube-apiserver", "slipway-webhook", "etcd", "kube-apiserver-etcd-client",
	"slipway-etcd-client", "admin", "slipway-controllers", "kube-controller-manager", "service-account"}

func TestPKIIsRenewedBeforeExpiration(t *testing.T) {
	home := newHome(t)
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	specs := certificateSpecs(apiServerHosts(net.IPv4(127, 0, 0, 1)))
	leaves := allFiles[2:10]
	steps := []struct {
		name  string
		at    time.Duration
		start bool
		want  []string
	}{
		{"first", 0, true, allFiles},
		{"again", time.Hour, true, nil},
		{"a day before renewal", certificateLifetime - renewBefore - 24*time.Hour, false, nil},
		{"renewal", certificateLifetime - renewBefore + time.Hour, false, leaves},
		{"after expiration", 3 * certificateLifetime, true, leaves},
		{"authority expires soon, cluster running", authorityLifetime - renewBefore + time.Hour, false, leaves},
		{"authority expires soon, cluster still running", authorityLifetime - renewBefore + 2*time.Hour, false, nil},
		{"authority expires soon, at a start", authorityLifetime - renewBefore + time.Hour, true, allFiles[:10]},
	}
	for _, step := range steps {
		got, err := ensurePKI(home, specs, now.Add(step.at), step.start)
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
	specs := certificateSpecs(apiServerHosts(net.IPv4(127, 0, 0, 1)))
	other := certificateSpecs(apiServerHosts(net.ParseIP("192.0.2.7")))
	cases := map[string]struct {
		spoil func(t *testing.T, home dataDir)
		specs []certificateSpec
		want  []string
	}{
		"new address": {func(*testing.T, dataDir) {}, other, []string{"kube-apiserver"}},
		"wrong key": {func(t *testing.T, home dataDir) {
			copyFile(t, home.keyPath(etcdFile), home.keyPath(adminFile))
		}, specs, []string{"admin"}},
		"missing certificate": {func(t *testing.T, home dataDir) {
			remove(t, home.certificatePath(controllersFile))
		}, specs, []string{"slipway-controllers"}},
		"truncated certificate": {func(t *testing.T, home dataDir) {
			if err := os.Truncate(home.certificatePath(etcdFile), 10); err != nil {
				t.Fatal(err)
			}
		}, specs, []string{"etcd"}},
		"wrong authority": {func(t *testing.T, home dataDir) {
			copyFile(t, home.certificatePath(etcdFile), home.certificatePath(apiServerFile))
			copyFile(t, home.keyPath(etcdFile), home.keyPath(apiServerFile))
		}, specs, []string{"kube-apiserver"}},
		"authority without certificate after a crash": {func(t *testing.T, home dataDir) {
			remove(t, home.certificatePath(etcdAuthorityFile))
		}, specs, []string{"etcd-ca", "etcd", "kube-apiserver-etcd-client", "slipway-etcd-client"}},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			home := newHome(t)
			if _, err := ensurePKI(home, specs, now, true); err != nil {
				t.Fatal(err)
			}
			c.spoil(t, home)
			got, err := ensurePKI(home, c.specs, now, true)
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Error(diff)
			}
			pair, err := tls.LoadX509KeyPair(home.certificatePath(apiServerFile), home.keyPath(apiServerFile))
			if err != nil {
				t.Fatal(err)
			}
			for _, spec := range c.specs {
				for _, host := range spec.hosts {
					if spec.file == apiServerFile && pair.Leaf.VerifyHostname(host) != nil {
						t.Errorf("certificate does not include %s", host)
					}
				}
			}
		})
	}
}

func TestMissingAuthorityKeyIsReported(t *testing.T) {
	home := newHome(t)
	if _, err := ensurePKI(home, nil, time.Now(), true); err != nil {
		t.Fatal(err)
	}
	remove(t, home.keyPath(authorityFile))
	_, err := ensurePKI(home, nil, time.Now(), true)
	if err == nil || !strings.Contains(err.Error(), home.keyPath(authorityFile)) {
		t.Errorf("missing key: %v", err)
	}
}

func TestFilesAreOnlyReadableByOwner(t *testing.T) {
	home := newHome(t)
	if _, err := ensurePKI(home, certificateSpecs(nil), time.Now(), true); err != nil {
		t.Fatal(err)
	}
	if made, err := ensureEncryption(home); err != nil || !made {
		t.Fatal(made, err)
	}
	if made, err := ensureEncryption(home); err != nil || made {
		t.Fatal(made, err)
	}
	if err := writeKubeconfig(home, "https://127.0.0.1:1"); err != nil {
		t.Fatal(err)
	}
	files := []string{home.kubeconfigPath(), home.encryptionPath(), string(home), home.pkiPath()}
	for _, name := range allFiles {
		files = append(files, home.keyPath(name))
	}
	for _, file := range files {
		info, err := os.Stat(file)
		if err != nil {
			t.Fatal(err)
		}
		if info.Mode().Perm()&0o077 != 0 {
			t.Errorf("%s has mode %v", file, info.Mode())
		}
	}
}

func TestKubeconfigKeepsItsNamespace(t *testing.T) {
	home := newHome(t)
	if _, err := ensurePKI(home, certificateSpecs(nil), time.Now(), true); err != nil {
		t.Fatal(err)
	}
	edited := newKubeconfig("https://127.0.0.1:1")
	edited.Contexts[contextName].Namespace = "team"
	if err := writeIfChanged(home.kubeconfigPath(), edited); err != nil {
		t.Fatal(err)
	}
	if err := writeKubeconfig(home, "https://127.0.0.1:2"); err != nil {
		t.Fatal(err)
	}
	if text, err := os.ReadFile(home.kubeconfigPath()); err != nil || !strings.Contains(string(text), "namespace: team") {
		t.Errorf("the namespace is lost (%v)", err)
	}
}

func TestAPIServerHosts(t *testing.T) {
	if hosts := apiServerHosts(net.ParseIP("192.0.2.7")); !slices.Contains(hosts, "192.0.2.7") || !slices.Contains(hosts, "127.0.0.1") {
		t.Errorf("hosts %v", hosts)
	}
	name, _ := os.Hostname()
	if hosts := apiServerHosts(net.IPv4zero); !slices.Contains(hosts, name) || slices.Contains(hosts, "0.0.0.0") {
		t.Errorf("hosts %v", hosts)
	}
}
