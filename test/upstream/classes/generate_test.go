// SPDX-License-Identifier: Apache-2.0

package classes

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
)

// inputs are the objects that a user writes.
type inputs struct {
	Templates      []object
	Class, Cluster object
	// ClientSide selects create and merge patches instead of server-side apply.
	ClientSide bool
	// V1Beta1 selects that API version for the class and the Cluster.
	V1Beta1 bool
}

func (in inputs) all() []object {
	return slices.DeleteFunc(append(slices.Clone(in.Templates), in.Class, in.Cluster), func(o object) bool { return o == nil })
}

// references returns the pointers to the class's references to templates, by target.
func (in inputs) references() map[string]string {
	found := map[string]string{}
	for target, pointer := range targets {
		if get(in.Class, pointer) != nil {
			found[target] = pointer
		}
	}
	return found
}

// template returns the template to which the class refers at a pointer; nil if it does not exist.
func (in inputs) template(pointer string) object {
	for _, template := range in.Templates {
		if template["kind"] == get(in.Class, pointer+"/kind") && get(template, "/metadata/name") == get(in.Class, pointer+"/name") {
			return template
		}
	}
	return nil
}

func (in inputs) lacksTemplate() bool {
	const ofUnusedWorkers = "/spec/workers/machineDeployments/1/bootstrap/templateRef"
	return slices.ContainsFunc(append(slices.Collect(maps.Values(in.references())), ofUnusedWorkers), func(pointer string) bool {
		return get(in.Class, pointer) != nil && in.template(pointer) == nil
	})
}

// targets are the templates that patches can change. All classes of workers have the kinds of the first.
var targets = map[string]string{
	"infrastructure":       "/spec/infrastructure/templateRef",
	"controlPlane":         "/spec/controlPlane/templateRef",
	"controlPlaneMachines": "/spec/controlPlane/machineInfrastructure/templateRef",
	"workerBootstrap":      "/spec/workers/machineDeployments/0/bootstrap/templateRef",
	"workerMachines":       "/spec/workers/machineDeployments/0/infrastructure/templateRef",
	"poolBootstrap":        "/spec/workers/machinePools/0/bootstrap/templateRef",
	"poolMachines":         "/spec/workers/machinePools/0/infrastructure/templateRef",
}

const (
	deploymentsOfCluster = "/spec/topology/workers/machineDeployments"
	poolsOfCluster       = "/spec/topology/workers/machinePools"
	firstVersion         = "v1.33.2"
)

// edit changes the class, the Cluster or both.
type edit struct {
	name   string
	change func(*inputs)
}

type generator struct {
	*rand.Rand
	seed      int
	namespace string
	// pools adds MachinePools; managed leaves out the control plane's machines.
	pools, managed bool
	// names counts the generated names.
	names int
}

func newGenerator(seed int, namespace string) *generator {
	return &generator{Rand: rand.New(rand.NewPCG(uint64(seed), 0)), seed: seed, namespace: namespace}
}

func (g *generator) oneIn(n int) bool { return g.IntN(n) == 0 }

func pick[T any](g *generator, from []T) T { return from[g.IntN(len(from))] }

func (g *generator) newName(prefix string) string {
	g.names++
	return fmt.Sprint(prefix, g.names)
}

// generate returns a case: a valid class and Cluster, valid edits, and probes, which may be mistakes.
func generate(seed int, namespace string) []edit {
	g := newGenerator(seed, namespace)
	chosen := g.chooseProbes()
	edits := []edit{{"create", g.create}}
	if first := chosen[0]; first.Needs == "creation" || first.Then == nil && g.oneIn(5) {
		edits, chosen = []edit{{first.Name, func(in *inputs) { g.create(in); g.applyProbe(in, first, first.Name) }}}, chosen[1:]
	}
	for range 2 {
		edits = append(edits, g.validEdit())
	}
	for _, p := range chosen {
		name := p.Name
		for stage := &p; stage != nil; stage, name = stage.Then, name+", then" {
			edits = append(edits, edit{name, func(in *inputs) { g.applyProbe(in, *stage, p.Name) }})
		}
	}
	return edits
}

