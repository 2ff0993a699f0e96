// SPDX-License-Identifier: Apache-2.0

package classes

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// validEdit returns a change that users make to a running cluster.
func (g *generator) validEdit() edit {
	edits := []edit{
		{"change settings", g.changeSettings}, {"change settings", g.changeSettings}, {"change settings", g.changeSettings},
		{"change values", g.changeValues}, {"change values", g.changeValues}, {"change defaults", g.changeDefaults},
		{"add a patch", g.addPatch},
		{"remove a patch", func(in *inputs) {
			set(in.Class, fmt.Sprint("/spec/patches/", g.IntN(max(1, len(listAt(in.Class, "/spec/patches"))))), nil)
		}},
		{"copy a template", func(in *inputs) { g.copyTemplate(in, pick(g, sortedKeys(in.references())), nil) }},
		{"change a template", func(in *inputs) {
			s := pick(g, settingsOf("template", "template"))
			g.copyTemplate(in, pick(g, sortedKeys(in.references())), object{s.Path: pick(g, s.Values)})
		}},
		{"add workers", func(in *inputs) {
			set(in.Cluster, deploymentsOfCluster+"/-", object{"class": pick(g, []string{"worker", "gpu-worker"}), "name": g.newName("g")})
		}},
		{"remove workers", func(in *inputs) { set(in.Cluster, deploymentsOfCluster+"/1", nil) }},
		{"change the class", func(in *inputs) {
			name := g.newName("standard")
			set(in.Class, "/metadata/name", name)
			set(in.Cluster, "/spec/topology/classRef/name", name)
			g.changeSettings(in)
		}},
	}
	if !g.pools {
		edits = append(edits, edit{"upgrade", func(in *inputs) {
			if get(in.Cluster, "/spec/topology/version") == firstVersion {
				set(in.Cluster, "/spec/topology/version", pick(g, []string{"v1.33.10", "v1.34.0"}))
			}
		}})
	}
	return pick(g, edits)
}

// changeSettings sets or removes some settings, either of the class or of the Cluster.
func (g *generator) changeSettings(in *inputs) {
	which := pick(g, []string{"class", "cluster"})
	places := slices.DeleteFunc(g.places(*in), func(p place) bool { return p.in != which })
	for range 4 {
		p := pick(g, places)
		s := pick(g, settingsOf(p.in, p.of))
		value := pick(g, s.Values)
		if get(p.object, p.pointer+s.Path) != nil && g.oneIn(2) {
			value = nil
		}
		set(p.object, p.pointer+s.Path, value)
	}
}

// eachVariable visits the variables of the catalog that the class has.
func eachVariable(in *inputs, visit func(v variable, definition object)) {
	for _, definition := range listAt(in.Class, "/spec/variables") {
		if i := slices.IndexFunc(variables, func(v variable) bool { return v.Name == get(definition, "/name") }); i >= 0 {
			visit(variables[i], definition.(object))
		}
	}
}

func (g *generator) changeValues(in *inputs) {
	eachVariable(in, func(v variable, _ object) {
		pointer, value := "/spec/topology/variables", pick(g, v.Values)
		if g.oneIn(3) {
			pointer = g.pickOverrides(*in)
		}
		if g.oneIn(4) {
			value = nil
		}
		if !g.oneIn(3) {
			setVariable(in.Cluster, pointer, v.Name, value)
		}
	})
}

func (g *generator) changeDefaults(in *inputs) {
	eachVariable(in, func(v variable, definition object) {
		set(definition, "/schema/openAPIV3Schema/default", pick(g, v.defaults()))
	})
}

// copyTemplate refers to a copy of a target's template, with changes by JSON pointer.
func (g *generator) copyTemplate(in *inputs, target string, changes object) {
	template := clone(in.template(targets[target]))
	if template == nil {
		return
	}
	set(template, "/metadata/name", g.newName("template"))
	setAll(template, changes)
	in.Templates = append(in.Templates, template)
	set(in.Class, targets[target], object{"apiVersion": template["apiVersion"], "kind": template["kind"], "name": get(template, "/metadata/name")})
}

