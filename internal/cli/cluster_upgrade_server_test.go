// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/version"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines/nodeimages"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/clusters/upgrade"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/operations/inspection/outline"
	"github.com/slipway-project/slipway/test/eventually"
)

// fakeControllers replaces machines with an outdated version, for a cluster with one control-plane machine and one
// worker.
type fakeControllers struct {
	t          *testing.T
	management *managementCluster
}

// run reacts to every change until the context ends.
func (c fakeControllers) run(ctx context.Context, key client.ObjectKey, started, ended chan struct{}) {
	defer close(ended)
	w, err := c.management.watchClusterTree(ctx, "", key, clustertree.Kinds())
	if err != nil {
		c.t.Error(err)
		close(started)
		return
	}
	defer w.close()
	close(started)
	for {
		select {
		case <-ctx.Done():
			return
		case <-w.changed:
		}
		tree, err := w.read(ctx)
		if err != nil || tree.Cluster == nil || tree.ControlPlane == nil {
			continue
		}
		c.replaceMachines(ctx, tree.ControlPlane, clustertree.KubeadmControlPlaneKind, tree.ControlPlane.DesiredVersion(), tree.ControlPlaneMachines(), map[string]string{clusterv1.MachineControlPlaneLabel: ""}, tree.ControlPlane)
		for _, deployment := range tree.MachineDeployments {
			for _, set := range tree.MachineSetsOf(&deployment) {
				c.replaceMachines(ctx, &deployment, clustertree.MachineDeploymentKind, deployment.Spec.Template.Spec.Version, tree.MachinesOfDeployment(&deployment), nil, &set)
			}
		}
	}
}

// replaceMachines creates a machine with the version, deletes the others and updates the status. It ignores errors:
// they come from a stale cache, and the next change repeats the call.
func (c fakeControllers) replaceMachines(ctx context.Context, object metav1.Object, kind schema.GroupVersionKind, version string, list []clusterv1.Machine, labels map[string]string, owner metav1.Object) {
	current := false
	for _, machine := range list {
		if machine.Spec.Version == version {
			current = true
		} else {
			_ = c.management.client.Delete(ctx, &machine)
		}
	}
	if !current {
		ownerKind := kind
		if kind == clustertree.MachineDeploymentKind {
			ownerKind = clustertree.MachineSetKind
		}
		machine := &clusterv1.Machine{ObjectMeta: metav1.ObjectMeta{
			Namespace: object.GetNamespace(), Name: object.GetName() + "-" + nodeimages.VersionInName(version),
			Labels:          map[string]string{clusterv1.ClusterNameLabel: "demo"},
			OwnerReferences: []metav1.OwnerReference{*plan.OwnerReference(ownerKind, owner, true)},
		}}
		for key, value := range labels {
			machine.Labels[key] = value
		}
		secret := "data"
		machine.Spec = clusterv1.MachineSpec{
			ClusterName: "demo", Version: version, Bootstrap: clusterv1.Bootstrap{DataSecretName: &secret}, InfrastructureRef: clusterv1.ContractVersionedObjectReference{
				APIGroup: clustertree.DockerMachineKind.Group, Kind: clustertree.DockerMachineKind.Kind, Name: machine.Name,
			},
		}
		if c.management.client.Create(ctx, machine) == nil {
			machine.Status.Conditions = []metav1.Condition{{Type: clusterv1.AvailableCondition, Status: metav1.ConditionTrue, Reason: clusterv1.AvailableReason, LastTransitionTime: metav1.Now()}}
			if err := c.management.client.Status().Update(ctx, machine); err != nil && ctx.Err() == nil {
				c.t.Error(err)
			}
		}
	}
	if !current || len(list) != 1 {
		return
	}
	live := &unstructured.Unstructured{}
	live.SetGroupVersionKind(kind)
	if c.management.client.Get(ctx, client.ObjectKeyFromObject(keyObject(object)), live) != nil {
		return
	}
	if observed, _, _ := unstructured.NestedInt64(live.Object, "status", "observedGeneration"); observed == live.GetGeneration() {
		return
	}
	live.Object["status"] = map[string]any{
		"observedGeneration": live.GetGeneration(), "replicas": int64(1), "readyReplicas": int64(1), "availableReplicas": int64(1), "upToDateReplicas": int64(1),
		"conditions": []any{map[string]any{"type": "Available", "status": "True", "reason": "Available", "message": "", "lastTransitionTime": time.Now().UTC().Format(time.RFC3339)}},
	}
	_ = c.management.client.Status().Update(ctx, live)
}

