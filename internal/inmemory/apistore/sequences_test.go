// SPDX-License-Identifier: Apache-2.0

package apistore

import (
	"math/rand/v2"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"
)

// testKind describes the objects of a kind that operations use.
type testKind struct {
	kind          schema.GroupVersionKind
	clusterScoped bool
	// validObject is the JSON of a valid object without metadata.
	validObject string
	// fields and status are settings to choose from. Some are invalid or unknown.
	fields, status []string
}

const (
	conditionA   = `{"type":"A","status":"True","reason":"R","message":"","lastTransitionTime":"2026-01-02T03:04:05Z"}`
	conditionB   = `{"type":"B","status":"False","reason":"R","message":"m","lastTransitionTime":"2026-01-02T03:04:05Z"}`
	aMachineSpec = `{"clusterName":"demo","version":"v1.36.3","infrastructureRef":{"apiGroup":"infrastructure.cluster.x-k8s.io","kind":"DockerMachine","name":"t"},"bootstrap":{"dataSecretName":"t"}}`
)

// statusSettings apply to all of our kinds.
var statusSettings = []string{
	`status.conditions=[` + conditionA + `]`, `status.conditions=[` + conditionB + `]`, `status.conditions=[` + conditionA + `,` + conditionB + `]`,
	`status.conditions=[` + conditionA + `,` + conditionA + `]`, `status.conditions=[{"type":"C"}]`, `status.conditions=`,
	`status.observedGeneration=1`, `status.observedGeneration=0`, `status.unheardOf=1`,
}

var testKinds = map[string]testKind{
	"MachineDeployment": {
		kind:        schema.GroupVersionKind{Group: "cluster.x-k8s.io", Version: "v1beta2", Kind: "MachineDeployment"},
		validObject: `{"spec":{"clusterName":"demo","selector":{"matchLabels":{"pool":"w"}},"template":{"metadata":{"labels":{"pool":"w"}},"spec":` + aMachineSpec + `}}}`,
		fields: []string{
			`spec.replicas=3`, `spec.replicas=0`, `spec.replicas=`, `spec.replicas=-1`, `spec.replicas="3"`, `spec.paused=true`, `spec.rollout.after="2026-01-02T03:04:05Z"`,
			`spec.rollout.after="soon"`, `spec.rollout.strategy.type="OnDelete"`, `spec.rollout.strategy.rollingUpdate.maxSurge="10%"`, `spec.rollout.strategy.rollingUpdate.maxSurge=0`,
			`spec.rollout=`, `spec.clusterName="other"`, `spec.clusterName=`, `spec.selector.matchLabels.pool="v"`, `spec.template.spec.version="v1.37.1"`,
			`spec.template.spec.version="new"`, `spec.template.metadata.labels.more="1"`, `spec.template.spec.taints=[{"key":"a","effect":"NoSchedule","propagation":"Always"}]`,
			`spec.template.spec.taints=[{"key":"b","effect":"NoSchedule","propagation":"Always"}]`, `spec.deletion.order="Oldest"`, `spec.deletion.order="Any"`,
			`spec.unheardOf=true`, `unheardOf={"a":1}`, `spec.deletion={}`,
		},
		status: append([]string{`status.phase="Running"`, `status.phase="Asleep"`, `status.replicas=1`, `status.replicas=-1`, `status.selector="a=b"`}, statusSettings...),
	},
	"Machine": {
		kind:        schema.GroupVersionKind{Group: "cluster.x-k8s.io", Version: "v1beta2", Kind: "Machine"},
		validObject: `{"spec":` + aMachineSpec + `}`,
		fields: []string{
			`spec.version="v1.37.1"`, `spec.version="new"`, `spec.version=`, `spec.clusterName="other"`, `spec.providerID="p"`, `spec.providerID=""`, `spec.failureDomain="a"`,
			`spec.deletion.nodeDrainTimeoutSeconds=5`, `spec.deletion.nodeDrainTimeoutSeconds=-5`, `spec.deletion=`, `spec.bootstrap={}`, `spec.minReadySeconds=1.5`,
			`spec.taints=[{"key":"a","effect":"NoSchedule","propagation":"Always"}]`, `spec.taints=[{"key":"a","effect":"NoExecute","propagation":"Always"}]`,
			`spec.taints=[{"key":"a","effect":"Never","propagation":"Always"}]`, `spec.taints=[]`, `spec.readinessGates=[{"conditionType":"X"}]`,
		},
		status: append([]string{`status.phase="Running"`, `status.nodeRef={"name":"n"}`, `status.nodeRef.name="n"`, `status.addresses=[{"type":"Hostname","address":"h"}]`, `status.initialization={}`}, statusSettings...),
	},
	"ClusterResourceSet": {
		kind:        schema.GroupVersionKind{Group: "addons.cluster.x-k8s.io", Version: "v1beta2", Kind: "ClusterResourceSet"},
		validObject: `{"spec":{"clusterSelector":{"matchLabels":{"a":"b"}},"resources":[{"kind":"Secret","name":"s"}]}}`,
		fields: []string{
			`spec.strategy="Reconcile"`, `spec.strategy="ApplyOnce"`, `spec.strategy="Never"`, `spec.strategy=`, `spec.clusterSelector={"matchLabels":{"a":"c"}}`, `spec.clusterSelector={}`,
			`spec.resources=[{"kind":"ConfigMap","name":"c"}]`, `spec.resources=[]`, `spec.resources=`,
		},
		status: statusSettings,
	},
	"Secret": {
		kind: schema.GroupVersionKind{Version: "v1", Kind: "Secret"}, validObject: `{"type":"Opaque","data":{"a":"YQ=="}}`,
		fields: []string{`data.a="YQ=="`, `data.a="Yg=="`, `data.b="Yg=="`, `data.a=`, `data=`},
	},
	"ConfigMap": {
		kind: schema.GroupVersionKind{Version: "v1", Kind: "ConfigMap"}, validObject: `{"data":{"a":"1"}}`,
		fields: []string{`data.a="1"`, `data.a="2"`, `data.b="2"`, `data.a=`, `data=`, `binaryData.c="Yg=="`},
	},
	"Node": {
		kind: schema.GroupVersionKind{Version: "v1", Kind: "Node"}, clusterScoped: true, validObject: `{"spec":{}}`,
		fields: []string{`spec.providerID="p"`, `spec.unschedulable=true`, `spec.unschedulable=`, `spec.taints=[{"key":"a","effect":"NoSchedule"}]`, `spec.taints=[{"key":"b","effect":"NoExecute"}]`, `spec.taints=`},
		status: []string{
			`status.conditions=[{"type":"Ready","status":"True","lastHeartbeatTime":null,"lastTransitionTime":null}]`, `status.capacity.cpu="2"`,
			`status.addresses=[{"type":"Hostname","address":"h"}]`, `status.addresses=`,
		},
	},
}