func setAll(in, changes object) {
	for _, pointer := range sortedKeys(changes) {
		set(in, pointer, changes[pointer])
	}
}

// chooseProbes goes through the catalog with the seeds, and gives the case the shape that its probes need.
func (g *generator) chooseProbes() []probe {
	const count = 3
	var chosen []probe
	needs := map[string]bool{}
	for i := range count {
		p := probes[(g.seed+i*len(probes)/count)%len(probes)]
		conflicts := map[string]bool{"pools": needs["upgrade"], "upgrade": needs["pools"] || needs["upgrade"], "creation": needs["creation"], "managed": i > 0}
		if conflicts[p.Needs] || needs["managed"] && i > 0 {
			continue
		}
		needs[p.Needs] = true
		if chosen = append(chosen, p); p.Needs == "creation" {
			slices.Reverse(chosen)
		}
	}
	g.pools, g.managed = needs["pools"] || !needs["upgrade"] && g.oneIn(4), needs["managed"]
	return chosen
}

// applyProbe makes one stage of a probe. Its variable, its patch and the patched field are named after it.
func (g *generator) applyProbe(in *inputs, p probe, name string) {
	name = strings.NewReplacer(" ", "_", ",", "", "-", "_", ".", "_").Replace(name)
	p = fromJSON[probe](strings.NewReplacer(
		"$V", name, "$WORKER", "/spec/workers/machineDeployments/0", "$POOL", "/spec/workers/machinePools/0",
		"$MD", deploymentsOfCluster+"/0", "$MP", poolsOfCluster+"/0", "$CP", "/spec/topology/controlPlane", "$S", "/spec/template/spec",
	).Replace(toJSON(p)))
	target, definitions := cmp.Or(p.Target, "workerMachines"), listAt(in.Class, "/spec/variables")
	isNew := indexOf(definitions, "name", name) == len(definitions)
	if p.Schema != nil {
		set(in.Class, fmt.Sprint("/spec/variables/", indexOf(definitions, "name", name)), object{"name": name, "required": p.Required, "schema": object{"openAPIV3Schema": p.Schema}})
	}
	switch {
	case p.Template != "":
		p.Ops = []any{addField(name, object{"template": p.Template})}
	case p.From != "":
		p.Ops = []any{addField(name, object{"variable": p.From})}
	case p.Ops == nil && p.Schema != nil && isNew:
		p.Ops, p.EnabledIf = []any{addField(name, object{"variable": name})}, cmp.Or(p.EnabledIf, fmt.Sprintf("{{ hasKey . %q }}", name))
	case p.Ops == nil && (p.EnabledIf != "" || p.Selector != nil):
		p.Ops = []any{object{"op": "add", "path": "/spec/template/spec/" + name, "value": "patched"}}
	}
	if p.Ops != nil {
		selected := selector(*in, target, []string{"worker"})
		setAll(selected, p.Selector)
		added := object{"name": name, "definitions": []any{object{"selector": selected, "jsonPatches": p.Ops}}}
		if p.EnabledIf != "" {
			added["enabledIf"] = p.EnabledIf
		}
		set(in.Class, fmt.Sprint("/spec/patches/", indexOf(listAt(in.Class, "/spec/patches"), "name", name)), added)
	}
	if p.Copy != nil {
		g.copyTemplate(in, target, p.Copy)
	}
	for _, value := range p.Value {
		setVariable(in.Cluster, "/spec/topology/variables", name, value)
	}
	for _, value := range p.Override {
		setVariable(in.Cluster, deploymentsOfCluster+"/0/variables/overrides", name, value)
	}
	setAll(in.Class, p.Class)
	setAll(in.Cluster, p.Cluster)
}
