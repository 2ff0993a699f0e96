// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"bytes"
	"errors"
	"flag"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/yaml"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/deploy"
	"github.com/slipway-project/slipway/internal/controllers/authorityrotation"
	"github.com/slipway-project/slipway/internal/controllers/cluster"
	"github.com/slipway-project/slipway/internal/controllers/clusterclass"
	"github.com/slipway-project/slipway/internal/controllers/clusterresourceset"
	"github.com/slipway-project/slipway/internal/controllers/defaultnetwork"
	"github.com/slipway-project/slipway/internal/controllers/kubeadmconfig"
	"github.com/slipway-project/slipway/internal/controllers/kubeadmcontrolplane"
	"github.com/slipway-project/slipway/internal/controllers/machine"
	"github.com/slipway-project/slipway/internal/controllers/machinedeployment"
	"github.com/slipway-project/slipway/internal/controllers/machinepool"
	"github.com/slipway-project/slipway/internal/controllers/machineset"
	"github.com/slipway-project/slipway/internal/controllers/machineupdate"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/model/machines"
)

var updateGoldens = flag.Bool("update", false, "update the golden files")

var startTime = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)

func newController[Snapshot, Status any](c engine.Controller[Snapshot, Status]) Controller {
	return func(bench engine.StepperOptions) *engine.Stepper { return engine.NewStepper(bench, c) }
}

// shippedControllers remember nothing of an earlier simulation.
func shippedControllers() (all []Controller) {
	for i := range freshControllers() {
		all = append(all, func(options engine.StepperOptions) *engine.Stepper { return freshControllers()[i](options) })
	}
	return slices.Clip(all)
}

func freshControllers() []Controller {
	return []Controller{
		newController(cluster.Controller()), newController(kubeadmcontrolplane.Controller()), newController(machinedeployment.Controller()), newController(machineset.Controller()),
		newController(machinepool.Controller()), newController(machine.Controller()), newController(kubeadmconfig.Controller()), newController(clusterresourceset.Controller()), newController(clusterresourceset.BindingController()),
		newController(defaultnetwork.Controller()), newController(authorityrotation.Controller()), newController(machineupdate.Controller(Nodes{})),
		newController(cluster.OwnersController()), newController(clusterclass.OwnersController()),
	}
}

func testScheme(t testing.TB) *runtime.Scheme {
	t.Helper()
	known := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{
		clientgoscheme.AddToScheme, clusterv1.AddToScheme, bootstrapv1.AddToScheme, controlplanev1.AddToScheme, addonsv1.AddToScheme, infrav1.AddToScheme,
		helmv1.AddToScheme, hostsv1.AddToScheme,
		maintenancev1.AddToScheme, configv1.AddToScheme, storagev1.AddToScheme,
	} {
		if err := add(known); err != nil {
			t.Fatal(err)
		}
	}
	return known
}

// sharedCRDs saves a copy for each simulator. No test changes them.
var sharedCRDs = sync.OnceValues(deploy.CRDs)

func newSimulator(t testing.TB) *Simulator {
	t.Helper()
	return newSimulatorWith(t, Options{Controllers: shippedControllers()})
}