// metadataSettings apply to all kinds.
var metadataSettings = []string{
	`metadata.labels.l="x"`, `metadata.labels.l="x"`, `metadata.labels.l="y"`, `metadata.labels.m="x"`, `metadata.labels.l=`, `metadata.labels=`, `metadata.labels.l="not a value"`,
	`metadata.annotations.n="1"`, `metadata.annotations.n="2"`, `metadata.annotations=`, `metadata.finalizers=["a.io/a"]`, `metadata.finalizers=["b.io/b"]`, `metadata.finalizers=["a.io/a","b.io/b"]`,
	`metadata.finalizers=`, `metadata.finalizers=[]`, `metadata.finalizers=["nowhere"]`, `metadata.generation=7`, `metadata.unheardOf=1`,
	`metadata.ownerReferences=[{"apiVersion":"v1","kind":"ConfigMap","name":"a","uid":"$uid(ConfigMap a)"}]`,
	`metadata.ownerReferences=[{"apiVersion":"v1","kind":"ConfigMap","name":"b","uid":"$uid(ConfigMap b)","controller":true}]`,
	`metadata.ownerReferences=[{"apiVersion":"v1","kind":"ConfigMap","name":"a","uid":""}]`, `metadata.ownerReferences=`,
	`metadata.deletionTimestamp="2026-01-02T00:00:00Z"`, `metadata.creationTimestamp="2026-01-02T03:04:05Z"`,
}

// randomSequence uses few names of few kinds, so that operations affect the same objects.
func randomSequence(random *rand.Rand) []operation {
	kinds := slices.Sorted(func(yield func(string) bool) {
		for kind := range testKinds {
			if !yield(kind) {
				return
			}
		}
	})
	random.Shuffle(len(kinds), func(i, j int) { kinds[i], kinds[j] = kinds[j], kinds[i] })
	kinds = kinds[:1+random.IntN(2)]
	operations := make([]operation, 8+random.IntN(20))
	for i := range operations {
		operations[i] = randomOperation(random, pick(random, kinds), i < 2)
	}
	return operations
}

func pick[T any](random *rand.Rand, all []T) T { return all[random.IntN(len(all))] }

