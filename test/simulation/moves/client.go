// SPDX-License-Identifier: Apache-2.0

package moves

import (
	"context"
	"errors"
	"fmt"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/test/simulation/core"
)

// commandClient connects a command to one side. It adds dry runs and writes of managed fields, which the store lacks.
type commandClient struct {
	client.Client
	*command
	side   *core.Simulation
	listed []unstructured.Unstructured
}

// connect runs the events that occur until a request arrives.
func (c *commandClient) connect() error {
	if err := c.wait(c.side.RandomDuration(time.Millisecond, 15*time.Millisecond)); err != nil {
		return err
	}
	if c.lost == c.side && c.lostUntil.After(c.side.Now) {
		return core.ErrTimeout
	}
	return nil
}

// write sends a write request, at which the fault of the command may occur.
func (c *commandClient) write(what, kind, name string, do func() error) error {
	sim := c.side
	if pairOf(sim).gitOps != nil && !c.dead && sim.Chance(0.2) {
		pairOf(sim).synchronize()
	}
	if err := c.connect(); err != nil {
		return err
	}
	counts := kind == core.ClusterKind.Kind || !c.fault.ofCluster
	if !counts || c.fault.write != 1 || c.fault.applied {
		sim.Logf("command: %s: %s %s %s", sim.Side, what, kind, name)
		if err := do(); err != nil || !counts {
			return err
		}
	}
	if c.fault.write--; c.fault.write != 0 {
		return nil
	}
	c.hit, c.dead, c.lost, c.lostUntil = true, c.fault.outage == 0, sim, sim.Now.Add(c.fault.outage)
	sim.Logf("command: is killed or loses its connection to %s: %+v", sim.Side, c.fault)
	return core.ErrTimeout
}

func (c *commandClient) writeObject(what string, object client.Object, do func() error) error {
	defer unshare(object)
	return c.write(what, object.GetObjectKind().GroupVersionKind().Kind, object.GetName(), do)
}

// unshare copies a response, which shares its content with the store. Unlike a controller, a command may change it.
func unshare(object client.Object) {
	if plain, ok := object.(*unstructured.Unstructured); ok {
		plain.Object = plain.DeepCopy().Object
	}
}

func (c *commandClient) Get(ctx context.Context, key client.ObjectKey, object client.Object, options ...client.GetOption) error {
	if err := c.connect(); err != nil {
		return err
	}
	defer unshare(object)
	return c.Client.Get(ctx, key, object, options...)
}

func (c *commandClient) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	if err := c.connect(); err != nil {
		return err
	}
	err := c.Client.List(ctx, list, options...)
	if plain, ok := list.(*unstructured.UnstructuredList); ok {
		for i := range plain.Items {
			unshare(&plain.Items[i])
		}
		c.listed = plain.Items
	}
	return err
}

func (c *commandClient) Create(ctx context.Context, object client.Object, options ...client.CreateOption) error {
	create := func(in client.Client) error {
		if kind := object.GetObjectKind().GroupVersionKind().Kind; kind == pairOf(c.side).refusedKind {
			return apierrors.NewForbidden(schema.GroupResource{Resource: kind}, object.GetName(), errors.New("a policy refuses it"))
		}
		return in.Create(ctx, object, options...)
	}
	if len((&client.CreateOptions{}).ApplyOptions(options).DryRun) == 0 {
		return c.writeObject("create", object, func() error { return create(c.Client) })
	}
	if err := c.connect(); err != nil {
		return err
	}
	return create(c.side.Store.Fork(func() time.Time { return c.side.Now }))
}

func (c *commandClient) Patch(ctx context.Context, object client.Object, patch client.Patch, options ...client.PatchOption) error {
	var change map[string]any
	data, err := patch.Data(object)
	if err = errors.Join(err, utiljson.Unmarshal(data, &change)); err != nil {
		return fmt.Errorf("read a merge patch: %w", err)
	}
	return c.writeObject("patch", object, func() error {
		managers, found, _ := unstructured.NestedSlice(change, "metadata", "managedFields")
		if existing := core.FindSame(c.side.Store, object); found && existing != nil {
			c.side.Store.MustModify(existing, "", func(content map[string]any) {
				_ = unstructured.SetNestedSlice(content, managers, "metadata", "managedFields")
			})
			unstructured.RemoveNestedField(change, "metadata", "managedFields")
			rest, err := utiljson.Marshal(change)
			if err != nil {
				return err
			}
			patch = client.RawPatch(patch.Type(), rest)
		}
		return c.Client.Patch(ctx, object, patch, options...)
	})
}

func (c *commandClient) Delete(ctx context.Context, object client.Object, options ...client.DeleteOption) error {
	return c.writeObject("delete", object, func() error { return c.Client.Delete(ctx, object, options...) })
}

// DeleteAllOf deletes the objects of the last list by their names, as a server does for a request with that revision.
func (c *commandClient) DeleteAllOf(ctx context.Context, _ client.Object, _ ...client.DeleteAllOfOption) error {
	for _, object := range c.listed {
		if err := c.Delete(ctx, &object, client.PropagationPolicy(metav1.DeletePropagationBackground)); client.IgnoreNotFound(err) != nil {
			return err
		}
	}
	return nil
}

func (c *commandClient) Status() client.SubResourceWriter {
	return commandStatusWriter{c.Client.Status(), c}
}

type commandStatusWriter struct {
	client.SubResourceWriter
	client *commandClient
}

func (w commandStatusWriter) Patch(ctx context.Context, object client.Object, patch client.Patch, options ...client.SubResourcePatchOption) error {
	return w.client.writeObject("patch the status of", object, func() error { return w.SubResourceWriter.Patch(ctx, object, patch, options...) })
}

// Raise implements move.Fence.
func (c *commandClient) Raise(_ context.Context, clusters []types.NamespacedName) error {
	return c.write("raise the fence for", core.ClusterKind.Kind, fmt.Sprint(clusters), func() error {
		fenced := pairOf(c.side).fenced
		if fenced[c.side] == nil {
			fenced[c.side] = map[types.NamespacedName]bool{}
		}
		for _, cluster := range clusters {
			fenced[c.side][cluster] = true
		}
		return nil
	})
}

// Lower implements move.Fence.
func (c *commandClient) Lower(_ context.Context, clusters []types.NamespacedName) error {
	if len(clusters) == 0 {
		return nil
	}
	return c.write("lower the fence for", core.ClusterKind.Kind, fmt.Sprint(clusters), func() error {
		for _, cluster := range clusters {
			delete(pairOf(c.side).fenced[c.side], cluster)
		}
		return nil
	})
}

// fenceRefusesChanges reports whether the spec of the Cluster is closed to users.
func fenceRefusesChanges(sim *core.Simulation) bool {
	cluster := sim.Find(core.ClusterKind, core.ClusterName)
	return pairOf(sim).fenced[sim] != nil && cluster != nil && cluster.GetAnnotations()[clusterv1.MoveAnnotation] != ""
}
