// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"context"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"

	"github.com/slipway-project/slipway/internal/engine"
)

// readCounts counts the reads that reach the API server of slipway up, if its watches have no delay.
type readCounts struct {
	client.Reader
	scheme   *runtime.Scheme
	known    *engine.KnownObjects
	requests map[string]int
	// creating is false after the first simulated minute, when only periodic checks follow.
	creating func() bool
	// controller is reading at the moment.
	controller string
}

// count wraps a controller to count its requests. All controllers share one memory, as in a process.
func (c *readCounts) count(controller Controller) Controller {
	return func(bench engine.StepperOptions) *engine.Stepper {
		if c.known == nil {
			end := bench.Now().Add(time.Minute)
			c.creating = func() bool { return bench.Now().Before(end) }
			c.Reader, c.scheme = bench.APIReader, bench.Scheme
			c.known = engine.NewKnownObjects(c, engine.CachedVersions(bench.Cache, "Secret"), engine.CachedVersions(bench.Cache, "ConfigMap"), bench.Now)
		}
		reader := &namedReader{counts: c}
		bench.APIReader, bench.Writer = reader, c.known.Writer(bench.Writer)
		stepper := controller(bench)
		reader.controller = stepper.Name()
		return stepper
	}
}

func (c *readCounts) add(verb string, object runtime.Object) {
	if !c.creating() {
		return
	}
	kind, _ := apiutil.GVKForObject(object, c.scheme) // the request reports an unknown type
	c.requests[fmt.Sprintf("%s %s, by %s", verb, kind.Kind, c.controller)]++
}

func (c *readCounts) Get(ctx context.Context, key client.ObjectKey, object client.Object, options ...client.GetOption) error {
	c.add("get", object)
	return c.Reader.Get(ctx, key, object, options...)
}

func (c *readCounts) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	c.add("list", list)
	return c.Reader.List(ctx, list, options...)
}

type namedReader struct {
	counts     *readCounts
	controller string
}

func (r *namedReader) Get(ctx context.Context, key client.ObjectKey, object client.Object, options ...client.GetOption) error {
	r.counts.controller = r.controller
	return r.counts.known.Get(ctx, key, object, options...)
}

func (r *namedReader) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	r.counts.controller = r.controller
	return r.counts.known.List(ctx, list, options...)
}
