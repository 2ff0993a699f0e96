// SPDX-License-Identifier: Apache-2.0

package compat

import (
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/test/programs"
)

const (
	dataFolder = "testdata/data"
	// An archive contains the data directory and its objects, and a backup with its key if the version had backups.
	homeInside, objectsInside = "home", "objects.json"
	backupInside, keyInside   = "backup.age", "backup.key"
	// The Cluster in objects.yaml that has machines.
	team, kept  = "team-a", "kept"
	keptWorkers = 2
	keptTotal   = 3 + keptWorkers
	// Each start of an API server costs more than all checks on it, so the oldest directory also serves the files of moves. With -short, the
	// newest does.
	oldest = "1c27470"
)

// TestData starts the present program on recorded data directories and backups: all objects and clusters
// have to continue unchanged, and no Machine is replaced. It also has to accept the requests that the recorded version accepted.
func TestData(t *testing.T) {
	t.Parallel()
	programs.Binaries(t)
	if *record != "" {
		t.Run("record data", recordData)
		t.Run("record move", recordMove)
	}
	if !slices.Contains(recordedVersions(t, dataFolder, archiveSuffix), oldest) {
		t.Fatalf("%s is not recorded", oldest)
	}
	allowed, replayed := readExceptions(t), &atomic.Int64{}
	t.Cleanup(func() { // after the parallel tests; an exception may be for any version
		if *record == "" && int(replayed.Load()) == len(recordedVersions(t, requestsFolder, archiveSuffix)) {
			allowed.reportUnused(t, ofRequests)
		}
	})
	eachVersion(t, dataFolder, archiveSuffix, func(t *testing.T, version string) {
		t.Parallel()
		testVersion(t, version, func(m *management, recorded []unstructured.Unstructured) {
			if !slices.Contains(namesOnly, version) {
				m.acceptsRequests(version, recorded, allowed)
				replayed.Add(1)
			}
		})
	})
}

// testVersion takes the directory and the backup in turn, because they have the same ports and addresses.
func testVersion(t *testing.T, version string, afterRestore func(*management, []unstructured.Unstructured)) {
	folder := t.TempDir()
	must(t, unpack(filepath.Join(dataFolder, version+archiveSuffix), folder))
	var recorded []unstructured.Unstructured
	readJSON(t, filepath.Join(folder, objectsInside), &recorded)
	copied := readFile(t, filepath.Join(folder, homeInside, "kubeconfig"))
	t.Run("directory", func(t *testing.T) {
		m := newManagement(t, filepath.Join(folder, homeInside))
		m.serveHosts(recorded)
		if _, err := os.Stat(filepath.Join(m.home, "owner.json")); err == nil {
			m.up("--take-over") // the directory knows that it is a copy
		} else {
			m.up()
		}
		m.continues(recorded, copied)
		for _, message := range lostSince(t, filepath.Join(dataFolder, version+".txt"), m.shapeFacts()) {
			t.Errorf("programs can read it from an earlier version and not any more: %s", message)
		}
		m.startsAgain(m.acceptsChanges())
		m.continuesWaves(m.objects())
		if version == oldest || testing.Short() {
			m.importsMoves()
		}
	})
	if _, err := os.Stat(filepath.Join(folder, backupInside)); err == nil {
		t.Run("backup", func(t *testing.T) {
			m := newManagement(t, filepath.Join(folder, "restored"))
			m.serveHosts(recorded)
			m.slipway("restore", backupInside, "--key", keyInside)
			m.up()
			m.continues(recorded, copied)
			m.hasOnlyShippedPolicies()
			afterRestore(m, recorded)
			m.restoresParts()
		})
	}
}

// restoresParts takes a key and then a whole cluster from the recorded backup.
func (m *management) restoresParts() {
	m.Helper()
	restore := []string{"restore", backupInside, "--key", keyInside, "-n", team, "--yes"}
	key := &corev1.Secret{}
	m.must(m.client.Get(m.Context(), client.ObjectKey{Namespace: team, Name: kept + "-ca"}, key))
	saved := key.DeepCopy()
	m.remove(key)
	m.slipway(append(restore, "--object", "secret/"+key.Name)...)
	if m.must(m.client.Get(m.Context(), client.ObjectKeyFromObject(key), key)); !reflect.DeepEqual(key.Data, saved.Data) {
		m.Errorf("Secret %s has returned with other data", key.Name)
	}
	m.remove(m.get("Cluster", team, kept))
	m.slipway(append(restore, "--cluster", kept)...)
	m.slipway("rollout", "resume", "cluster/"+kept, "-n", team)
	m.awaitCluster(team, kept, keptTotal)
}

// continues compares the management cluster with the record.
func (m *management) continues(recorded []unstructured.Unstructured, kubeconfig []byte) {
	m.Helper()
	m.opensWith(kubeconfig)
	m.awaitCluster(team, kept, keptTotal)
	m.keepsHosts(recorded)
	m.continuesSnapshots(recorded)
	m.replacesNoMachine(recorded)
	m.keepsSettings(recorded)
}

