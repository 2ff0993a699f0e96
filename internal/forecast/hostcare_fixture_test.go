// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/controllers/hostreboot"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/operations/hosts/inventory"
	"github.com/slipway-project/slipway/internal/operations/hosts/rebooting"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/remedy"
	"github.com/slipway-project/slipway/test/messages/verdicts"
)

// careBench is a cluster whose hosts really stop for a reboot. Its operator checks each disruption.
type careBench struct {
	*Simulator
	t *testing.T
	// These are by the name of the Machine; patches also by their ID.
	boots     map[string]int
	offUntil  map[string]time.Time
	withdrawn map[string]bool
	patches   map[string]hostcare.PatchState
	// The faults apply to all hosts.
	patchFails, staysAway, keepsAsking bool
	// log has the patch commands and the reboots, each with the number of its Machine.
	log   []string
	names []string
}

func newCareBench(t *testing.T, controlPlanes, workers int32, more ...Controller) *careBench {
	t.Helper()
	b := &careBench{t: t, boots: map[string]int{}, offUntil: map[string]time.Time{}, withdrawn: map[string]bool{}, patches: map[string]hostcare.PatchState{}}
	b.Simulator = createdWithEndpoint(t, controlPlanes, workers,
		hostsv1.HostClusterSpec{ControlPlaneEndpoint: clusterv1.APIEndpoint{Host: "192.0.2.100", Port: 6443}},
		append(more, newController(hostreboot.Controller(b)))...)
	b.operators[hostcare.System], b.names = b, machines.Names(b.machineObjects())
	return b
}

func (b *careBench) Report(_ context.Context, machine *clusterv1.Machine, id string) (hostcare.Report, error) {
	if b.clusters[demoKey].hosts[machine.Spec.ProviderID].stopped {
		return hostcare.Report{}, errors.New("no route to host")
	}
	boot := fmt.Sprint(b.boots[machine.Name])
	return hostcare.Report{BootID: boot, Patch: b.patches[machine.Name+id], Problem: "exit code 7", RebootRequired: b.keepsAsking}, nil
}

func (b *careBench) Operate(_ context.Context, operation plan.Operation) error {
	name := operation.Target().Name
	i := slices.Index(b.names, name)
	if !b.node(i).Spec.Unschedulable {
		b.t.Errorf("%s: its Node is not cordoned", operation)
	}
	switch operation := operation.(type) {
	case hostcare.Patch:
		b.log, b.patches[name+operation.ID] = append(b.log, fmt.Sprint(operation.Command, i)), hostcare.PatchSucceeded
		if b.patchFails {
			b.patches[name+operation.ID] = hostcare.PatchFailed
		}
	case hostcare.Reboot:
		b.log = append(b.log, fmt.Sprint("reboot", i))
		b.powerOff(i)
	case hostcare.Withdraw:
		b.withdrawn[name] = true
	case hostcare.Rejoin:
		delete(b.withdrawn, name)
	}
	return nil
}

func (b *careBench) powerOff(i int) {
	view, err := workloadConnections{b.Simulator}.Etcd(b.t.Context(), demoKey, b.names)
	if leader, _ := view.Leader(); err != nil || len(view.Members) > 1 && leader.Name == b.names[i] || len(b.offUntil) > 0 {
		b.t.Errorf("%s stops while %s leads etcd and %v are off (%v)", b.names[i], leader.Name, b.offUntil, err)
	}
	b.switchOff(b.machine(i))
	b.offUntil[b.names[i]] = b.now.Add(3 * time.Second)
}

// step runs one round, after which hosts may have booted.
func (b *careBench) step() {
	b.rounds(b.t, 1)
	c := b.clusters[demoKey]
	for _, h := range c.hosts {
		if due, off := b.offUntil[h.name]; off && !b.staysAway && b.now.After(due) {
			delete(b.offUntil, h.name)
			h.stopped, h.unreachable = false, ""
			b.setHost(slices.Index(b.names, h.name), []any{}, "status", "conditions")
			if b.boots[h.name]++; h.controlPlane {
				member, _ := c.members.FindByName(h.node)
				c.members.Start(member.ID, h.node, b.now)
			}
			c.etcdChanged()
		}
	}
}

