// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/controllers/helmchartproxy"
	"github.com/slipway-project/slipway/internal/controllers/helmreleaseproxy"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/addons/helm"
	"github.com/slipway-project/slipway/internal/model/addons/nodestart"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/operations/inspection/remedy"
	"github.com/slipway-project/slipway/test/long"
	"github.com/slipway-project/slipway/test/messages/verdicts"
)

const noCNI = "NetworkReady=false reason:NetworkPluginNotReady message:Network plugin returns error: cni plugin not initialized"

// cloud has a cluster of another provider with three control planes and a worker. Its kubelets register without a provider ID, and Helm
// installs the releases ccm and cni, which each wait for a Node that is Ready.
type cloud struct {
	*Simulator
	t        *testing.T
	jobs     map[plan.Ref]*charts.Job
	running  map[plan.Ref]helm.Request
	releases map[string]helm.Release
	// fails has errors by the name of a chart and a verb. podStates has containers that do not run, by the name of a chart.
	fails     map[string]string
	podStates map[string]corev1.ContainerState
	// ownID lets the kubelets set the provider ID.
	ownID bool
}

func newCloud(t *testing.T) *cloud {
	c := &cloud{t: t, jobs: map[plan.Ref]*charts.Job{}, running: map[plan.Ref]helm.Request{}, releases: map[string]helm.Release{}}
	crds, err := sharedCRDs()
	crds = slices.Clone(crds)
	for _, crd := range crds {
		if strings.HasPrefix(crd.Name, "docker") {
			crds = append(crds, inCloud(t, crd))
		}
	}
	if err == nil {
		c.Simulator, err = New(Options{Scheme: testScheme(t), CRDs: crds, Start: startTime, Controllers: append(withHealthChecks(),
			newController(helmchartproxy.Controller(c)), newController(helmreleaseproxy.Controller(c, cloudHelm{releases: c.releases})))})
	}
	if err != nil {
		t.Fatal(err)
	}
	c.operators[charts.System] = c
	for _, file := range []string{"1-cluster", "2-docker-cluster", "3-control-plane", "4-workers", "../health-checks"} {
		for _, object := range readManifests(t, demoManifests+file+".yaml") {
			object.SetLabels(nil)
			useFastKeys(object)
			if err := c.Apply(inCloud(t, object), "kubectl", false); err != nil {
				t.Fatal(err)
			}
		}
	}
	return c
}

// inCloud renames the kinds of the Docker provider.
func inCloud[T any](t *testing.T, object *T) *T {
	text, err := json.Marshal(object)
	renamed := new(T)
	if err := cmp.Or(err, json.Unmarshal([]byte(strings.NewReplacer("Docker", "Sky", "docker", "sky").Replace(string(text))), renamed)); err != nil {
		t.Fatal(err)
	}
	return renamed
}

func (c *cloud) addChart(name, more string) {
	c.forceApply(c.t, fmt.Sprintf(`{apiVersion: addons.cluster.x-k8s.io/v1alpha1, kind: HelmChartProxy,
  metadata: {namespace: default, name: %[1]s, annotations: {slipway.dev/max-changing-clusters: "1"}},
  spec: {clusterSelector: {}, repoURL: "oci://localhost/charts", chartName: %[1]s, version: 1.0.0,
    namespace: kube-system, options: {wait: true}, %s}}`, name, more))
}

func (c *cloud) Job(object plan.Ref) *charts.Job                         { return c.jobs[object] }
func (*cloud) Watch(context.Context, string, func(types.NamespacedName)) {}

// cloudHelm only reads releases.
type cloudHelm struct {
	helm.Client
	releases map[string]helm.Release
}

func (c cloudHelm) State(_ context.Context, target helm.Target) (helm.Release, error) {
	return c.releases[target.Name], nil
}

func (c *cloud) Operate(_ context.Context, operation plan.Operation) error {
	run := operation.(charts.Run)
	job, name := &charts.Job{Verb: run.Verb, Inputs: run.Inputs, Attempts: run.Attempt + 1, Ended: c.now}, run.Request.Source.Name
	c.jobs[run.Object] = job
	switch failure := c.fails[name+" "+string(run.Verb)]; {
	case failure != "":
		job.Err = &helm.Error{Reason: helm.ReasonReleaseFailed, Message: failure}
		if strings.Contains(failure, "deadline") {
			c.releases[name] = helm.Release{Revision: 1, Status: helm.StatusFailed}
		}
	case run.Verb == charts.Resolve:
		job.Chart = helm.Chart{Version: "1.0.0"}
	default:
		job.Ended, c.running[run.Object], c.releases[name] = time.Time{}, run.Request, helm.Release{Revision: 1, Status: "pending-install"}
	}
	return nil
}

// works starts the Pod of a chart on a Node, and reports whether it runs.
func (c *cloud) works(workload *workloadCluster, chart, node string) bool {
	if c.releases[chart].Revision == 0 {
		return false
	}
	pod := staticPod(chart, &host{node: node, version: "v1"}, metav1.Time{})
	pod.Annotations, pod.Labels, pod.Spec.HostNetwork = nil, nil, true
	state, broken := c.podStates[chart]
	if broken {
		pod.Status = corev1.PodStatus{Phase: corev1.PodPending, ContainerStatuses: []corev1.ContainerStatus{{Name: chart, Image: chart + ":1", State: state}}}
	}
	if err := workload.create(pod); err != nil {
		c.t.Fatal(err)
	}
	return !broken
}

