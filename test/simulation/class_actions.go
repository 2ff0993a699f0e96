// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"fmt"
	"maps"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/topology"
)

// classManifests describe the same cluster as the other manifests, by a ClusterClass.
const classManifests = `
apiVersion: cluster.x-k8s.io/v1beta2
kind: ClusterClass
metadata: {namespace: default, name: class}
spec:
  infrastructure:
    templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: DockerClusterTemplate, name: class}
    naming: {template: "{{ .cluster.name }}"}
  controlPlane:
    templateRef: {apiVersion: controlplane.cluster.x-k8s.io/v1beta2, kind: KubeadmControlPlaneTemplate, name: class}
    machineInfrastructure:
      templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: DockerMachineTemplate, name: class}
    naming: {template: "{{ .cluster.name }}-control-plane"}
    healthCheck: &checks
      checks:
        nodeStartupTimeoutSeconds: 480
        unhealthyNodeConditions: [{type: Ready, status: Unknown, timeoutSeconds: 120}, {type: Ready, status: "False", timeoutSeconds: 120}]
  workers:
    machineDeployments:
    - class: worker
      bootstrap: {templateRef: {apiVersion: bootstrap.cluster.x-k8s.io/v1beta2, kind: KubeadmConfigTemplate, name: class}}
      infrastructure: {templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: DockerMachineTemplate, name: class}}
      naming: {template: "{{ .cluster.name }}-{{ .machineDeployment.topologyName }}"}
      healthCheck: *checks
  variables:
  - {name: image, required: true, schema: {openAPIV3Schema: {type: string, default: a}}}
  - {name: password, required: false, schema: {openAPIV3Schema: {type: string, maxLength: 30, default: none}}}
  patches:
  - name: image
    definitions:
    - selector:
        apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
        kind: DockerMachineTemplate
        matchResources: {machineDeploymentClass: {names: [worker]}}
      jsonPatches: [{op: add, path: /spec/template/spec/customImage, valueFrom: {variable: image}}]
    - selector:
        apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
        kind: KubeadmConfigTemplate
        matchResources: {machineDeploymentClass: {names: [worker]}}
      jsonPatches:
      - {op: add, path: /spec/template/spec/preKubeadmCommands, valueFrom: {template: "[echo {{ .builtin.machineDeployment.infrastructureRef.name }}]"}}
      - {op: add, path: /spec/template/spec/preKubeadmCommands/-, valueFrom: {template: "login {{ .password }}"}}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DockerClusterTemplate
metadata: {namespace: default, name: class}
spec: {template: {spec: {}}}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DockerMachineTemplate
metadata: {namespace: default, name: class}
spec: {template: {spec: {}}}
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: KubeadmConfigTemplate
metadata: {namespace: default, name: class}
spec: {template: {spec: {joinConfiguration: {nodeRegistration: {kubeletExtraArgs: [{name: max-pods, value: "50"}]}}}}}
---
apiVersion: v1
kind: Secret
metadata: {namespace: default, name: users-secret}
data: {password: aHVudGVyMi1wbGFudGVkLXNlY3JldA==}
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: KubeadmControlPlaneTemplate
metadata: {namespace: default, name: class}
spec:
  template:
    spec:
      kubeadmConfigSpec:
        clusterConfiguration: {encryptionAlgorithm: ECDSA-P256}
        files:
        - {path: /etc/password, contentFrom: {secret: {name: users-secret, key: password}}}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {namespace: default, name: c}
spec:
  clusterNetwork: {pods: {cidrBlocks: [10.244.0.0/16]}, services: {cidrBlocks: [10.96.0.0/16]}, serviceDomain: cluster.local}
  topology:
    classRef: {name: class}
    version: v1.36.3
    controlPlane: {replicas: %d}
    workers: {machineDeployments: [{class: worker, name: workers, replicas: %d}]}
`

const className = "class"

