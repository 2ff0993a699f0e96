// SPDX-License-Identifier: Apache-2.0

package classes

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const (
	reconciledCondition = "TopologyReconciled"

	clusterRole        = "Cluster"
	infrastructureRole = "InfraCluster"
	controlPlaneRole   = "ControlPlane"
)

// state is the result of an edit on one side.
type state struct {
	// refusal is the message of a condition that reports a mistake; reason is that of TopologyReconciled.
	refusal, reason string
	// warning is the message of TopologyReconciled while it is True.
	warning string
	// objects are indexed by their role, such as "MachineDeployment[a] bootstrap", because their names are random.
	objects map[string]object
}

func conditionOf(of object, conditionType string) any {
	conditions := listAt(of, "/status/conditions")
	return get(conditions, fmt.Sprint("/", indexOf(conditions, "type", conditionType)))
}

// read follows the references of the Cluster.
func (s *side) read(ctx context.Context, in inputs) (state, error) {
	r := &stateReader{ctx: ctx, side: s, state: state{objects: map[string]object{}}}
	for _, condition := range listAt(r.get(coreVersion, "ClusterClass", textAt(in.Class, "/metadata/name")), "/status/conditions") {
		mayBeFalse := []any{"Paused", "RollingOut", "RefVersionsUpToDate", "Deleting", "Reconciling"}
		if get(condition, "/status") == "False" && !slices.Contains(mayBeFalse, get(condition, "/type")) {
			r.refusal = fmt.Sprintf("condition %s of the class: %s", get(condition, "/type"), get(condition, "/message"))
		}
	}
	if in.Cluster == nil {
		return r.state, r.err
	}
	cluster := r.get(coreVersion, "Cluster", textAt(in.Cluster, "/metadata/name"))
	r.objects[clusterRole] = cluster
	reconciled := conditionOf(cluster, reconciledCondition)
	if r.reason = textAt(reconciled, "/reason"); r.reason == "ReconcileFailed" || r.reason == "ExtensionFailed" {
		r.refusal = "condition of the Cluster: " + textAt(reconciled, "/message")
	} else if get(reconciled, "/status") == "True" {
		r.warning = textAt(reconciled, "/message")
	}
	r.follow(infrastructureRole, get(cluster, "/spec/infrastructureRef"))
	r.follow(controlPlaneRole, get(cluster, "/spec/controlPlaneRef"))
	r.follow(controlPlaneRole+" infrastructure", machineTemplateOf(r.objects[controlPlaneRole]))
	r.readWorkers("MachineDeployment", "deployment-name")
	r.readWorkers("MachinePool", "pool-name")
	for _, check := range r.list("MachineHealthCheck") {
		role := controlPlaneRole
		if group := textAt(check, "/spec/selector/matchLabels/topology.cluster.x-k8s.io~1deployment-name"); group != "" {
			role = "MachineDeployment[" + group + "]"
		}
		// After a failed attempt, upstream's manager chooses another name for a control plane and leaves the first check behind.
		if s.name != upstreamName || get(check, "/metadata/name") == get(r.objects[role], "/metadata/name") {
			r.add(role+" health check", check)
		}
	}
	return r.state, r.err
}

func machineTemplateOf(controlPlane object) any {
	if reference := get(controlPlane, "/spec/machineTemplate/spec/infrastructureRef"); reference != nil {
		return reference
	}
	return get(controlPlane, "/spec/machineTemplate/infrastructureRef")
}

// stateReader keeps the first error.
type stateReader struct {
	state
	ctx  context.Context
	side *side
	err  error
}

func (r *stateReader) get(apiVersion, kind, name string) object {
	found := &unstructured.Unstructured{Object: object{"apiVersion": apiVersion, "kind": kind}}
	if err := r.side.client.Get(r.ctx, client.ObjectKey{Namespace: r.side.namespace, Name: name}, found); err != nil {
		r.err = cmp.Or(r.err, client.IgnoreNotFound(err))
		return nil
	}
	return found.Object
}

func (r *stateReader) list(kind string) (found []object) {
	list := &unstructured.UnstructuredList{Object: object{"apiVersion": coreVersion, "kind": kind + "List"}}
	r.err = cmp.Or(r.err, r.side.client.List(r.ctx, list, client.InNamespace(r.side.namespace)))
	for _, item := range list.Items {
		if item.GetDeletionTimestamp() == nil {
			found = append(found, item.Object)
		}
	}
	return found
}

func (r *stateReader) add(role string, found object) {
	for r.objects[role] != nil {
		role += " duplicate"
	}
	if found != nil {
		r.objects[role] = found
	}
}

func (r *stateReader) follow(role string, reference any) {
	if reference != nil {
		group, _, _ := strings.Cut(textAt(reference, "/apiGroup")+textAt(reference, "/apiVersion"), "/")
		kind := textAt(reference, "/kind")
		r.add(role, r.get(apiVersionOf(group, kind), kind, textAt(reference, "/name")))
	}
}

func (r *stateReader) readWorkers(kind, label string) {
	for _, workers := range r.list(kind) {
		role := kind + "[" + textAt(workers, "/metadata/labels/topology.cluster.x-k8s.io~1"+label) + "]"
		r.add(role, workers)
		r.follow(role+" bootstrap", get(workers, "/spec/template/spec/bootstrap/configRef"))
		r.follow(role+" infrastructure", get(workers, "/spec/template/spec/infrastructureRef"))
	}
}

