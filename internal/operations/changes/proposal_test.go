// SPDX-License-Identifier: Apache-2.0

package changes

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// racingClient runs a function before each apply that is no dry run.
type racingClient struct {
	client.Client
	before func() error
}

func (c *racingClient) Apply(ctx context.Context, object runtime.ApplyConfiguration, options ...client.ApplyOption) error {
	if c.before != nil && len((&client.ApplyOptions{}).ApplyOptions(options).DryRun) == 0 {
		if err := c.before(); err != nil {
			return err
		}
	}
	return c.Client.Apply(ctx, object, options...)
}

// TestApply applies plans for two ConfigMaps while other things happen.
func TestApply(t *testing.T) {
	f := newFixture(t)
	ctx, racing, planner := t.Context(), &racingClient{Client: f.Client}, f.Planner
	planner.Client, planner.ForceConflicts = racing, true
	configMap := func(name string) *corev1.ConfigMap {
		return &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: f.Namespace, Name: name}}
	}
	patch := func(object client.Object, text string) error {
		return f.Client.Patch(ctx, object, client.RawPatch(types.MergePatchType, []byte(text)))
	}
	demo, writes := &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: f.Namespace, Name: "demo"}}, 0
	for _, step := range []struct {
		name                   string
		afterPlan, beforeWrite func() error
		message, values        string
	}{
		{name: "the name is taken", beforeWrite: func() error { return f.Client.Create(ctx, configMap("a")) }, message: "ConfigMap a has changed"},
		{name: "the last object appears", afterPlan: func() error { return f.Client.Create(ctx, configMap("b")) }, message: "ConfigMap b has changed"},
		{name: "another object changes", afterPlan: func() error { return patch(demo, `{"spec":{"paused":true}}`) }, message: "Cluster demo has changed"},
		{name: "a strategy changes", message: "Cluster demo has changed", afterPlan: func() error {
			return patch(demo, `{"metadata":{"annotations":{"slipway.dev/update-strategy":"Replace"}}}`)
		}},
		{name: "a write overtakes", beforeWrite: func() error { return patch(configMap("a"), `{"data":{"k":"x"}}`) }, message: "a has changed", values: "x"},
		{name: "the second write fails", message: "wrote only ConfigMap a", values: "1", beforeWrite: func() error {
			if writes++; writes == 2 {
				return errors.New("connection lost")
			}
			return nil
		}},
		{name: "the next plan completes it", message: "<nil>", values: "12"},
	} {
		const text = "---\n{apiVersion: v1, kind: ConfigMap, metadata: {name: %s}, data: {k: '%d'}}\n"
		proposal, err := planner.PlanManifest(ctx, "file", fmt.Appendf(nil, text+text, "a", 1, "b", 2))
		if err == nil && step.afterPlan != nil {
			err = step.afterPlan()
		}
		if err != nil {
			t.Fatalf("%s: %v", step.name, err)
		}
		racing.before = step.beforeWrite
		message, values := fmt.Sprint(proposal.Apply(ctx)), ""
		for _, stored := range []*corev1.ConfigMap{configMap("a"), configMap("b")} {
			if err := f.Client.Get(ctx, client.ObjectKeyFromObject(stored), stored); client.IgnoreNotFound(err) != nil {
				t.Fatal(err)
			}
			values += stored.Data["k"]
		}
		if !strings.Contains(message, step.message) || values != step.values {
			t.Errorf("%s: got %q and values %q, want %q and %q", step.name, message, values, step.message, step.values)
		}
	}
}
