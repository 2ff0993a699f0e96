// SPDX-License-Identifier: Apache-2.0

package addons

import (
	"cmp"
	"reflect"
	"slices"
	"sync"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	manifests "github.com/slipway-project/slipway/deploy/addons"
	"github.com/slipway-project/slipway/internal/controllers/clusteraddons"
	"github.com/slipway-project/slipway/internal/controllers/dnsspread"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/objects/manifest"
	"github.com/slipway-project/slipway/test/simulation/core"
	"github.com/slipway-project/slipway/test/simulation/reboots"
)

var deploymentKind = appsv1.SchemeGroupVersion.WithKind("Deployment")

// usersName is that of all objects of the user.
const usersName = "own"

// shipped has the objects of each add-on. Callers must not change them.
var shipped = sync.OnceValue(func() map[string][]*unstructured.Unstructured {
	all := map[string][]*unstructured.Unstructured{}
	for _, name := range addons.Optional {
		content, err := manifest.Read([]byte(manifests.Manifest(name)))
		if err != nil {
			panic(err)
		}
		for _, object := range content.Objects {
			all[name] = append(all[name], object.Unstructured)
		}
	}
	return all
})

// run is the additional state of a run with add-ons.
type run struct {
	*core.WorkloadCluster
	dns
	// shown is the view of the last event.
	shown addons.View
	// hasVolume is true after the add-on for storage has made one, and scheduled while Kubernetes has a change to answer.
	hasVolume, scheduled bool
}

func runOf(sim *core.Simulation) *run { return core.StateOf[run](sim) }

func play(sim *core.Simulation, seed uint64, start core.InitialCluster, steps []core.Step) {
	r := &run{WorkloadCluster: sim.Workload}
	sim.Attach(r)
	sim.Hooks.Addons = func() addons.View { return r.shown }
	sim.Hooks.Controllers = append(sim.Hooks.Controllers, func(list []forecast.Controller, next bool) []forecast.Controller {
		return append(list, core.Adapt(next, clusteraddons.Controller()), core.Adapt(next, dnsspread.Controller()))
	})
	sim.Hooks.OnWorkloadWrite = append(sim.Hooks.OnWorkloadWrite, r.checkWrite, r.checkEviction)
	sim.Hooks.UnmetGoals = append(sim.Hooks.UnmetGoals, r.unmetGoals, r.unmetDNSGoals)
	r.Store.OnChange = r.onChange
	r.installDNS()
	sim.SetField(core.ClusterKind, core.ClusterName, "192.0.2.200-192.0.2.220", "metadata", "annotations", addons.AddressesAnnotation)
	reboots.Play(sim, seed, start, steps)
}

func (r *run) onChange(before, after *unstructured.Unstructured) {
	r.OnChange(before, after)
	switch object := cmp.Or(after, before); {
	case object.GetKind() == core.NodeKind.Kind:
		r.evictions = 0
	case object.GetKind() == deploymentKind.Kind, object.GetKind() == "DaemonSet", isDNSPod(object):
		if after == nil && isDNSPod(object) && r.APIAvailable() {
			r.replacePod()
		}
	default:
		return
	}
	if !r.scheduled {
		r.scheduled = true
		r.Soon(r.playKubernetes)
	}
}

// announce sends an event only if the view has changed, as a connection does.
func (r *run) announce() {
	if !r.Reachable() {
		r.Sim.After(5*time.Second, r.announce)
	} else if view := r.view(); !reflect.DeepEqual(view, r.shown) {
		r.shown = view
		r.Broadcast(engine.WorkloadEvent{Cluster: core.ClusterKey, Addons: true})
	}
}

// playKubernetes gives only CoreDNS real Pods. Other Deployments just report theirs.
func (r *run) playKubernetes() {
	if r.scheduled = !r.APIAvailable(); r.scheduled {
		r.Sim.After(5*time.Second, r.playKubernetes)
		return
	}
	for _, deployment := range slices.Clone(r.Store.All(deploymentKind.GroupKind())) {
		if ready, _ := core.StatusOf(deployment)["readyReplicas"].(int64); ready != replicasOf(deployment) {
			r.Store.MustModify(deployment, "status", func(content map[string]any) {
				content["status"] = map[string]any{"readyReplicas": replicasOf(deployment)}
			})
		}
	}
	r.scheduleDNS()
	r.announce()
}

func replicasOf(object *unstructured.Unstructured) int64 {
	if replicas, found, _ := unstructured.NestedInt64(object.Object, "spec", "replicas"); found {
		return replicas
	}
	return 1
}

// installed returns the existing objects of some add-ons, without the namespaces and CRDs, which outlive them.
func (r *run) installed(names ...string) (objects []*unstructured.Unstructured) {
	for _, name := range names {
		for _, object := range shipped()[name] {
			if live := core.FindSame(r.Store, object); live != nil && !holdsUsersData(live) {
				objects = append(objects, live)
			}
		}
	}
	return objects
}

func holdsUsersData(object *unstructured.Unstructured) bool {
	return object.GetKind() == "Namespace" || object.GetKind() == addons.CRDKind.Kind
}

func (r *run) view() addons.View {
	view := addons.View{Read: true, Addons: []addons.Addon{{Name: addons.CoreDNS, Desired: dnsReplicas, Ready: int32(len(r.servingNodes()))}}}
	for _, object := range r.installed(addons.Optional...) {
		if kind := object.GetKind(); kind == deploymentKind.Kind || kind == "DaemonSet" {
			view.Addons = append(view.Addons, addons.Addon{Name: object.GetName(), Desired: 1, Ready: int32(replicasOf(object)), Labelled: true})
		}
	}
	return view
}

func (r *run) checkWrite(before, after *unstructured.Unstructured) {
	sim, object := r.Sim, cmp.Or(after, before)
	switch cluster := sim.ObservedByActor(core.ClusterKind.GroupKind(), core.ClusterKey); {
	case core.IsPausedCluster(cluster):
		sim.ReportViolation(core.InvariantPaused, "%s writes %s", sim.Actor, core.KindAndName(object))
	case object.GetName() == usersName, after == nil && holdsUsersData(object):
		sim.ReportViolation(invariantUsersObjects, "%s writes %s", sim.Actor, core.KindAndName(object))
	case after == nil && r.hasVolume && object.GetLabels()[addons.Label] == addons.Storage:
		sim.ReportViolation(invariantVolumesServed, "%s deletes %s", sim.Actor, core.KindAndName(object))
	}
}

func (r *run) unmetGoals(cluster *unstructured.Unstructured) (problems []string) {
	for _, name := range addons.Optional {
		wanted := addons.Selected(cluster, name) || name == addons.Storage && r.hasVolume
		for _, object := range shipped()[name] {
			switch live := core.FindSame(r.Store, object); {
			case wanted && (live == nil || replicasOf(live) == 0):
				problems = append(problems, core.KindAndName(object)+" is missing or stopped")
			case !wanted && live != nil && !holdsUsersData(live):
				problems = append(problems, core.KindAndName(object)+" remains")
			}
		}
	}
	defaults := slices.DeleteFunc(slices.Clone(r.Store.All(addons.ClassKind.GroupKind())), func(class *unstructured.Unstructured) bool {
		return class.GetAnnotations()[defaultClassAnnotation] != "true"
	})
	if len(defaults) > 1 {
		problems = append(problems, "two StorageClasses are the default")
	}
	if status, message := core.Condition(cluster, addons.ReadyCondition); status != "True" {
		problems = append(problems, "the add-ons are not ready: "+message)
	}
	return problems
}
