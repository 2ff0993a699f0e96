// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/controllers/cluster"
	"github.com/slipway-project/slipway/internal/controllers/machinehealthcheck"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/operations/inspection/remedy"
	"github.com/slipway-project/slipway/internal/providers/hosts/hostcluster"
)

// Each object of a running cluster is deleted, right after all controllers have looked at it.
func TestEachLostObjectIsBackOrNamed(t *testing.T) {
	for _, class := range builtin.Current {
		t.Run(class, func(t *testing.T) {
			running := runningCluster(t, class)
			for _, object := range running.objects() {
				t.Run(object.GetKind()+" "+object.GetName(), func(t *testing.T) {
					p := newProcess(t, running)
					p.delete(object)
					answer := ""
					p.runFor(time.Minute, func() {
						if answer = p.answerTo(object, running); answer != back {
							p.expectNotAwaited(object)
						}
					})
					if t.Log(answer); answer == "" {
						t.Errorf("after a minute it is not back, and the verdict does not name it: %v\n%v", p.findings(), p.Report(false).Pending)
					}
				})
			}
		})
	}
}

// A Cluster is deleted at several steps of its creation.
func TestDeletionAwaitsNothing(t *testing.T) {
	for step := 2; step < 30; step += 3 {
		t.Run(fmt.Sprint("after step ", step), func(t *testing.T) {
			s := newSimulatorWith(t, Options{Controllers: watchfulControllers()})
			s.forceApply(t, builtinCluster(builtin.Containers))
			s.rounds(t, step)
			p, deleted := &process{Simulator: s, t: t}, s.firstOf("Cluster")
			for _, object := range s.objects() { // the objects stay long enough for a status
				if len(object.GetFinalizers()) > 0 {
					s.Store.MustModify(object, "", set(toJSONValue(append(object.GetFinalizers(), "example.com/slow")), "metadata", "finalizers"))
				}
			}
			p.delete(deleted)
			s.rounds(t, 30)
			p.expectNotAwaited(deleted)
		})
	}
}

func TestLostKeysBlockWithinSeconds(t *testing.T) {
	running := runningCluster(t, builtin.Containers)
	for _, name := range []string{"demo-ca", "demo-sa"} {
		for situation, prepare := range map[string]func(*process){
			"settled":       func(*process) {},
			"no connection": func(p *process) { p.clusters[demoKey].endpoint.Port++ },
			"other work":    func(p *process) { p.delete(p.Store.All(machineGroupKind)[1]) },
		} {
			t.Run(name+" "+situation, func(t *testing.T) {
				p := newProcess(t, running)
				secret := p.find(secretKind.GroupKind(), name)
				p.delete(secret)
				prepare(p)
				p.forceApply(t, strings.Replace(builtinCluster(builtin.Containers), "replicas: 1", "replicas: 2", 1))
				p.runFor(10*time.Second, func() { p.expectNotAwaited(secret) })
				want := []string{"KubeadmConfig", "KubeadmControlPlane"}
				if name == "demo-sa" {
					want = want[1:] // a worker joins without it
				}
				if got := p.blockedBy(subjectOf(secret)); !slices.Equal(got, want) {
					t.Fatalf("blocked are %v, want %v:\n%v", got, want, p.Report(false).Pending)
				}
				if p.runFor(time.Minute, nil); !p.isNamed(secret) || p.find(secretKind.GroupKind(), name) != nil {
					t.Fatalf("the verdict must name the Secret, and no other key may be generated: %v", p.findings())
				}
				// The advice leads to a Secret with nothing but the files.
				restored := &unstructured.Unstructured{Object: map[string]any{"apiVersion": "v1", "kind": "Secret", "data": secret.Object["data"]}}
				restored.SetNamespace("default")
				restored.SetName(name)
				if err := p.Store.Create(t.Context(), restored); err != nil {
					t.Fatal(err)
				}
				if p.runFor(time.Minute, nil); len(p.blockedBy(subjectOf(secret))) > 0 {
					t.Errorf("the restored Secret does not help: %v", p.findings())
				}
			})
		}
	}
}

