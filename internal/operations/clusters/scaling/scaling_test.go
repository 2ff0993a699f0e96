// SPDX-License-Identifier: Apache-2.0

package scaling

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/operations/clusters/rollout"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// treeOf reads the objects of the Cluster demo, one a line. Their apiVersion follows from the kind.
func treeOf(t *testing.T, text string) clustertree.Tree {
	t.Helper()
	var objects []*unstructured.Unstructured
	for line := range strings.SplitSeq(strings.ReplaceAll(text, "\n\t", " "), "\n") {
		object, group := &unstructured.Unstructured{}, "cluster"
		if strings.HasPrefix(line, "KubeadmControlPlane") {
			group = "controlplane.cluster"
		}
		if err := yaml.Unmarshal(fmt.Appendf(nil, "{apiVersion: %s.x-k8s.io/v1beta2, kind: %s}", group, line), object); err != nil {
			t.Fatal(line, err)
		}
		object.SetNamespace("default")
		objects = append(objects, object)
	}
	tree, err := clustertree.New(objects, "demo")
	if err != nil {
		t.Fatal(err)
	}
	return tree
}

func TestPlan(t *testing.T) {
	cluster := func(fields string) string {
		return `KubeadmControlPlane, metadata: {name: cp}, spec: {replicas: 1}
Cluster, metadata: {name: demo}, spec: {controlPlaneRef: {apiGroup: controlplane.cluster.x-k8s.io, kind: KubeadmControlPlane, name: cp}, ` + fields + "}"
	}
	ofClass := func(workers string) string {
		return cluster("topology: {classRef: {name: c}, controlPlane: {replicas: 1}, workers: {" + workers + "}}")
	}
	group := func(kind, metadata string) string {
		return "\n" + kind + ", metadata: {name: demo-a, " + metadata + "}, spec: {clusterName: demo, replicas: 2}"
	}
	const md, mp, owned = "MachineDeployment", "MachinePool", "labels: {topology.cluster.x-k8s.io/owned: '', topology.cluster.x-k8s.io/"
	const limits = "annotations: {" + clusterv1.AutoscalerMinSizeAnnotation + ": '1', " + clusterv1.AutoscalerMaxSizeAnnotation + ": '4'}"
	plain, both := cluster("")+group(md, ""), cluster("")+group(md, "")+group(mp, "")
	stated := ofClass("machineDeployments: [{name: g, class: small, replicas: 2}]")
	created := stated + group(md, owned+"deployment-name: g}")
	autoscaled := ofClass("machineDeployments: [{name: g, class: small}]") + group(md, owned+"deployment-name: g}, "+limits)
	class := &clusterv1.ClusterClass{}
	class.Spec.Workers.MachineDeployments = []clusterv1.MachineDeploymentClass{{Class: "small"}}
	class.Spec.Workers.MachinePools = []clusterv1.MachinePoolClass{{Class: "pool"}}
	three := Request{Workers: new(3)}
	for name, test := range map[string]struct {
		objects string
		request Request
		want    string
	}{
		"no class":      {plain, Request{Workers: new(0), ControlPlanes: new(3)}, `^KubeadmControlPlane cp {replicas:3}MachineDeployment demo-a {replicas:0}$`},
		"same number":   {plain, Request{Workers: new(2)}, `^$`},
		"huge":          {plain, Request{Workers: new(1<<32 + 1)}, `from 0 to`},
		"several":       {both, three, `--group: machinedeployment/demo-a, machinepool/demo-a$`},
		"chosen":        {both, Request{Workers: new(3), Group: "machinepool/demo-a"}, `^MachinePool demo-a {replicas:3}$`},
		"typo":          {created, Request{Workers: new(3), Group: "h"}, `no group h, only: g$`},
		"paused":        {cluster("paused: true") + group(md, ""), three, `{replicas:3}.* is paused`},
		"class":         {created, Request{Workers: new(5), ControlPlanes: new(3)}, `^Cluster demo .*controlPlane:{replicas:3}.*name:g,replicas:5}]}}}$`},
		"pool of class": {ofClass("machinePools: [{name: g, replicas: 2}]") + group(mp, owned+"pool-name: g}"), three, `^Cluster demo .*Pools.*replicas:3`},
		"not created":   {stated, three, `has not created all groups`},
		"first workers": {ofClass(""), three, `^Cluster demo .*Deployments:.{class:small,name:small,replicas:3}`},
		"unused class":  {created, Request{Workers: new(1), Group: "pool"}, `workers:{machinePools:.{class:pool,name:pool,replicas:1}`},
		"autoscaler":    {autoscaled, three, `^MachineDeployment demo-a {replicas:3}.*may change`},
		"beyond limits": {autoscaled, Request{Workers: new(5)}, `^the cluster autoscaler .* --force$`},
		"forced":        {autoscaled, Request{Workers: new(5), Force: true}, `^MachineDeployment demo-a {replicas:5}`},
		"managed pool":  {cluster("") + group(mp, "annotations: {cluster.x-k8s.io/replicas-managed-by: ''}"), three, `^the provider's autoscaler`},
	} {
		p, err := test.request.Plan(treeOf(t, test.objects), class)
		got := ""
		for _, w := range p.writes {
			spec, _ := json.Marshal(w.Object.Object["spec"])
			got += fmt.Sprintf("%s %s", w, spec)
		}
		if got += strings.Join(p.Warnings, ""); err != nil {
			got = err.Error()
		}
		if !regexp.MustCompile(test.want).MatchString(strings.ReplaceAll(got, `"`, "")) {
			t.Errorf("%s: got %s, want %s", name, got, test.want)
		}
	}
}

func TestVolumesAreCheckedBeforeMachinesAreDeleted(t *testing.T) {
	tree, machine := treeOf(t, "Cluster, metadata: {name: demo}"), clusterv1.Machine{}
	machine.Annotations = map[string]string{volumes.RecordAnnotation: volumes.Encode("h", []volumes.Volume{{Name: "v", Claim: "db/data"}})}
	for to, want := range map[int32]bool{0: true, 2: false} {
		p := Plan{Changes: []Change{{Group: rollout.Group{Machines: []clusterv1.Machine{machine}}, From: 1, To: to}}}
		if p.needsForecast(tree) != want {
			t.Errorf("to %d: want a forecast: %v", to, want)
		}
	}
	p, held := Plan{}, forecast.PendingObject{Object: "MachineSet a", Outcome: "Blocked", Message: "db/data"}
	err := p.checkForecast(tree, forecast.Forecast{Report: forecast.Report{Pending: []forecast.PendingObject{held, held}}}, false)
	if err != nil || fmt.Sprint(p.Warnings) != "[MachineSet a will wait: db/data]" {
		t.Errorf("got %q, %v", p.Warnings, err)
	}
}