// acceptsChanges adds a worker, and returns the objects with it.
func (m *management) acceptsChanges() []unstructured.Unstructured {
	m.Helper()
	m.patch("MachineDeployment", team, kept+"-workers", fmt.Sprintf(`[{"op": "replace", "path": "/spec/replicas", "value": %d}]`, keptWorkers+1))
	m.awaitCluster(team, kept, keptTotal+1)
	return m.objects()
}

// startsAgain checks that the directory opens after its migration, and keeps the changes.
func (m *management) startsAgain(changed []unstructured.Unstructured) {
	m.Helper()
	m.slipway("down")
	m.up()
	m.awaitCluster(team, kept, keptTotal+1)
	m.holds(changed, m.objects())
}

// opensWith connects with a copy of a kubeconfig from before.
func (m *management) opensWith(kubeconfig []byte) {
	m.Helper()
	config, err := clientcmd.RESTConfigFromKubeConfig(kubeconfig)
	if err != nil {
		m.Fatal(err)
	}
	if expired(m.T, config.CertData) {
		m.Log("the certificate in the recorded kubeconfig has expired, as it would have for a user")
		return
	}
	config.Host = m.config.Host // it changes only if the port was taken
	c, err := client.New(config, client.Options{})
	if err == nil {
		err = c.Get(m.Context(), client.ObjectKey{Namespace: team, Name: kept}, objectOf("Cluster"))
	}
	if err != nil {
		m.Errorf("the kubeconfig of before does not work: %v", err)
	}
}

func expired(t *testing.T, certificate []byte) bool {
	t.Helper()
	block, _ := pem.Decode(certificate)
	if block == nil {
		t.Fatal("the kubeconfig has no client certificate")
	}
	parsed, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		t.Fatal(err)
	}
	return time.Now().After(parsed.NotAfter)
}

// holds reports recorded objects that are missing, replaced or different.
func (m *management) holds(recorded, objects []unstructured.Unstructured) {
	m.Helper()
	present := map[types.UID]unstructured.Unstructured{}
	for _, object := range objects {
		present[object.GetUID()] = object
	}
	for _, was := range recorded {
		name := fmt.Sprintf("%s %s/%s", was.GetKind(), was.GetNamespace(), was.GetName())
		is, there := present[was.GetUID()]
		if !there {
			m.Errorf("%s is gone, or was replaced by another one", name)
			continue
		}
		if !is.GetDeletionTimestamp().IsZero() {
			m.Errorf("%s is being deleted", name)
		}
		for _, change := range changes("", content(was), content(is)) {
			m.Errorf("%s: %s", name, change)
		}
	}
	if m.Failed() {
		m.FailNow()
	}
}

// content returns the part of an object that users and controllers declared.
func content(object unstructured.Unstructured) map[string]any {
	kind := object.GroupVersionKind().GroupKind()
	data := kind.Group == "" && slices.Contains([]string{"Secret", "ConfigMap"}, kind.Kind) && object.GetNamespace() == team
	// Slipway renews the administrator's kubeconfig in time; the test uses it.
	renewed := kind.Kind == "Secret" && strings.HasSuffix(object.GetName(), "-kubeconfig")
	if (!isOurs(object) && !data) || renewed {
		return nil
	}
	kept := maps.Clone(object.Object)
	delete(kept, "status")
	delete(kept, "metadata")
	if labels := object.Object["metadata"].(map[string]any)["labels"]; labels != nil { // the first label is a new field too
		kept["metadata"] = map[string]any{"labels": labels}
	}
	return kept
}

// changes returns differences, except new fields such as defaults.
func changes(path string, was, is any) []string {
	switch was := was.(type) {
	case map[string]any:
		now, ok := is.(map[string]any)
		if !ok {
			break
		}
		var found []string
		for _, name := range slices.Sorted(maps.Keys(was)) {
			found = append(found, changes(path+"."+name, was[name], now[name])...)
		}
		return found
	case []any:
		now, ok := is.([]any)
		if path == ".spec.topology.variables" || strings.HasSuffix(path, ".variables.overrides") {
			// A variable that gets its default is like a field that does.
			now = slices.DeleteFunc(slices.Clone(now), func(variable any) bool {
				return !slices.ContainsFunc(was, func(old any) bool { return old.(map[string]any)["name"] == variable.(map[string]any)["name"] })
			})
		}
		if !ok || len(now) != len(was) {
			break
		}
		var found []string
		for i := range was {
			found = append(found, changes(fmt.Sprintf("%s[%d]", path, i), was[i], now[i])...)
		}
		return found
	}
	if reflect.DeepEqual(was, is) {
		return nil
	}
	return []string{fmt.Sprintf("%s was %v, is %v", path, was, is)}
}
