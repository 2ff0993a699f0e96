// SPDX-License-Identifier: Apache-2.0

package compat

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/test/simulation/core"
)

const claimPath = claimNamespace + "/" + claimName

// newVolumeCluster returns a bench with a cluster of the simulation, a claim on one of its two workers, and the names of these.
func newVolumeCluster(t *testing.T, empty *apistore.Store) (b *volumeBench, workers []string) {
	runner, err := core.NewRunner()
	must(t, err)
	sim := runner.Prepare(1, core.Small)
	m := moment{Now: sim.Now, Outside: outside{Connected: true}, Disks: &disks{Folders: map[string]folder{}, Rows: map[string]int{}, Mounts: map[string]string{}}}
	b = newVolumeBench(t, empty, m, contentOf(sim.Store), nil)
	// The name gives these objects other UIDs than the ones that a later version creates.
	b.workload = filled(empty.NewWithSameSchemas("earlier"), b.options().Now, sim.Workload.Store.All(core.NodeKind.GroupKind()))
	for _, machine := range b.management.All(machineKind) {
		if _, controlPlane := machine.GetLabels()[clusterv1.MachineControlPlaneLabel]; !controlPlane {
			workers = append(workers, machine.GetName())
		}
	}
	claim := &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: claimNamespace, Name: claimName}, Spec: corev1.PersistentVolumeClaimSpec{
		VolumeName: "pvc-first", StorageClassName: new(claimClass), AccessModes: claimModes, Resources: corev1.VolumeResourceRequirements{Requests: claimSize},
	}}
	must(t, b.workload.Create(t.Context(), claim))
	onHost := []corev1.NodeSelectorRequirement{{Key: corev1.LabelHostname, Operator: corev1.NodeSelectorOpIn, Values: workers[:1]}}
	volume := &corev1.PersistentVolume{
		ObjectMeta: metav1.ObjectMeta{Name: claim.Spec.VolumeName, Annotations: map[string]string{"pv.kubernetes.io/provisioned-by": volumes.Provisioner}},
		Spec: corev1.PersistentVolumeSpec{
			StorageClassName: claimClass, Capacity: claimSize, AccessModes: claimModes, PersistentVolumeReclaimPolicy: corev1.PersistentVolumeReclaimDelete,
			PersistentVolumeSource: corev1.PersistentVolumeSource{Local: &corev1.LocalVolumeSource{Path: protocol.VolumeFolder + "/pvc-first_shop_data"}},

			ClaimRef:     &corev1.ObjectReference{APIVersion: "v1", Kind: claimKind.Kind, Namespace: claim.Namespace, Name: claim.Name, UID: claim.UID},
			NodeAffinity: &corev1.VolumeNodeAffinity{Required: &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{{MatchExpressions: onHost}}}},
		},
	}
	must(t, b.workload.Create(t.Context(), volume))
	b.disks.Folders[placeOf(volume)] = folder{Complete: true}
	return b, workers
}

// startSchedule creates a policy, and returns the task of its first backup. No other becomes due.
func (b *volumeBench) startSchedule(store string, consistency storagev1.Consistency) client.ObjectKey {
	must(b.T, b.management.Create(b.Context(), &storagev1.VolumePolicy{
		ObjectMeta: metav1.ObjectMeta{Namespace: simulatedCluster.Namespace, Name: "all"},
		Spec: storagev1.VolumePolicySpec{Backups: &storagev1.Backups{
			Store: etcdv1.Store{Folder: store}, Schedule: storagev1.Schedule{Every: "9999d"},
			Claims: []storagev1.ClaimRule{{Match: claimNamespace + "/*", Consistency: consistency}},
		}},
	}))
	for range 10 {
		b.runKubernetes()
		b.reconcileAll("machine", "volumepolicy")
		if tasks := b.management.All(volumetasks.TaskKind.GroupKind()); len(tasks) > 0 {
			return client.ObjectKeyFromObject(tasks[0])
		}
	}
	b.Fatalf("the policy starts no backup: %v", b.reasons)
	return client.ObjectKey{}
}

// ask creates a task as the commands of slipway volume do.
func (b *volumeBench) ask(name string, spec storagev1.VolumeTaskSpec) client.ObjectKey {
	task := volumetasks.New(b.cluster(), volumetasks.ByCommand, spec)
	task.Name = name
	must(b.T, b.management.Create(b.Context(), task))
	return client.ObjectKeyFromObject(task)
}

// A taskRecorder adds a moment to an album whenever a write or a job leaves a task in a new situation.
type taskRecorder struct {
	*volumeBench
	*modeledAgents
	album album
	seen  map[string]bool
	// name and key belong to the present task.
	name string
	key  client.ObjectKey
}