func TestLostTemplateKeepsTheChangesOfAUser(t *testing.T) {
	s := runningCluster(t, builtin.Containers)
	kind := schema.GroupKind{Group: "bootstrap.cluster.x-k8s.io", Kind: "KubeadmConfigTemplate"}
	changed, err := s.Store.Modify(s.find(kind, builtin.Containers), "user", "", set([]any{"true"}, "spec", "template", "spec", "preKubeadmCommands"))
	if err != nil {
		t.Fatal(err)
	}
	s.run(t)
	p := newProcess(t, s)
	p.delete(changed)
	p.runFor(time.Minute, nil)
	if back := p.find(kind, builtin.Containers); back == nil || !cmp.Equal(back.Object["spec"], changed.Object["spec"]) {
		t.Errorf("the template is %v, want the spec %v", back, changed.Object["spec"])
	}
	if len(p.machineActionsSince(len(s.Actions()))) > 0 {
		t.Errorf("machines change: %v", p.machineActionsSince(len(s.Actions())))
	}
}

// No controller can create the template again, and the stored revision hides the loss until the class changes.
func TestLostTemplateOfOwnClassIsNamed(t *testing.T) {
	s := newSimulatorWith(t, Options{Controllers: watchfulControllers()})
	for _, object := range builtin.Objects("default", builtin.Memory) {
		if object.GetKind() == clusterv1.ClusterClassKind {
			object.SetName("own")
		}
		useFastKeys(object)
		if err := s.Apply(object, "user", false); err != nil {
			t.Fatal(err)
		}
	}
	s.forceApply(t, builtinCluster("own"))
	s.run(t)
	p, template := newProcess(t, s), s.find(schema.GroupKind{Group: "infrastructure.cluster.x-k8s.io", Kind: "DevClusterTemplate"}, builtin.Memory)
	p.delete(template)
	if p.runFor(time.Minute, nil); !p.isNamed(template) {
		t.Errorf("the verdict does not name it: %v", p.findings())
	}
}

func TestLostTemplateWithoutClassIsNamed(t *testing.T) {
	running := newSimulatorWith(t, Options{Controllers: watchfulControllers()})
	running.applyAndRun(t, creation.Manifests(creation.Spec{
		Namespace: "default", Name: "demo", Version: "v1.37.1", ControlPlanes: 1, Workers: 1,
		PodCIDR: creation.DefaultPodCIDR, ServiceCIDR: creation.DefaultServiceCIDR,
	}))
	templates := slices.DeleteFunc(running.objects(), func(object *unstructured.Unstructured) bool { return !strings.HasSuffix(object.GetKind(), "Template") })
	if len(templates) != 3 {
		t.Fatalf("the cluster has %d templates, want 3", len(templates))
	}
	for _, template := range templates {
		p := newProcess(t, running)
		p.delete(template)
		p.runFor(time.Minute, nil)
		found := p.findings()
		if len(found) != 1 || !found[0].NeedsAction || !strings.HasPrefix(found[0].Condition.Message, subjectOf(template).String()+" has been") {
			t.Errorf("without %s, the findings are %v", subjectOf(template), found)
		}
		again := template.DeepCopy()
		again.SetUID("")
		again.SetResourceVersion("")
		if err := p.Store.Create(t.Context(), again); err != nil {
			t.Fatal(err)
		}
		if p.runFor(time.Minute, nil); len(p.findings()) > 0 {
			t.Errorf("%s is back, and the findings are %v", subjectOf(template), p.findings())
		}
	}

	// The advice belongs to the root cause.
	p := newProcess(t, running)
	p.delete(p.find(secretKind.GroupKind(), "demo-sa"))
	p.runFor(time.Minute, nil)
	tree, err := clustertree.New(p.objects(), demoKey.Name)
	if err != nil {
		t.Fatal(err)
	}
	advisor := remedy.Advisor{Tree: tree, ReadTemplate: func(schema.GroupKind, string) (*unstructured.Unstructured, error) { return nil, nil }}
	expectText(t, fmt.Sprint(advisor.Explain(clustertree.Of(tree.ControlPlane)).Next),
		"slipway repair keys demo", "slipway restore FILE --key KEY-FILE --object secret/demo-sa", "!DockerMachineTemplate")
}