var (
	classKind          = clusterv1.GroupVersion.WithKind(clusterv1.ClusterClassKind)
	configTemplateKind = kubeadmConfigKind.GroupVersion().WithKind("KubeadmConfigTemplate")
)

// classActions are changes of a cluster by its class. Only scenarios contain them.
var classActions = map[string]stepType{
	"the user upgrades the topology": {do: func(sim *simulation, _ Step) {
		sim.setField(clusterKind, clusterName, newVersion, "spec", "topology", "version")
	}},
	"the user changes a variable of the topology": {do: func(sim *simulation, step Step) {
		sim.setImageVariable([]string{"a", "b"}[step.Choice%2])
	}},
	"the user sets an invalid variable and removes it": {maxDuration: 5 * time.Minute, do: func(sim *simulation, step Step) {
		sim.during(step, func() { sim.setImageVariable(int64(5)) }, func() { sim.removeField(clusterKind, clusterName, "spec", "topology", "variables") })
	}},
	"the user sets a secret variable and removes it": {maxDuration: 5 * time.Minute, do: func(sim *simulation, step Step) {
		variable := []map[string]any{
			{"name": "password", "value": plantedSecret + "-is-too-long"}, {"name": "pasword", "value": plantedSecret}, {"name": "password", "value": plantedSecret + ": a: b"},
			{"name": "password", "value": plantedSecret},
		}[step.Choice%4]
		sim.during(step, func() { sim.setField(clusterKind, clusterName, []any{variable}, "spec", "topology", "variables") },
			func() { sim.removeField(clusterKind, clusterName, "spec", "topology", "variables") })
	}},
	"the user deletes the variables of the class and restores them": {maxDuration: 5 * time.Minute, do: func(sim *simulation, step Step) {
		if class := sim.find(classKind, className); class != nil {
			variables, _, _ := unstructured.NestedSlice(class.Object, "spec", "variables")
			sim.during(step, func() { sim.removeField(classKind, className, "spec", "variables") }, func() { sim.setField(classKind, className, variables, "spec", "variables") })
		}
	}},
	"the user deletes the class by force and restores it": {maxDuration: 5 * time.Minute, do: func(sim *simulation, step Step) {
		if class := sim.find(classKind, className); class != nil {
			sim.removeField(classKind, className, "metadata", "finalizers")
			sim.deleteIfExists(classKind, className)
			sim.after(step.Duration, func() { sim.recreate(class, "spec") })
		}
	}},
	"the user edits a template of the class": {do: func(sim *simulation, _ Step) {
		sim.setField(configTemplateKind, className, []any{"true"}, "spec", "template", "spec", "postKubeadmCommands")
	}},
	"the user deletes the templates that the class created": {do: func(sim *simulation, _ Step) {
		for _, template := range sim.createdTemplates() {
			sim.deleteObject(template)
		}
	}},
	"the process dies between two templates, and the user takes the change back": {do: func(sim *simulation, _ Step) {
		sim.setImageVariable("never-used")
		sim.onTemplateCreated = func() {
			sim.onTemplateCreated = nil
			sim.actor.process.kill(" between two templates")
			sim.after(0, func() { sim.setImageVariable("a") })
		}
	}},
	"the user changes the control planes of the class": {do: func(sim *simulation, step Step) {
		sim.setControlPlanePatch(fmt.Sprintf("[echo %d]", step.Choice))
	}},
	"the user breaks a patch for one cluster and takes it back": {maxDuration: 20 * time.Minute, do: func(sim *simulation, step Step) {
		sim.during(step, func() {
			sim.setControlPlanePatch(`{{ if eq .builtin.cluster.name "hosted-0" }}{{ fail "broken" }}{{ end }}[echo changed]`)
		}, func() { sim.setControlPlanePatch("") })
	}},
	"the user takes the change of the class back": {do: func(sim *simulation, _ Step) { sim.setControlPlanePatch("") }},
	"the user replaces the class without its recorded revisions": {do: func(sim *simulation, _ Step) {
		sim.removeField(classKind, className, "metadata", "annotations", topology.RecordedRevisionsAnnotation)
	}},
	"the user changes labels in the class": {maxDuration: 10 * time.Minute, do: func(sim *simulation, step Step) {
		before := sim.machineUIDs()
		sim.during(step, func() {
			sim.setField(classKind, className, map[string]any{"changed": "yes"}, "spec", "controlPlane", "metadata", "labels")
			sim.setField(templateKind, className, map[string]any{"changed": "yes"}, "spec", "template", "metadata", "labels")
		}, func() {
			if after := sim.machineUIDs(); !maps.Equal(before, after) {
				sim.reportViolation(invariantMetadataReplacesNothing, "%d Machines before, %d after, and not the same ones", len(before), len(after))
			}
		})
	}},
	"the user deletes a template of the class and creates it again": {maxDuration: 5 * time.Minute, do: func(sim *simulation, step Step) {
		template := sim.find(templateKind, className)
		if template == nil {
			return
		}
		sim.deleteObject(template)
		sim.after(step.Duration, func() { sim.recreate(template, "spec") })
	}},
	"another manager changes the workers beside the class": {do: func(sim *simulation, _ Step) {
		sim.setField(deploymentKind, workersName, int64(4), "spec", "replicas")
		sim.setField(deploymentKind, workersName, "yes", "metadata", "labels", "other")
	}},
}

