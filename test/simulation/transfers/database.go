// SPDX-License-Identifier: Apache-2.0

package transfers

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/test/simulation/core"
)

const volumeName, claim = "pvc-data", "default/data"

var (
	volumeKind = corev1.SchemeGroupVersion.WithKind("PersistentVolume")
	podKind    = corev1.SchemeGroupVersion.WithKind("Pod")
	podKey     = types.NamespacedName{Namespace: "default", Name: "db-0"}
)

// container writes until some seconds after the deletion of its Pod.
type container struct {
	pod  types.UID
	at   place
	ends time.Time
}

func placeOf(volume *corev1.PersistentVolume) place {
	return place{volumes.HostOf(volume), volumes.FolderOf(volume)}
}

func (r *run) volumes() (list []corev1.PersistentVolume) {
	for _, volume := range apistore.TypedObjects[corev1.PersistentVolume](r.sim.Workload.Store, volumeKind) {
		list = append(list, *volume)
	}
	return list
}

// announce sends the event when the watch would deliver it.
func (r *run) announce() {
	if c := r.sim.Workload; c.Reachable() && c.StaleNodes == nil {
		c.Broadcast(engine.WorkloadEvent{Cluster: core.ClusterKey})
	} else {
		r.sim.After(time.Second, r.announce)
	}
}

func (r *run) install() {
	c := r.sim.Workload
	at := place{r.sim.Cloud.RunningInstances(func(i *core.Instance) bool { return !i.ControlPlane })[0].Name, volumes.Folder + "/" + volumeName}
	bound := &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: path.Dir(claim), Name: path.Base(claim)}}
	bound.Spec.VolumeName = volumeName
	c.Create(bound)
	c.Store.MustModify(c.Store.Find(schema.GroupKind{Kind: "PersistentVolumeClaim"}, client.ObjectKeyFromObject(bound)), "status", func(content map[string]any) {
		content["status"] = map[string]any{"phase": "Bound"}
	})
	onHost := []corev1.NodeSelectorRequirement{{Key: corev1.LabelHostname, Operator: corev1.NodeSelectorOpIn, Values: []string{at.host}}}
	c.Create(&corev1.PersistentVolume{
		ObjectMeta: metav1.ObjectMeta{
			Name: volumeName, Finalizers: []string{"kubernetes.io/pv-protection"},
			Annotations: map[string]string{"pv.kubernetes.io/provisioned-by": volumes.Provisioner},
		},
		Spec: corev1.PersistentVolumeSpec{
			PersistentVolumeSource: corev1.PersistentVolumeSource{Local: &corev1.LocalVolumeSource{Path: at.path}},

			ClaimRef:     &corev1.ObjectReference{Namespace: bound.Namespace, Name: bound.Name, UID: bound.UID},
			NodeAffinity: &corev1.VolumeNodeAffinity{Required: &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{{MatchExpressions: onHost}}}},
		},
	})
	r.folders[at] = &folder{complete: true}
	r.announce()
	r.tick(at)
}

// tick is the database, and the parts of Kubernetes that it needs. The scheduler sees the volume of the last tick.
func (r *run) tick(cached place) {
	r.write()
	var live place
	for _, volume := range r.volumes() {
		switch at := placeOf(&volume); {
		case volume.Name == volumeName:
			live = at
		case volume.Spec.PersistentVolumeReclaimPolicy == corev1.PersistentVolumeReclaimDelete && (r.hasKubelet(at.host) || r.folders[at] == nil):
			r.removeVolume(&volume)
		}
	}
	if r.sim.Workload.APIAvailable() {
		r.runPod(cached, live)
	}
	r.watchOutage(live)
	r.sim.After(r.sim.RandomDuration(200*time.Millisecond, 2*time.Second), func() { r.tick(live) })
}

func (r *run) removeVolume(volume *corev1.PersistentVolume) {
	r.remove(placeOf(volume))
	store := r.sim.Workload.Store
	store.Remove(store.Find(volumeKind.GroupKind(), client.ObjectKeyFromObject(volume)))
	r.announce()
}

func (r *run) write() {
	r.containers = slices.DeleteFunc(r.containers, func(c *container) bool {
		return !r.instance(c.at.host).Running || !c.ends.IsZero() && r.sim.Now.After(c.ends)
	})
	if len(r.containers) > 1 {
		r.sim.ReportViolation(invariantOneWriter, "the database runs on %v and on %v", r.containers[0].at, r.containers[1].at)
	}
	for _, c := range r.containers {
		if data := r.folders[c.at]; data == nil || !data.givenUp && data.rows != r.rows {
			r.sim.ReportViolation(invariantWholeCopy, "the database has acknowledged %d rows, and runs on %v: %+v", r.rows, c.at, data)
		} else if data.rows++; !data.givenUp {
			r.rows++
		}
	}
}

