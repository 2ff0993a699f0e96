// SPDX-License-Identifier: Apache-2.0

package move

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/yaml"

	"github.com/slipway-project/slipway/internal/model/safety/windows"
)

// graphOf reads lines of the form "KIND [NAMESPACE/]NAME [<OWNER ...] [{YAML}]". An owner is KIND/NAME.
func graphOf(t *testing.T, lines string) *graph {
	t.Helper()
	kinds := map[string]schema.GroupVersionKind{windows.PolicyKind.Kind: windows.PolicyKind}
	for _, kind := range []schema.GroupVersionKind{
		clusterKind, classKind, drainRuleKind, snapshotPolicyKind, resourceSetKind, hostKind, secretKind, configMapKind, extensionKind, machineKind, hostMachineKind,
		charts.ChartKind, charts.ReleaseKind,
	} {
		kinds[kind.Kind] = kind
	}
	var objects []*object
	for line := range strings.Lines(strings.TrimSpace(lines)) {
		head, body, _ := strings.Cut(line, "{")
		words, o := strings.Fields(head), &object{Object: map[string]any{}}
		if body == "" {
			body = "}"
		}
		if err := yaml.Unmarshal([]byte("{"+body), &o.Object); err != nil {
			t.Fatalf("%s: %v", line, err)
		}
		kind, known := kinds[words[0]]
		if !known {
			kind = schema.GroupVersionKind{Group: "example.com", Version: "v1", Kind: words[0]}
		}
		namespace, name, found := strings.Cut(words[1], "/")
		if !found {
			namespace, name = "default", namespace
		}
		o.SetGroupVersionKind(kind)
		o.SetNamespace(namespace)
		o.SetName(name)
		o.SetUID(types.UID(kind.Kind + "/" + name))
		for _, owner := range words[2:] {
			o.SetOwnerReferences(append(o.GetOwnerReferences(), metav1.OwnerReference{UID: types.UID(owner[1:])}))
		}
		objects = append(objects, o)
	}
	metal := schema.GroupVersionKind{Group: "example.com", Kind: "Metal"}
	return newGraph([]Kind{{GroupVersionKind: hostKind, Labelled: true}, {GroupVersionKind: metal, Labelled: true}}, objects)
}

func names(objects []*object) string {
	var list []string
	for _, o := range objects {
		list = append(list, string(o.GetUID()))
	}
	return strings.Join(list, " ")
}

