// SPDX-License-Identifier: Apache-2.0

package compat

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/types"

	"github.com/slipway-project/slipway/internal/etcddata/store"
	"github.com/slipway-project/slipway/internal/management/backup"
	"github.com/slipway-project/slipway/internal/system/etcdfiles"
)

// TestSnapshotFiles opens the snapshots of etcd that earlier versions stored. Their descriptions must lose no field.
func TestSnapshotFiles(t *testing.T) {
	keys, err := filepath.Glob("testdata/snapshots/*.key")
	if err != nil || len(keys) == 0 {
		t.Fatalf("no snapshot is recorded: %v", err)
	}
	for _, keyFile := range keys {
		m, folder, cluster := &management{T: t}, strings.TrimSuffix(keyFile, ".key"), types.NamespacedName{Namespace: "team", Name: "demo"}
		text, err := os.ReadFile(keyFile)
		m.must(err)
		key, err := backup.ReadKey(bytes.NewReader(text))
		m.must(err)
		list, err := store.Folder(folder).List(t.Context(), cluster)
		if err != nil || len(list) != 1 {
			t.Fatalf("%s has the snapshots %v: %v", folder, list, err)
		}
		var database bytes.Buffer
		m.must(store.Folder(folder).Read(t.Context(), cluster, list[0].Name, &database, key...))
		if revision, err := etcdfiles.CheckSnapshot(bytes.NewReader(database.Bytes()), list[0].Size); err != nil || revision != list[0].Revision {
			t.Errorf("%s has revision %d, want %d: %v", folder, revision, list[0].Revision, err)
		}
		stored, err := os.ReadFile(filepath.Join(folder, cluster.String(), list[0].Name+".json"))
		m.must(err)
		read, err := json.Marshal(list[0])
		m.must(err)
		var want, got map[string]any
		m.must(json.Unmarshal(stored, &want))
		m.must(json.Unmarshal(read, &got))
		for field := range want {
			if diff := cmp.Diff(want[field], got[field]); diff != "" {
				t.Errorf("%s: the field %s differs:\n%s", folder, field, diff)
			}
		}
	}
}
