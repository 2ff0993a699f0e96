// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/inmemory/apistore"
)

// apiFaults holds the probability of each kind of failure per request.
type apiFaults struct {
	// conflicts and throttling reject a write, lostRequests never arrive, and lostResponses are
	// timeouts of writes that were applied.
	conflicts, throttling, lostRequests, lostResponses float64
	// lateDeletesUntil is zero unless delete requests may time out and still arrive later, until this
	// time.
	lateDeletesUntil time.Time
	// lateWritesUntil is the same for all other writes.
	lateWritesUntil time.Time
}

// apiClient connects one process to an API server. Between two requests of a reconcile, other events
// may run and the process may die.
type apiClient struct {
	client.Client
	process *process
	// workload is true for the API server of the workload cluster.
	workload bool
	// staleNodes replaces the current Nodes, if it is set.
	staleNodes *apistore.Store
}

var errTimeout = errors.New("context deadline exceeded (Client.Timeout exceeded while awaiting headers)")

// write sends a write request, which may fail, and may kill the process.
func (c *apiClient) write(what string, object any, do func() error) error {
	p, sim := c.process, c.process.sim
	sim.writeRequests++
	sim.interleave()
	if p.dead {
		panic(processKilled{p})
	}
	if c.workload && !sim.workload.reachable() {
		return fmt.Errorf("%s: %w", what, errTimeout)
	}
	if c.workload {
		sim.checkResponsible("writes to the workload cluster")
	}
	dies := p.writesLeft == 0 || sim.recovery.acts() && sim.recovery.killing && sim.chance(0.3) || sim.updates.killsActor()
	if p.writesLeft >= 0 {
		p.writesLeft--
	}
	if dies && sim.chance(0.5) {
		p.kill(" before a write")
		panic(processKilled{p})
	}
	weather, resource := sim.apiFaults, schema.GroupResource{Resource: what}
	switch {
	case weather.lateWritesUntil.After(sim.now) && sim.chance(0.3):
		return c.writeLater(what, object, do)
	case sim.chance(weather.conflicts):
		sim.logRequest(what, object, "conflict")
		return apierrors.NewConflict(resource, "", errors.New("the object has been modified; please apply your changes to the latest version and try again"))
	case sim.chance(weather.throttling):
		sim.logRequest(what, object, "too many requests")
		return apierrors.NewTooManyRequests("the server is overloaded", 1)
	case sim.chance(weather.lostRequests):
		sim.logRequest(what, object, "request lost")
		return fmt.Errorf("%s: %w", what, errTimeout)
	}
	err := do()
	if err != nil {
		sim.logRequest(what, object, err.Error())
	} else {
		sim.logRequest(what, object, "")
	}
	if dies {
		p.kill(" after a write")
		panic(processKilled{p})
	}
	if err == nil && sim.chance(weather.lostResponses) {
		sim.logRequest(what, object, "applied, response lost")
		return fmt.Errorf("%s: %w", what, errTimeout)
	}
	return err
}

// writeLater delays a write, which may outlive its process.
func (c *apiClient) writeLater(what string, object any, do func() error) error {
	sim, sender := c.process.sim, c.process.sim.actor
	sim.logRequest(what, object, "timed out, arrives later")
	sim.after(sim.randomDuration(0, sim.apiFaults.lateWritesUntil.Sub(sim.now)), func() {
		sim.actor = sender
		if do() == nil {
			sim.logRequest(what, object, "arrives late")
		}
		sim.actor = actor{}
	})
	return fmt.Errorf("%s: %w", what, errTimeout)
}

// logRequest logs a write request. Successful status updates are left out.
func (sim *simulation) logRequest(what string, object any, trouble string) {
	if sim.log == nil || (what == "apply status" && trouble == "") {
		return
	}
	of := ""
	switch object := object.(type) {
	case client.Object:
		of = object.GetObjectKind().GroupVersionKind().Kind + " " + object.GetName()
	case interface{ GetName() *string }:
		if name := object.GetName(); name != nil {
			of = *name
		}
	}
	if trouble != "" {
		trouble = ": " + trouble
	}
	sim.logf("%s %s: %s %s%s", sim.actor.process.name, sim.actor, what, of, trouble)
}