var unitTests = map[string]struct {
	objects string
	want    []string
}{
	"owners come first, and owners of other kinds stay": {`
		Cluster a <Application/git
		Machine m <Set/s
		Set s <Cluster/a
		Config c <Machine/m`,
		[]string{"Cluster/a Set/s Machine/m Config/c | "}},
	"the Secret with registry settings": {`
		Cluster a {metadata: {annotations: {slipway.dev/registries: own}}}
		Cluster b {metadata: {annotations: {slipway.dev/registries: common}}}
		Secret own <Cluster/a
		Secret common`,
		[]string{"Cluster/a Secret/own | ", "Cluster/b | Secret/common"}},
	"the Secret of a file is shared, and its copies follow their Cluster": {`
		Cluster a {spec: {topology: {variables: [{name: files, value: [{path: /a, secret: {name: s, key: k}}]}]}}}
		Plane p <Cluster/a {spec: {files: [{contentFrom: {secret: {name: a-file-copies, key: k}}}]}}
		Secret a-file-copies <Cluster/a
		Secret s`,
		[]string{"Cluster/a Plane/p Secret/a-file-copies | Secret/s"}},
	"objects that are not adopted yet": {`
		Cluster a {spec: {infrastructureRef: {kind: Infra, name: x}}}
		Infra x
		Infra other
		Check h {spec: {clusterName: a}}
		Pool p {metadata: {labels: {cluster.x-k8s.io/cluster-name: a}}}
		Secret a-ca
		Secret a-notes`,
		[]string{"Cluster/a Infra/x Check/h Pool/p Secret/a-ca | "}},
	"a template moves with its only user, and a referenced Secret stays too": {`
		Cluster a
		Set s <Cluster/a {spec: {infrastructureRef: {kind: MachineTemplate, name: t}}}
		MachineTemplate t {spec: {files: [{contentFrom: {secret: {name: file, key: k}}}]}}
		Secret file`,
		[]string{"Cluster/a Set/s MachineTemplate/t | Secret/file"}},
	"policies for snapshots with their Secrets, also without a selector": {`
		Cluster a
		EtcdSnapshotPolicy all {spec: {keySecret: {name: key}, store: {s3: {credentialsSecret: {name: s3}}}}}
		EtcdSnapshotPolicy other {spec: {clusterSelector: {matchLabels: {tier: x}}}}
		Secret key
		Secret s3`,
		[]string{"Cluster/a | EtcdSnapshotPolicy/all Secret/key Secret/s3"}},
	"a chart is shared with its content, and each release follows its Cluster": {`
		Cluster a
		Cluster b
		HelmChartProxy c {spec: {clusterSelector: {}, archive: {kind: ConfigMap, name: c}, credentials: {secret: {name: s, namespace: x}}}}
		HelmReleaseProxy a <HelmChartProxy/c {metadata: {labels: {cluster.x-k8s.io/cluster-name: a}}, spec: {valuesFrom: [{kind: Secret, name: old}]}}
		HelmReleaseProxy orphan <HelmChartProxy/c
		ConfigMap c
		Secret old
		Secret x/s`,
		[]string{"Cluster/a HelmReleaseProxy/a | HelmChartProxy/c ConfigMap/c Secret/s Secret/old", "Cluster/b | HelmChartProxy/c ConfigMap/c Secret/s"}},
	"a policy for maintenance with its patch command": {`
		Cluster a
		MaintenancePolicy all {spec: {reboots: {patchCommandSecret: apt}}}
		Secret apt`,
		[]string{"Cluster/a | MaintenancePolicy/all Secret/apt"}},
	"templates of two clusters": {`
		Cluster a
		Cluster b
		Set a <Cluster/a {spec: {infrastructureRef: {kind: MachineTemplate, name: referred}}}
		Set b <Cluster/b {spec: {infrastructureRef: {kind: MachineTemplate, name: referred}}}
		MachineTemplate referred
		MachineTemplate owned <Cluster/a <Cluster/b`,
		[]string{"Cluster/a Set/a | MachineTemplate/owned MachineTemplate/referred", "Cluster/b Set/b | MachineTemplate/owned MachineTemplate/referred"}},
	"a template of two classes": {`
		Cluster a {spec: {topology: {classRef: {name: c}}}}
		ClusterClass c
		ClusterClass other
		InfraTemplate t <ClusterClass/c <ClusterClass/other`,
		[]string{"Cluster/a | ClusterClass/c InfraTemplate/t"}},
	"a class in another namespace, and an identity with its Secret": {`
		Cluster a {spec: {topology: {classRef: {name: c, namespace: classes}}}}
		ClusterClass classes/c {spec: {infrastructure: {templateRef: {kind: InfraTemplate, name: t}}}}
		InfraTemplate classes/t {spec: {identityRef: {kind: Identity, name: cloud}}}
		Secret classes/revision <ClusterClass/c
		Identity /cloud
		Secret provider/password <Identity/cloud`,
		[]string{"Cluster/a | ClusterClass/c InfraTemplate/t Identity/cloud Secret/password Secret/revision"}},
	"resource sets, which own the bindings of other clusters too": {`
		Cluster a {metadata: {labels: {net: x}}}
		Cluster b
		ClusterResourceSet net {spec: {clusterSelector: {matchLabels: {net: x}}, resources: [{kind: ConfigMap, name: net}]}}
		ClusterResourceSet none {spec: {clusterSelector: {}}}
		Binding b <Cluster/b <ClusterResourceSet/net
		ConfigMap net <Cluster/b`,
		[]string{"Cluster/a | ClusterResourceSet/net ConfigMap/net", "Cluster/b Binding/b | ConfigMap/net ClusterResourceSet/net"}},
	"claimed and free hosts": {`
		Cluster a
		Machine m <Cluster/a
		Host used {spec: {keySecret: key, claim: {cluster: a}}}
		Host free {spec: {keySecret: key}}
		Metal used {spec: {consumerRef: {kind: Machine, name: m}}}
		Metal free
		Secret bmc <Metal/free
		Secret key`,
		[]string{"Cluster/a Machine/m Metal/used Host/used | Secret/key", "Host/free | Secret/key", "Metal/free Secret/bmc | "}},
	"a machine of two clusters": {`
		Cluster a
		Cluster b
		Machine m <Cluster/a {spec: {clusterName: b}}`,
		[]string{"Cluster/a Machine/m |  (tangled)", "Cluster/b |  (tangled)"}},
	"a cycle of owners": {`
		Cluster a
		One x <Cluster/a <Two/y
		Two y <One/x`,
		[]string{"Cluster/a Two/y One/x | "}},
}