func keyObject(object metav1.Object) client.Object {
	named := &unstructured.Unstructured{}
	named.SetNamespace(object.GetNamespace())
	named.SetName(object.GetName())
	return named
}

// createCluster creates a cluster and starts its controllers; stop ends them.
func (c fakeControllers) createCluster(ctx context.Context, change func(*creation.Request)) (stop func()) {
	c.t.Helper()
	spec := newClusterSpec(c.t, func(r *creation.Request) {
		r.Version, r.Workers = "v1.36.3", 1
		change(r)
	})
	if _, err := creation.Write(ctx, c.management.client, creation.Manifests(spec)); err != nil {
		c.t.Fatal(err)
	}
	deployment := &clusterv1.MachineDeployment{}
	if err := c.management.client.Get(ctx, client.ObjectKey{Namespace: "default", Name: "demo-workers"}, deployment); err != nil {
		c.t.Fatal(err)
	}
	set := &clusterv1.MachineSet{ObjectMeta: metav1.ObjectMeta{
		Namespace: "default", Name: "demo-workers-set", OwnerReferences: []metav1.OwnerReference{*plan.OwnerReference(clustertree.MachineDeploymentKind, deployment, true)},
	}}
	set.Spec = clusterv1.MachineSetSpec{ClusterName: "demo", Selector: deployment.Spec.Selector, Template: deployment.Spec.Template}
	if err := c.management.client.Create(ctx, set); err != nil {
		c.t.Fatal(err)
	}
	running, end := context.WithCancel(ctx)
	started, ended := make(chan struct{}), make(chan struct{})
	go c.run(running, client.ObjectKey{Namespace: "default", Name: "demo"}, started, ended)
	<-started
	return func() {
		end()
		<-ended
	}
}

