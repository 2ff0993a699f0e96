// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"encoding/base64"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
)

const (
	agentManifest = "{apiVersion: v1, kind: ConfigMap, metadata: {name: agent}, data: {version: v1}}\n"
	routeManifest = "{apiVersion: example.com/v1, kind: Route, metadata: {name: first}}\n"
	addonManifest = `apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: routes.example.com}
spec: {group: example.com, scope: Cluster, names: {kind: Route, plural: routes}, versions: [{name: v1, served: true, storage: true}]}
---
` + routeManifest + "---\n" + agentManifest
)

// addon returns a source and its set.
func addon(name, kind, strategy, manifest string) []string {
	data := fmt.Sprintf("data: {manifest: %q}", manifest)
	if kind == "Secret" {
		data = fmt.Sprintf("type: addons.cluster.x-k8s.io/resource-set, data: {manifest: %q}", base64.StdEncoding.EncodeToString([]byte(manifest)))
	}
	return []string{
		fmt.Sprintf("{apiVersion: v1, kind: %s, metadata: {namespace: default, name: %s}, %s}", kind, name, data),
		fmt.Sprintf(`{apiVersion: addons.cluster.x-k8s.io/v1beta2, kind: ClusterResourceSet, metadata: {namespace: default, name: %[1]s},
  spec: {strategy: %[2]s, clusterSelector: {matchLabels: {cni: default}}, resources: [{kind: %[3]s, name: %[1]s}]}}`, name, strategy, kind),
	}
}

// applyAndRun returns the actions that follow.
func applyAndRun(t *testing.T, s *Simulator, texts ...string) []Action {
	t.Helper()
	for _, text := range texts {
		s.Store.AcceptDryRun(fakeManagementCluster{s}.dryRun(t, text).After)
	}
	before := len(s.actions)
	if err := s.Run(t.Context()); err != nil {
		t.Fatal(err)
	}
	return s.actions[before:]
}

func TestForecastOfAddons(t *testing.T) {
	for _, kind := range []string{"ConfigMap", "Secret"} {
		for _, strategy := range []string{"Reconcile", "ApplyOnce"} {
			s, first := demoSimulator(t), addon("addon", kind, strategy, addonManifest)
			applyAndRun(t, s, first[0])
			for i, step := range []struct {
				texts []string
				waits bool
			}{
				{first[1:], false},
				{addon("addon", kind, strategy, strings.ReplaceAll(addonManifest, "version: v1}", "version: v2}"))[:1], false},
				{addon("existing", "ConfigMap", strategy, routeManifest), false},
				{addon("unserved", "ConfigMap", strategy, "{apiVersion: cluster.x-k8s.io/v1beta2, kind: Machine, metadata: {name: m}}"), true},
			} {
				options := forecastOptions(t, s, workloadConnections{s}, step.texts...)
				options.Details = true
				forecast, err := RunForecast(t.Context(), options)
				if err != nil || (len(forecast.Pending) > 0) != step.waits {
					t.Fatalf("%s, %s, step %d: %v\n%s", kind, strategy, i, err, forecast.Text())
				}
				others := cmpopts.IgnoreSliceElements(func(a Action) bool { return !strings.HasPrefix(a.Reason, "ClusterResourceSet ") })
				if diff := cmp.Diff(forecast.Actions, applyAndRun(t, s, step.texts...), others); diff != "" {
					t.Errorf("%s, %s, step %d (-forecast +controller):\n%s", kind, strategy, i, diff)
				}
			}
		}
	}
}

func TestForecastOfUnreadAddons(t *testing.T) {
	s := demoSimulator(t)
	applyAndRun(t, s, addon("forbidden", "Secret", "Reconcile", addonManifest)...)
	forecast := runForecast(t, s, nil, addon("route", "ConfigMap", "Reconcile", routeManifest)...)
	if text := forecast.Text(); len(forecast.Pending) > 0 || !strings.Contains(text, "ignores its manifests") || !strings.Contains(text, "to serve Route") {
		t.Error(text)
	}
}

