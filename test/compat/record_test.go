// SPDX-License-Identifier: Apache-2.0

package compat

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// recordData records the data directory and the backup that the program writes, and the files of its hosts.
func recordData(t *testing.T) {
	m := newEmptyManagement(t)
	folder := filepath.Dir(m.home)
	m.up()
	for _, file := range []string{"objects.yaml", "classes.yaml", "v1beta1.yaml", "waves.yaml"} {
		m.apply(file)
	}
	m.addHosts()
	m.addSettings(team)
	m.stopHalfWay()
	m.awaitAll()
	m.addPolicy(team)
	m.requestSnapshot()
	// Encrypted history does not compress, and only a restore drops it from etcd's log.
	m.smallBackup()
	m.slipway("down")
	m.must(os.RemoveAll(m.home))
	m.slipway("restore", backupInside, "--key", keyInside)
	m.must(os.Remove(filepath.Join(folder, backupInside)))
	m.up()
	m.awaitAll()
	m.smallBackup()

	path := filepath.Join(dataFolder, *record)
	m.must(os.WriteFile(path+".txt", []byte(formatFacts(m.shapeFacts())), 0o644))
	objects, err := json.Marshal(comparedParts(m.objects()))
	m.must(err)
	m.slipway("down")
	m.must(errors.Join(os.RemoveAll(filepath.Join(m.home, "logs")), os.WriteFile(filepath.Join(folder, objectsInside), objects, 0o600)))
	m.must(pack(folder, path+archiveSuffix))
}

// addPolicy creates the key for backups, and applies policy.yaml with it.
func (m *management) addPolicy(namespace string) {
	m.Helper()
	m.apply("policy.yaml", team, namespace, "RECIPIENT", strings.TrimSpace(string(m.slipway("backup", "key", keyInside))))
}

// awaitAll waits for all machines of the files.
func (m *management) awaitAll() {
	m.Helper()
	m.awaitCluster(team, kept, keptTotal)
	m.awaitCluster(team, configured, configuredTotal)
	for name, machines := range map[string]int{"defaults": 3, "tuned": 4, "old-class": 2, "old": 4, waiting: 2} {
		m.awaitCluster(classTeam, name, machines)
	}
	m.await(func() error { return m.allComplete(m.list("Machine")) })
}

// smallBackup compacts and defragments etcd, as a management cluster does in time, and writes a backup.
func (m *management) smallBackup() {
	m.Helper()
	pki := filepath.Join(m.home, "pki")
	certificate, err := tls.LoadX509KeyPair(filepath.Join(pki, "slipway-etcd-client.crt"), filepath.Join(pki, "slipway-etcd-client.key"))
	m.must(err)
	authority, err := os.ReadFile(filepath.Join(pki, "etcd-ca.crt"))
	m.must(err)
	config := &tls.Config{Certificates: []tls.Certificate{certificate}, RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM(authority)
	endpoint := fmt.Sprintf("https://127.0.0.1:%d", m.settings().EtcdPort)
	etcd, err := clientv3.New(clientv3.Config{Endpoints: []string{endpoint}, TLS: config})
	m.must(err)
	defer etcd.Close()
	status, err := etcd.Status(m.Context(), endpoint)
	m.must(err)
	_, err = etcd.Compact(m.Context(), status.Header.Revision, clientv3.WithCompactPhysical())
	m.must(err)
	_, err = etcd.Defragment(m.Context(), endpoint)
	m.must(err)
	m.slipway("backup", backupInside)
}

// comparedParts removes the fields that the method holds ignores.
func comparedParts(objects []unstructured.Unstructured) []unstructured.Unstructured {
	for i, object := range objects {
		delete(object.Object, "status")
		object.SetManagedFields(nil)
		if content(object) == nil {
			objects[i].Object = map[string]any{"apiVersion": object.GetAPIVersion(), "kind": object.GetKind(), "metadata": object.Object["metadata"]}
		}
	}
	return objects
}
