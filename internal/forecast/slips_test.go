// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"cmp"
	"context"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/controllers/clusteraddons"
	"github.com/slipway-project/slipway/internal/controllers/helmchartproxy"
	"github.com/slipway-project/slipway/internal/controllers/helmreleaseproxy"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/addons/helm"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/topology"
)

// fleetFiles are a user's manifests on top of the demo cluster.
const fleetFiles = `apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata:
  namespace: default
  name: demo
  labels:
    database: enabled # slips
    web: enabled # slips
    stage: canary # slips
  annotations:
    slipway.dev/addons: "storage,load-balancer,metrics" # slips
    slipway.dev/load-balancer-addresses: "10.0.0.200-10.0.0.220" # slips
    slipway.dev/network-policies: "true" # slips
    slipway.dev/deletion-protection: "true" # slips
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineDeployment
metadata:
  namespace: default
  name: demo-workers
  annotations:
    cluster.x-k8s.io/cluster-api-autoscaler-node-group-min-size: "2" # slips
    cluster.x-k8s.io/cluster-api-autoscaler-node-group-max-size: "9" # slips
    slipway.dev/update-strategy: "InPlaceOnly" # slips
spec:
  clusterName: demo
  replicas: 3 # slips
---
apiVersion: addons.cluster.x-k8s.io/v1alpha1
kind: HelmChartProxy
metadata:
  namespace: default
  name: database
  annotations:
    slipway.dev/keep-release: "true" # slips
    slipway.dev/max-changing-clusters: "1" # slips
    slipway.dev/change-first: "stage=canary" # slips
spec:
  clusterSelector: {matchLabels: {database: enabled}}
  repoURL: oci://localhost/a
  chartName: database
  version: 1.0.0
  namespace: shop # slips
---
apiVersion: addons.cluster.x-k8s.io/v1alpha1
kind: HelmChartProxy
metadata: {namespace: default, name: web}
spec:
  clusterSelector: {matchLabels: {web: enabled}}
  repoURL: oci://localhost/a
  chartName: web
  version: 1.0.0
  namespace: shop # slips
  releaseName: front # slips`

// TestOneSlip changes one line of the manifests, and compares the plan with the result.
func TestOneSlip(t *testing.T) {
	running, random, lines := newSlipFleet(t, nil), rand.New(rand.NewPCG(60, 1)), strings.Split(fleetFiles, "\n")
	for i, line := range lines {
		line, slips := strings.CutSuffix(line, " # slips")
		if !slips {
			continue
		}
		key, value, _ := strings.Cut(line, ": ")
		variants := []string{"", key + ": " + mistype(random, value, false), key + ": " + mistype(random, value, true)}
		if strings.HasPrefix(key, "    ") { // the API server refuses a mistyped field
			variants = append(variants, mistype(random, key, random.IntN(2) == 0)+": "+value)
		}
		for _, variant := range slices.DeleteFunc(variants, func(variant string) bool { return variant == line }) {
			t.Run(strings.TrimSpace(cmp.Or(variant, "without"+key)), func(t *testing.T) {
				files := strings.Join(slices.Replace(slices.Clone(lines), i, i+1, variant), "\n")
				forecast, gone := newSlipFleet(t, running).planAndApply(t, files)
				understood := strings.HasPrefix(variant, key) && strings.EqualFold(variant, key+`: "true"`)
				if ours := strings.Contains(key, "slipway.dev/") && variant != ""; ours && (len(gone) > 0 || !understood && len(forecast.Warnings) == 0) {
					t.Errorf("a mistyped setting must be named and remove nothing; gone: %q\n%s", gone, forecast.Text())
				}
			})
		}
	}
	for _, manager := range []string{"kubectl-client-side-apply", "argocd-controller", "helm"} {
		t.Run("without replicas by "+manager, func(t *testing.T) {
			f := newSlipFleet(t, running)
			before, patch := f.belongings(), `{"spec":{"replicas":null},"metadata":{"annotations":{"`+corev1.LastAppliedConfigAnnotation+`":"{}"}}}`
			err := f.Store.Patch(t.Context(), f.firstOf("MachineDeployment").DeepCopy(), client.RawPatch(types.MergePatchType, []byte(patch)),
				client.FieldOwner(manager))
			if f.run(t); err != nil || !f.belongings().Equal(before) {
				t.Errorf("gone: %v, %v", before.Difference(f.belongings()), err)
			}
		})
	}
}

// mistype changes the case of a letter, or drops or replaces it.
func mistype(random *rand.Rand, text string, inCase bool) string {
	letters := regexp.MustCompile(`[a-z]`).FindAllStringIndex(text, -1)
	if len(letters) == 0 {
		return text
	}
	at, wrong := letters[random.IntN(len(letters))][0], []string{"", "q"}[random.IntN(2)]
	if inCase {
		wrong = strings.ToUpper(text[at : at+1])
	}
	return text[:at] + wrong + text[at+1:]
}

// slipFleet adds the controllers of charts and add-ons to a simulator.
type slipFleet struct {
	*Simulator
	releases instantHelm
	// objects are the ones that add-ons have installed.
	objects    map[plan.Ref]metav1.PartialObjectMetadata
	withVolume *clusterv1.Machine
}

