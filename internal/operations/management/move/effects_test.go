// SPDX-License-Identifier: Apache-2.0

package move

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/providers/probe/needs"
)

// willingSide accepts all objects.
type willingSide struct{ labelledSide }

func (willingSide) Create(context.Context, client.Object, ...client.CreateOption) error { return nil }

// problemsOf checks a move. The source also has the Cluster one, and the target the Cluster resident.
func problemsOf(t *testing.T, options Options, source, target string) error {
	const cluster = "Cluster %[1]s {metadata: {labels: {addons: all, name: %[1]s}}}\nMachine %[1]s <Cluster/%[1]s\n%[2]s"
	options.Source, options.Target = willingSide{}, willingSide{}
	options.setDefaults()
	m := &mover{Options: options, namespaces: map[string]bool{}}
	m.source, m.target = graphOf(t, fmt.Sprintf(cluster, "one", source)), graphOf(t, fmt.Sprintf(cluster, "resident", target))
	err := m.check(t.Context(), m.addJobs(func(*object) bool { return true }))
	for _, j := range m.jobs {
		err = errors.Join(err, j.problem)
	}
	for _, o := range m.source.extras(m.Selection) {
		if m.target.byKey[keyOf(o)] == nil && err == nil {
			err = m.copyShared(t.Context(), o, map[types.UID]*object{}, mark{})
		}
	}
	return err
}

func TestEffects(t *testing.T) {
	selector := func(label string) string { return "{clusterSelector: {matchLabels: {" + label + "}}}" }
	set := func(label string) string { return "ClusterResourceSet s {spec: " + selector(label) + "}" }
	rule := func(term string) string { return "MachineDrainRule r {spec: {machines: [" + term + "]}}" }
	policy := func(name, year, label string) string {
		return fmt.Sprintf("EtcdSnapshotPolicy %s {metadata: {creationTimestamp: '%s-01-01T00:00:00Z'}, spec: %s}\n", name, year, selector(label))
	}
	const resident, gains = "apply to Cluster default/resident", "would begin to apply"
	const onHost, spare = "HostMachine m <Cluster/one\nHost used {spec: {address: a, claim: {cluster: one, machine: m}}}\n", "Host spare {spec: {address: b}}"
	for name, test := range map[string]struct{ source, target, only, want string }{
		"a set for both":            {source: set("addons: all"), want: resident},
		"a set of no moved cluster": {source: set("name: resident"), want: resident},
		"a narrow set":              {source: set("name: one")},
		"an empty selector":         {source: set("")},
		"an equal set":              {source: set("addons: all"), target: set("addons: all")},
		"a set of the target":       {target: set("addons: all"), want: gains},
		"a paused set": {
			source: set("name: one"), want: "one side only",
			target: "ClusterResourceSet s {metadata: {annotations: {cluster.x-k8s.io/paused: ''}}, spec: " + selector("name: one") + "}",
		},
		"an older policy":       {source: policy("lab", "2020", ""), target: policy("own", "2021", ""), want: resident},
		"a younger policy":      {source: policy("lab", "2022", ""), target: policy("own", "2021", ""), want: gains},
		"a first policy":        {source: policy("lab", "2022", ""), want: resident},
		"each keeps its policy": {source: policy("lab", "2022", ""), target: policy("own", "2021", "name: resident")},
		"policies in another order": {
			source: policy("a", "2020", "") + policy("b", "2021", ""), target: policy("a", "2022", "") + policy("b", "2021", ""), want: gains,
		},
		"windows for all":           {source: "MaintenancePolicy m", want: resident},
		"windows of the target":     {target: "MaintenancePolicy m", want: gains},
		"equal windows":             {source: "MaintenancePolicy m", target: "MaintenancePolicy m"},
		"another namespace":         {target: policy("other/own", "2021", "")},
		"a rule for all":            {source: rule(""), want: resident},
		"a rule that can stay":      {source: rule(selector("name: resident")), only: "one"},
		"a rule for other Machines": {source: rule("{selector: {matchLabels: {gpu: big}}}")},
		"a rule of the target":      {target: rule(selector("addons: all")), want: gains},
		"one host twice":            {source: onHost, target: "Host twin {spec: {address: a}}", want: "as Host default/twin"},
		"the spare stays":           {source: onHost + spare, only: "one", want: "free Hosts would stay"},
		"the spare follows":         {source: onHost + spare},
		"the spare is taken":        {source: onHost + spare, target: "HostMachine w <Cluster/resident", want: "would take this one"},
		"it takes a spare":          {source: "HostMachine m <Cluster/one", target: spare, want: "would take Host default/spare"},
	} {
		options := Options{Selection: Selection{"default", test.only}}
		if err := problemsOf(t, options, test.source, test.target); (err == nil) != (test.want == "") || !strings.Contains(fmt.Sprint(err), test.want) {
			t.Errorf("%s: got %v, want %q", name, err, test.want)
		}
		options.AcceptChanges = true
		if err := problemsOf(t, options, test.source, test.target); err != nil {
			t.Errorf("%s, accepted: %v", name, err)
		}
	}
}