// Commands print the message without the guards of slipway why.
func TestLostConfigAdvisesNoDeletionOfAControlPlane(t *testing.T) {
	running := runningCluster(t, builtin.Containers)
	for _, config := range running.Store.All(schema.GroupKind{Group: "bootstrap.cluster.x-k8s.io", Kind: "KubeadmConfig"}) {
		p := newProcess(t, running)
		p.delete(config)
		p.runFor(10*time.Second, nil)
		_, ofControlPlane := config.GetLabels()[clusterv1.MachineControlPlaneLabel]
		if found := p.findings(); len(found) == 0 || strings.Contains(found[0].Condition.Message, "delete Machine") == ofControlPlane {
			t.Errorf("without %s, the findings are %v", subjectOf(config), found)
		}
	}
}

func TestBuiltinClassOfAnotherNamespace(t *testing.T) {
	s := newSimulatorWith(t, Options{Controllers: watchfulControllers()})
	s.forceApply(t, builtinCluster(builtin.Memory+", namespace: platform"))
	s.run(t)
	blocked := outcomes.Of(s.clusterObjects()[0].Status.Conditions, "topology")
	if blocked == nil || blocked.State != outcomes.Blocked || blocked.Awaited.Namespace != "platform" {
		t.Fatalf("the outcome is %v", blocked)
	}
	expectText(t, blocked.Message, "remove spec.topology.classRef.namespace")
	for _, object := range s.objects() {
		if object.GetNamespace() != "default" {
			t.Errorf("%s was created in namespace %s", subjectOf(object), object.GetNamespace())
		}
	}
	s.forceApply(t, builtinCluster(builtin.Memory))
	if s.run(t); len(s.findings()) > 0 {
		t.Errorf("the advice does not help: %v", s.findings())
	}
}

func watchfulControllers() []Controller {
	return append(settingsControllers(), newController(machinehealthcheck.Controller()), newController(cluster.SecretsController()))
}

func builtinCluster(class string) string {
	controlPlanes, variables := 3, ""
	if class == builtin.Hosts {
		variables = "variables: [{name: endpoint, value: 192.0.2.100}],"
	}
	return fmt.Sprintf(`{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, metadata: {namespace: default, name: demo},
  spec: {topology: {version: v1.37.1, classRef: {name: %s}, %s
  controlPlane: {replicas: %d}, workers: {machineDeployments: [{class: worker, name: a, replicas: 1}]}}}}`, class, variables, controlPlanes)
}

// runningCluster has been settled for long, so its controllers check as rarely as they ever do.
func runningCluster(t *testing.T, class string) *Simulator {
	s := newSimulatorWith(t, Options{Controllers: watchfulControllers()})
	if class == builtin.Hosts {
		s.addHosts(t, 1, 2, 3, 4)
		s.forceApply(t, "{apiVersion: v1, kind: Secret, metadata: {namespace: default, name: ssh}, type: kubernetes.io/ssh-auth}")
		for _, host := range slices.Clone(s.Store.All(hosts.HostKind.GroupKind())) {
			s.Store.MustModify(host, "", func(content map[string]any) {
				set("ssh", "spec", "keySecret")(content)
				set([]any{hostsv1.HostFinalizer}, "metadata", "finalizers")(content)
			})
		}
	}
	s.forceApply(t, builtinCluster(class))
	s.run(t)
	return s
}

func (s *Simulator) objects() (all []*unstructured.Unstructured) {
	for _, kind := range s.Store.Kinds() {
		if kind != definitionKind {
			all = append(all, s.Store.All(kind)...)
		}
	}
	return all
}

