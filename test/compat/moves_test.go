// SPDX-License-Identifier: Apache-2.0

package compat

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/management/backup"
	"github.com/slipway-project/slipway/internal/model/lifecycle"
)

const movesFolder = "testdata/moves"

// TestMoveFiles imports the files that earlier versions wrote with slipway move --to-file. Such a file is the only copy of its clusters.
func TestMoveFiles(t *testing.T) {
	needBinaries(t)
	folder, err := filepath.Abs(movesFolder)
	if err != nil {
		t.Fatal(err)
	}
	if *record != "" {
		recordMove(t, filepath.Join(folder, *record))
	}
	files, err := filepath.Glob(filepath.Join(folder, "*.age"))
	if err != nil || len(files) == 0 {
		t.Fatalf("no move is recorded: %v", err)
	}
	program := buildProgram(t)
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			key := strings.TrimSuffix(file, ".age") + ".key"
			m := &management{T: t, program: program, home: filepath.Join(t.TempDir(), homeInside)}
			m.up()
			m.slipway("move", "--from-file", file, "--key", key)
			m.awaitCluster(team, kept, keptTotal)
			m.settle(m.objects())
			if diff := cmp.Diff(machinesByOrigin(m.readMove(file, key)), machinesByOrigin(m.list(clusterv1.MachineKind))); diff != "" {
				t.Errorf("the Machines differ from the file:\n%s", diff)
			}
		})
	}
}

func recordMove(t *testing.T, path string) {
	t.Helper()
	m := &management{T: t, program: *writer, home: filepath.Join(t.TempDir(), homeInside)}
	if m.program == "" {
		m.program = buildProgram(t)
	}
	m.up()
	m.apply(filepath.Join(dataFolder, "objects.yaml"))
	m.awaitCluster(team, kept, keptTotal)
	m.await(func() error { return m.allComplete(m.list(clusterv1.MachineKind)) })
	m.must(os.MkdirAll(filepath.Dir(path), 0o755))
	m.slipway("backup", "key", path+".key")
	m.slipway("move", kept, "--namespace", team, "--to-file", path+".age")
	m.slipway("down")
}

func (m *management) readMove(file, keyFile string) (objects []unstructured.Unstructured) {
	m.Helper()
	text, err := os.ReadFile(keyFile)
	m.must(err)
	key, err := backup.ReadKey(strings.NewReader(string(text)))
	m.must(err)
	content, err := backup.ReadMove(file, key)
	m.must(err)
	for _, object := range content.Objects {
		objects = append(objects, *object)
	}
	return objects
}

// machinesByOrigin returns the provider IDs of Machines by the UIDs that they had before any move.
func machinesByOrigin(objects []unstructured.Unstructured) map[string]string {
	machines := map[string]string{}
	for _, object := range objects {
		if object.GetKind() == clusterv1.MachineKind {
			machines[string(lifecycle.FirstUID(&object))], _, _ = unstructured.NestedString(object.Object, "spec", "providerID")
		}
	}
	return machines
}