func TestRestoreGoesFirst(t *testing.T) {
	for step, refused := range map[string]bool{"Fencing": true, "Done": false} {
		cluster := fmt.Sprintf(`Cluster two {metadata: {annotations: {%s: '{"id": 1, "step": %q}'}}}`, clusterv1.EtcdRestoreAnnotation, step)
		if err := problemsOf(t, Options{AcceptChanges: true}, cluster, ""); strings.Contains(fmt.Sprint(err), "a restore has to end") != refused {
			t.Errorf("%s: %v", step, err)
		}
	}
}

func TestNeedsOf(t *testing.T) {
	const status = "status: {system: {architecture: arm64}, conditions: [{type: Reachable, status: 'True'}]}"
	g := graphOf(t, `
		Cluster a
		EtcdSnapshotPolicy p {spec: {store: {folder: /snapshots}}}
		Machine m <Cluster/a {spec: {version: v1.37.3, providerID: m, infrastructureRef: {name: m}}}
		Machine lost <Cluster/a {spec: {version: v1.37.3, providerID: lost, infrastructureRef: {name: lost}}}
		Host m {spec: {address: inner, jump: {address: outer, port: 22}, claim: {cluster: a, machine: m}}, `+status+`}
		Host lost {spec: {address: lost, claim: {cluster: a, machine: lost}}}`)
	want := &needs.Needs{Policy: "p", Folder: "/snapshots", SSHServers: []string{"outer:22"}, Bundles: []needs.Bundle{{Version: "v1.37.3", Architecture: "arm64"}}}
	if diff := cmp.Diff(want, needsOf(g.units[0])); diff != "" {
		t.Error(diff)
	}
}

// Backups of a cluster that manages itself have the same members.
func TestKeyMovesWithItsCluster(t *testing.T) {
	for _, owner := range []string{"<KubeadmControlPlane/a", ""} { // a Secret of the user has none
		g := graphOf(t, `
			Cluster a
			Cluster b
			KubeadmControlPlane a <Cluster/a {status: {conditions: [{type: SafeDefaults, status: 'True', reason: WithKey}]}}
			Secret a-sa `+owner)
		m := &mover{Options: Options{AcceptChanges: true}}
		for _, u := range g.units {
			want := u.root.GetName() == "a"
			if needed := m.destinationOf(u).SafeDefaults; needed != want || strings.Contains(names(u.members), "Secret/a-sa") != want {
				t.Errorf("owner %q: %s need the defaults: %t", owner, names(u.members), needed)
			}
		}
	}
}

func TestDestinationNamesVolumes(t *testing.T) {
	g := graphOf(t, `
		Cluster a
		Cluster b
		Machine a <Cluster/a {metadata: {annotations: {slipway.dev/local-volumes: '{"volumes":[{"name":"pvc-1"}]}'}}}
		Machine b <Cluster/b`)
	for _, u := range g.units {
		if held := (&mover{}).destinationOf(u).Volumes; held != (u.root.GetName() == "a") {
			t.Errorf("volumes hold %s: %t", names(u.members), held)
		}
	}
}