func TestAddonsAfterRestore(t *testing.T) {
	for name, test := range map[string]struct {
		strategy, manifest string
		// snapshot is the time from the apply to the snapshot, or 0 without one.
		snapshot time.Duration
		returns  bool
	}{
		"younger, once":         {"ApplyOnce", agentManifest, -time.Hour, true},
		"younger, reconciled":   {"Reconcile", agentManifest, -time.Hour, true},
		"applied in part":       {"Reconcile", agentManifest + "---\n" + routeManifest, -time.Hour, true},
		"deleted before":        {"ApplyOnce", agentManifest, time.Hour, false},
		"survivors, once":       {"ApplyOnce", agentManifest, 0, false},
		"survivors, reconciled": {"Reconcile", agentManifest, 0, true},
	} {
		for _, steps := range [][]restore.Step{{restore.Fencing, restore.Registering}, {restore.Done}} {
			s := demoSimulator(t)
			record := restore.Record{ID: s.now.Add(48 * time.Hour).Unix()} // by a clock that is ahead
			if test.snapshot != 0 {
				record.Snapshot = &restore.Snapshot{Name: "s", Time: s.now.Add(test.snapshot)}
			}
			applyAndRun(t, s, addon("addon", "ConfigMap", test.strategy, test.manifest)...)
			workload := s.clusters[client.ObjectKey{Namespace: "default", Name: "demo"}].store
			agent := func() *unstructured.Unstructured {
				return workload.Find(configMapKind.GroupKind(), client.ObjectKey{Namespace: "default", Name: "agent"})
			}
			workload.Remove(agent())
			for _, record.Step = range steps {
				record.Since = s.now
				applyAndRun(t, s, restoredCluster(record))
				if exists := agent() != nil; exists != (test.returns && record.Step != restore.Fencing) {
					t.Errorf("%s, %s: the object exists: %t", name, record.Step, exists)
				}
			}
		}
	}
}

func restoredCluster(record restore.Record) string {
	return fmt.Sprintf("{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, metadata: {namespace: default, name: demo, annotations: {%s: %q}}}",
		clusterv1.EtcdRestoreAnnotation, restore.Encode(record))
}

func TestRestoreKeepsEditsOfAddons(t *testing.T) {
	for _, test := range []struct {
		strategy string
		age      time.Duration
	}{{"ApplyOnce", 0}, {"ApplyOnce", time.Hour}, {"Reconcile", time.Hour}} {
		s := demoSimulator(t)
		snapshot := &restore.Snapshot{Name: "s", Time: s.now.Add(-time.Hour)}
		applyAndRun(t, s, addon("addon", "ConfigMap", test.strategy, agentManifest+"---\n"+strings.ReplaceAll(agentManifest, "agent", "missing"))...)
		workload := s.clusters[client.ObjectKey{Namespace: "default", Name: "demo"}].store
		find := func(name string) *unstructured.Unstructured {
			return workload.Find(configMapKind.GroupKind(), client.ObjectKey{Namespace: "default", Name: name})
		}
		edited := map[string]any{"version": "edited"}
		workload.MustModify(find("agent"), "", func(content map[string]any) { content["data"] = edited })
		workload.Remove(find("missing"))
		record := restore.Record{Proposal: restore.Proposal{Snapshot: snapshot}, ID: s.now.Unix(), Step: restore.Done, Since: s.now}
		s.now = s.now.Add(test.age)
		applyAndRun(t, s, restoredCluster(record))
		if data, returned := find("agent").Object["data"], find("missing") != nil; !cmp.Equal(data, edited) || returned != (test.age == 0) {
			t.Errorf("%s, after %s: the edited object has %v; the missing one has returned: %t", test.strategy, test.age, data, returned)
		}
	}
}