func newSimulatorWith(t testing.TB, options Options) *Simulator {
	t.Helper()
	crds, err := sharedCRDs()
	if err != nil {
		t.Fatal(err)
	}
	options.Scheme, options.CRDs, options.Start = testScheme(t), crds, startTime
	s, err := New(options)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// readManifests reads the objects of a YAML file.
func readManifests(t testing.TB, path string) []*unstructured.Unstructured {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	var objects []*unstructured.Unstructured
	for decoder := yaml.NewYAMLOrJSONDecoder(bytes.NewReader(text), 4096); ; {
		object := &unstructured.Unstructured{}
		if err := decoder.Decode(&object.Object); errors.Is(err, io.EOF) {
			return objects
		} else if err != nil {
			t.Fatalf("%s: %v", path, err)
		}
		objects = append(objects, object)
	}
}

func (s *Simulator) applyFiles(t testing.TB, paths ...string) {
	t.Helper()
	for _, path := range paths {
		for _, object := range readManifests(t, path) {
			useFastKeys(object)
			if err := s.Apply(object, "kubectl", false); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// useFastKeys avoids RSA, whose keys take longer than all else in the creation of a cluster. TestGuard has the default.
func useFastKeys(object *unstructured.Unstructured) {
	inSpec := []string{"spec", "kubeadmConfigSpec", "clusterConfiguration", "encryptionAlgorithm"}
	switch object.GetKind() {
	case controlplanev1.KubeadmControlPlaneKind:
		set("ECDSA-P256", inSpec...)(object.Object)
	case controlplanev1.KubeadmControlPlaneKind + "Template":
		set("ECDSA-P256", append([]string{"spec", "template"}, inSpec...)...)(object.Object)
	}
}

const demoManifests = "../../examples/talk/"

var demoKey = client.ObjectKey{Namespace: "default", Name: "demo"}

// demoTemplate is copied by demoSimulator.
var demoTemplate *Simulator

// demoSimulator returns a simulator with the cluster of the demo manifests 1 to 5. The controllers
// start without any memory, as after a restart.
func demoSimulator(t testing.TB) *Simulator {
	t.Helper()
	if demoTemplate == nil {
		demoTemplate = createDemo(t)
	}
	s := newSimulator(t)
	s.copyFrom(t, demoTemplate)
	return s
}

// copyFrom copies everything except the memory of the controllers.
func (s *Simulator) copyFrom(t testing.TB, other *Simulator) {
	t.Helper()
	s.now, s.actions, s.untrackedChanges = other.now, slices.Clone(other.actions), other.untrackedChanges
	s.provisionalNames, s.replicas = maps.Clone(other.provisionalNames), maps.Clone(other.replicas)
	copyObjects(s.Store, other.Store)
	for _, owner := range s.clusterObjects() {
		source := other.clusters[client.ObjectKeyFromObject(owner)]
		ready, err := s.workloadClusterOf(owner)
		if err != nil {
			t.Fatal(err)
		}
		ready.copyFrom(source)
	}
}

// copyFrom copies the state of another workload cluster.
func (c *workloadCluster) copyFrom(other *workloadCluster) {
	c.initialized, c.endpoint, c.members = other.initialized, other.endpoint, etcdMembers{other.members.Clone(), maps.Clone(other.members.failures)}
	for id, h := range other.hosts {
		same := *h
		c.hosts[id] = &same
	}
	copyObjects(c.store, other.store)
}

func copyObjects(to, from *apistore.Store) {
	for _, kind := range from.Kinds() {
		for _, object := range from.All(kind) {
			to.Load(object)
		}
	}
}

func createDemo(t testing.TB) *Simulator {
	t.Helper()
	s := newSimulator(t)
	s.applyFiles(t, demoManifests+"1-cluster.yaml", demoManifests+"2-docker-cluster.yaml", demoManifests+"3-control-plane.yaml", demoManifests+"4-workers.yaml", demoManifests+"5-network.yaml")
	s.run(t)
	return s
}

func (s *Simulator) run(t testing.TB) {
	t.Helper()
	if err := s.Run(t.Context()); err != nil {
		t.Fatalf("%v\n%s", err, s.Report(true).Text())
	}
}

func golden(t *testing.T, name, got string) {
	t.Helper()
	path := filepath.Join("testdata", name+".txt")
	if *updateGoldens {
		if err := os.WriteFile(path, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatalf("%v; create it with: make test PACKAGES=./internal/forecast UPDATE=1", err)
	}
	if diff := cmp.Diff(string(want), got); diff != "" {
		t.Errorf("%s (-want +got; update it with: make test PACKAGES=./internal/forecast UPDATE=1):\n%s", path, diff)
	}
}

// The demo manifests lead to an available cluster.
func TestDemoBecomesAvailable(t *testing.T) {
	s := demoSimulator(t)
	report := s.Report(false)
	golden(t, "talk", report.Text())
	for _, summary := range report.Summaries {
		if !summary.Settled {
			t.Errorf("%s: %s", summary.Object, summary.Text)
		}
	}
	demo := s.clusters[demoKey]
	ready := 0
	for _, node := range demo.store.All(nodeKind.GroupKind()) {
		if isNodeReady(node) {
			ready++
		}
	}
	voters := demo.members.Voters()
	if ready != 4 || len(voters) != 3 {
		t.Errorf("%d ready Nodes, want 4; voters %v, want 3", ready, voters)
	}
}

// The same input leads to the same actions, statuses and times.
func TestSimulationIsDeterministic(t *testing.T) {
	first, second := demoSimulator(t), createDemo(t)
	if diff := cmp.Diff(first.Report(true), second.Report(true)); diff != "" {
		t.Errorf("two runs differ:\n%s", diff)
	}
	if !first.Now().Equal(second.Now()) {
		t.Errorf("simulated times %s and %s", first.Now(), second.Now())
	}
	for _, kind := range first.Store.Kinds() {
		if kind == secretKind.GroupKind() {
			continue // keys are random
		}
		if diff := cmp.Diff(objectsOf(first, kind), objectsOf(second, kind)); diff != "" {
			t.Errorf("%s of two runs differ:\n%s", kind, diff)
		}
	}
}

func objectsOf(s *Simulator, kind schema.GroupKind) []map[string]any {
	var all []map[string]any
	for _, object := range s.Store.All(kind) {
		all = append(all, object.Object)
	}
	return all
}

// Nothing happens in a settled simulation.
func TestSettledSimulationIsIdle(t *testing.T) {
	s := demoSimulator(t)
	before, actionsBefore := s.changeCount(), len(s.Actions())
	s.run(t)
	if s.changeCount() != before || len(s.Actions()) != actionsBefore {
		t.Errorf("%d changes and %d actions after everything was settled: %v", s.changeCount()-before, len(s.Actions())-actionsBefore, s.Actions()[actionsBefore:])
	}
}

// forceApply applies fields on behalf of another manager.
func (s *Simulator) forceApply(t *testing.T, text string) {
	t.Helper()
	object := &unstructured.Unstructured{}
	if err := yaml.Unmarshal([]byte(text), &object.Object); err != nil {
		t.Fatal(err)
	}
	if err := s.Apply(object, "somebody", true); err != nil {
		t.Fatal(err)
	}
}

// machineActionsSince returns the actions on machines since an index of Actions.
func (s *Simulator) machineActionsSince(before int) []string {
	var lines []string
	for _, action := range s.Actions()[before:] {
		if !action.Detail {
			lines = append(lines, action.Subject+": "+action.String())
		}
	}
	return lines
}

func TestScaleWorkers(t *testing.T) {
	s := demoSimulator(t)
	before := len(s.Actions())
	s.forceApply(t, "{apiVersion: cluster.x-k8s.io/v1beta2, kind: MachineDeployment, metadata: {namespace: default, name: demo-workers}, spec: {replicas: 3}}")
	s.run(t)
	if summary := s.summary(t, "MachineDeployment default/demo-workers"); !summary.Settled || summary.Available != 3 {
		t.Errorf("reached: %s", summary.Text)
	}
	lines := s.machineActionsSince(before)
	if len(lines) != 3 || !strings.Contains(lines[0], "scale MachineSet") || !strings.Contains(lines[0], "to 3") || !strings.Contains(lines[2], "create Machine") {
		t.Errorf("actions: %s", strings.Join(lines, "\n"))
	}
	before = len(s.Actions())
	s.forceApply(t, "{apiVersion: cluster.x-k8s.io/v1beta2, kind: MachineDeployment, metadata: {namespace: default, name: demo-workers}, spec: {replicas: 1}}")
	s.run(t)
	if summary := s.summary(t, "MachineDeployment default/demo-workers"); !summary.Settled || summary.Available != 1 {
		t.Errorf("reached: %s", summary.Text)
	}
	if nodes := len(s.clusters[demoKey].store.All(nodeKind.GroupKind())); nodes != 4 {
		t.Errorf("%d Nodes, want 4: those of deleted Machines must be deleted\n%s", nodes, strings.Join(s.machineActionsSince(before), "\n"))
	}
}

func (s *Simulator) summary(t *testing.T, object string) Summary {
	t.Helper()
	for _, standing := range s.Report(false).Summaries {
		if standing.Object == object {
			return standing
		}
	}
	t.Fatalf("no summary of %s", object)
	return Summary{}
}

// A deleted Machine is replaced, and nothing of it remains.
func TestDeletedWorkerIsReplaced(t *testing.T) {
	s := demoSimulator(t)
	var worker string
	for _, machine := range s.machineObjects() {
		if !machines.IsControlPlane(machine) {
			worker = machine.Name
		}
	}
	deleted := s.Store.Find(clusterv1.GroupVersion.WithKind("Machine").GroupKind(), client.ObjectKey{Namespace: "default", Name: worker})
	if err := s.Store.Delete(t.Context(), deleted.DeepCopy()); err != nil {
		t.Fatal(err)
	}
	s.run(t)
	if summary := s.summary(t, "MachineDeployment default/demo-workers"); !summary.Settled {
		t.Errorf("reached: %s\n%s", summary.Text, s.Report(false).Text())
	}
	demo := s.clusters[demoKey]
	if demo.store.Find(nodeKind.GroupKind(), client.ObjectKey{Name: worker}) != nil {
		t.Errorf("Node %s remains", worker)
	}
	for _, kind := range s.Store.Kinds() {
		if s.Store.Find(kind, client.ObjectKey{Namespace: "default", Name: worker}) != nil {
			t.Errorf("%s %s remains", kind.Kind, worker)
		}
	}
}

// Control-plane Machines that are deleted at the same time are replaced one by one. The first is
// drained and removed from etcd only after a new one is ready.
func TestDeletedControlPlanesAreReplaced(t *testing.T) {
	s := demoSimulator(t)
	before := len(s.Actions())
	deleted := map[string]bool{}
	for _, machine := range s.machineObjects() {
		if machines.IsControlPlane(machine) {
			deleted[machine.Name] = true
			if err := s.Store.Delete(t.Context(), machine.DeepCopy()); err != nil {
				t.Fatal(err)
			}
		}
	}
	s.run(t)
	existing := 0
	for _, machine := range s.machineObjects() {
		if deleted[machine.Name] {
			t.Errorf("Machine %s remains", machine.Name)
		}
		if machines.IsControlPlane(machine) {
			existing++
		}
	}
	if existing != len(deleted) || len(s.clusters[demoKey].members.Members) != existing {
		t.Errorf("%d control-plane Machines instead of %d, etcd members %v", existing, len(deleted), s.clusters[demoKey].members.Members)
	}
	cordoned, removed := -1, -1
	for at, line := range s.machineActionsSince(before) {
		if cordoned < 0 && strings.Contains(line, "cordon Node") {
			cordoned = at
		}
		if removed < 0 && strings.Contains(line, "remove etcd member") {
			removed = at
		}
	}
	if cordoned < 0 || removed < cordoned || t.Failed() {
		t.Errorf("the first Node is cordoned by action %d, the first member removed by action %d:\n%s", cordoned, removed, strings.Join(s.machineActionsSince(before), "\n"))
	}
}

// Deleting a Cluster deletes everything that was created for it. Other objects of the user remain.
func TestDeleteCluster(t *testing.T) {
	s := demoSimulator(t)
	cluster := s.Store.Find(clusterv1.GroupVersion.WithKind("Cluster").GroupKind(), demoKey)
	if err := s.Store.Delete(t.Context(), cluster.DeepCopy()); err != nil {
		t.Fatal(err)
	}
	s.run(t)
	var remaining []string
	for _, kind := range s.Store.Kinds() {
		for _, object := range s.Store.All(kind) {
			if kind != definitionKind && !strings.HasSuffix(kind.Kind, "Template") && kind.Kind != "ClusterResourceSet" {
				remaining = append(remaining, kind.Kind+" "+object.GetName())
			}
		}
	}
	if len(remaining) > 0 {
		t.Errorf("left: %v\n%s", remaining, s.Report(false).Text())
	}
}

// A blocked object is reported with the reason, and nothing else happens.
func TestBlockedIsReported(t *testing.T) {
	s := newSimulator(t)
	s.applyFiles(t, demoManifests+"1-cluster.yaml", demoManifests+"2-docker-cluster.yaml", demoManifests+"3-control-plane.yaml")
	missing := ""
	for _, template := range s.Store.All(infrav1.GroupVersion.WithKind("DockerMachineTemplate").GroupKind()) {
		missing = "DockerMachineTemplate default/" + template.GetName() + " does not exist"
		if err := s.Store.Delete(t.Context(), template.DeepCopy()); err != nil {
			t.Fatal(err)
		}
	}
	s.run(t)
	report := s.Report(false)
	if len(report.Actions) > 0 {
		t.Errorf("unexpected actions without a template: %v", report.Actions)
	}
	if text := report.Text(); !strings.Contains(text, "KubeadmControlPlane default/demo-control-plane: ") || missing == "" || !strings.Contains(text, missing) {
		t.Errorf("the missing template is not reported:\n%s", text)
	}
}

// New Nodes are named by the same scheme as existing ones.
func TestNodeNamesFollowProvider(t *testing.T) {
	for node, want := range map[string]string{"m-1-realm": "new-realm", "site-m-1": "site-new", "m-1": "new", "10.0.0.1": "new"} {
		s := newSimulator(t)
		c := &workloadCluster{simulator: s, store: s.Store, initialized: true, hosts: map[string]*host{}}
		c.learnNodeNaming(host{name: "m-1", node: node})
		if err := c.join(host{name: "new", providerID: "simulated:////new", version: "v1.36.3"}, ""); err != nil {
			t.Fatal(err)
		}
		if s.Store.Find(nodeKind.GroupKind(), client.ObjectKey{Name: want}) == nil {
			t.Errorf("existing Node %s of Machine m-1: Node %s of Machine new is missing", node, want)
		}
	}
}

// Controllers can move the leadership and remove members. The leader needs a quorum.
func TestEtcdOperations(t *testing.T) {
	s := demoSimulator(t)
	demo := s.clusters[demoKey]
	operator := etcdOperator{s}
	members := demo.members.view(nil).Members
	first, second, third := members[0], members[1], members[2]
	names := []string{first.Name, second.Name, third.Name}
	if leader, ok := demo.members.view(names).Leader(); !ok || leader.ID != first.ID {
		t.Errorf("leader is %v, want the first member", leader)
	}
	if err := operator.Operate(t.Context(), etcd.MoveLeader{Cluster: demoKey, From: first, To: second}); err != nil {
		t.Fatal(err)
	}
	for range 2 { // the second removal changes nothing
		if err := operator.Operate(t.Context(), etcd.RemoveMember{Cluster: demoKey, Member: first}); err != nil {
			t.Fatal(err)
		}
	}
	view := demo.members.view(names)
	if leader, ok := view.Leader(); !ok || leader.ID != second.ID || len(view.Members) != 2 || view.Statuses[first.Name].Err == "" {
		t.Errorf("leader %v of %v; answers %v", leader, view.Members, view.Statuses)
	}
	if err := operator.Operate(t.Context(), etcd.MoveLeader{Cluster: demoKey, From: second, To: first}); err == nil {
		t.Error("the leadership moved to a removed member")
	}
	for _, h := range demo.hosts {
		if h.node == second.Name {
			demo.stopHost(h.providerID)
		}
	}
	if leader, ok := demo.members.view(names).Leader(); ok {
		t.Errorf("leader is %v, with one of two voters", leader)
	}
}