func newSlipFleet(t *testing.T, from *slipFleet) *slipFleet {
	f := &slipFleet{releases: instantHelm{deployed: map[string]string{}}, objects: map[plan.Ref]metav1.PartialObjectMetadata{}}
	f.Simulator = newSimulatorWith(t, Options{Controllers: append(shippedControllers(),
		newController(helmchartproxy.Controller(nil)), newController(helmreleaseproxy.Controller(f.releases, f.releases)))})
	if f.operators[charts.System] = f.releases; from != nil {
		f.copyFrom(t, from.Simulator)
		maps.Copy(f.releases.deployed, from.releases.deployed)
		f.objects, f.withVolume = maps.Clone(from.objects), from.withVolume
		return f
	}
	f.copyFrom(t, demoSimulator(t))
	f.apply(t, fleetFiles)
	if f.withVolume = f.addVolume(t, clusterv1.MachineDeploymentNameLabel, false); !f.belongings().HasAll("shop/front", "shop/database", "add-on metrics") {
		t.Fatalf("the fleet has only %v\n%s", f.belongings(), f.Report(false).Text())
	}
	return f
}

func (f *slipFleet) apply(t *testing.T, files string) {
	for text := range strings.SplitSeq(files, "\n---\n") {
		f.forceApply(t, text)
	}
	for range 3 { // the end of a job causes no event here
		f.now = f.now.Add(time.Minute)
		f.run(t)
	}
	s := clusteraddons.Snapshot{Now: f.now, Cluster: f.clusterObjects()[0], Addons: map[string]clusteraddons.Found{}}
	for _, name := range addons.All {
		s.Addons[name] = clusteraddons.Found{Objects: slices.DeleteFunc(slices.Collect(maps.Values(f.objects)), func(o metav1.PartialObjectMetadata) bool {
			return o.Labels[addons.Label] != name
		})}
	}
	for _, action := range clusteraddons.Plan(s).Actions {
		if apply, ok := action.(plan.Apply); ok && apply.Cluster.Name == "" {
			f.Store.MustModify(f.firstOf("Cluster"), "", func(content map[string]any) {
				topology.Annotate(&unstructured.Unstructured{Object: content}, addons.ReportAnnotation, apply.Object.GetAnnotations()[addons.ReportAnnotation])
			})
		} else if ok {
			live := meta.AsPartialObjectMetadata(apply.Object)
			live.SetGroupVersionKind(apply.Object.GroupVersionKind())
			f.objects[action.Target()] = *live
		} else if action.Verb() == "delete" {
			delete(f.objects, action.Target())
		}
	}
}

// belongings has the words by which a plan names them.
func (f *slipFleet) belongings() sets.Set[string] {
	all := sets.KeySet(f.releases.deployed)
	for _, machine := range f.machineObjects() {
		all.Insert(machine.Name)
	}
	for _, object := range f.objects {
		if object.Kind == "Deployment" || object.Kind == "DaemonSet" {
			all.Insert("add-on " + object.Labels[addons.Label])
		}
	}
	return all
}

func (f *slipFleet) planAndApply(t *testing.T, files string) (_ Forecast, gone []string) {
	options, before := forecastOptions(t, f.Simulator, nil, strings.Split(files, "\n---\n")...), f.belongings()
	options.Source.Reader = chartSource{fakeManagementCluster: fakeManagementCluster{f.Simulator}}
	options.Charts = ChartTools{Controller: newController(helmchartproxy.Controller(nil)), Helm: f.releases}
	forecast, err := RunForecast(t.Context(), options)
	if err != nil {
		t.Fatal(err)
	}
	f.apply(t, files)
	gone = sets.List(before.Difference(f.belongings()))
	if !f.keeps(f.withVolume) || slices.Contains(gone, "shop/database") {
		t.Errorf("data is lost with %q", gone)
	}
	for _, name := range gone {
		if !regexp.MustCompile(`(uninstall|loses the|delete Machine) (default/)?` + name).MatchString(forecast.Text()) {
			t.Errorf("%s is gone, and was not in the plan:\n%s", name, forecast.Text())
		}
	}
	return forecast, gone
}

// instantHelm ends each job at once. deployed has the mark of each release.
type instantHelm struct {
	fakeHelm
	charts.Jobs
	deployed map[string]string
}

func (instantHelm) Job(plan.Ref) *charts.Job { return nil }

func (instantHelm) Render(context.Context, helm.Request) (helm.Rendered, error) {
	return helm.Rendered{}, nil
}

func (h instantHelm) State(_ context.Context, target helm.Target) (release helm.Release, _ error) {
	if mark, found := h.deployed[target.Namespace+"/"+target.Name]; found {
		release = helm.Release{Revision: 1, Status: helm.StatusDeployed, Mark: mark}
	}
	return release, nil
}

func (h instantHelm) Operate(_ context.Context, operation plan.Operation) error {
	run := operation.(charts.Run)
	place := run.Request.Namespace + "/" + run.Request.Name
	if h.deployed[place] = run.Request.Mark; run.Verb == charts.Uninstall {
		delete(h.deployed, place)
	}
	return nil
}