// plain returns a class and a Cluster without optional settings.
func (g *generator) plain() inputs {
	in := inputs{Class: g.newObject(coreVersion, "ClusterClass", "standard"), Cluster: g.newObject(coreVersion, "Cluster", "one")}
	for _, o := range in.all() {
		set(o, "/metadata/labels", object{filterLabel: filterValue})
	}
	infrastructure, bootstrap := pick(g, sortedKeys(providerVersions)), pick(g, sortedKeys(providerVersions))
	add := func(group, kind string) object { return object{"templateRef": g.addTemplate(&in, group, kind)} }
	set(in.Class, "/spec/infrastructure", add(infrastructureGroup, infrastructure+"ClusterTemplate"))
	// The contracts have different fields in control planes, so Both would need a conversion webhook.
	set(in.Class, "/spec/controlPlane", add(controlPlaneGroup, pick(g, []string{"Old", "New"})+"ControlPlaneTemplate"))
	machines, configuration := add(infrastructureGroup, infrastructure+"MachineTemplate"), add(bootstrapGroup, bootstrap+"ConfigTemplate")
	if !g.managed {
		set(in.Class, "/spec/controlPlane/machineInfrastructure", machines)
	}
	for _, class := range []string{"worker", "gpu-worker"} {
		set(in.Class, "/spec/workers/machineDeployments/-", object{"class": class, "bootstrap": configuration, "infrastructure": machines})
	}
	set(in.Cluster, "/spec/topology", object{"classRef": object{"name": "standard"}, "version": firstVersion})
	set(in.Cluster, deploymentsOfCluster+"/-", object{"class": "worker", "name": "a"})
	if g.pools {
		set(in.Class, "/spec/workers/machinePools/-", object{"class": "pool", "bootstrap": configuration, "infrastructure": add(infrastructureGroup, infrastructure+"MachinePoolTemplate")})
		set(in.Cluster, poolsOfCluster+"/-", object{"class": "pool", "name": "p"})
	}
	return in
}

func (g *generator) newObject(apiVersion, kind, name string) object {
	return object{"apiVersion": apiVersion, "kind": kind, "metadata": object{"name": name, "namespace": g.namespace}}
}

// addTemplate returns the reference to a new template.
func (g *generator) addTemplate(in *inputs, group, kind string) object {
	template := g.newObject(apiVersionOf(group, kind), kind, g.newName("template"))
	set(template, "/spec/template/spec", parse(`{text: base, count: 1, list: [a, b], nested: {keep: 1, drop: 2}, ports: [{name: ssh, port: 22}]}`))
	g.applySettings(template, "", "template", "template")
	in.Templates = append(in.Templates, template)
	return object{"apiVersion": template["apiVersion"], "kind": kind, "name": get(template, "/metadata/name")}
}

func (g *generator) create(in *inputs) {
	*in = g.plain()
	in.ClientSide, in.V1Beta1 = g.oneIn(2), g.oneIn(6)
	if g.oneIn(4) {
		set(in.Cluster, deploymentsOfCluster+"/-", object{"class": "gpu-worker", "name": "b"})
	}
	for _, p := range g.places(*in) {
		g.applySettings(p.object, p.pointer, p.in, p.of)
	}
	for _, i := range g.Perm(len(variables))[:g.IntN(5)] {
		g.addVariable(in, variables[i])
	}
	for range g.IntN(4) {
		g.addPatch(in)
	}
	if g.seed%2 == 1 {
		g.addFunctions(in, g.seed/2)
	}
}

// place is a part of the class or the Cluster that has settings.
type place struct {
	object          object
	pointer, in, of string
}

func (g *generator) places(in inputs) []place {
	if g.managed {
		return in.places("managedControlPlane")
	}
	return in.places("controlPlane")
}

func (in inputs) places(controlPlane string) []place {
	all := []place{
		{in.Class, "", "class", "root"}, {in.Class, "/spec/controlPlane", "class", controlPlane},
		{in.Cluster, "", "cluster", "root"}, {in.Cluster, "/spec/topology/controlPlane", "cluster", controlPlane},
	}
	for _, list := range []place{
		{in.Class, "/spec/workers/machineDeployments", "class", "deployment"}, {in.Class, "/spec/workers/machinePools", "class", "pool"},
		{in.Cluster, deploymentsOfCluster, "cluster", "deployment"}, {in.Cluster, poolsOfCluster, "cluster", "pool"},
	} {
		for i := range listAt(list.object, list.pointer) {
			all = append(all, place{list.object, fmt.Sprint(list.pointer, "/", i), list.in, list.of})
		}
	}
	return all
}

func settingsOf(in, of string) []setting {
	return slices.DeleteFunc(slices.Clone(settings), func(s setting) bool { return !slices.Contains(s.Of, of) || s.In != nil && !slices.Contains(s.In, in) })
}

func (g *generator) applySettings(to object, pointer, in, of string) {
	for _, s := range settingsOf(in, of) {
		if g.oneIn(5) {
			set(to, pointer+s.Path, pick(g, s.Values))
		}
	}
}