// runNodes replaces the simulator's kubelets, and ends the waits of Helm.
func (c *cloud) runNodes(workload *workloadCluster) {
	for _, h := range workload.hosts {
		if h.unreachable == "" {
			_ = workload.becomeReady(h) // for its static Pods
			h.unreachable = "the test runs its kubelet"
		}
		node := workload.store.Find(nodeKind.GroupKind(), types.NamespacedName{Name: h.node})
		if node == nil || h.stopped || node.Object["spec"].(map[string]any)["unschedulable"] == true {
			continue
		}
		initialized := c.works(workload, "ccm", h.node)
		ready := c.works(workload, "cni", h.node) && (initialized || c.ownID)
		workload.store.MustModify(node, "", func(content map[string]any) {
			spec := content["spec"].(map[string]any)
			taints, _ := spec["taints"].([]any)
			taints = slices.DeleteFunc(taints, func(taint any) bool { return taint.(map[string]any)["key"] == nodestart.Taint })
			if !initialized {
				taints = append(taints, map[string]any{"key": nodestart.Taint, "effect": "NoSchedule"})
			}
			spec["taints"], spec["providerID"] = taints, ""
			if initialized || c.ownID {
				spec["providerID"] = h.providerID
			}
		})
		status := nodeStatus(h, metav1.ConditionTrue, node.GetCreationTimestamp())
		if !initialized {
			status.Addresses = nil
		}
		if !ready {
			status.Conditions[3].Status, status.Conditions[3].Message = corev1.ConditionFalse, noCNI
		}
		node = workload.store.Find(nodeKind.GroupKind(), types.NamespacedName{Name: h.node})
		workload.store.MustModify(node, statusSubresource, func(content map[string]any) { content["status"] = toJSONValue(status) })
		for object, request := range c.running {
			if ready {
				c.jobs[object].Ended, c.releases[request.Name] = c.now, helm.Release{Revision: 1, Status: helm.StatusDeployed, Mark: request.Mark}
				delete(c.running, object)
			}
		}
	}
}

// pass runs a round every five seconds.
func (c *cloud) pass(long time.Duration) {
	for end := c.now.Add(long); c.now.Before(end); c.now = c.now.Add(5 * time.Second) {
		for range 3 { // until the Nodes have registered, which no controller may see before runNodes
			if err := c.simulateEnvironment(); err != nil {
				c.t.Fatal(err)
			}
		}
		if workload := c.clusters[demoKey]; workload != nil {
			c.runNodes(workload)
		}
		if err := c.round(c.t.Context()); err != nil {
			c.t.Fatal(err)
		}
	}
}

// why also has the problem that ends slipway create cluster --wait.
func (c *cloud) why() string {
	tree, ends := c.tree(c.t), "nothing"
	e := verdicts.Explain(c.t, remedy.Advisor{Tree: tree}, clustertree.OfCluster(tree.Cluster))
	if list := creation.Problems(tree); len(list) > 0 && list[0].NeedsAction {
		ends = diagnosis.ProblemDetails(list[0])
	}
	text := fmt.Sprintf("root: %s\naction: %t\nnext: %v\nnotes: %v\nends: %s\n", e.RootCause, e.NeedsAction, e.Next, e.Notes, ends)
	for _, other := range e.Warnings {
		text += fmt.Sprintf("also: %s: %s\n", other.Object, other.Condition.Message)
	}
	return text
}

func (c *cloud) expectReady() {
	c.t.Helper()
	tree := c.tree(c.t)
	found := diagnosis.Findings(tree, clustertree.OfCluster(tree.Cluster))
	if len(found) > 0 || len(tree.Machines) != 4 || !diagnosis.AllDone(creation.Steps(tree)) {
		c.t.Errorf("%d Machines: %s", len(tree.Machines), c.why())
	}
}

func TestCloudStartsWithChartsThatNeedEachOther(t *testing.T) {
	c := newCloud(t)
	c.addChart("ccm", "")
	c.addChart("cni", "")
	c.pass(10 * time.Second)
	for range 40 {
		c.pass(5 * time.Second)
		expectText(t, c.why(), "action: false", "ends: nothing")
	}
	c.expectReady()
}