func (b *careBench) until(goal string, reached func() bool) {
	b.t.Helper()
	for rounds := 0; !reached(); rounds++ {
		if b.step(); rounds > 400 {
			b.t.Fatalf("not reached: %s; log %v; %s\n%s", goal, b.log, b.why(), b.Simulator.Report(true).Text())
		}
	}
}

// pass lets a long time pass in two parts, so that the timeouts that begin in the first one end.
func (b *careBench) pass(long time.Duration) {
	for range 2 {
		b.now = b.now.Add(long / 2)
		for range 12 {
			b.step()
		}
	}
}

func (b *careBench) machine(i int) *clusterv1.Machine {
	machine := &clusterv1.Machine{}
	b.expectError(b.Store.Get(b.t.Context(), client.ObjectKey{Namespace: "default", Name: b.names[i]}, machine), "")
	return machine
}

func (b *careBench) node(i int) *corev1.Node {
	node := &corev1.Node{}
	b.expectError(b.clusters[demoKey].store.Get(b.t.Context(), client.ObjectKey{Name: b.names[i]}, node), "")
	return node
}

func (b *careBench) host(i int) *hostsv1.Host {
	return b.hostOf(b.providerObject(b.machine(i).Spec.InfrastructureRef, "default"))
}

func (b *careBench) ask(i int, asks bool) { b.setHost(i, asks, "status", "system", "rebootRequired") }

func (b *careBench) setHost(i int, value any, path ...string) {
	host := b.Store.Find(hosts.HostKind.GroupKind(), client.ObjectKeyFromObject(b.host(i)))
	b.Store.MustModify(host, statusSubresource, set(value, path...))
}

func (b *careBench) cordon(i int, on bool) {
	store := b.clusters[demoKey].store
	store.MustModify(store.Find(nodeKind.GroupKind(), client.ObjectKey{Name: b.names[i]}), "", set(on, "spec", "unschedulable"))
}

func (b *careBench) at(i int, step hostcare.Step) func() bool {
	return func() bool { return hostcare.RecordOf(b.machine(i)).Step == step }
}

func (b *careBench) ended() bool   { return !hostcare.RunOf(b.clusterObjects()[0]).Active() }
func (b *careBench) stopped() bool { return hostcare.RunOf(b.clusterObjects()[0]).Stopped != "" }

func (b *careBench) tree() clustertree.Tree {
	var objects []*unstructured.Unstructured
	for _, kind := range clustertree.Kinds() {
		objects = append(objects, b.Store.All(kind)...)
	}
	tree, err := clustertree.New(objects, "demo")
	b.expectError(err, "")
	return tree
}

// why returns the root cause, the next steps, the notes and the warnings.
func (b *careBench) why() (text string) {
	tree := b.tree()
	for e := new(verdicts.Explain(b.t, remedy.Advisor{Tree: tree}, clustertree.OfCluster(tree.Cluster))); e != nil; e = e.Child {
		text += fmt.Sprint(e.RootCause, e.Next, e.Notes, e.Warnings)
	}
	return text
}

func (b *careBench) request(r rebooting.Request) error {
	_, _, err := r.Apply(b.t.Context(), b.Store, b.tree(), b.now)
	return err
}

// maintain and handBack do not wait, so they fail until the work is complete.
func (b *careBench) maintain(i int) error {
	return b.inventory().Maintain(b.t.Context(), b.host(i).Name, false, -1)
}
func (b *careBench) handBack(i int) error {
	return b.inventory().HandBack(b.t.Context(), b.host(i).Name, -1)
}

func (b *careBench) inventory() inventory.Inventory {
	return inventory.Inventory{Client: b.Store, Namespace: "default", Report: b.t.Logf}
}

func (b *careBench) expectError(err error, want string) {
	b.t.Helper()
	if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
		b.t.Fatalf("got %v, want the error %q", err, want)
	}
}

// expect compares the log since the last call, and looks for a text in slipway why.
func (b *careBench) expect(log, why string) {
	b.t.Helper()
	if got := strings.Join(b.log, " "); got != log || !strings.Contains(b.why(), why) {
		b.t.Fatalf("got %q, want %q and %q in: %s", got, log, why, b.why())
	}
	b.log = nil
}
