// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/engine"
)

// writeCounts counts the writes to the management cluster. They are its main load when it has many clusters.
type writeCounts struct {
	// requests are counted by verb, kind and controller.
	requests map[string]int
	// bytes is the size of the objects and patches in all requests, as JSON.
	bytes int64
}

// count wraps a controller to count its requests.
func (c *writeCounts) count(controller Controller) Controller {
	return func(bench engine.StepperOptions) *engine.Stepper {
		writer := &countingClient{Client: bench.Writer, counts: c}
		bench.Writer = writer
		stepper := controller(bench)
		writer.controller = stepper.Name()
		return stepper
	}
}

func formatRequests(requests map[string]int) string {
	var out strings.Builder
	total := 0
	for _, what := range slices.Sorted(maps.Keys(requests)) {
		fmt.Fprintf(&out, "%4d %s\n", requests[what], what)
		total += requests[what]
	}
	fmt.Fprintf(&out, "%4d in total\n", total)
	return out.String()
}

type countingClient struct {
	client.Client
	counts     *writeCounts
	controller string
}

func (s *countingClient) count(verb string, object any, body []byte) {
	kind := "?"
	if known, ok := object.(interface{ GetKind() string }); ok {
		kind = known.GetKind()
	}
	s.counts.requests[fmt.Sprintf("%s %s, by %s", verb, kind, s.controller)]++
	s.counts.bytes += int64(len(body))
}

// requestBody panics if a request cannot be encoded: a real client could not have sent it.
func requestBody(body []byte, err error) []byte {
	if err != nil {
		panic(err)
	}
	return body
}

func (s *countingClient) Create(ctx context.Context, object client.Object, options ...client.CreateOption) error {
	s.count("create", object, requestBody(json.Marshal(object)))
	return s.Client.Create(ctx, object, options...)
}

func (s *countingClient) Delete(ctx context.Context, object client.Object, options ...client.DeleteOption) error {
	s.count("delete", object, nil)
	return s.Client.Delete(ctx, object, options...)
}

func (s *countingClient) Patch(ctx context.Context, object client.Object, patch client.Patch, options ...client.PatchOption) error {
	s.count("patch", object, requestBody(patch.Data(object)))
	return s.Client.Patch(ctx, object, patch, options...)
}

func (s *countingClient) Apply(ctx context.Context, object runtime.ApplyConfiguration, options ...client.ApplyOption) error {
	s.count("apply", object, requestBody(json.Marshal(object)))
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
	s.client.count("status of", object, requestBody(json.Marshal(object)))
	return s.SubResourceWriter.Apply(ctx, object, options...)
}

func (s countingStatusWriter) Patch(ctx context.Context, object client.Object, patch client.Patch, options ...client.SubResourcePatchOption) error {
	s.client.count("status of", object, requestBody(patch.Data(object)))
	return s.SubResourceWriter.Patch(ctx, object, patch, options...)
}
