// SPDX-License-Identifier: Apache-2.0

package fleet

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/operations/inspection/findings"
	"github.com/slipway-project/slipway/internal/operations/inspection/outline"
	"github.com/slipway-project/slipway/internal/operations/inspection/remedy"
	"github.com/slipway-project/slipway/test/messages/verdicts"
)

// views shows one cluster to slipway why, the list of clusters, the web UI and Prometheus.
type views struct {
	client.Client
	*testing.T
	fleet *Fleet
	key   client.ObjectKey
	// lists counts the requests by kind. With large, the Machines fill more than a page.
	lists map[string]int
	large bool
}

func viewsOf(t *testing.T, path string) *views {
	f, key := fleetOf(t, path)
	return &views{T: t, fleet: f, key: key, lists: map[string]int{}}
}

// threeHosts returns a healthy cluster after changes, each of the form "KIND/NAME TYPE STATUS REASON [MESSAGE]" or "KIND/NAME @ANNOTATION VALUE".
func threeHosts(t *testing.T, changes ...string) *views {
	v := viewsOf(t, "testdata/three-hosts.yaml")
	for _, change := range changes {
		v.change(change)
	}
	return v
}

func (v *views) change(change string) {
	words := strings.Fields(change)
	v.edit(words[0], func(object *unstructured.Unstructured) {
		if key, annotates := strings.CutPrefix(words[1], "@"); annotates {
			_ = unstructured.SetNestedField(object.Object, words[2], "metadata", "annotations", key)
			return
		}
		list, _, _ := unstructured.NestedSlice(object.Object, "status", "conditions")
		list = append(slices.DeleteFunc(list, func(c any) bool { return c.(map[string]any)["type"] == words[1] }), map[string]any{
			"type": words[1], "status": words[2], "reason": words[3], "message": strings.Join(words[4:], " "),
			"lastTransitionTime": "2026-11-26T11:58:00Z", "observedGeneration": int64(1),
		})
		_ = unstructured.SetNestedSlice(object.Object, list, "status", "conditions")
	})
}

func (v *views) edit(name string, edit func(*unstructured.Unstructured)) {
	all := v.fleet.objects.ofCluster(v.key)
	object := all[slices.IndexFunc(all, func(o *unstructured.Unstructured) bool { return o.GetKind()+"/"+o.GetName() == name })].DeepCopy()
	edit(object)
	object.SetResourceVersion(object.GetResourceVersion() + "1")
	v.fleet.store(keyOf(object), object)
	settle(v.fleet)
}

// cached gives Go types to the kinds whose references lead to others, as the controllers' cache does.
func (v *views) cached(_ context.Context, kind schema.GroupKind) (all []client.Object, _ error) {
	for _, object := range v.fleet.objects.byKind[kind] {
		switch kind.Kind {
		case clusterv1.ClusterKind:
			all = append(all, typed[clusterv1.Cluster](object))
		case clusterv1.MachineKind:
			all = append(all, typed[clusterv1.Machine](object))
		default:
			all = append(all, object)
		}
	}
	return all, nil
}

type anyKind struct{ meta.RESTMapper }

func (anyKind) RESTMapping(kind schema.GroupKind, _ ...string) (*meta.RESTMapping, error) {
	return &meta.RESTMapping{GroupVersionKind: kind.WithVersion("v1")}, nil
}

func (v *views) RESTMapper() meta.RESTMapper { return anyKind{} }

func (v *views) List(ctx context.Context, list client.ObjectList, _ ...client.ListOption) error {
	kind := list.GetObjectKind().GroupVersionKind().GroupKind()
	if kind.Kind = strings.TrimSuffix(kind.Kind, "List"); kind.Empty() {
		if kind = clustertree.MachineKind.GroupKind(); v.large {
			list.SetContinue("more")
		}
	}
	v.lists[kind.Kind]++
	var items []runtime.Object
	objects, _ := v.cached(ctx, kind)
	for _, object := range objects {
		items = append(items, object)
	}
	return meta.SetList(list, items)
}

func (v *views) why() remedy.Explanation {
	tree, _ := v.fleet.newTree(v.fleet.objects.ofCluster(v.key), v.key.Name)
	tree.Now = v.fleet.Now()
	return verdicts.Explain(v.T, remedy.Advisor{Tree: tree}, clustertree.OfCluster(tree.Cluster))
}

func (v *views) listed() string {
	clusters, _ := v.cached(v.Context(), clusterKind)
	found, err := findings.Read(v.Context(), v, "", clusters, v.fleet.Now())
	if err != nil {
		v.Fatal(err)
	}
	return findings.Summary(found[v.key], v.fleet.Now())
}

func (v *views) collector() *findings.Collector {
	return &findings.Collector{List: v.cached, Owns: func(string, string) bool { return true }, Now: v.fleet.Now}
}

// levels returns the level of each series.
func (v *views) levels(collector prometheus.Collector) (levels []string) {
	registry := prometheus.NewPedanticRegistry()
	registry.MustRegister(collector)
	families, err := registry.Gather()
	if err != nil {
		v.Fatal(err)
	}
	for _, family := range families {
		for _, series := range family.Metric {
			for _, label := range series.Label {
				if label.GetName() == "level" {
					levels = append(levels, label.GetValue())
				}
			}
		}
	}
	return levels
}