// runPod has a finalizer in place of the grace period. The successor of a Pod does not wait for its end, as in a Deployment.
func (r *run) runPod(cached, live place) {
	c, wanted := r.sim.Workload, true
	for _, object := range slices.Clone(c.Store.All(podKind.GroupKind())) {
		if !strings.HasPrefix(object.GetName(), podKey.Name) {
			continue
		}
		pod := c.Store.Typed(object).(*corev1.Pod)
		at, host := slices.IndexFunc(r.containers, func(c *container) bool { return c.pod == pod.UID }), r.instance(pod.Spec.NodeName)
		switch wanted = wanted && pod.DeletionTimestamp != nil; {
		case host.Name == r.silent && r.silent != "" && (pod.DeletionTimestamp == nil || r.sim.Now.Sub(pod.DeletionTimestamp.Time) < 90*time.Second):
		case pod.DeletionTimestamp != nil && at >= 0 && host.Name != r.silent:
			r.containers[at].ends = cmp.Or(r.containers[at].ends, r.sim.Now.Add(r.sim.RandomDuration(time.Second, 8*time.Second)))
			if r.cancelsStop {
				r.cancelsStop = false
				r.cancel()
			}
		case pod.DeletionTimestamp != nil && (host.Running || r.sim.Now.Sub(pod.DeletionTimestamp.Time) > 90*time.Second):
			c.Store.Remove(object)
		case pod.DeletionTimestamp == nil && at < 0 && host.Running && live.host == host.Name && cmp.Or(r.folders[live], &folder{}).complete:
			r.containers = append(r.containers, &container{pod: pod.UID, at: live})
			r.sim.Logf("the database starts on %v", live)
			c.Store.MustModify(object, "status", func(content map[string]any) {
				content["status"] = map[string]any{"phase": "Running", "conditions": []any{map[string]any{"type": "Ready", "status": "True"}}}
			})
		}
	}
	node := c.Node(r.instance(cached.host))
	if !r.runHolds()[cached.host] && wanted && r.hasKubelet(cached.host) && node != nil && !core.IsCordoned(node) {
		r.createPod(cached.host)
	}
}

// runHolds is the kubelet for the Pods with a deadline, and returns the hosts on which they keep the database from being scheduled.
func (r *run) runHolds() map[string]bool {
	store, held := r.sim.Workload.Store, map[string]bool{}
	for _, object := range slices.Clone(store.All(podKind.GroupKind())) {
		if object.GetLabels()[volumetasks.HoldLabel] == "" {
			continue
		}
		pod := store.Typed(object).(*corev1.Pod)
		deadline := pod.CreationTimestamp.Add(time.Duration(*pod.Spec.ActiveDeadlineSeconds) * time.Second)
		switch {
		case pod.Status.Phase == corev1.PodFailed:
		case r.sim.Now.After(deadline) && r.hasKubelet(pod.Spec.NodeName):
			r.sim.Logf("the hold %s expires", pod.Name)
			store.MustModify(object, "status", func(content map[string]any) { content["status"] = map[string]any{"phase": "Failed"} })
		default:
			if held[pod.Spec.NodeName] = true; pod.Status.StartTime == nil && r.hasKubelet(pod.Spec.NodeName) {
				store.MustModify(object, "status", func(content map[string]any) {
					content["status"] = map[string]any{"startTime": r.sim.Now.UTC().Format(time.RFC3339)}
				})
			}
		}
	}
	return held
}

// watchOutage allows a claim without a volume only from the switch of a task on, or if its host has failed.
func (r *run) watchOutage(live place) {
	if live.host != "" {
		return
	}
	if !slices.ContainsFunc(r.openTasks(), func(task *storagev1.VolumeTask) bool {
		record := volumetasks.RecordOf(task)
		return record.Detached || record.Hold == 0 && !record.Stopped.IsZero()
	}) {
		r.sim.ReportViolation(invariantBound, "the claim has no volume, and no task switches it")
	}
}

func (r *run) createPod(node string) {
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{
		Namespace: podKey.Namespace, GenerateName: podKey.Name + "-", Name: fmt.Sprint(podKey.Name, "-", r.sim.Now.UnixMilli()),
		Finalizers:      []string{"example.com/kubelet"},
		OwnerReferences: []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "ReplicaSet", Name: "db", UID: "db", Controller: new(true)}},
	}}
	pod.Spec.Volumes = []corev1.Volume{{
		Name: "data", VolumeSource: corev1.VolumeSource{PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: path.Base(claim)}},
	}}
	r.sim.Workload.Create(pod)
	store := r.sim.Workload.Store
	store.MustModify(store.Find(podKind.GroupKind(), client.ObjectKeyFromObject(pod)), "", func(content map[string]any) {
		content["spec"].(map[string]any)["nodeName"] = node
	})
}