// isAdopted reports whether the controller of Clusters has become the owner of the objects that the Cluster refers to.
func (s state) isAdopted() bool {
	return !slices.ContainsFunc([]string{infrastructureRole, controlPlaneRole}, func(role string) bool {
		owners := listAt(s.objects[role], "/metadata/ownerReferences")
		return s.objects[role] != nil && indexOf(owners, "kind", "Cluster") == len(owners)
	})
}

// contents returns the objects without their status and the metadata that the API server maintains.
func (s state) contents() map[string]object {
	contents := map[string]object{}
	for role, found := range s.objects {
		content := object{"kind": found["kind"], "spec": found["spec"]}
		for _, field := range []string{"name", "labels", "annotations", "finalizers"} {
			set(content, "/metadata/"+field, get(found, "/metadata/"+field))
		}
		contents[role] = content
		if strings.HasSuffix(role, "]") || strings.HasPrefix(role, "MachinePool") {
			continue // upstream's idle controllers would set their owners
		}
		for _, owner := range listAt(found, "/metadata/ownerReferences") {
			// Upstream's temporary owner, until the garbage collector removes the reference.
			if kind := textAt(owner, "/kind"); kind != "Secret" {
				set(content, "/metadata/ownerReferences/"+kind, object{"name": get(owner, "/name"), "controller": get(owner, "/controller") == true})
			}
		}
	}
	return contents
}

// randomPart matches the generated part of a name, which has no vowels.
var randomPart = regexp.MustCompile(`\b[bcdfghj-np-tv-xz24-9]{5}\b|[bcdfghj-np-tv-xz24-9]{5}$`)

// namePrefix begins the placeholder for a name, which lists the roles of all objects with that name.
const namePrefix = "name of: "

// sameName reports whether two placeholders can name the same object.
func sameName(a, b any) bool {
	roles := func(value any) []string {
		if text, found := strings.CutPrefix(textAt(value, ""), namePrefix); found {
			return strings.Split(text, ", ")
		}
		return nil
	}
	return slices.ContainsFunc(roles(a), func(role string) bool { return slices.Contains(roles(b), role) })
}

// normalized returns the contents with placeholders for generated names and UIDs, and with variables indexed by name.
func (s state) normalized() map[string]object {
	name := func(role string) string { return textAt(s.objects[role], "/metadata/name") }
	var replacements []string
	roles := map[string][]string{}
	for _, role := range sortedKeys(s.objects) {
		if role == clusterRole {
			replacements = append(replacements, textAt(s.objects[role], "/metadata/uid"), "uid of the Cluster")
		} else {
			roles[name(role)] = append(roles[name(role)], role)
		}
	}
	for name, named := range roles {
		replacements = append(replacements, toJSON(name), toJSON(namePrefix+strings.Join(named, ", ")))
	}
	contents := fromJSON[map[string]object](strings.NewReplacer(replacements...).Replace(toJSON(s.contents())))
	for role, content := range contents {
		if role != clusterRole {
			set(content, "/metadata/name", randomPart.ReplaceAllString(name(role), "*****"))
		}
	}
	if variables := listAt(contents[clusterRole], "/spec/topology/variables"); variables != nil {
		byName := object{}
		for _, variable := range variables {
			byName[textAt(variable, "/name")] = get(variable, "/value")
		}
		set(contents[clusterRole], "/spec/topology/variables", byName)
	}
	return contents
}

// machines returns, for each group of machines, the fields that replace them when they change. A control plane's provider
// decides about the rest of its spec, which is compared as an object.
func (s state) machines() map[string]object {
	groups := map[string]object{}
	for role, found := range s.objects {
		switch spec := get(found, "/spec/template/spec"); {
		case role == controlPlaneRole:
			groups[role] = object{"version": get(found, "/spec/version"), "infrastructure": get(machineTemplateOf(found), "/name")}
		case strings.HasSuffix(role, "]"):
			groups[role] = object{
				"version": get(spec, "/version"), "failureDomain": get(spec, "/failureDomain"), "uid": get(found, "/metadata/uid"),
				"bootstrap": get(spec, "/bootstrap/configRef/name"), "infrastructure": get(spec, "/infrastructureRef/name"),
			}
		}
	}
	return groups
}

// sameSpec marks a cause whose new template describes the same machines, apart from metadata, generated names and nulls.
const sameSpec = " (same spec)"

// replaced returns the causes for which an edit replaces the machines of each group that existed before it.
func replaced(before, after state) map[string]string {
	causes, old := map[string]string{}, before.machines()
	oldObjects, objects := before.normalized(), after.normalized()
	for role, fields := range after.machines() {
		if old[role] == nil {
			continue
		}
		changed := slices.DeleteFunc(sortedKeys(fields), func(field string) bool { return fields[field] == old[role][field] })
		for i, field := range changed {
			const path = "/spec/template/spec"
			if spec := get(objects[role+" "+field], path); spec != nil && toJSON(withoutNulls(spec)) == toJSON(withoutNulls(get(oldObjects[role+" "+field], path))) {
				changed[i] += sameSpec
			}
		}
		causes[role] = strings.Join(changed, ", ")
	}
	return causes
}

// withoutNulls leaves out the fields for which a template had no output.
func withoutNulls(spec any) object {
	fields, _ := spec.(object)
	fields = maps.Clone(fields)
	maps.DeleteFunc(fields, func(_ string, value any) bool { return value == nil })
	return fields
}