func (sim *simulation) setImageVariable(value any) {
	sim.setField(clusterKind, clusterName, []any{map[string]any{"name": "image", "value": value}}, "spec", "topology", "variables")
}

// setControlPlanePatch sets the commands of all control planes by a template. Without one, it restores the original class.
func (sim *simulation) setControlPlanePatch(template string) {
	sim.edit(classKind, className, func(class *unstructured.Unstructured) {
		patches, _, _ := unstructured.NestedSlice(class.Object, "spec", "patches")
		if patches = patches[:1]; template != "" {
			patches = append(patches, map[string]any{"name": "commands", "definitions": []any{map[string]any{
				"selector": map[string]any{
					"apiVersion": controlPlaneKind.GroupVersion().String(), "kind": controlPlaneKind.Kind + "Template", "matchResources": map[string]any{"controlPlane": true},
				},
				"jsonPatches": []any{map[string]any{"op": "add", "path": "/spec/template/spec/kubeadmConfigSpec/preKubeadmCommands", "valueFrom": map[string]any{"template": template}}},
			}}})
		}
		_ = unstructured.SetNestedSlice(class.Object, patches, "spec", "patches")
	})
}

func (sim *simulation) machineUIDs() map[types.UID]bool {
	uids := map[types.UID]bool{}
	for _, machine := range sim.store.All(machineKind.GroupKind()) {
		uids[machine.GetUID()] = true
	}
	return uids
}

// unmetClassGoals lists the differences between the topology and the objects of the cluster.
func (sim *simulation) unmetClassGoals(cluster, deployment *unstructured.Unstructured) []string {
	problems := sim.unmetFleetGoals()
	if status, message := condition(cluster, clusterv1.TopologyReconciledCondition); status != "True" {
		problems = append(problems, "the topology is not reconciled: "+message)
	}
	version, _, _ := unstructured.NestedString(cluster.Object, "spec", "topology", "version")
	if has, _, _ := unstructured.NestedString(deployment.Object, "spec", "template", "spec", "version"); has != version {
		problems = append(problems, "the workers have "+has+", want "+version)
	}
	wanted, _, _ := unstructured.NestedSlice(cluster.Object, "spec", "topology", "workers", "machineDeployments")
	replicas, _, _ := unstructured.NestedInt64(deployment.Object, "spec", "replicas")
	if len(wanted) == 1 && wanted[0].(map[string]any)["replicas"] != replicas {
		problems = append(problems, "the workers have another number of replicas than the topology")
	}
	return problems
}
