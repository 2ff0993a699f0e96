// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/model/objects/manifest"
	"github.com/slipway-project/slipway/internal/model/safety/waves"
)

const (
	classFile, classNamespace, className = "examples/class/memory.yaml", "default", "memory"
	waveSize, canaries                   = 10, 2
)

// classResults are the costs of a fleet that follows a ClusterClass.
type classResults struct {
	// Creation lasts until all clusters are Available.
	Creation measurement `json:"creation"`
	// PlanSeconds is the duration of slipway plan for the change of the class.
	PlanSeconds float64 `json:"planSeconds"`
	// Change replaces all control planes in Waves. It includes stoppedPeriod in the wave StoppedIn.
	Change    measurement `json:"change"`
	Waves     int         `json:"waves"`
	StoppedIn int         `json:"stoppedInWave"`
}

// measureClass creates a fleet of one class and changes the class. It starts another management cluster, because the large
// heaps of a used one would make this fleet look cheaper than the first.
func (b *benchmark) measureClass(ctx context.Context) (results classResults, err error) {
	if err := b.cleanUp(ctx); err != nil {
		return results, err
	}
	if err := b.start(ctx); err != nil {
		return results, err
	}
	management, err := newWatchClient(b.kubeconfig())
	if err != nil {
		return results, err
	}
	class, err := applyClass(ctx, management)
	// With a class, also a dry run needs the namespace.
	if err := errors.Join(err, management.Create(ctx, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: fleetName}})); err != nil {
		return results, err
	}
	const ofClass = "--class=" + classNamespace + "/" + className
	if _, err := b.growFleet(ctx, 1, ofClass); err != nil {
		return results, err
	}
	if results.Creation, err = b.growFleet(ctx, b.clusters, ofClass); err != nil {
		return results, err
	}
	logf("%d clusters of a class: %.1f s, %.0f writes%s", b.clusters, results.Creation.Seconds, sum(results.Creation.Writes), formatTop(results.Creation.Writes))

	// The canaries are the last clusters by name, so only their label can make them the first.
	for number := b.clusters - canaries + 1; number <= b.clusters; number++ {
		err = errors.Join(err, patchCluster(ctx, management, number, `{"metadata":{"labels":{"stage":"canary"}}}`))
	}
	broken := b.clusters / 2
	if err := errors.Join(err, setMaxPods(ctx, management, broken, 500), sleep(ctx, stoppedPeriod)); err != nil {
		return results, err
	}
	changed := withMaxPods(class, 250)
	appendToSpec(changed, "patches", maxPodsPatch)
	start := time.Now()
	predicted, err := b.planClass(ctx, changed)
	if err != nil {
		return results, err
	}
	rollout := predicted.Rollouts[0]
	results.PlanSeconds, results.Waves, results.StoppedIn = time.Since(start).Seconds(), len(rollout.Waves), rollout.StoppedIn
	logf("plan: %.1f s, %d waves, stops in wave %d: %s", results.PlanSeconds, results.Waves, results.StoppedIn, rollout.Stopped)
	results.Change, err = b.measure(ctx, func() error {
		return changeInWaves(ctx, management, changed, predicted, func() error { return setMaxPods(ctx, management, broken, 200) })
	})
	return results, err
}

// maxPodsPatch changes the machines of control planes.
var maxPodsPatch = map[string]any{"name": "maxPods", "definitions": []any{map[string]any{
	"selector": map[string]any{
		"apiVersion": "controlplane.cluster.x-k8s.io/v1beta2", "kind": "KubeadmControlPlaneTemplate", "matchResources": map[string]any{"controlPlane": true},
	},
	"jsonPatches": []any{map[string]any{
		"op": "add", "path": "/spec/template/spec/kubeadmConfigSpec/preKubeadmCommands", "valueFrom": map[string]any{"template": `["echo {{ .maxPods }} >/etc/max-pods"]`},
	}},
}}}

// applyClass applies the example with limits for changes and a variable that no patch uses yet. It returns the class without
// this variable.
func applyClass(ctx context.Context, management client.Client) (class *unstructured.Unstructured, err error) {
	text, err := os.ReadFile(classFile)
	if err != nil {
		return nil, err
	}
	content, err := manifest.Read(text)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", classFile, err)
	}
	for _, one := range content.Objects {
		object := one.Unstructured
		object.SetNamespace(classNamespace)
		// The fleet without a class has the default keys.
		unstructured.RemoveNestedField(object.Object, "spec", "template", "spec", "kubeadmConfigSpec", "clusterConfiguration")
		if object.GetKind() == clusterv1.ClusterClassKind {
			object.SetAnnotations(map[string]string{waves.MaxChangingAnnotation: fmt.Sprint(waveSize), waves.FirstAnnotation: "stage=canary"})
			class, object = object, withMaxPods(object, 1000)
		}
		err = errors.Join(err, applyObject(ctx, management, object))
	}
	return class, err
}

func withMaxPods(class *unstructured.Unstructured, maximum int64) *unstructured.Unstructured {
	class = class.DeepCopy()
	appendToSpec(class, "variables", map[string]any{"name": "maxPods", "required": false, "schema": map[string]any{
		"openAPIV3Schema": map[string]any{"type": "integer", "default": int64(110), "maximum": maximum},
	}})
	return class
}

func appendToSpec(object *unstructured.Unstructured, field string, item map[string]any) {
	items, _, _ := unstructured.NestedSlice(object.Object, "spec", field)
	_ = unstructured.SetNestedSlice(object.Object, append(items, item), "spec", field) // the spec is a map
}

func applyObject(ctx context.Context, management client.Client, object *unstructured.Unstructured) error {
	return management.Apply(ctx, client.ApplyConfigurationFromUnstructured(object.DeepCopy()), client.FieldOwner("kubectl"))
}

func setMaxPods(ctx context.Context, management client.Client, number, value int) error {
	return patchCluster(ctx, management, number, fmt.Sprintf(`{"spec":{"topology":{"variables":[{"name":"maxPods","value":%d}]}}}`, value))
}

func patchCluster(ctx context.Context, management client.Client, number int, patch string) error {
	cluster := &clusterv1.Cluster{}
	cluster.Namespace, cluster.Name = fleetName, fmt.Sprintf("%s-%05d", fleetName, number)
	return management.Patch(ctx, cluster, client.RawPatch(types.MergePatchType, []byte(patch)))
}

// planClass runs slipway plan, which must predict a change that stops.
func (b *benchmark) planClass(ctx context.Context, class *unstructured.Unstructured) (*forecast.ClassForecast, error) {
	path := filepath.Join(b.home, "class.json")
	if err := writeJSON(path, class); err != nil {
		return nil, err
	}
	output, err := b.slipway(ctx, "plan", "-f", path, "-o", "json")
	if err != nil {
		return nil, err
	}
	var predicted struct {
		Classes *forecast.ClassForecast `json:"classes"`
	}
	if err := json.Unmarshal([]byte(output), &predicted); err != nil {
		return nil, fmt.Errorf("read the plan: %w", err)
	}
	if predicted.Classes == nil || len(predicted.Classes.Rollouts) != 1 || predicted.Classes.Rollouts[0].StoppedIn == 0 {
		return nil, fmt.Errorf("the plan does not predict that the change stops:\n%s", output)
	}
	return predicted.Classes, nil
}
