// SPDX-License-Identifier: Apache-2.0

package main

import (
	"strings"
	"testing"
)

// from is the version of the examples.
const from, to = "v1.36.8", "v1.37.3"

func TestFlux(t *testing.T) {
	r := start(t)
	r.run("plain", withoutClass)
	r.run("class", withClass)
	r.run("builtin", withBuiltinClass)
}

func withoutClass(r *repository) {
	r.text = r.example("memory.yaml") + r.example("pools/memory.yaml")
	r.edit("        inMemory: {}", "        inMemory: {vm: {provisioning: {startupDuration: 1s}}}")
	r.expectNewInProgress("Cluster", "KubeadmControlPlane", "MachineDeployment", "MachinePool")
	r.sync(7, from)
	r.edit("replicas: 2", "replicas: 1")
	r.edit("replicas: 3", "replicas: 1")
	r.sync(3, from)

	r.expectWarnings("upgrade cluster memory --dry-run --kubernetes-version "+to,
		"spec.version of KubeadmControlPlane", "spec.template.spec.version of MachineDeployment", "spec.template.spec.version of MachinePool")
	r.expectWarnings("delete cluster memory --dry-run", "Cluster plain/memory, and may create it again")
	r.expectWarnings("scale machinedeployment/memory-workers --replicas 2 --wait", "spec.replicas of MachineDeployment plain/memory-workers")
	before := r.sync(3, from)
	r.expectWarnings("rollout restart kcp/memory-control-plane")
	r.expectReplaced(1, before, r.sync(3, from))

	r.edit(from, to)
	r.sync(3, to)
	r.text, _, _ = strings.Cut(r.text, "# A pool of workers")
	r.sync(2, to)
	r.pruneAll()
}

const ofTheClass = `apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {name: memory}
spec:
  topology:
    classRef: {name: memory}
    version: ` + from + `
    controlPlane: {replicas: 1}
    workers:
      machineDeployments: [{class: worker, name: a, replicas: 1}]
      machinePools: [{class: pool, name: b, replicas: 1, variables: {overrides: [{name: startup, value: 1s}]}}]
`

func withClass(r *repository) {
	r.text = r.example("class/memory.yaml") + ofTheClass
	r.edit("default: 0s", "default: 1s") // the controller stores it in the Cluster, which must not count as drift
	r.expectNewInProgress("Cluster", "ClusterClass")
	r.sync(3, from)
	r.edit("name: a, replicas: 1", "name: a, replicas: 2")
	r.sync(4, from)

	r.expectWarnings("upgrade cluster memory --dry-run --kubernetes-version "+to, "spec.topology.version of Cluster")
	r.expectWarnings("scale cluster memory --group a --workers 1 --wait", "spec.topology.workers.machineDeployments[a].replicas of Cluster")
	r.sync(4, from)
	r.edit(from, to)
	before := r.sync(4, to)

	// This changes only the provider's pool, and so no generation that the Cluster's controller reads.
	r.edit("value: 1s", "value: 2s")
	r.expectReplaced(1, before, r.sync(4, to))
	r.edit("      machinePools: [", "# [")
	before = r.sync(3, to)

	// This changes only the class.
	r.edit("valueFrom: {variable: startup}", "value: 2s")
	after := r.sync(3, to)
	r.expectReplaced(3, before, after)

	// Flux applies the class, waits for it, and only then creates its new template.
	r.edit("KubeadmConfigTemplate, name: memory", "KubeadmConfigTemplate, name: next")
	r.edit("KubeadmConfigTemplate\nmetadata:\n  name: memory", "KubeadmConfigTemplate\nmetadata:\n  name: next")
	r.edit("\n          - {name: image-gc-high-threshold", "\n          - {name: max-pods")
	r.expectReplaced(2, after, r.sync(3, to))
	r.pruneAll()
}

func withBuiltinClass(r *repository) {
	r.text, _, _ = strings.Cut(ofTheClass, "      machinePools:")
	r.edit("classRef: {name: memory}", "classRef: {name: slipway-memory-v1}")
	r.text += "---\n{apiVersion: config.slipway.dev/v1alpha1, kind: ClusterSettings, metadata: {name: all}, spec: {clusterSelector: {}, behavior: Slipway}}\n"
	before := r.sync(2, from)
	r.edit("behavior: Slipway", "behavior: ClusterAPI, updateStrategy: Replace")
	r.expectReplaced(0, before, r.sync(2, from))
	r.edit(from, to)
	r.sync(2, to)
	r.pruneAll()
}