func (s *Simulator) find(kind schema.GroupKind, name string) *unstructured.Unstructured {
	return s.Store.Find(kind, client.ObjectKey{Namespace: "default", Name: name})
}

func (s *Simulator) findings() []diagnosis.Finding {
	tree, err := clustertree.New(s.objects(), demoKey.Name)
	if err != nil {
		panic(err)
	}
	if tree.Cluster == nil {
		return nil
	}
	return diagnosis.Findings(tree, clustertree.OfCluster(tree.Cluster))
}

func subjectOf(object *unstructured.Unstructured) facts.Subject {
	return facts.Subject{Kind: object.GetKind(), Name: object.GetName()}
}

func conditionsIn(object *unstructured.Unstructured) []metav1.Condition {
	var status struct {
		Conditions []metav1.Condition `json:"conditions"`
	}
	fields, _ := object.Object["status"].(map[string]any)
	_ = runtime.DefaultUnstructuredConverter.FromUnstructured(fields, &status)
	return status.Conditions
}

// process reconciles an object only after an event or at its requested time, unlike Simulator.Run, which also follows uncached reads.
type process struct {
	*Simulator
	t       *testing.T
	changes [][2]*unstructured.Unstructured
	due     map[reconcileKey]time.Time
}

func newProcess(t *testing.T, from *Simulator) *process {
	// The other controllers of providers need containers or hosts, so the simulated infrastructure stands in for them.
	controllers := append(watchfulControllers(), newController(hostcluster.Controller()))
	p := &process{Simulator: newSimulatorWith(t, Options{Controllers: controllers}), t: t, due: map[reconcileKey]time.Time{}}
	for _, object := range from.objects() { // the store derives a UID from the number of earlier objects with the name
		earlier := &unstructured.Unstructured{}
		earlier.SetGroupVersionKind(object.GroupVersionKind())
		earlier.SetNamespace(object.GetNamespace())
		earlier.SetName(object.GetName())
		if err := p.Store.Create(t.Context(), earlier); err != nil {
			t.Fatal(err)
		}
	}
	p.copyFrom(t, from)
	p.Store.OnChange = func(before, after *unstructured.Unstructured) {
		p.changes = append(p.changes, [2]*unstructured.Unstructured{before, after})
	}
	for range 2 { // the first time may write, and the second leaves the longest time until the next check
		for i, stepper := range p.steppers {
			for _, object := range p.Store.All(stepper.Kind().GroupKind()) {
				p.due[reconcileKey{i, client.ObjectKeyFromObject(object)}] = p.now
			}
		}
		p.now = p.now.Add(10 * time.Minute)
		p.step()
	}
	if found := p.findings(); slices.ContainsFunc(found, func(f diagnosis.Finding) bool { return f.NeedsAction }) {
		t.Fatalf("the cluster needs action from the start: %v", found)
	}
	return p
}

func (p *process) delete(object *unstructured.Unstructured) {
	if err := p.Store.Delete(p.t.Context(), object.DeepCopy()); err != nil {
		p.t.Fatal(err)
	}
}

// runFor calls check, which may be nil, after each second with changes.
func (p *process) runFor(duration time.Duration, check func()) {
	for end, first := p.now.Add(duration), true; p.now.Before(end); first = false {
		p.now = p.now.Add(time.Second)
		before := p.changeCount()
		if err := p.simulateEnvironment(); err != nil {
			p.t.Fatal(err)
		}
		if p.step(); check != nil && (first || p.changeCount() != before) {
			check()
		}
	}
}

// step delivers events and reconciles, until nothing is due.
func (p *process) step() {
	for range 20 {
		for _, change := range p.changes {
			for i, stepper := range p.steppers {
				for _, key := range stepper.KeysForChange(p.t.Context(), p.cached(change[0]), p.cached(change[1])) {
					p.due[reconcileKey{i, key}] = p.now
				}
			}
		}
		p.changes = nil
		keys := slices.DeleteFunc(slices.Collect(maps.Keys(p.due)), func(key reconcileKey) bool { return p.due[key].After(p.now) })
		if len(keys) == 0 {
			return
		}
		slices.SortFunc(keys, func(a, b reconcileKey) int {
			return (a.controller-b.controller)*2 + strings.Compare(a.key.String(), b.key.String())
		})
		for _, key := range keys {
			delete(p.due, key)
			if next := p.reconcile(p.t.Context(), key).due; !next.IsZero() {
				p.due[key] = next
			}
		}
	}
}

