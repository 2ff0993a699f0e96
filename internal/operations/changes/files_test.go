// SPDX-License-Identifier: Apache-2.0

package changes

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

func TestFilesTakeFieldsOnlyFromCommands(t *testing.T) {
	f := newFixture(t)
	f.apply(edited(demoCluster, "team: a", "team: b"), "team: a -> b", "!Warnings")
	variable := edited(demoCluster, "team: a", "team: b", "version:", "variables: [{name: v, value: 1}], version:")
	f.as(topology.FieldManager).apply(variable, "variables")
	f.apply(edited(variable, "value: 1", "value: 2"), "v.value: 1 -> 2")
	f.as("flux").apply(edited(demoCluster, "team: a", "team: c"), "team: b -> c")
	f.apply(demoCluster, `conflict with "flux"`, "--force-conflicts")
}

func TestPruneFields(t *testing.T) {
	f := newFixture(t)
	f.as("slipway-cli").apply(edited(demoCluster, "labels:", "annotations: {slipway.dev/deletion-protection: 'true'}, labels:"), "set to true")
	smaller := edited(demoCluster, ", {name: b, class: w}", "", ", labels: {team: a}", "")
	f.apply(smaller, "demo: unchanged", `lacks: metadata.labels.team, spec.topology.workers.machineDeployments{"name":"b"}. To`)
	f.PruneFields = true
	f.apply(edited(smaller, "replicas: 1", "replicas: 2"), "team: removed", "!Warnings")
	if got := f.export(); strings.Contains(got, "name: b") || !strings.Contains(got, "replicas: 2") || !strings.Contains(got, `protection: "true"`) {
		t.Errorf("got:\n%s", got)
	}
	f.apply(edited(smaller, ", workers: {machineDeployments: [{name: a, class: w, replicas: 1}]}", ""), "machineDeployments: removed")
}

func TestSavedObjects(t *testing.T) {
	f := newFixture(t)
	record := `{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, metadata: {name: demo, annotations: {` + topology.RevisionAnnotation + `: r1}}}`
	f.as("slipway-clusterclass").apply(record, "set to r1")
	saved := f.export()
	f.as("slipway-clusterclass").apply(edited(record, "r1}", "r2}"), "r1 -> r2")
	f.apply(edited(saved, "v1.37.1", "v1.37.2"), "v1.37.1 -> v1.37.2", "!r2 -> r1")
	f.apply(edited(saved, "v1.37.1", "v1.37.2"), "demo: unchanged")
	f.apply(edited(saved, "v1.37.1", "v1.37.3"), "since the file was saved")
	f.as(DefaultManager).apply(edited(saved, "v1.37.1", "v1.37.3"), "v1.37.2 -> v1.37.3")
}

func TestNewNamespace(t *testing.T) {
	f := newFixture(t)
	f.Namespace += "-new"
	const secret = "---\n{apiVersion: v1, kind: Secret, metadata: {name: s}, stringData: {k: hunter2}}\n"
	namespace := "---\n{apiVersion: v1, kind: Namespace, metadata: {name: " + f.Namespace + "}}\n"
	f.apply(edited(secret, "k:", "'a b':")+namespace, "is invalid")
	f.apply(secret, "add this object to the files")
	f.apply(secret+namespace, "Secret "+f.Namespace+"/s: new")
	f.apply(edited(secret, "hunter2", "123456"), "expected string", "!123456")
	f.ShowValues = true
	f.apply(edited(secret, "hunter2", "hunter3"), "data.k: (not shown) -> (not shown)")
}

func TestReview(t *testing.T) {
	f := newFixture(t)
	f.Narrow = true
	answer := func(yes bool) func(*Proposal) (bool, error) { return func(*Proposal) (bool, error) { return yes, nil } }
	for i, test := range []struct {
		ask func(*Proposal) (bool, error)
		// changed is the Cluster that changes after the first plan.
		changed string
		plans   int
		want    error
	}{
		{answer(false), "other", 1, ErrDeclined}, {answer(true), "demo", 1, ErrOutdated}, {answer(true), "other", 1, nil},
		{nil, "demo", 1, ErrOutdated},
	} {
		label, plans := fmt.Sprint("team: t", i), 0
		writes, _, err := ReadManifest("file", []byte(edited(demoCluster, "team: a", label)))
		if err != nil {
			t.Fatal(err)
		}
		_, err = f.PlanAndApply(t.Context(), writes, nil, Review{Ask: test.ask, Prepare: func(*Proposal) error { return nil }, Show: func(*Proposal) error {
			if plans++; plans == 1 {
				f.as("slipway-cli").apply(edited(demoCluster, "demo", test.changed, "replicas: 1", fmt.Sprint("replicas: ", i+2)), "Changes:")
			}
			return nil
		}})
		if !errors.Is(err, test.want) || plans != test.plans || strings.Contains(f.export(), label) != (err == nil) {
			t.Errorf("case %d: got %v after %d plans:\n%s", i, err, plans, f.export())
		}
	}
}