// An upgrade starts with the control plane, resumes after an interruption, and ends with the same objects as create
// cluster.
func TestUpgradeOnAPIServer(t *testing.T) {
	running, m := useManagementCluster(t)
	c := fakeControllers{t: t, management: m}
	stop := c.createCluster(t.Context(), func(*creation.Request) {})
	key := client.ObjectKey{Namespace: "default", Name: "demo"}
	flags := upgradeFlags{target: targetFlags{namespace: "default"}, request: upgrade.Request{Version: "v1.37.1"}, wait: eventually.Limit}
	var output outputBuffer
	tool := &tool{out: &output, err: &output, now: time.Now}
	settle := func() {
		t.Helper()
		p := newProgress(&output, time.Now)
		at := clusterWait{
			key: key, timeout: eventually.Limit, operation: "creation", targetState: "ready", kinds: clustertree.Kinds(), problems: diagnosis.Problems,
			steps: func(tree clustertree.Tree) []diagnosis.Step { return upgrade.Steps(tree, "v1.36.3") },
		}
		if err := tool.waitFor(t.Context(), m, at, p); err != nil {
			t.Fatal(err)
		}
	}
	upgrade := func(ctx context.Context) error {
		t.Helper()
		upgrading := tool.newUpgrader(m, key, newProgress(&output, time.Now))
		u, err := upgrading.Plan(ctx, flags.request)
		if err != nil {
			t.Fatal(err)
		}
		if err := upgrading.DryRun(ctx, u); err != nil {
			t.Fatal(err)
		}
		return upgrading.Run(ctx, upgrade.Stage{Request: flags.request}, u, flags.wait)
	}
	workers := func() string {
		t.Helper()
		deployment := &clusterv1.MachineDeployment{}
		if err := m.client.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: "demo-workers"}, deployment); err != nil {
			t.Fatal(err)
		}
		return deployment.Spec.Template.Spec.Version + " " + deployment.Spec.Template.Spec.InfrastructureRef.Name
	}
	settle()
	stop()
	// Without controllers, the upgrade waits for the control plane until it is interrupted.
	ctx, interrupt := context.WithCancel(t.Context())
	over := make(chan error, 1)
	go func() { over <- upgrade(ctx) }()
	output.waitFor(t, "Control plane: 0 of 1 machine at v1.37.1")
	interrupt()
	if err := <-over; err == nil || !strings.Contains(err.Error(), "interrupted") {
		t.Fatalf("interrupted: %v", err)
	}
	if got := workers(); got != "v1.36.3 demo-workers-v1-36-3" {
		t.Fatalf("the workers were upgraded before the control plane: %s", got)
	}
	going, end := context.WithCancel(t.Context())
	started, ended := make(chan struct{}), make(chan struct{})
	go c.run(going, key, started, ended)
	defer func() { end(); <-ended }()
	<-started
	if err := upgrade(t.Context()); err != nil {
		t.Fatalf("%v, output:\n%s", err, output.text.String())
	}
	if got := workers(); got != "v1.37.1 demo-workers-v1-37-1" {
		t.Errorf("got workers at %s", got)
	}
	if err := upgrade(t.Context()); err != nil {
		t.Errorf("second run: %v", err)
	}
	for _, want := range []string{
		"KubeadmControlPlane default/demo-control-plane: upgrading from v1.36.3 to v1.37.1.", "Control plane: done in", "MachineDeployment default/demo-workers: upgrading from v1.36.3 to v1.37.1.",
		"Workers demo-workers: done in", "Cluster default/demo is at v1.37.1 after", "Cluster default/demo is already set to v1.37.1.",
	} {
		output.waitFor(t, want)
	}
	spec := newClusterSpec(t, func(r *creation.Request) { r.Version, r.Workers = "v1.37.1", 1 })
	creating, _, failures := newTool()
	if err := creating.applyCluster(t.Context(), m, spec, createFlags{}); err != nil || !strings.Contains(failures.String(), "already exists") {
		t.Errorf("create cluster of that version: %v %s", err, failures)
	}
	// With another image, the upgrade creates new templates and keeps the existing ones.
	flags.request.Image = "registry.local/node:other"
	if err := upgrade(t.Context()); err != nil {
		t.Fatal(err)
	}
	if got := workers(); got != "v1.37.1 demo-workers-v1-37-1-2" {
		t.Errorf("with another image: got workers at %s", got)
	}
	// With --dry-run, a missing image is only a note.
	startFakeContainerEngine(t)
	printing, printed, notes := newTool()
	pinned := catalog.PinnedVersions()[0]
	buildable := "slipway/node:" + pinned
	line := "upgrade cluster demo --to " + pinned + " --image " + buildable + " --dry-run --kubeconfig " + running.KubeconfigPath()
	if code := printing.run(t.Context(), strings.Fields(line)); code != 0 || !strings.Contains(printed.String(), "kind: KubeadmControlPlane") ||
		!strings.Contains(notes.String(), "Note: image "+buildable+" does not exist") {
		t.Errorf("--dry-run with a missing image: exit code %d\n%s\n%s", code, printed, notes)
	}
}

// The control plane passes each minor version, and the workers only the last one.
func TestUpgradeOverSeveralMinorVersions(t *testing.T) {
	running, m := useManagementCluster(t)
	known, err := catalog.Versions("")
	if err != nil || len(known) < 3 {
		t.Fatalf("versions %v, %v", known, err)
	}
	to, between, from := known[0], known[1], minorBefore(known[1])
	defer fakeControllers{t: t, management: m}.createCluster(t.Context(), func(r *creation.Request) { r.Version, r.Provider = from, creation.ProviderMemory })()
	runCommand := func(flags string) string {
		tool, out, failures := newTool()
		if code := tool.run(t.Context(), strings.Fields("upgrade cluster demo --to "+to+" "+flags+" --kubeconfig "+running.KubeconfigPath())); code != 0 {
			t.Fatalf("exit code %d\n%s\n%s", code, out, failures)
		}
		return out.String() + failures.String()
	}
	reader, _, _ := newTool()
	upgrading := reader.newUpgrader(m, client.ObjectKey{Namespace: "default", Name: "demo"}, newProgress(io.Discard, time.Now))
	eventually.NoError(t, "the machines exist", func() error {
		edits, err := upgrading.Plan(t.Context(), upgrade.Request{Version: between})
		if err == nil && len(edits.Workers) != 1 {
			return fmt.Errorf("the plan has %d edits of workers", len(edits.Workers))
		}
		return err
	})
	if printed := runCommand("--dry-run"); !strings.Contains(printed, "version: "+between) || !strings.Contains(printed, "run the command again for "+to) || strings.Contains(printed, "kind: MachineDeployment") {
		t.Errorf("--dry-run:\n%s", printed)
	}
	output := runCommand("--wait=" + eventually.Limit.String())
	for _, want := range []string{
		"KubeadmControlPlane default/demo-control-plane: upgrading from " + from + " to " + between + ".", "next is " + to + ".",
		"KubeadmControlPlane default/demo-control-plane: upgrading from " + between + " to " + to + ".",
		"MachineDeployment default/demo-workers: upgrading from " + from + " to " + to + ".", "Cluster default/demo is at " + to,
	} {
		if !strings.Contains(output, want) {
			t.Errorf("no %q in:\n%s", want, output)
		}
	}
}

