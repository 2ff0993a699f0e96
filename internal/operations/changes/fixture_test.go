// SPDX-License-Identifier: Apache-2.0

package changes

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/management/standalone"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/test/servers"
)

var sharedServer = servers.Shared[standalone.ManagementCluster]{Start: func(t testing.TB) *standalone.ManagementCluster {
	return servers.StartManagement(t, servers.CRDs(t, "Cluster", "ClusterClass", "EtcdSnapshotPolicy")...)
}}

func TestMain(m *testing.M) { os.Exit(sharedServer.Run(m, 4)) }

const demoCluster = `{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, metadata: {name: demo, labels: {team: a}}, spec: {topology: {
	classRef: {name: c}, version: v1.37.1, workers: {machineDeployments: [{name: a, class: w, replicas: 1}, {name: b, class: w}]}}}}`

// fixture plans without controllers, in a namespace in which a command has created demoCluster.
type fixture struct {
	*testing.T
	Planner
}

func newFixture(t *testing.T) fixture {
	t.Parallel()
	scheme := runtime.NewScheme()
	c, err := client.New(sharedServer.Get(t).AdminConfig(), client.Options{Scheme: scheme})
	if err = errors.Join(err, corev1.AddToScheme(scheme), clusterv1.AddToScheme(scheme), runtimev1.AddToScheme(scheme)); err != nil {
		t.Fatal(err)
	}
	f := fixture{t, Planner{
		Client: c, Namespace: servers.Namespace(t, c), Now: time.Now, FieldManager: DefaultManager, TakeFromCommands: true,
		Controllers: func() []forecast.Controller { return nil }, CheckImages: func(context.Context, *forecast.Forecast) {},
	}}
	f.as("slipway-cli").apply(demoCluster, "demo: new")
	return f
}

func (f fixture) as(manager string) fixture {
	f.FieldManager, f.ForceConflicts = manager, true
	return f
}

// apply checks parts of the plan, or of the error. A part after "!" must be missing.
func (f fixture) apply(text string, parts ...string) {
	f.Helper()
	proposal, err := f.PlanManifest(f.Context(), "file", []byte(text))
	if err == nil {
		err = proposal.Apply(f.Context())
	}
	got := fmt.Sprint(err)
	if err == nil {
		got = proposal.Forecast.Text()
	}
	for _, part := range parts {
		if want, missing := strings.CutPrefix(part, "!"); strings.Contains(got, want) == missing {
			f.Errorf("want %q in:\n%s", part, got)
		}
	}
}

func (f fixture) export() string {
	object := &unstructured.Unstructured{}
	object.SetGroupVersionKind(clustertree.ClusterKind)
	err := f.Client.Get(f.Context(), client.ObjectKey{Namespace: f.Namespace, Name: "demo"}, object)
	text, encoding := yaml.Marshal(object)
	if err = errors.Join(err, encoding); err != nil {
		f.Fatal(err)
	}
	return string(text)
}

func edited(text string, pairs ...string) string { return strings.NewReplacer(pairs...).Replace(text) }