func TestCloudNamesMissingPartsInTurn(t *testing.T) {
	long.Scenario(t)
	c := newCloud(t)
	workload, _ := c.workloadClusterOf(c.clusterObjects()[0])
	workload.nodePrefix = "ip-" // nothing links a Node to its Machine
	c.pass(90 * time.Second)
	expectText(t, c.why(), "root: Machine/demo-control-plane", "waits for a cloud controller", "action: false", "ends: nothing")
	c.pass(2 * time.Minute)
	expectText(t, c.why(), "has no Pod of one", "waits for a Pod network", "action: true", "HelmChartProxy for your cloud's controller",
		"and one for a Pod network", nodestart.NoCloudControllerReason, "MachineHealthCheck demo-workers replaces",
		"!MachineHealthCheck demo-control-plane replaces", "!ootstrap")
	first := machines.Names(c.machineObjects())
	c.now = c.now.Add(10 * time.Minute)
	c.pass(time.Minute)
	if now := machines.Names(c.machineObjects()); len(now) != 2 || now[0] != first[0] || now[1] == first[1] {
		t.Errorf("the Machines %v became %v, want only another worker", first, now)
	}
	expectText(t, c.why(), "root: Machine/demo-control-plane", "has no Pod of one", "action: true", "MachineHealthCheck demo-workers replaces")

	c.addChart("ccm", "")
	c.pass(4 * time.Minute)
	expectText(t, c.why(), "waits for a Pod network", "cni plugin not initialized", nodestart.NoNetworkReason, "action: true", "HelmChartProxy for a Pod network",
		"!waits for a cloud controller", "!slipway addons", "!default-network")
	c.forceApply(t, `{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, metadata: {namespace: default, name: demo, annotations: {`+
		addons.OwnNetworkAnnotation+`: "true"}}}`)
	expectText(t, c.why(), "action: true", "ends: nothing")
	c.addChart("cni", "")
	c.pass(4 * time.Minute)
	c.expectReady()

	c.fails = map[string]string{"shop " + string(charts.Resolve): "not found"}
	c.addChart("shop", "")
	c.pass(30 * time.Second)
	tree := c.tree(t)
	conditions.Find(tree.Machines[3].Status.Conditions, clusterv1.ReadyCondition).Status = metav1.ConditionFalse
	*conditions.Find(tree.Machines[3].Status.Conditions, clusterv1.NodeHealthyCondition) = conditions.False(
		clusterv1.NodeHealthyCondition, clusterv1.NodeNotHealthyReason, "Node a waits for a Pod network")
	tree.Machines[3].Status.Conditions = append(tree.Machines[3].Status.Conditions, nodestart.Network.Condition(facts.Subject{}, ""))
	expectText(t, remedy.Advisor{Tree: tree}.Explain(clustertree.OfMachine(tree.Machines[3])).RootCause, "Pod network", "!shop")
}

func TestCloudNamesWhyPartIsMissing(t *testing.T) {
	long.Scenario(t)
	waiting := func(reason string) corev1.ContainerState {
		return corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: reason}}
	}
	crash := corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 1, Message: "no region"}}
	resolve, install := " "+string(charts.Resolve), " "+string(charts.Apply)
	type states = map[string]corev1.ContainerState
	for name, test := range map[string]struct {
		fails     map[string]string
		pods      states
		ownID     bool
		dependsOn string
		want      []string
	}{
		"image": {pods: states{"ccm": waiting("ImagePullBackOff")},
			want: []string{"root: Machine/", "Pod kube-system/ccm-", "cannot get the image ccm:1", "action: true", "describe pod ccm-", "correct the image"}},
		"crash":         {pods: states{"ccm": crash}, want: []string{"exits with code 1 (no region)", "action: true", "/var/log/pods", "!ends: nothing"}},
		"download":      {pods: states{"ccm": waiting("ContainerCreating")}, want: []string{"it is starting", "action: false", "ends: nothing"}},
		"network crash": {pods: states{"cni": crash}, want: []string{"Pod network: Pod kube-system/cni-", "action: true", "!cloud controller"}},
		"login": {fails: map[string]string{"ccm" + resolve: "401 Unauthorized"},
			want: []string{"root: HelmChartProxy/ccm: 401", "credentials", "ends: HelmChartProxy ccm", "also: Machine/"}},
		"render": {fails: map[string]string{"cni" + install: "nil pointer"}, want: []string{"root: HelmReleaseProxy/cni", "ends: HelmReleaseProxy cni"}},
		"timeout is an effect": {fails: map[string]string{"shop" + install: "context deadline exceeded", "cni" + resolve: "not found"},
			want: []string{"root: HelmChartProxy/cni: not found"}},
		"other chart": {fails: map[string]string{"shop" + resolve: "not found"}, pods: states{"ccm": crash},
			want: []string{"root: Machine/", "no region", "also: HelmChartProxy/shop"}},
		"wrong order": {dependsOn: "dependsOn: [cni]", want: []string{"has no Pod of one", "if HelmChartProxy ccm is needed for that, remove its dependsOn"}},
		"kubelet sets the ID": {ownID: true, fails: map[string]string{"ccm" + resolve: "not found"},
			want: []string{"root: HelmChartProxy/ccm", "waits for a cloud controller", "!Pod network"}},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCloud(t)
			c.fails, c.podStates, c.ownID = test.fails, test.pods, test.ownID
			c.addChart("ccm", test.dependsOn)
			c.addChart("cni", "")
			if name == "timeout is an effect" || name == "other chart" {
				c.addChart("shop", "")
			}
			c.pass(210 * time.Second)
			expectText(t, c.why(), test.want...)
		})
	}
}