// minorBefore returns a version of the minor version before another one.
func minorBefore(of string) string {
	parsed := version.MustParseSemantic(of)
	return fmt.Sprintf("v%d.%d.2", parsed.Major(), parsed.Minor()-1)
}

// Commands for single objects, and describe --watch, on a real API server.
func TestCommandsOnAPIServer(t *testing.T) {
	running, m := useManagementCluster(t)
	target := targetFlags{kubeconfig: running.KubeconfigPath(), namespace: "default"}
	if _, err := creation.Write(t.Context(), m.client, creation.Manifests(newClusterSpec(t, func(*creation.Request) {}))); err != nil {
		t.Fatal(err)
	}
	var watched outputBuffer
	gone := make(chan error, 1)
	go func() {
		tool := &tool{out: &watched, err: &watched, now: time.Now}
		gone <- tool.describeCluster(t.Context(), target, "demo", outline.Options{Grouping: true}, formatTable, true)
	}()
	watched.waitFor(t, "MachineDeployment/demo-workers")
	for _, test := range []struct{ line, want string }{
		{"rollout pause md/demo-workers", "is paused; resume it with"},
		{"rollout restart md/demo-workers", "paused by spec.paused"},
		{"rollout resume md demo-workers", "is resumed."},
		{"rollout restart md/demo-workers", "replaces its machines"},
		{"rollout pause kcp/demo-control-plane", "is paused; resume it with"},
		{"rollout resume kcp/demo-control-plane", "is resumed."},
		{"rollout restart kcp/demo-control-plane", "replaces its machines"},
		{"rollout restart kcp/demo-control-plain", "did you mean demo-control-plane?"},
		{"why cluster/demo", ": DockerCluster/demo: no controller has reported a condition yet"},
		{"why kcp demo-control-plane -o json", `"object": "KubeadmControlPlane/demo-control-plane"`},
		{"why dockermachinetemplate/demo-workers-v1-37-1", "has no status"},
		{"why machin/demo", `does not serve kind "machin"; did you mean machine`},
		{"upgrade cluster demo --to v1.39.0", "skips a minor version"},
		{"upgrade cluster demo --to v1.36.0 --dry-run", "Kubernetes does not support downgrades"},
		{"upgrade cluster demo --to v1.38.0 --dry-run -o yaml", "has not reported its state yet"},
		{"upgrade cluster nodemo --to v1.38.0", "Cluster default/nodemo does not exist"},
	} {
		tool, out, failures := newTool()
		tool.run(t.Context(), append(strings.Fields(test.line), "--kubeconfig", target.kubeconfig))
		if output := out.String() + failures.String(); !strings.Contains(output, test.want) {
			t.Errorf("slipway %s\n%s\nwant: %s", test.line, output, test.want)
		}
	}
	watched.waitFor(t, "MachineDeployment/demo-workers (paused): ")
	cluster := &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "demo"}}
	if err := m.client.Delete(t.Context(), cluster); err != nil {
		t.Fatal(err)
	}
	if err := <-gone; err != nil {
		t.Error(err)
	}
	watched.waitFor(t, "Cluster default/demo was deleted.")
}
