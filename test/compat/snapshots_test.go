// SPDX-License-Identifier: Apache-2.0

package compat

import (
	"bytes"
	"encoding/json"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	"github.com/slipway-project/slipway/internal/data/store"
	"github.com/slipway-project/slipway/internal/system/etcdfiles"
)

const snapshotsFolder = "testdata/snapshots"

// TestSnapshotFiles opens the snapshots of etcd that earlier versions stored. Their descriptions must lose no field.
func TestSnapshotFiles(t *testing.T) {
	eachVersion(t, snapshotsFolder, ".key", func(t *testing.T, version string) {
		folder := filepath.Join(snapshotsFolder, version)
		clusters, err := filepath.Glob(filepath.Join(folder, "*", "*"))
		if err != nil || len(clusters) != 1 {
			t.Fatalf("%s has the clusters %v: %v", folder, clusters, err)
		}
		cluster := types.NamespacedName{Namespace: filepath.Base(filepath.Dir(clusters[0])), Name: filepath.Base(clusters[0])}
		list, err := store.Folder(folder).List(t.Context(), cluster)
		if err != nil || len(list) != 1 {
			t.Fatalf("%s has the snapshots %v: %v", folder, list, err)
		}
		var database bytes.Buffer
		must(t, store.Folder(folder).Read(t.Context(), cluster, list[0].Name, &database, readKey(t, folder+".key")...))
		if revision, err := etcdfiles.CheckSnapshot(bytes.NewReader(database.Bytes()), list[0].Size); err != nil || revision != list[0].Revision {
			t.Errorf("%s has revision %d, want %d: %v", folder, revision, list[0].Revision, err)
		}
		read, err := json.Marshal(list[0])
		must(t, err)
		var want, got map[string]any
		readJSON(t, filepath.Join(clusters[0], list[0].Name+".json"), &want)
		must(t, json.Unmarshal(read, &got))
		for field := range want {
			if diff := cmp.Diff(want[field], got[field]); diff != "" {
				t.Errorf("%s: the field %s differs:\n%s", folder, field, diff)
			}
		}
	})
}

// requestSnapshot returns the record after an attempt, which fails for a cluster in memory.
func (m *management) requestSnapshot() meaning {
	m.Helper()
	if _, err := m.try("snapshot", "create", kept, "--namespace", team); err == nil || !strings.Contains(err.Error(), "no snapshot of Cluster") {
		m.Fatalf("no controller has attempted the snapshot: %v", err)
	}
	return snapshotsMeaning(nil, m.get(clusterv1.ClusterKind, team, kept))
}

// continuesSnapshots checks that a recorded policy still applies, and that the controller counts on from the recorded attempts.
func (m *management) continuesSnapshots(recorded []unstructured.Unstructured) {
	m.Helper()
	if !slices.ContainsFunc(recorded, func(object unstructured.Unstructured) bool { return object.GetKind() == etcdv1.EtcdSnapshotPolicyKind }) {
		return
	}
	was := snapshotsMeaning(nil, &recorded[slices.IndexFunc(recorded, func(object unstructured.Unstructured) bool {
		return object.GetKind() == clusterv1.ClusterKind && object.GetName() == kept
	})])
	is := m.requestSnapshot()
	before, _ := strconv.Atoi(was["attempts"])
	if after, _ := strconv.Atoi(is["attempts"]); before == 0 || after <= before || is["since"] != was["since"] {
		m.Errorf("the record of snapshots was %s, and is after one request %s", was, is)
	}
}