func recordTasks(t *testing.T, empty *apistore.Store) *album {
	b, workers := newVolumeCluster(t, empty)
	r := &taskRecorder{volumeBench: b, modeledAgents: newModeledAgents(b), seen: map[string]bool{}}
	b.connect(r)
	b.management.OnChange = func(_, _ *unstructured.Unstructured) { r.take() }
	b.workload.OnChange, b.disks.Replicated = b.management.OnChange, true
	for range 3 {
		b.runKubernetes()
	}
	r.follow("backup", b.startSchedule("/mnt/snapshots", storagev1.ConsistencyStop), volumetasks.Succeeded)
	move := storagev1.VolumeTaskSpec{Claim: claimPath, Action: storagev1.Move, ToMachine: workers[1]}
	r.follow("move", b.ask("move", move), volumetasks.Succeeded)
	restore := storagev1.VolumeTaskSpec{Claim: claimPath, Action: storagev1.Restore, ToMachine: workers[0], Restore: storagev1.RestoreOptions{Overwrite: true}}
	r.follow("restore", b.ask("restore", restore), volumetasks.Succeeded)

	// The Pod of this move has no controller, so it returns from a Secret.
	b.disks.Replicated = false
	must(t, b.workload.Delete(t.Context(), b.workload.All(podKind)[0].DeepCopy()))
	b.runKubernetes()
	b.createPod("bare")
	for range 3 {
		b.runKubernetes()
	}
	reverted := b.ask("reverted", move)
	for round := 0; round < 100 && volumetasks.RecordOf(b.task(reverted)).Step != volumetasks.Finishing; round++ {
		b.round(true)
	}
	b.patch(b.management.Find(volumetasks.TaskKind.GroupKind(), reverted), `{"spec": {"revert": true}}`)
	r.follow("reverted move of a bare Pod", reverted, volumetasks.Failed)

	restore.Claim, restore.Restore = claimNamespace+"/copy", storagev1.RestoreOptions{FromClaim: claimPath}
	// The policy would save the new claim at once.
	b.patch(b.management.All(volumetasks.PolicyKind.GroupKind())[0], `{"spec": {"backups": {"claims": [{"match": %q, "skip": true}]}}}`, restore.Claim)
	r.follow("restore into a new claim", b.ask("copy", restore), volumetasks.Succeeded)
	return &r.album
}

func (r *taskRecorder) follow(name string, key client.ObjectKey, want volumetasks.Step) {
	r.name, r.key = name, key
	r.take()
	r.finish(key)
	damaged := slices.ContainsFunc(slices.Collect(maps.Keys(r.disks.Folders)), func(place string) bool { return !r.disks.isWhole(place) })
	if r.task(key).Status.Step != string(want) || len(r.problems) > 0 || damaged {
		r.Fatalf("the %s ends with %s: %+v", name, r.outcome(key), r.task(key).Status)
	}
}

// Operate records the moment at which a job has ended and no record has its result.
func (r *taskRecorder) Operate(ctx context.Context, operation plan.Operation) error {
	defer r.take()
	return r.modeledAgents.Operate(ctx, operation)
}

func (r *taskRecorder) take() {
	task := r.task(r.key)
	if task == nil || len(task.Finalizers) == 0 {
		return
	}
	name, situation := fmt.Sprint(r.name, " ", volumetasks.RecordOf(task).Step), r.situation()
	if r.seen[name+situation] {
		return
	}
	r.seen[name+situation] = true
	m := moment{Name: fmt.Sprintf("%03d %s", len(r.album.Moments), name), Now: r.now, Key: r.key, Outside: r.outside, Disks: r.disks.clone()}
	r.album.add(r.T, m, map[string][]*unstructured.Unstructured{managementAPI: contentOf(r.management), workloadAPI: contentOf(r.workload)})
}

// situation leaves out the rows, and the steps of Kubernetes that no task waits for.
func (r *taskRecorder) situation() (text string) {
	for _, object := range contentOf(r.workload) {
		if object.GetKind() != podKind.Kind {
			text += fmt.Sprint(object.GetName(), object.GetDeletionTimestamp() != nil)
		}
		if object.GetKind() == claimKind.Kind {
			text += fmt.Sprint(typed[corev1.PersistentVolumeClaim](object).Status.Phase == corev1.ClaimLost)
		}
	}
	for _, place := range slices.Sorted(maps.Keys(r.disks.Folders)) {
		text += fmt.Sprint(place, r.disks.Folders[place].Complete, r.disks.isMounted(place))
	}
	return text + fmt.Sprint(r.disks.Drafts, r.disks.Published)
}