func (p *process) cached(object *unstructured.Unstructured) *engine.CachedObject {
	if object == nil {
		return nil
	}
	return &engine.CachedObject{Typed: p.Store.Typed(object), Unstructured: object}
}

const back = "back"

// answerTo describes how the deletion of an object has ended; empty if it is lost in silence.
func (p *process) answerTo(deleted *unstructured.Unstructured, before *Simulator) string {
	kind := deleted.GroupVersionKind().GroupKind()
	switch now := p.find(kind, deleted.GetName()); {
	case slices.ContainsFunc(p.Store.All(kind), func(object *unstructured.Unstructured) bool { return succeeds(object, deleted, before) }):
		return back
	case p.isNamed(deleted):
		return "named"
	case now != nil && len(now.GetFinalizers()) > 0 && slices.ContainsFunc(outcomes.In(conditionsIn(now)), func(o outcomes.Outcome) bool {
		return o.State == outcomes.Blocked && o.Reason == clusterv1.DeletingReason
	}):
		return "refused"
	case deleted.GetUID() == before.clusterObjects()[0].UID && len(p.objects()) < len(before.objects())/2 && now == nil:
		return "the cluster has ended with it, so no verdict is left"
	}
	return ""
}

// succeeds reports whether an object is new, and has the name or else the owners of a deleted one.
func succeeds(object, deleted *unstructured.Unstructured, before *Simulator) bool {
	earlier := before.find(object.GroupVersionKind().GroupKind(), object.GetName())
	if object.GetDeletionTimestamp() != nil || earlier != nil && earlier.GetUID() == object.GetUID() {
		return false
	}
	sameOwners := len(deleted.GetOwnerReferences()) > 0 && cmp.Equal(object.GetOwnerReferences(), deleted.GetOwnerReferences())
	return object.GetName() == deleted.GetName() || earlier == nil && sameOwners
}

func (p *process) isNamed(object *unstructured.Unstructured) bool {
	return slices.ContainsFunc(p.findings(), func(f diagnosis.Finding) bool {
		return f.NeedsAction && (f.Outcome.Awaited == subjectOf(object) || f.Kind == object.GetKind() && f.GetName() == object.GetName())
	})
}

// blockedBy returns the kinds of the objects that are blocked by one.
func (p *process) blockedBy(awaited facts.Subject) (kinds []string) {
	for _, object := range p.objects() {
		if slices.ContainsFunc(outcomes.In(conditionsIn(object)), func(o outcomes.Outcome) bool { return o.State == outcomes.Blocked && o.Awaited == awaited }) {
			kinds = append(kinds, object.GetKind())
		}
	}
	slices.Sort(kinds)
	return slices.Compact(kinds)
}

var saysYet = regexp.MustCompile(`(exist|created|provisioned|initialized|established|checked|Node|Machine) yet|yet initialized|to be created`)

// expectNotAwaited fails for a message that takes a deleted object for a future one: it names the object, or belongs to one that is being deleted.
func (p *process) expectNotAwaited(deleted *unstructured.Unstructured) {
	names := regexp.MustCompile(`\b` + deleted.GetKind() + ` (default/)?` + regexp.QuoteMeta(deleted.GetName()) + `($|[^-\w])`)
	for _, object := range p.objects() {
		for _, condition := range conditionsIn(object) {
			for line := range strings.Lines(condition.Message) {
				if saysYet.MatchString(line) && (names.MatchString(line) || object.GetDeletionTimestamp() != nil) {
					p.t.Errorf("%s says in %s: %s", subjectOf(object), condition.Type, line)
				}
			}
		}
	}
}
