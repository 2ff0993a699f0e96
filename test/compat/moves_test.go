// SPDX-License-Identifier: Apache-2.0

package compat

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/management/backup"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
)

const movesFolder = "testdata/moves"

// importsMoves imports the files that earlier versions wrote with slipway move --to-file. Such a file is the only copy of its clusters.
func (m *management) importsMoves() {
	m.Helper()
	if !testing.Short() { // the oldest file has the same names
		m.remove(m.get(clusterv1.ClusterKind, team, kept))
		m.remove(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: team}})
	}
	want := m.list(clusterv1.MachineKind)
	eachVersion(m.T, movesFolder, ".age", func(t *testing.T, version string) {
		own := *m
		own.T = t
		want = append(want, own.importsMove(version)...)
	})
	m.settle(m.objects())
	if diff := cmp.Diff(machinesByOrigin(want), machinesByOrigin(m.list(clusterv1.MachineKind))); diff != "" {
		m.Errorf("the Machines differ from the files:\n%s", diff)
	}
}

// importsMove returns the objects of a file, when its clusters run.
func (m *management) importsMove(version string) (moved []unstructured.Unstructured) {
	m.Helper()
	path, err := filepath.Abs(filepath.Join(movesFolder, version))
	m.must(err)
	file, key := path+".age", path+".key"
	content, err := backup.ReadMove(file, readKey(m.T, key))
	m.must(err)
	arguments := []string{"move", "--from-file", file, "--key", key}
	if slices.ContainsFunc(content.Objects, func(object *unstructured.Unstructured) bool { return object.GetKind() == storagev1.VolumePolicyKind }) {
		arguments = append(arguments, "--accept-changes") // its store exists on no machine
	}
	m.slipway(arguments...)
	machines := map[client.ObjectKey]int{}
	for _, object := range content.Objects {
		if moved = append(moved, *object); object.GetKind() == clusterv1.MachineKind {
			machines[client.ObjectKey{Namespace: object.GetNamespace(), Name: object.GetLabels()[clusterv1.ClusterNameLabel]}]++
		}
	}
	if len(machines) == 0 {
		m.Errorf("%s has no Machine", file)
	}
	for cluster, count := range machines {
		m.awaitCluster(cluster.Namespace, cluster.Name, count)
	}
	m.keepsSettings(moved)
	return moved
}

// recordMove gives each version a namespace, so that one management cluster imports all files.
func recordMove(t *testing.T) {
	path, err := filepath.Abs(filepath.Join(movesFolder, *record))
	must(t, err)
	m, namespace := newEmptyManagement(t), "of-"+strings.ReplaceAll(*record, ".", "-")
	m.up()
	m.apply("classes.yaml", classTeam, namespace)
	m.remove(m.get(clusterv1.ClusterKind, namespace, "defaults")) // it would only make each import slower
	m.addSettings(namespace)
	m.awaitCluster(namespace, "tuned", 4)
	m.await(func() error { return m.allComplete(m.list(clusterv1.MachineKind)) })
	m.must(errors.Join(os.RemoveAll(path+".key"), os.RemoveAll(path+".age"))) // the commands overwrite no earlier attempt
	m.slipway("backup", "key", path+".key")
	m.slipway("move", "--namespace", namespace, "--to-file", path+".age")
	m.slipway("down")
}

func readKey(t *testing.T, path string) backup.Key {
	t.Helper()
	key, err := backup.ReadKey(bytes.NewReader(readFile(t, path)))
	must(t, err)
	return key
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
