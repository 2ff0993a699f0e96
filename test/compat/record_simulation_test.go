// SPDX-License-Identifier: Apache-2.0

package compat

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/controllers/cluster"
	"github.com/slipway-project/slipway/internal/controllers/kubeadmconfig"
	"github.com/slipway-project/slipway/internal/controllers/kubeadmcontrolplane"
	"github.com/slipway-project/slipway/internal/controllers/machine"
	"github.com/slipway-project/slipway/internal/controllers/machinedeployment"
	"github.com/slipway-project/slipway/internal/controllers/machinehealthcheck"
	"github.com/slipway-project/slipway/internal/controllers/machineset"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/test/simulation"
	"github.com/slipway-project/slipway/test/simulation/core"
)

// These scenarios of test/simulation reach all steps. The last one leaves a healthy cluster with three control planes.
var (
	recordedUpdates = []string{
		"a minor version in place", "a wrong flag is corrected", "an updater that changes nothing", "a corrected flag cures broken machines",
		"the last control plane fails", "certificates are renewed in place", "a member stops while the extension hangs",
		"a broken machine is replaced", "the spec changes while the extension hangs",
	}
	recordedRestores = []string{
		"old members return during a recovery", "restore after all machines were replaced", "the living majority is cut off",
		"total loss with a damaged snapshot", "the target of a restore dies", "unattended recovery with dying processes",
		"fragmented databases during and after a rollout",
	}
	simulatedCluster = client.ObjectKey{Namespace: "default", Name: "c"}
)

// A photographer adds a moment to an album when a record has a stage, or a value at a stage, that no earlier moment has.
type photographer struct {
	*testing.T
	album album
	seen  map[string]bool
	// scene returns the present time and answers of the outside, and the workload cluster.
	scene func() (moment, *apistore.Store)
}

func recordRecords(t *testing.T, empty *apistore.Store) *album {
	p := &photographer{T: t, seen: map[string]bool{}}
	healthy := p.simulate(empty)
	p.refuseRollout(healthy())
	p.fillEtcd(healthy())
	b := healthy()
	p.saveSnapshots(b)
	saved, _ := p.scene()
	for _, manual := range []bool{true, false} {
		p.restoreSnapshot(p.follow(newBench(t, empty, saved, contentOf(b.management), contentOf(b.workload))), manual)
	}
	return &p.album
}

// watch takes the first moment of a stage, and for updates and restores also the last, in which the next step is due.
func (p *photographer) watch(api *apistore.Store) {
	earlier := api.OnChange
	api.OnChange = func(before, after *unstructured.Unstructured) {
		earlier(before, after)
		for _, name := range slices.Sorted(maps.Keys(recordKinds)) {
			kind := recordKinds[name]
			if before == nil || after == nil || after.GroupVersionKind().GroupKind() != kind.on || maps.Equal(before.GetAnnotations(), after.GetAnnotations()) {
				continue
			}
			was, is := kind.read(api, before), kind.read(api, after)
			if was["step"] != "" && was["step"] != is["step"] && p.isNew(stageOf(name, before, was)+" ends", nil) {
				p.take(api, name, before, "end of "+stageOf(name, before, was), true)
			}
			if len(is) > 0 && p.isNew(stageOf(name, after, is), is) {
				p.take(api, name, after, stageOf(name, after, is), false)
			}
		}
	}
}

func stageOf(kind string, object *unstructured.Unstructured, m meaning) string {
	words := []string{m["step"], m["request.state"]}
	if _, controlPlane := object.GetLabels()[clusterv1.MachineControlPlaneLabel]; kind == "update" {
		words = append(words, map[bool]string{true: "of a control plane", false: "of a worker"}[controlPlane])
	} else if m["step"]+m["request.state"] == "" {
		words = slices.DeleteFunc(slices.Clone(recordKinds[kind].stage), func(name string) bool { return m[name] == "" })
	}
	return strings.Join(strings.Fields(kind+" "+strings.Join(words, " ")), " ")
}

func (p *photographer) isNew(stage string, m meaning) bool {
	count := len(p.seen)
	p.seen[stage] = true
	names := slices.Sorted(maps.Keys(m))
	if strings.HasPrefix(stage, "restore") { // a missing value has a meaning too, such as the target for a new Machine
		names = []string{strings.Join(names, " ")}
	}
	for _, name := range names {
		p.seen[strings.Split(stage, " of ")[0]+"/"+name] = true
	}
	return len(p.seen) > count
}

func (p *photographer) take(api *apistore.Store, kind string, object *unstructured.Unstructured, name string, ending bool) {
	m, workload := p.scene()
	m.Name, m.Kind, m.Key = fmt.Sprintf("%03d %s", len(p.album.Moments), name), kind, client.ObjectKeyFromObject(object)
	objects := contentOf(api)
	objects[slices.IndexFunc(objects, func(other *unstructured.Unstructured) bool { return other.GetUID() == object.GetUID() })] = object
	if m.Outside.Machines == nil {
		inferMachines(&m.Outside, objects, ending)
	}
	p.album.add(p.T, m, map[string][]*unstructured.Unstructured{managementAPI: objects, workloadAPI: contentOf(workload)})
}