func randomOperation(random *rand.Rand, kind string, making bool) operation {
	of := testKinds[kind]
	chance := func(percent int) bool { return random.IntN(100) < percent }
	o := operation{kind: kind, name: pick(random, []string{"a", "a", "a", "b", "b", ""}), manager: pick(random, []string{"one", "one", "two", "three"})}
	o.verb = pick(random, []string{"create", "create", "get", "list", "update", "update", "patch", "patch", "patch", "merge", "merge", "apply", "apply", "apply", "apply", "delete", "delete"})
	if making {
		o.verb = pick(random, []string{"create", "create", "apply"})
	}
	if o.verb == "list" {
		o.name, o.manager = "", ""
		o.set = pick(random, [][]string{nil, {"l=x"}, {"l!=x"}, {"l"}, {"!l"}, {"l in (x,y)", "m"}})
		return o
	}
	if o.verb == "get" {
		o.manager = ""
		return o
	}
	if o.verb == "apply" && o.name == "" {
		o.name = "a"
	}
	pre := func(percent int) string {
		if !chance(percent) {
			return ""
		}
		return pick(random, []string{"right", "right", "wrong"})
	}
	if o.verb == "delete" {
		o.manager, o.uid, o.version = "", pre(30), pre(30)
		o.policy = pick(random, []string{"", "", "Background", "Foreground", "Orphan"})
		return o
	}
	if o.verb == "create" {
		o.complete = !chance(5)
	} else {
		o.uid, o.version = pre(10), pre(20)
		o.status = len(of.status) > 0 && chance(30)
		o.complete = o.verb == "apply" && !o.status && (making || chance(40))
	}
	o.force = o.verb == "apply" && chance(50)
	for range random.IntN(4) {
		from := metadataSettings
		if chance(60) && len(of.fields) > 0 {
			from = of.fields
		}
		if len(of.status) > 0 && (o.status && !chance(10) || !o.status && chance(5)) {
			from = of.status
		}
		setting := pick(random, from)
		path, value, _ := strings.Cut(setting, "=")
		if o.verb == "apply" && (value == "[]" || path == "metadata.creationTimestamp") && from[0] == metadataSettings[0] {
			continue // a difference listed in the package documentation
		}
		if value == "" && (o.verb == "apply" || o.verb == "create") && !o.complete {
			continue // there is no field to remove
		}
		if slices.ContainsFunc(o.set, func(other string) bool {
			return strings.HasPrefix(other, path) || strings.HasPrefix(path, strings.Split(other, "=")[0])
		}) {
			continue
		}
		o.set = append(o.set, setting)
	}
	if o.verb == "patch" && chance(40) {
		o.test = pick(random, []string{`metadata.labels.l="x"`, `metadata.labels.l="y"`, `metadata.finalizers=["a.io/a"]`, `kind="` + kind + `"`, `kind="Other"`})
	}
	return o
}