// described returns the reasons in slipway describe.
func (v *views) described() (reasons []string) {
	tree, _ := v.fleet.Tree(v.key)
	tree.Now = v.fleet.Now()
	for rows := []outline.Row{outline.New(tree, outline.Options{Findings: true})}; len(rows) > 0; rows = append(rows[1:], rows[0].Children...) {
		if rows[0].Condition != nil {
			reasons = append(reasons, rows[0].Condition.Reason)
		}
	}
	return reasons
}

// expectTrouble fails if one of the views calls the cluster fine.
func (v *views) expectTrouble(level diagnosis.Level) {
	v.Helper()
	why, page, levels := v.why(), v.fleet.Summaries()[v.key.String()], v.levels(v.collector())
	rules, err := os.ReadFile("../../../../deploy/monitoring/alerts.yaml")
	if !slices.Contains(levels, string(level)) || !strings.Contains(string(rules), fmt.Sprintf("slipway_cluster_finding{level=%q}", level)) {
		v.Errorf("the levels are %v, want %s with a rule (%v)", levels, level, err)
	}
	if len(why.Findings) > 0 && why.Findings[0].NeedsAction && !slices.Contains(v.described(), why.Findings[0].Reason) {
		v.Errorf("describe has the reasons %v, and not that of %+v", v.described(), why.Findings[0])
	}
	calm := page.Tone != Bad && page.Tone != Warn && page.State != Paused && level != diagnosis.Stalled
	if why.Ready && len(why.Warnings) == 0 || len(why.Findings) == 0 || v.listed() == "" || page.Cause == "" || page.State == Ready || calm {
		v.Errorf("why: %+v\nlist: %q\npage: %+v", why, v.listed(), page)
	}
}

func TestViewsAgreeOnRecordedClusters(t *testing.T) {
	chains, _ := filepath.Glob(testdata + "chains/*.yaml")
	recorded, _ := filepath.Glob(testdata + "objects/*.yaml")
	for _, path := range slices.Concat(chains, recorded, []string{"testdata/three-hosts.yaml"}) {
		t.Run(filepath.Base(path), func(t *testing.T) {
			v := viewsOf(t, path)
			if levels := v.levels(v.collector()); len(levels) > 0 {
				v.expectTrouble(diagnosis.Level(levels[0]))
			} else if why, page := v.why(), v.fleet.Summaries()[v.key.String()]; v.listed() != "" || len(why.Warnings) > 0 ||
				!why.Ready && !rootOf(why).InProgress(v.fleet.Now()) || page.Tone == Bad || page.Tone == Warn {
				t.Errorf("no alert, but why: %+v\nlist: %q\npage: %+v", why, v.listed(), page)
			}
		})
	}
}

func TestListOfLargeFleetSkipsMachines(t *testing.T) {
	for change, want := range map[string]bool{
		"Cluster/demo Available True Available": false, "Cluster/demo WorkerMachinesReady False NotReady": true,
		"HostMachine/a HostHealthy False ChecksFailed": true, "HelmReleaseProxy/shop Ready False HelmInstallOrUpgradeFailed": true,
	} {
		v := threeHosts(t, change)
		v.large = true
		if got := v.listed(); (got != "") != want || v.lists["KubeadmConfig"] > 0 || slices.Max(slices.Collect(maps.Values(v.lists))) > 1 {
			t.Errorf("%s: got %q with the requests %v", change, got, v.lists)
		}
	}
}

func TestScrapeExaminesOnlyChangedClusters(t *testing.T) {
	v, cached := threeHosts(t), map[schema.GroupKind][]client.Object{}
	const clusters = 1000
	for kind := range v.fleet.objects.byKind {
		for i := range clusters {
			objects, _ := v.cached(t.Context(), kind)
			for _, object := range objects {
				object = object.DeepCopyObject().(client.Object)
				object.SetNamespace(fmt.Sprint("team-", i))
				cached[kind] = append(cached[kind], object)
			}
		}
	}
	collector := v.collector()
	collector.List = func(_ context.Context, kind schema.GroupKind) ([]client.Object, error) { return cached[kind], nil }
	if each := testing.AllocsPerRun(1, func() { v.levels(collector) }) / clusters; each > 60 {
		t.Errorf("a settled cluster costs %.0f allocations in each scrape", each)
	}
	changed := cached[clusterKind][7].(*clusterv1.Cluster)
	changed.ResourceVersion, changed.Status.Conditions = "2", append(changed.Status.Conditions, conditions.False(addons.ReadyCondition, addons.FailingReason, ""))
	if got := fmt.Sprint(v.levels(collector)); got != "[failed]" {
		t.Errorf("after a change: %s", got)
	}
	collector.Owns = func(namespace, _ string) bool { return namespace != changed.Namespace }
	if got := v.levels(collector); len(got) > 0 {
		t.Errorf("after another process has taken the cluster: %s", got)
	}
}