func TestNewObjectInBusyNamespace(t *testing.T) {
	f := newFixture(t)
	f.Narrow = true
	proposal, err := f.PlanManifest(t.Context(), "file", []byte("{apiVersion: v1, kind: ConfigMap, metadata: {name: new}}"))
	if err != nil {
		t.Fatal(err)
	}
	f.apply(edited(demoCluster, "v1.37.1", "v1.37.2"), "v1.37.1 -> v1.37.2")
	if err := proposal.Apply(t.Context()); err != nil {
		t.Error(err)
	}
}

func TestNewPlanKeepsOtherChange(t *testing.T) {
	f, plans := newFixture(t), 0
	writes, _, err := ReadManifest("file", []byte(edited(demoCluster, "team: a", "team: b")))
	if err != nil {
		t.Fatal(err)
	}
	_, err = f.PlanAndApply(t.Context(), writes, nil, Review{Prepare: func(*Proposal) error { return nil }, Show: func(*Proposal) error {
		plans++
		f.as("slipway-cli").apply(edited(demoCluster, "name: b,", "name: b, replicas: 7,"), "Changes:")
		return nil
	}})
	if got := f.export(); err != nil || plans != 2 || !strings.Contains(got, "team: b") || !strings.Contains(got, "replicas: 7") {
		t.Errorf("got %v after %d plans:\n%s", err, plans, got)
	}
}

func TestTemplatesPrecedeTheirClass(t *testing.T) {
	var proposal Proposal
	for _, kind := range []string{"Namespace", "ClusterClass", "DevMachineTemplate"} {
		proposal.writes = append(proposal.writes, Write{Object: &unstructured.Unstructured{Object: map[string]any{"kind": kind}}})
	}
	if got := fmt.Sprint(proposal.inOrder()); got != "[Namespace  DevMachineTemplate  ClusterClass ]" {
		t.Error(got)
	}
}

func TestRefusedVersions(t *testing.T) {
	at := func(version string) *unstructured.Unstructured {
		return &unstructured.Unstructured{Object: map[string]any{"kind": "KubeadmControlPlane", "spec": map[string]any{"version": version, "clusterName": "demo"}}}
	}
	proposal := Proposal{results: []forecast.DryRunResult{{Before: at("v1.36.1"), After: at("v1.37.1")}}}
	err := proposal.checkVersions(func(client.ObjectKey) (clustertree.Tree, error) {
		return clustertree.Tree{Cluster: &clusterv1.Cluster{}, ControlPlane: &contract.Object{Unstructured: at("v1.36.1")}}, nil
	})
	if !strings.Contains(fmt.Sprint(err), "wait until it is Available") {
		t.Errorf("got %v", err)
	}
	proposal.Forecast.Hosts = []forecast.Host{{Version: "v1.37.1", Object: &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "infrastructure.cluster.x-k8s.io/v1beta2", "kind": "DockerMachine",
		"spec": map[string]any{"clusterName": "demo", "customImage": "slipway/node:v1.36.1"},
	}}}}
	if err := proposal.checkImageVersions(); !strings.Contains(fmt.Sprint(err), "would not start") {
		t.Errorf("got %v", err)
	}
}

func TestWorkerDowngrade(t *testing.T) {
	at := func(version string) *unstructured.Unstructured {
		return &unstructured.Unstructured{Object: map[string]any{"metadata": map[string]any{"uid": "pool"}, "spec": map[string]any{
			"clusterName": "demo", "template": map[string]any{"spec": map[string]any{"version": version}},
		}}}
	}
	for _, test := range []struct {
		version, node string
		refused       bool
	}{{"v1.37.1", "node", true}, {"v1.37.1", "", false}, {"v1.36.1", "node", false}} {
		pool, machine := clusterv1.MachinePool{}, clusterv1.Machine{}
		pool.UID, machine.OwnerReferences = "pool", []metav1.OwnerReference{{UID: "pool", Controller: new(true)}}
		machine.Spec.Version, machine.Status.NodeRef.Name = test.version, test.node
		proposal := Proposal{results: []forecast.DryRunResult{{Before: at("v1.37.1"), After: at("v1.36.1")}}}
		err := proposal.checkVersions(func(client.ObjectKey) (clustertree.Tree, error) {
			return clustertree.Tree{MachinePools: []clusterv1.MachinePool{pool}, Machines: []clusterv1.Machine{machine}}, nil
		})
		if strings.HasSuffix(fmt.Sprint(err), "downgrades; choose v1.37.1 or newer") != test.refused {
			t.Errorf("%+v: got %v", test, err)
		}
	}
}

func TestApplyOfADeletedClusterIsRefused(t *testing.T) {
	f := newFixture(t)
	held := edited(demoCluster, "labels:", "finalizers: [example.com/test], labels:")
	f.apply(held, "finalizers")
	if err := f.Client.Delete(t.Context(), &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: f.Namespace, Name: "demo"}}); err != nil {
		t.Fatal(err)
	}
	f.apply(held, "is being deleted, which no apply stops")
	f.apply(edited(held, "team: a", "team: b"), "Losses:", "Blocked Deleting")
}