// fixedSequences always run: the life of an object with the writes of the engine, and regressions.
func fixedSequences() map[string][]operation {
	const kind = "MachineDeployment"
	return map[string][]operation{
		"a life": {
			{verb: "create", kind: kind, name: "d", manager: "maker", complete: true, set: []string{`metadata.finalizers=["a.io/a"]`, `metadata.labels.l="x"`}},
			{verb: "create", kind: kind, name: "d", manager: "maker", complete: true},
			{verb: "apply", kind: kind, name: "d", manager: "one", set: []string{`metadata.finalizers=["b.io/b"]`, `spec.rollout.after="2026-01-02T03:04:05Z"`}},
			{verb: "apply", kind: kind, name: "d", manager: "one", set: []string{`spec.template.spec.version="v1.37.1"`}},
			{verb: "apply", kind: kind, name: "d", manager: "one", force: true, set: []string{`spec.template.spec.version="v1.37.1"`}},
			{verb: "apply", kind: kind, name: "d", manager: "one", force: true, set: []string{`spec.template.spec.version="v1.37.1"`}},
			{verb: "apply", status: true, kind: kind, name: "d", manager: "one", force: true, set: []string{`status.conditions=[` + conditionA + `,` + conditionB + `]`}},
			{verb: "apply", status: true, kind: kind, name: "d", manager: "two", force: true, set: []string{`status.phase="Running"`}},
			{verb: "apply", status: true, kind: kind, name: "d", manager: "one", force: true, set: []string{`status.conditions=[` + conditionB + `]`}},
			{verb: "apply", kind: kind, name: "d", manager: "one", force: true, set: []string{`status.phase="Failed"`}},
			{verb: "patch", kind: kind, name: "d", manager: "patcher", test: `metadata.labels.l="x"`, set: []string{`metadata.labels.l="y"`}},
			{verb: "patch", kind: kind, name: "d", manager: "patcher", test: `metadata.labels.l="x"`, set: []string{`metadata.labels=`}},
			{verb: "apply", kind: kind, name: "d", manager: "one", force: true, uid: "wrong", set: []string{`spec.replicas=7`}},
			{verb: "delete", kind: kind, name: "d", uid: "right", policy: "Background"},
			{verb: "patch", kind: kind, name: "d", manager: "patcher", test: `metadata.finalizers=["a.io/a"]`, set: []string{`metadata.finalizers=`}},
			{verb: "patch", kind: kind, name: "d", manager: "patcher", uid: "right", set: []string{`metadata.finalizers=`}},
			{verb: "delete", kind: kind, name: "d", uid: "right"},
			{verb: "apply", status: true, kind: kind, name: "d", manager: "one", force: true, set: []string{`status.phase="Running"`}},
		},
		"taking over unchanged fields": {
			{verb: "apply", kind: "Secret", name: "a", manager: "one", set: []string{`data.a="YQ=="`}},
			{verb: "apply", kind: "Secret", name: "a", manager: "two", complete: true},
			{verb: "apply", kind: "Secret", name: "a", manager: "two", force: true, complete: true, set: []string{`data.a="Yg=="`}},
		},
		"a replica count that the scale subresource cannot return": {
			{verb: "create", kind: kind, name: "a", manager: "one", complete: true},
			{verb: "apply", status: true, kind: kind, name: "a", manager: "one", set: []string{`status.replicas=-1`}},
		},
		"a list of generated names": {
			{verb: "create", kind: kind, manager: "one", complete: true},
			{verb: "create", kind: kind, manager: "two", complete: true},
			{verb: "list", kind: kind},
		},
		"a kind without generations": {
			{verb: "create", kind: "Secret", name: "a", manager: "one", complete: true, set: []string{`metadata.generation=7`}},
			{verb: "merge", kind: "Secret", name: "a", manager: "one", set: []string{`data.a="Yg=="`}},
		},
		"apply to a missing object": {
			{verb: "apply", kind: "ConfigMap", name: "a", manager: "one", complete: true, uid: "wrong"},
			{verb: "apply", kind: "ConfigMap", name: "a", manager: "one", complete: true, uid: "wrong", set: []string{`metadata.unheardOf=1`}},
		},
		"status with another UID": {
			{verb: "create", kind: kind, name: "a", manager: "one", complete: true},
			{verb: "apply", status: true, kind: kind, name: "a", manager: "one", uid: "wrong", set: []string{`status.phase="Running"`}},
		},
		"a Node": {
			{verb: "apply", kind: "Node", name: "a", manager: "one", complete: true},
			{verb: "apply", status: true, kind: "Node", name: "a", manager: "two", set: []string{`status.capacity.cpu="2"`}},
		},
		"nulls": {
			{verb: "create", kind: kind, name: "a", manager: "one", complete: true, set: []string{`spec.rollout=null`, `spec.template.metadata.annotations={"a":null,"b":"c"}`, `spec.replicas=null`}},
			{verb: "merge", kind: kind, name: "a", manager: "two", set: []string{`spec.template.metadata.annotations={"a":"b"}`}},
			{verb: "create", kind: "ClusterResourceSet", name: "a", manager: "one", complete: true, set: []string{`spec.clusterSelector={"matchLabels":{"a":"b"},"matchExpressions":null}`, `spec.strategy=null`}},
			{verb: "update", kind: "ClusterResourceSet", name: "a", manager: "two", set: []string{`spec.strategy=null`}},
			{verb: "apply", kind: "ClusterResourceSet", name: "b", manager: "one", complete: true, set: []string{`spec.clusterSelector={"matchLabels":null,"matchExpressions":[{"key":"a","operator":"Exists"}]}`}},
			{verb: "apply", kind: "ClusterResourceSet", name: "c", manager: "one", complete: true, set: []string{`spec.strategy=null`}},
		},
		"a value of the wrong type": {{verb: "create", kind: kind, name: "a", manager: "one", complete: true, set: []string{`spec.replicas="3"`}}},
		"deletion that waits for the garbage collector": {
			{verb: "create", kind: "ConfigMap", name: "a", manager: "one", complete: true},
			{verb: "delete", kind: "ConfigMap", name: "a", policy: "Foreground"},
			{verb: "delete", kind: "ConfigMap", name: "a", policy: "Orphan"},
			{verb: "delete", kind: "ConfigMap", name: "a", version: "right", policy: "Background"},
			{verb: "delete", kind: "ConfigMap", name: "a", policy: "Background"},
		},
	}
}