func TestUnits(t *testing.T) {
	for name, test := range unitTests {
		t.Run(name, func(t *testing.T) {
			var got []string
			for _, u := range graphOf(t, test.objects).units {
				got = append(got, names(u.members)+" | "+names(u.shared))
				if u.tangled != nil {
					got[len(got)-1] += " (tangled)"
				}
			}
			if diff := cmp.Diff(test.want, got); diff != "" {
				t.Errorf("units (-want +got):\n%s", diff)
			}
		})
	}
}

func TestBystanders(t *testing.T) {
	g := graphOf(t, `
		Cluster a {spec: {issuerRef: {kind: Issuer, name: ca}, passwordSecret: missing}}
		Cluster b
		Machine b <Cluster/b
		Secret notes
		Secret elsewhere/notes
		ConfigMap kube-root-ca.crt`)
	m := &mover{Options: Options{Selection: Selection{"default", "a"}}, source: g}
	m.addJobs(func(*object) bool { return true })
	if err := m.survey(t.Context()); err != nil {
		t.Fatal(err)
	}
	if got, want := fmt.Sprint(m.report().Left), "[Cluster default/b Issuer default/ca Secret default/notes]"; got != want {
		t.Errorf("left are %s; want %s", got, want)
	}
}

func TestStillActing(t *testing.T) {
	const paused = "status: {conditions: [{type: Paused, status: 'True'}]}"
	for member, want := range map[string]string{
		"Infra x <Cluster/a {" + paused + "}": "",
		"Quiet x <Cluster/a":                  "",
		"Infra x <Cluster/a":                  "Infra default/x does not report",
		"Infra x <Cluster/a {status: {v1beta2: {conditions: [{type: Paused, status: 'False'}]}}}":    "Infra default/x does not report",
		"Infra x <Cluster/a {metadata: {annotations: {cluster.x-k8s.io/managed-by: ''}}}":            "",
		"Quiet x <Cluster/a {metadata: {annotations: {clusterctl.cluster.x-k8s.io/block-move: ''}}}": "block-move",
		"Host x {spec: {claim: {cluster: a}}, " + paused + "}":                                       "Host default/x does not report",
	} {
		g := graphOf(t, "Cluster a {"+paused+"}\nInfra other {"+paused+"}\n"+member)
		if got := fmt.Sprint(stillActing(g.units[0], g.pausingKinds())); !strings.Contains(got, want) || (got == "[]") != (want == "") {
			t.Errorf("%s: got %q; want %q", member, got, want)
		}
	}
}