// interleave runs other events in the middle of a reconcile.
func (sim *simulation) interleave() {
	if sim.interleaved > 0 || !sim.chance(0.2) {
		return
	}
	acting := sim.actor
	sim.actor = actor{}
	sim.interleaved++
	for range sim.random.IntN(6) {
		sim.runNext(sim.now.Add(50 * time.Millisecond))
	}
	sim.interleaved--
	sim.actor = acting
}

func (c *apiClient) Get(ctx context.Context, key client.ObjectKey, object client.Object, options ...client.GetOption) error {
	sim := c.process.sim
	if c.workload && !sim.workload.reachable() {
		return errTimeout
	}
	if sim.chance(sim.apiFaults.lostRequests / 2) {
		return errTimeout
	}
	if _, isNode := object.(*corev1.Node); isNode && c.staleNodes != nil {
		return c.staleNodes.Get(ctx, key, object, options...)
	}
	return c.Client.Get(ctx, key, object, options...)
}

func (c *apiClient) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	if sim := c.process.sim; c.workload && !sim.workload.reachable() || sim.chance(sim.apiFaults.lostRequests/2) {
		return errTimeout
	}
	if _, isNode := list.(*corev1.NodeList); isNode && c.staleNodes != nil {
		return c.staleNodes.List(ctx, list, options...)
	}
	return c.Client.List(ctx, list, options...)
}

func (c *apiClient) Create(ctx context.Context, object client.Object, options ...client.CreateOption) error {
	err := c.write("create", object, func() error { return c.Client.Create(ctx, object, options...) })
	c.process.sim.invariants.checkCreateResponse(c, object, err)
	return err
}

func (c *apiClient) Patch(ctx context.Context, object client.Object, patch client.Patch, options ...client.PatchOption) error {
	return c.write("patch", object, func() error { return c.Client.Patch(ctx, object, patch, options...) })
}

func (c *apiClient) Apply(ctx context.Context, object runtime.ApplyConfiguration, options ...client.ApplyOption) error {
	return c.write("apply", object, func() error { return c.Client.Apply(ctx, object, options...) })
}

func (c *apiClient) Delete(ctx context.Context, object client.Object, options ...client.DeleteOption) error {
	if sim := c.process.sim; !c.workload && sim.apiFaults.lateDeletesUntil.After(sim.now) && sim.chance(0.5) {
		return c.deleteLater(object, func() error { return c.Client.Delete(ctx, object, options...) })
	}
	return c.write("delete", object, func() error { return c.Client.Delete(ctx, object, options...) })
}

// deleteLater delays a delete request. Another object may have the same name when it arrives.
func (c *apiClient) deleteLater(object client.Object, do func() error) error {
	sim, kind, key := c.process.sim, object.GetObjectKind().GroupVersionKind().GroupKind(), client.ObjectKeyFromObject(object)
	cached := c.process.cache.Find(kind, key)
	sim.logRequest("delete", object, "timed out, arrives later")
	sim.after(sim.randomDuration(0, sim.apiFaults.lateDeletesUntil.Sub(sim.now)), func() {
		existing := sim.store.Find(kind, key)
		if err := do(); err == nil && existing != nil {
			sim.logf("%s: its delayed deletion of %s arrives", c.process.name, kindAndName(existing))
			sim.invariants.checkDeletedUID(existing, cached)
		}
	})
	return fmt.Errorf("delete: %w", errTimeout)
}

func (c *apiClient) Status() client.SubResourceWriter { return c.SubResource("status") }

// SubResource gives access to the status of objects and the eviction of Pods.
func (c *apiClient) SubResource(name string) client.SubResourceClient {
	return &subresourceClient{SubResourceClient: c.Client.SubResource(name), client: c, name: name}
}

type subresourceClient struct {
	client.SubResourceClient
	client *apiClient
	name   string
}

func (c *subresourceClient) Apply(ctx context.Context, object runtime.ApplyConfiguration, options ...client.SubResourceApplyOption) error {
	return c.client.write("apply "+c.name, object, func() error { return c.SubResourceClient.Apply(ctx, object, options...) })
}

func (c *subresourceClient) Create(ctx context.Context, object, given client.Object, options ...client.SubResourceCreateOption) error {
	return c.client.write(c.name, object, func() error { return c.SubResourceClient.Create(ctx, object, given, options...) })
}