// addVariable adds a variable, patches that read it, and perhaps a default, a value and an override.
func (g *generator) addVariable(in *inputs, v variable) {
	definition := object{"name": v.Name, "required": g.oneIn(3), "schema": object{"openAPIV3Schema": clone(v.Schema)}}
	hasDefault := g.oneIn(2)
	if hasDefault {
		set(definition, "/schema/openAPIV3Schema/default", pick(g, v.defaults()))
	}
	set(in.Class, "/spec/variables/-", definition)
	if g.oneIn(2) || definition["required"] == true && !hasDefault {
		setVariable(in.Cluster, "/spec/topology/variables", v.Name, pick(g, v.Values))
	}
	if g.oneIn(3) {
		setVariable(in.Cluster, g.pickOverrides(*in), v.Name, pick(g, v.Values))
	}
	ops := []any{addField(v.Name, object{"variable": v.Name})}
	for _, field := range sortedKeys(v.Reads) {
		if g.oneIn(2) {
			ops = append(ops, addField(v.Name+"-"+field, v.Reads[field]))
		}
	}
	g.appendPatch(in, patch{Name: v.Name, EnabledIf: fmt.Sprintf("{{ hasKey . %q }}", v.Name), Ops: ops}, 3)
}

func (v variable) defaults() []any {
	if v.Defaults != nil {
		return v.Defaults
	}
	return v.Values
}

func (g *generator) pickOverrides(in inputs) string {
	parts := slices.DeleteFunc(g.places(in), func(p place) bool { return p.in != "cluster" || p.of == "root" })
	return pick(g, parts).pointer + "/variables/overrides"
}

// setVariable removes the variable if the value is nil.
func setVariable(cluster object, pointer, name string, value any) {
	var entry any
	if value != nil {
		entry = object{"name": name, "value": value}
	}
	set(cluster, fmt.Sprint(pointer, "/", indexOf(listAt(cluster, pointer), "name", name)), entry)
}

func addField(name string, valueFrom object) object {
	return object{"op": "add", "path": "/spec/template/spec/" + name, "valueFrom": valueFrom}
}

// addPatch adds a patch of the catalog that the class does not have.
func (g *generator) addPatch(in *inputs) {
	p, existing := pick(g, patches), listAt(in.Class, "/spec/patches")
	if indexOf(existing, "name", p.Name) == len(existing) {
		g.appendPatch(in, p, 2)
	}
}

// addFunctions adds a patch that calls every eighth function.
func (g *generator) addFunctions(in *inputs, first int) {
	var text strings.Builder
	for i, name := range sortedKeys(functions) {
		for j, call := range functions[name] {
			if i%8 == first%8 {
				fmt.Fprintf(&text, "%s-%d: {{ toJson (%s) }}\n", name, j, call)
			}
		}
	}
	g.appendPatch(in, patch{Name: "functions", Ops: []any{addField("functions", object{"template": text.String()})}}, 1)
}

// appendPatch applies a patch to some of its targets.
func (g *generator) appendPatch(in *inputs, p patch, most int) {
	possible := slices.DeleteFunc(sortedKeys(in.references()), func(target string) bool { return p.Targets != nil && !slices.Contains(p.Targets, target) })
	added := object{"name": p.Name}
	if p.EnabledIf != "" {
		added["enabledIf"] = p.EnabledIf
	}
	for _, i := range g.Perm(len(possible))[:min(len(possible), 1+g.IntN(most))] {
		names := pick(g, [][]string{{"worker"}, {"worker"}, {"*"}, {"*worker"}, {"gpu-*"}, {"worker", "gpu-worker"}})
		set(added, "/definitions/-", object{"selector": selector(*in, possible[i], names), "jsonPatches": p.Ops})
	}
	if added["definitions"] != nil {
		set(in.Class, "/spec/patches/-", added)
	}
}

// selector selects a target; workers are the names of classes of MachineDeployments.
func selector(in inputs, target string, workers []string) object {
	resources := object{"controlPlane": true}
	switch {
	case target == "infrastructure":
		resources = object{"infrastructureCluster": true}
	case strings.HasPrefix(target, "worker"):
		resources = object{"machineDeploymentClass": object{"names": workers}}
	case strings.HasPrefix(target, "pool"):
		resources = object{"machinePoolClass": object{"names": []string{"pool"}}}
	}
	reference := get(in.Class, targets[target])
	return object{"apiVersion": get(reference, "/apiVersion"), "kind": get(reference, "/kind"), "matchResources": resources}
}
