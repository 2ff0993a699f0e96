// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/go-logr/logr/testr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/encryption"
	"github.com/slipway-project/slipway/test/homes"
	"github.com/slipway-project/slipway/test/programs"
)

// Objects that an older slipway stored without encryption are encrypted by a start, also after an
// interruption, and only once.
func TestObjectsOfOlderVersionsAreEncrypted(t *testing.T) {
	const config, first, last = "/registry/bootstrap.cluster.x-k8s.io/kubeadmconfigs/default/joins", "/registry/configmaps/default/map-000", "/registry/configmaps/default/map-119"
	definition := kindLike("bootstrap.cluster.x-k8s.io", "kubeadmconfigs", "KubeadmConfig", "v1beta2")
	manifest := "apiVersion: bootstrap.cluster.x-k8s.io/v1beta2\nkind: KubeadmConfig\nmetadata: {name: joins, namespace: default}\nspec: {token: open-sesame}\n"
	for i := range 120 { // more than one page and one transaction
		manifest += fmt.Sprintf("---\napiVersion: v1\nkind: ConfigMap\nmetadata: {name: map-%03d, namespace: default}\ndata: {word: open-sesame, fill: %s}\n", i, strings.Repeat("x", 30<<10))
	}
	home := t.TempDir()
	dir, err := datadir.Dir(home).Create()
	if err != nil {
		t.Fatal(err)
	}
	older := encryption.NewConfiguration(bytes.Repeat([]byte("k"), 32))
	older.Resources[0].Resources = []string{"secrets"}
	if err := encryption.Write(dir.EncryptionPath(), older); err != nil {
		t.Fatal(err)
	}
	m := startLikeOlderVersion(t, home, definition)
	kubectl(t, m, "create", "-f", homes.WriteTemp(t, manifest))
	for _, key := range []string{config, first, last} {
		if raw, err := m.etcd.Get(t.Context(), key); err != nil || len(raw.Kvs) != 1 || !bytes.Contains(raw.Kvs[0].Value, []byte("open-sesame")) {
			t.Fatalf("%s is already encrypted, so this test proves nothing: %v %v", key, raw, err)
		}
	}
	// The first start with this version was killed after some objects.
	configuration, err := encryption.Read(m.home)
	if err != nil {
		t.Fatal(err)
	}
	key, err := encryption.EncryptingKey(m.home, configuration, "secrets")
	if err != nil || key == nil {
		t.Fatal(key, err)
	}
	if err := m.apiServerChild.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	if found, changed, err := encryption.EncryptValues(t.Context(), m.etcd, "/registry/configmaps/default/map-0", *key); err != nil ||
		found != 100 || changed != 100 {
		t.Fatal(found, changed, err)
	}
	if err := m.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}

	t.Parallel() // only now, because startLikeOlderVersion changes a variable of the package
	m = startCluster(t, Options{Home: home, Objects: []client.Object{definition}, Log: testr.New(t)})
	revisions := map[string]int64{}
	for _, key := range []string{config, first, last} {
		revisions[key] = assertEncrypted(t, m, key)
	}
	for _, object := range []string{"configmap/map-000", "configmap/map-119"} {
		if out := kubectl(t, m, "get", object, "-o", "jsonpath={.data.word}"); out != "open-sesame" {
			t.Errorf("read %q", out)
		}
	}
	if out := kubectl(t, m, "get", "kubeadmconfig", "joins", "-o", "jsonpath={.spec.token}"); out != "open-sesame" {
		t.Errorf("read %q", out)
	}
	if err := m.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	if database, err := os.ReadFile(dir.Path("etcd", "member", "snap", "db")); err != nil || bytes.Contains(database, []byte("open-sesame")) {
		t.Errorf("the database still contains the plain text (%v)", err)
	}
	useEtcd(t, dir, programs.Binaries(t), func(m *ManagementCluster) { // a start encrypts in this step
		for key, revision := range revisions {
			if again := assertEncrypted(t, m, key); again != revision {
				t.Errorf("%s was encrypted again", key)
			}
		}
	})
}

// startLikeOlderVersion encrypts Secrets only.
func startLikeOlderVersion(t *testing.T, home string, definition client.Object) *ManagementCluster {
	t.Helper()
	keep := encryption.Resources
	encryption.Resources = []string{"secrets"}
	defer func() { encryption.Resources = keep }()
	return startCluster(t, Options{Home: home, Objects: []client.Object{definition}})
}

// assertEncrypted returns the revision of the last write.
func assertEncrypted(t *testing.T, m *ManagementCluster, key string) int64 {
	t.Helper()
	raw, err := m.etcd.Get(t.Context(), key)
	if err != nil || len(raw.Kvs) != 1 {
		t.Fatalf("read %s: %v %v", key, raw, err)
	}
	if value := raw.Kvs[0].Value; bytes.Contains(value, []byte("open-sesame")) || !bytes.HasPrefix(value, []byte("k8s:enc:secretbox:v1:key-1:")) {
		t.Errorf("%s is stored as %.60q", key, value)
	}
	return raw.Kvs[0].ModRevision
}

// kube-apiserver also starts with a wrong key, but cannot read any Secret.
func testWrongEncryptionKeyIsReported(t *testing.T, stopped *ManagementCluster) {
	path := stopped.home.EncryptionPath()
	keepFile(t, path)
	if err := encryption.Write(path, encryption.NewConfiguration(make([]byte, 32))); err != nil {
		t.Fatal(err)
	}
	if err := startError(t, stopped); !errors.As(err, new(*datadir.DamageError)) || !strings.Contains(err.Error(), path) {
		t.Errorf("start with a wrong key: %v", err)
	}
}
