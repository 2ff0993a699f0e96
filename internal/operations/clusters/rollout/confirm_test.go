// SPDX-License-Identifier: Apache-2.0

package rollout

import (
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/model/objects/manifest"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

// blockedWorkers have the strategy InPlaceOnly from settings, and a change that needs new Machines.
const blockedWorkers = `{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster,
  metadata: {namespace: ns, name: a, generation: 1, annotations: {slipway.dev/applied-settings: "updateStrategy=InPlaceOnly ClusterSettings/s\n"}},
  spec: {paused: false, topology: {classRef: {name: c}, workers: {machineDeployments: [{name: w}]}}},
  status: {observedGeneration: 1, conditions: [{type: TopologyReconciled, status: "True", observedGeneration: 1},
    {type: RollingOut, status: "True", message: "set slipway.dev/update-strategy=Replace"}]}}
---
{apiVersion: cluster.x-k8s.io/v1beta2, kind: MachineDeployment, spec: {clusterName: a, replicas: 1},
  metadata: {namespace: ns, name: w, uid: w, generation: 5, annotations: {slipway.dev/update-strategy: InPlaceOnly},
    labels: {topology.cluster.x-k8s.io/owned: "", topology.cluster.x-k8s.io/deployment-name: w}},
  status: {observedGeneration: 5, conditions: [{type: RollingOut, status: "True", message: ""}` + needsNewMachines + `]}}`

const needsNewMachines = `, {type: slipway.dev/NeedsNewMachines, status: "True"},
    {type: machinedeployment.slipway.dev/Blocked, status: "True", reason: InPlaceUpdateNotPossible}`

// missingTemplate blocks a MachineSet of these workers instead.
var missingTemplate = strings.Replace(blockedWorkers, needsNewMachines, "", 1) + `
---
{apiVersion: cluster.x-k8s.io/v1beta2, kind: MachineSet,
  metadata: {namespace: ns, name: w-1, uid: set, ownerReferences: [{kind: MachineDeployment, name: w, uid: w, controller: true}]},
  spec: {clusterName: a, template: {spec: {infrastructureRef: {apiGroup: example.com, kind: Template, name: missing}}}},
  status: {conditions: [{type: ScalingUp, status: "True"}, {type: Paused, status: "False"},
    {type: machineset.slipway.dev/Blocked.Template.missing, status: 'True', reason: TemplateNotAvailable}]}}`

// No time passes in this test: each state may last for as long as the controllers take.
func TestNoCauseFromBeforeAChangeEndsAWait(t *testing.T) {
	acting := func(object string) []forecast.ControllerPlan {
		return []forecast.ControllerPlan{{Object: object, Outcome: "Acting", Actions: []forecast.PlannedAction{{Action: "apply X"}}}}
	}
	const failing = `{type: machinedeployment.slipway.dev/Failing, status: "True", reason: ActionFailed}`
	noSecret := []string{`Reconciled, status: "True"`, `Reconciled, status: "False", reason: ReconcileFailed`, needsNewMachines, ""}
	topology := func(outcome string) []forecast.ControllerPlan {
		return []forecast.ControllerPlan{{Object: "Cluster ns/a", Outcome: outcome}}
	}
	const never = "{name: w, metadata: {annotations: {slipway.dev/update-strategy: Replace}}}"
	for name, test := range map[string]struct {
		objects string
		edits   []string
		plans   []forecast.ControllerPlan
		ends    bool
	}{
		"nothing has changed":               {blockedWorkers, nil, nil, true},
		"the Cluster repeats the old cause": {blockedWorkers, []string{"strategy: InPlaceOnly", "strategy: Replace"}, nil, false},
		"the topology has not passed it on": {blockedWorkers, []string{"{name: w}", never}, nil, false},
		"the template is still missing":     {missingTemplate, nil, nil, true},
		"the topology has not observed it":  {missingTemplate, []string{"name: a, generation: 1", "name: a, generation: 2"}, nil, false},
		"the owner has not observed it":     {missingTemplate, []string{"generation: 5", "generation: 6"}, nil, false},
		"the owner has only reported it":    {missingTemplate, nil, acting("MachineDeployment ns/w"), false},
		"the topology has only reported it": {missingTemplate, nil, acting("Cluster ns/a"), false},
		"other workers change":              {missingTemplate, nil, acting("MachineDeployment ns/other"), true},
		"the step of the owner fails": {missingTemplate, []string{`{type: RollingOut, status: "True", message: ""}`, failing},
			acting("MachineDeployment ns/w"), true},
		"a Secret is missing":     {blockedWorkers, noSecret, topology("Blocked"), true},
		"the Secret has returned": {blockedWorkers, noSecret, topology("Converged"), false},
		"the template exists now": {missingTemplate, []string{"missing", "created"}, nil, false},
		"the Cluster is paused":   {missingTemplate, []string{`"False"`, `"True"`, "paused: false", "paused: true", "Blocked", "Waiting"}, nil, true},
		"the Cluster was resumed": {missingTemplate, []string{`"False"`, `"True"`, "Blocked", "Waiting"}, nil, false},
	} {
		content, err := manifest.Read([]byte(strings.NewReplacer(test.edits...).Replace(test.objects)))
		if err != nil {
			t.Fatal(name, err)
		}
		var objects []*unstructured.Unstructured
		for _, object := range content.Objects {
			objects = append(objects, object.Unstructured)
		}
		tree, err := clustertree.New(objects, "a")
		if err != nil {
			t.Fatal(name, err)
		}
		kind, template := schema.GroupVersionKind{Group: "example.com", Version: "v1", Kind: "Template"}, &unstructured.Unstructured{}
		template.SetGroupVersionKind(kind)
		template.SetNamespace("ns")
		template.SetName("created")
		template.SetCreationTimestamp(metav1.Now())
		mapper := meta.NewDefaultRESTMapper([]schema.GroupVersion{kind.GroupVersion()})
		mapper.Add(kind, meta.RESTScopeNamespace)
		api := fake.NewClientBuilder().WithRESTMapper(mapper).WithObjects(template).Build()
		problems := Confirmed(t.Context(), api, tree, Status{}.Problems(tree), test.plans)
		if ends := slices.ContainsFunc(problems, func(p diagnosis.Problem) bool { return p.NeedsAction }); ends != test.ends {
			t.Errorf("%s: the wait ends: %t, with %v", name, ends, problems)
		}
	}
}