// The topology controller may still create objects after the Cluster's own controller has stopped.
func TestTopologyStillActing(t *testing.T) {
	for _, c := range []struct {
		manager, reason string
		observed        int64
		acting          bool
	}{
		{"slipway-topology", "Paused", 2, false},
		{"slipway-topology", "Paused", 1, true},
		{"slipway-topology", "ReconcileSucceeded", 2, true},
		{"capi-topology", "ReconcileSucceeded", 2, false},
	} {
		g := graphOf(t, "Cluster a {spec: {topology: {version: v1.37.3}}}")
		g.objects[0].Object["status"] = map[string]any{"conditions": []any{
			map[string]any{"type": "Paused", "status": "True"},
			map[string]any{"type": "TopologyReconciled", "reason": c.reason, "observedGeneration": c.observed},
		}}
		g.objects[0].SetGeneration(2)
		g.objects[0].SetManagedFields([]metav1.ManagedFieldsEntry{{Manager: c.manager}})
		if got := stillActing(g.units[0], g.pausingKinds()); (len(got) > 0) != c.acting {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestWithGeneration(t *testing.T) {
	status := map[string]any{"observedGeneration": int64(7), "conditions": []any{map[string]any{"observedGeneration": int64(6), "type": "Ready"}}}
	want := map[string]any{"observedGeneration": int64(1), "conditions": []any{map[string]any{"type": "Ready"}}}
	if diff := cmp.Diff(want, withGeneration(status, 7, 1)); diff != "" {
		t.Errorf("status (-want +got):\n%s", diff)
	}
}

func TestNamesInTheTarget(t *testing.T) {
	m := &mover{target: graphOf(t, `
		Machine m
		Secret s {data: {k: one}}
		ConfigMap net {metadata: {labels: {slipway.dev/kept-by: slipway}}, data: {k: old}}`)}
	for line, want := range map[string]string{
		"Machine m":                 "has another Machine",
		"Machine n":                 "",
		"Secret s {data: {k: one}}": "",
		"Secret s {data: {k: two}}": "with other content",
		"ConfigMap net {metadata: {labels: {slipway.dev/kept-by: slipway}}, data: {k: new}}": "",
	} {
		err := m.checkName(graphOf(t, line).objects[0], true)
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v; want %q", line, err, want)
		}
	}
}

// Held objects outlive a command that was killed, or that another one has rolled back.
func TestLeftoversInTheTarget(t *testing.T) {
	marked := func(m mark) string { return fmt.Sprintf("metadata: {annotations: {slipway.dev/move: '%s'}}", m) }
	isHeld := "{" + marked(mark{Phase: held, From: "source"}) + "}"
	m := &mover{from: "source", to: "target"}
	m.target = graphOf(t, `
		Cluster resumed {spec: {oneSecret: used}}
		Cluster paused {spec: {oneSecret: awaited, templateRef: {kind: InfraTemplate, name: t}}, `+marked(mark{Phase: arriving, From: "source"})+`}
		ClusterClass only-owner `+isHeld+`
		InfraTemplate t <ClusterClass/only-owner `+isHeld+`
		Secret used `+isHeld+`
		Secret awaited `+isHeld+`
		Secret early `+isHeld+`
		Secret unneeded `+isHeld+`
		Secret foreign {`+marked(mark{Phase: held, From: "other"})+`}
		Machine orphan `+isHeld)
	source := graphOf(t, `
		Cluster next {spec: {oneSecret: early}, `+marked(mark{Phase: copying, To: "target"})+`}
		Secret early
		Cluster rolled-back
		Machine orphan <Cluster/rolled-back`)
	if used, unneeded := m.sortHeld(source, m.target); names(used) != "Secret/used" || names(unneeded) != "Machine/orphan Secret/unneeded" {
		t.Errorf("used are %s, and unneeded %s", names(used), names(unneeded))
	}
	if got := names(m.copiesOf(&job{unit: source.units[1]})); got != "Machine/orphan" {
		t.Errorf("the copies of the cluster without a root in the target are %q", got)
	}
}