// simulate runs the scenarios, and returns a function for benches with the cluster of the last one.
func (p *photographer) simulate(empty *apistore.Store) (healthy func() *bench) {
	var s spy
	runner, err := core.NewRunnerOf(s.controllers(p))
	must(p.T, err)
	p.scene = func() (moment, *apistore.Store) { return s.scene(p.T) }
	for _, runs := range []struct {
		kind  string
		names []string
	}{{"updates", recordedUpdates}, {"restores", recordedRestores}} {
		kind, err := simulation.KindNamed(runs.kind)
		must(p.T, err)
		for _, name := range runs.names {
			seed := uint64(0)
			for ; kind.ScenarioOfSeed(seed) != name; seed++ {
				if seed > 10_000 {
					p.Fatalf("the simulation has no scenario %q", name)
				}
			}
			if result := runner.Run(kind, seed, false); result.Violation != nil {
				p.Fatalf("%s:\n%s", name, result)
			}
		}
	}
	last, workload := p.scene()
	return func() *bench {
		return p.follow(newBench(p.T, empty, last, contentOf(s.management), contentOf(workload)))
	}
}

// A spy finds the state of a simulation through the options of its controllers.
type spy struct {
	process              engine.StepperOptions
	management, workload *apistore.Store
}

func (s *spy) controllers(p *photographer) func(bool) []forecast.Controller {
	first := func(options engine.StepperOptions) *engine.Stepper {
		if options.Writer != nil { // the simulation also has controllers that only plan
			s.process = options
			if api := storeBehind(options.Writer); api != s.management {
				s.management, s.workload = api, api.NewWithSameSchemas(workloadAPI)
				p.watch(api)
			}
		}
		return engine.NewStepper(options, cluster.Controller())
	}
	return func(bool) []forecast.Controller {
		return []forecast.Controller{
			first, stepperOf(kubeadmcontrolplane.Controller()), stepperOf(machinedeployment.Controller()), stepperOf(machineset.Controller()),
			stepperOf(machine.Controller()), stepperOf(machinehealthcheck.Controller()), stepperOf(kubeadmconfig.Controller()),
		}
	}
}

func stepperOf[Snapshot, Status any](c engine.Controller[Snapshot, Status]) forecast.Controller {
	return func(options engine.StepperOptions) *engine.Stepper { return engine.NewStepper(options, c) }
}

// storeBehind unwraps a client of the simulation, whose requests would run other events in the middle of a moment.
func storeBehind(c client.Client) *apistore.Store {
	return reflect.ValueOf(c).Elem().FieldByName("Client").Interface().(*apistore.Store)
}

func (s *spy) scene(t *testing.T) (moment, *apistore.Store) {
	if c, err := s.process.Workloads.Writer(t.Context(), simulatedCluster); err == nil {
		s.workload = storeBehind(c)
	}
	var nodes []string
	for _, object := range s.management.All(machineKind) {
		nodes = append(nodes, object.GetName())
	}
	view, err := s.process.Workloads.Etcd(t.Context(), simulatedCluster, nodes)
	m := moment{Now: s.process.Now(), Outside: outside{Connected: err == nil}}
	for _, listed := range view.Members {
		status := view.Statuses[listed.Name]
		m.Outside.Members = append(m.Outside.Members, member{
			Name: listed.Name, ID: listed.ID, Answers: status.ID == listed.ID, Leads: status.Leader == listed.ID, Size: status.Size, InUse: status.SizeInUse,
		})
	}
	return m, s.workload
}

// inferMachines gives the machines the states that they have at the start or the end of the recorded steps. The simulation does not export its own.
func inferMachines(o *outside, objects []*unstructured.Unstructured, ending bool) {
	o.Updates, o.Machines = map[string]string{}, map[string]machineData{}
	for _, m := range o.Members {
		o.Machines[m.Name] = machineData{State: string(restore.Running)}
	}
	states := map[inplace.Step]inplace.NodeState{inplace.Updating: inplace.NodePrepared, inplace.RollingBack: inplace.NodeSucceeded}
	if ending {
		states = map[inplace.Step]inplace.NodeState{
			inplace.Preparing: inplace.NodePrepared, inplace.Updating: inplace.NodeSucceeded, inplace.RollingBack: inplace.NodeRolledBack,
		}
	}
	for _, object := range objects {
		if update := inplace.RecordOf(object); update.Active() {
			o.Updates[update.ID] = string(states[update.Step])
		}
		if object.GetKind() == clusterv1.ClusterKind {
			inferRestore(o, typed[clusterv1.Cluster](object), ending)
		}
	}
}

func inferRestore(o *outside, object *clusterv1.Cluster, ending bool) {
	set := func(state restore.State, id int64, names ...string) {
		for _, name := range names {
			o.Machines[name] = machineData{State: string(state), FencedBy: id}
		}
	}
	infer := func(p restore.Proposal, fencedBy int64) {
		set(restore.Stopped, fencedBy, p.Survivors...)
		set(restore.Gone, 0, p.Lost...)
		set(restore.Silent, 0, p.Unfenced...)
		o.Snapshot = p.SnapshotName()
	}
	if r, _ := restore.RecordOf(object); r != nil && r.Step == restore.Fencing && !ending {
		infer(r.Proposal, 0)
	} else if r != nil && r.Step != restore.Done {
		infer(r.Proposal, r.ID)
	}
	if request, _ := restore.RequestOf(object); request != nil {
		if o.Snapshot = request.Snapshot; request.Proposal != nil {
			infer(*request.Proposal, 0)
		}
		set(restore.Silent, 0, request.Fenced...)
	}
}
