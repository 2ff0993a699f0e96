// SPDX-License-Identifier: Apache-2.0

package compat

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/data/store"
	volumedata "github.com/slipway-project/slipway/internal/data/volumes"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

const (
	volumesFolder = "testdata/volumes"
	// An archive has the store, and a volumeRecord.
	storeInside, backupsInside = "store", "backups.json"
)

// A volumeRecord has the objects of a cluster with backups, among them the policy and the key.
type volumeRecord struct {
	Album album
	// Backups are newest first.
	Backups []savedVolume
}

type savedVolume struct {
	// Description is the entry of slipway volume backups --output json.
	Description map[string]any
	// Files describes the volume as it was saved.
	Files map[string]string
}

// TestVolumeBackups lists and restores the backups of volumes that earlier versions stored, and adds one to their repository.
func TestVolumeBackups(t *testing.T) {
	t.Parallel()
	empty := emptyAPI(t)
	if *record != "" {
		recordVolumes(t, empty)
	}
	eachVersion(t, volumesFolder, archiveSuffix, func(t *testing.T, version string) {
		inside := t.TempDir()
		must(t, unpack(filepath.Join(volumesFolder, version+archiveSuffix), inside))
		var recorded volumeRecord
		readJSON(t, filepath.Join(inside, backupsInside), &recorded)
		open := func(t *testing.T) *volumeBench {
			a, m := &recorded.Album, recorded.Album.Moments[0]
			b := newVolumeBench(t, empty, m, a.objects(m, managementAPI), a.objects(m, workloadAPI))
			b.patch(b.management.All(volumetasks.PolicyKind.GroupKind())[0], `{"spec": {"backups": {"store": {"folder": %q}}}}`, filepath.Join(inside, storeInside))
			return b
		}
		t.Run("list", func(t *testing.T) { open(t).lists(recorded.Backups, 0) })
		t.Run("restore", func(t *testing.T) {
			b := open(t)
			machines := b.connectRealAgents()
			b.restores(machines, recorded.Backups)
			b.succeeds(b.ask("later", storagev1.VolumeTaskSpec{Claim: claimPath, Action: storagev1.Backup, Backup: storagev1.BackupOptions{VerifyAll: true}}))
			b.lists(recorded.Backups, 1)
		})
	})
}

func (b *volumeBench) descriptions() (list []map[string]any) {
	b.Helper()
	_, backups, err := volumedata.Find(b.Context(), b.management, simulatedCluster, "")
	must(b.T, errors.Join(err, json.Unmarshal([]byte(asJSON(backups)), &list)))
	return list
}

// lists expects the recorded backups after some later ones. Their descriptions must lose no field.
func (b *volumeBench) lists(recorded []savedVolume, later int) {
	b.Helper()
	list := b.descriptions()
	if len(list) != later+len(recorded) {
		b.Fatalf("the store has %d backups, want %d: %v", len(list), later+len(recorded), list)
	}
	for i, saved := range recorded {
		for _, change := range changes("", saved.Description, list[later+i]) {
			b.Errorf("backup %.8s: %s", saved.Description["id"], change)
		}
	}
}

// restores gives the newest backup to its claim, whose folder is lost, and the oldest to a new claim.
func (b *volumeBench) restores(machines *realAgents, recorded []savedVolume) {
	oldest := recorded[len(recorded)-1]
	for _, one := range []struct {
		claim   string
		options storagev1.RestoreOptions
		saved   savedVolume
	}{
		{claimName, storagev1.RestoreOptions{Overwrite: true}, recorded[0]},
		{"copy", storagev1.RestoreOptions{FromClaim: claimPath, ID: oldest.Description["id"].(string)[:8]}, oldest},
	} {
		b.succeeds(b.ask(one.claim, storagev1.VolumeTaskSpec{Claim: claimNamespace + "/" + one.claim, Action: storagev1.Restore, Restore: one.options}))
		volume := b.volumeNamed(one.claim)
		if diff := cmp.Diff(one.saved.Files, describeFiles(b.T, machines.folderOf(volume))); diff != "" {
			b.Errorf("the files of the claim %s differ from the saved ones:\n%s", one.claim, diff)
		}
		if spec := volume.Spec; asJSON([]any{spec.StorageClassName, spec.Capacity, spec.AccessModes}) != asJSON([]any{claimClass, claimSize, claimModes}) {
			b.Errorf("the claim %s has a volume of another kind: %+v", one.claim, spec)
		}
	}
}

func (b *volumeBench) volumeNamed(claim string) *corev1.PersistentVolume {
	return b.volumeOf(typed[corev1.PersistentVolumeClaim](b.workload.Find(claimKind, client.ObjectKey{Namespace: claimNamespace, Name: claim})))
}

func (b *volumeBench) succeeds(key client.ObjectKey) {
	b.Helper()
	if b.finish(key); b.task(key).Status.Step != string(volumetasks.Succeeded) {
		b.Fatalf("VolumeTask %s ends with %+v", key.Name, b.task(key).Status)
	}
}

// recordVolumes saves a volume twice: by the schedule, and after some changes on request.
func recordVolumes(t *testing.T, empty *apistore.Store) {
	inside := t.TempDir()
	place := filepath.Join(inside, storeInside)
	must(t, errors.Join(os.Mkdir(place, 0o755), os.WriteFile(filepath.Join(place, store.Marker), nil, 0o644)))
	b, _ := newVolumeCluster(t, empty)
	b.runKubernetes()
	data := b.connectRealAgents().folderOf(b.volumeNamed(claimName))
	var recorded volumeRecord
	save := func(task client.ObjectKey) {
		files := describeFiles(t, data)
		b.succeeds(task)
		recorded.Backups = append([]savedVolume{{b.descriptions()[0], files}}, recorded.Backups...)
	}
	writeFiles(t, data)
	save(b.startSchedule(place, storagev1.ConsistencyNone))
	changeFiles(t, data)
	save(b.ask("stop", storagev1.VolumeTaskSpec{Claim: claimPath, Action: storagev1.Backup, Backup: storagev1.BackupOptions{Stop: true}}))
	// The policy would save each restored copy.
	b.patch(b.management.All(volumetasks.PolicyKind.GroupKind())[0], `{"spec": {"backups": {"claims": [{"match": "%s/copy", "skip": true}]}}}`, claimNamespace)
	recorded.Album.add(t, moment{Now: b.now, Outside: b.outside, Disks: b.disks},
		map[string][]*unstructured.Unstructured{managementAPI: contentOf(b.management), workloadAPI: contentOf(b.workload)})
	text, err := json.Marshal(recorded)
	must(t, errors.Join(err, os.WriteFile(filepath.Join(inside, backupsInside), text, 0o600), os.MkdirAll(volumesFolder, 0o755)))
	must(t, pack(inside, filepath.Join(volumesFolder, *record+archiveSuffix)))
}
