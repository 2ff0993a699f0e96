// SPDX-License-Identifier: Apache-2.0

package simulate

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/engine"
)

// requestCounts counts the write requests to the management cluster by controller, kind and verb.
type requestCounts map[string]int

// count wraps a controller to count its requests.
func (c requestCounts) count(controller Controller) Controller {
	return func(bench engine.StepperOptions) *engine.Stepper {
		writer := &countingClient{Client: bench.Writer, counts: c}
		bench.Writer = writer
		stepper := controller(bench)
		writer.controller = stepper.Name()
		return stepper
	}
}

func (c requestCounts) String() string {
	var out strings.Builder
	total := 0
	for _, what := range slices.Sorted(maps.Keys(c)) {
		fmt.Fprintf(&out, "%4d %s\n", c[what], what)
		total += c[what]
	}
	fmt.Fprintf(&out, "%4d in total\n", total)
	return out.String()
}

type countingClient struct {
	client.Client
	counts     requestCounts
	controller string
}

func (s *countingClient) count(verb string, object any) {
	kind := "?"
	if known, ok := object.(interface{ GetKind() string }); ok {
		kind = known.GetKind()
	}
	s.counts[fmt.Sprintf("%s %s, by %s", verb, kind, s.controller)]++
}

func (s *countingClient) Create(ctx context.Context, object client.Object, options ...client.CreateOption) error {
	s.count("create", object)
	return s.Client.Create(ctx, object, options...)
}

func (s *countingClient) Delete(ctx context.Context, object client.Object, options ...client.DeleteOption) error {
	s.count("delete", object)
	return s.Client.Delete(ctx, object, options...)
}

func (s *countingClient) Patch(ctx context.Context, object client.Object, patch client.Patch, options ...client.PatchOption) error {
	s.count("patch", object)
	return s.Client.Patch(ctx, object, patch, options...)
}

func (s *countingClient) Apply(ctx context.Context, object runtime.ApplyConfiguration, options ...client.ApplyOption) error {
	s.count("apply", object)
	return s.Client.Apply(ctx, object, options...)
}

func (s *countingClient) Status() client.SubResourceWriter {
	return countingStatusWriter{s.Client.Status(), s}
}

type countingStatusWriter struct {
	client.SubResourceWriter
	client *countingClient
}

func (s countingStatusWriter) Apply(ctx context.Context, object runtime.ApplyConfiguration, options ...client.SubResourceApplyOption) error {
	s.client.count("status of", object)
	return s.SubResourceWriter.Apply(ctx, object, options...)
}

func (s countingStatusWriter) Patch(ctx context.Context, object client.Object, patch client.Patch, options ...client.SubResourcePatchOption) error {
	s.client.count("status of", object)
	return s.SubResourceWriter.Patch(ctx, object, patch, options...)
}

// This golden file shows the number of write requests for a cluster with one control-plane machine and
// three workers. They are the main load of a management cluster with many clusters.
func TestWriteRequestsPerCluster(t *testing.T) {
	counts := requestCounts{}
	var controllers []Controller
	for _, controller := range shippedControllers() {
		controllers = append(controllers, counts.count(controller))
	}
	s := newSimulatorWith(t, Options{Controllers: controllers, RoundDuration: 20 * time.Millisecond})
	replicas := map[string]int64{"KubeadmControlPlane": 1, "MachineDeployment": 3}
	for _, file := range []string{"1-cluster", "2-docker-cluster", "3-control-plane", "4-workers", "5-network"} {
		for _, object := range readManifests(t, demoManifests+file+".yaml") {
			if count, scales := replicas[object.GetKind()]; scales {
				if err := unstructured.SetNestedField(object.Object, count, "spec", "replicas"); err != nil {
					t.Fatal(err)
				}
			}
			if err := s.Apply(object, "kubectl", false); err != nil {
				t.Fatal(err)
			}
		}
	}
	s.run(t)
	for _, summary := range s.Report(false).Summaries {
		if !summary.Settled {
			t.Errorf("%s: %s", summary.Object, summary.Text)
		}
	}
	golden(t, "writes", counts.String())
}
