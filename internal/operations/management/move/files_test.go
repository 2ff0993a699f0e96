// SPDX-License-Identifier: Apache-2.0

package move

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

func TestFilesRepeatNoDestruction(t *testing.T) {
	kinds := append(slices.Clone(fleetKinds), Kind{GroupVersionKind: volumetasks.TaskKind, Namespaced: true})
	for way, want := range map[string]string{
		"move": "task: true, consent: true, 0", "file": "task: false, consent: true, 1", "forced": "task: false, consent: false, 2",
		"backup": "task: false, consent: false, 2",
	} {
		const status = "status: {conditions: [{type: Paused, status: 'False'}]}}"
		objects := graphOf(t, "Cluster a {"+status+"\nMachine m <Cluster/a {metadata: {annotations: {slipway.dev/discard-volumes: pvc-1}}, "+status).objects
		task := named(volumetasks.TaskKind, "default", "t")
		task.SetUID("t")
		task.SetOwnerReferences(ofKind(objects, machineKind)[0].GetOwnerReferences())
		task.Object["spec"] = map[string]any{"clusterName": "a", "claim": "shop/data", "action": "Restore", "restore": map[string]any{"overwrite": true}}
		source, target := newFleetSide(t, "source", append(objects, task)...), newFleetSide(t, "target")
		options := Options{
			Source: source, Target: target, Fence: source, TargetFence: target, Kinds: kinds, Workers: 1,
			Sleep: func(context.Context, time.Duration) error {
				return errors.Join(source.reportPause("False"), target.reportPause("Unknown"))
			},
		}
		report, err := travel(t.Context(), way, options)
		arrived, failure := load(t.Context(), target, kinds, "")
		if err := errors.Join(err, failure); err != nil || len(arrived.objects) != 3 {
			t.Fatalf("%s: %v, %+v", way, err, report)
		}
		got := fmt.Sprintf("task: %t, consent: %t, %d", !hasAnnotation(ofKind(arrived.objects, volumetasks.TaskKind)[0], volumetasks.WithdrawnAnnotation),
			hasAnnotation(ofKind(arrived.objects, machineKind)[0], "slipway.dev/discard-volumes"), len(report.Withdrawn))
		if got != want {
			t.Errorf("%s: got %s, want %s", way, got, want)
		}
	}
}

func travel(ctx context.Context, way string, options Options) (Report, error) {
	if way == "move" {
		return Run(ctx, options)
	}
	var file []*unstructured.Unstructured
	out, in := options, options
	out.Target, in.Source, in.Force = nil, nil, way == "forced"
	if report, err := Export(ctx, out, func(saved []*object) error { file = saved; return nil }); err != nil {
		return report, err
	}
	if way == "backup" { // Snapshot needs the CRDs of a server
		annotate(ofKind(file, clusterKind)[0], clusterv1.MoveAnnotation, backupMark(ofKind(file, clusterKind)[0]).String())
	}
	return Import(ctx, in, file)
}
