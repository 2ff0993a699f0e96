// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/data/store"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	volumeops "github.com/slipway-project/slipway/internal/operations/volumes"
)

func TestOnlyLostClaimsAreToBeDeleted(t *testing.T) {
	notes := unsavedNotes(&clusterv1.Cluster{}, strings.Fields("a b c d e f"), map[string]volumeops.State{
		"a": volumeops.NoFolder, "b": volumeops.HasData, "c": volumeops.NoMachine, "d": volumeops.Unreachable, "e": volumeops.NoVolume,
	})
	if len(notes) != 2 || !strings.Contains(notes[0], "Lost without a backup: a, c.") ||
		!strings.Contains(notes[1], ": b, d, e, f.") || strings.Contains(notes[1], "delete") {
		t.Errorf("got %q", notes)
	}
}

// instantTasks is a management cluster whose VolumeTasks succeed at once.
type instantTasks struct{ client.Client }

func (c instantTasks) Create(ctx context.Context, object client.Object, options ...client.CreateOption) error {
	task := object.(*storagev1.VolumeTask)
	record := volumetasks.Record{Step: volumetasks.Succeeded, Volumes: make([]volumetasks.Volume, 1)}
	old := &record.Volumes[0].Old
	old.Annotations = map[string]string{"pv.kubernetes.io/provisioned-by": volumes.Provisioner}
	old.Spec.ClaimRef = &corev1.ObjectReference{Namespace: path.Dir(task.Spec.Claim), Name: path.Base(task.Spec.Claim)}
	task.Annotations = map[string]string{volumetasks.RecordAnnotation: records.Encode(record)}
	err := c.Client.Create(ctx, task, options...)
	task.Status = storagev1.VolumeTaskStatus{Step: string(record.Step), Message: "Restored " + task.Spec.Claim}
	return errors.Join(err, c.Status().Update(ctx, task))
}

// The restored cluster has no claim on a lost disk, so that nothing but the store knows s/young.
func TestClaimThatIsNewerThanTheSnapshotReturns(t *testing.T) {
	folder, scheme := t.TempDir(), runtime.NewScheme()
	err := errors.Join(corev1.AddToScheme(scheme), clusterv1.AddToScheme(scheme), storagev1.AddToScheme(scheme))
	files := map[string][]byte{store.Marker: nil}
	for _, b := range savedAround("s/old", "s/young") {
		b.ID = strings.Repeat("a", 64)
		files["default/prod/volumes/"+b.Claim+"/snapshots/"+b.ID] = nil
		files["default/prod/volume-backups/"+b.Claim+"/"+b.ID+".json"], _ = json.Marshal(b)
	}
	for name, content := range files {
		err = errors.Join(err, os.MkdirAll(path.Dir(folder+"/"+name), 0o700), os.WriteFile(folder+"/"+name, content, 0o600))
	}
	record := restore.Record{ID: 1, Step: restore.Done, Volumes: &restore.Volumes{Since: 1}, Before: &restore.Claims{Lost: []string{"s/cache"}}}
	record.Snapshot = &restore.Snapshot{Time: snapshotTime}
	cluster, policy := &clusterv1.Cluster{ObjectMeta: named("prod")}, &storagev1.VolumePolicy{ObjectMeta: named("all")}
	cluster.Annotations = map[string]string{clusterv1.EtcdRestoreAnnotation: restore.Encode(record)}
	policy.Spec.Backups = &storagev1.Backups{Store: etcdv1.Store{Folder: folder}}
	api, failure := apistore.New("", scheme, time.Now, nil)
	if err := errors.Join(err, failure, api.Create(t.Context(), cluster), api.Create(t.Context(), policy)); err != nil {
		t.Fatal(err)
	}
	var lines []string
	missing, err := RestoreVolumes(t.Context(), volumeops.Tasks{Client: instantTasks{api}, Cluster: cluster},
		func(context.Context) (client.Reader, error) { return api, nil }, func(line string) { lines = append(lines, line) })
	expectText(t, lines, "Restored s/young", "no such claim: s/old", "not in the restored cluster: s/cache")
	if err != nil || len(lines) != 3 || !slices.Equal(missing, []string{"s/cache"}) {
		t.Errorf("got %q, %q, %v", lines, missing, err)
	}

	// A store that cannot be read is no proof of a loss.
	record.Volumes, lines = nil, nil
	cluster.Annotations[clusterv1.EtcdRestoreAnnotation] = restore.Encode(record)
	if err := errors.Join(api.Update(t.Context(), cluster), os.Remove(folder+"/"+store.Marker)); err != nil {
		t.Fatal(err)
	}
	missing, err = RestoreVolumes(t.Context(), volumeops.Tasks{Client: api, Cluster: cluster},
		func(context.Context) (client.Reader, error) { return api, nil }, func(line string) { lines = append(lines, line) })
	expectText(t, lines, "are unknown", "Not restored: s/cache")
	if err != nil || len(lines) != 2 || len(missing) != 1 {
		t.Errorf("without the store: %q, %q, %v", lines, missing, err)
	}
}
