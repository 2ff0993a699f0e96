// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"errors"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Input is a source that a controller reads, and the keys to reconcile when it changes. The
// functions For, Owns, Watches, WatchesContract, ReadsUncached, WatchesWorkloadNodes and
// WatchesSystem make inputs.
type Input struct {
	// Kind is set for inputs from workload clusters.
	Kind schema.GroupVersionKind
	// Role is the contract role of a provider's kind, such as "InfraMachine", or the name of a system.
	Role string
	// Uncached inputs are read by name from the API server and not watched.
	Uncached bool
	// Workload inputs are read from workload clusters.
	Workload bool

	optional bool
	object   client.Object
	keys     func(context.Context, Reader, client.Object) []Key
	// fingerprint covers the fields that count; nil when all do.
	fingerprint func(client.Object) string
	source      func(ctx context.Context, reader Reader, enqueue func(Key)) error
}

// For watches the kind that the controller reconciles.
func For(object client.Object) Input {
	return Input{object: object, keys: func(_ context.Context, _ Reader, o client.Object) []Key {
		return []Key{client.ObjectKeyFromObject(o)}
	}}
}

// Owns watches a kind and reconciles all owners of the given kind, not only the controller owner.
func Owns(object client.Object, owner schema.GroupKind) Input {
	return Input{object: object, keys: func(_ context.Context, _ Reader, o client.Object) []Key {
		return OwnerKeys(o, owner)
	}}
}

// OwnerKeys returns the keys of an object's owners of one kind.
func OwnerKeys(object client.Object, owner schema.GroupKind) []Key {
	var keys []Key
	for _, reference := range object.GetOwnerReferences() {
		group, err := schema.ParseGroupVersion(reference.APIVersion)
		if err == nil && group.Group == owner.Group && reference.Kind == owner.Kind {
			keys = append(keys, Key{Namespace: object.GetNamespace(), Name: reference.Name})
		}
	}
	return keys
}

// Watches watches a kind and reconciles the keys that a function returns for each object.
func Watches(object client.Object, keys func(context.Context, Reader, client.Object) []Key) Input {
	return Input{object: object, keys: keys}
}

// WhenChanged ignores updates of an object that leave its fingerprint as it is. Use it for objects
// whose status summarizes the reconciled objects: each change in one of those would otherwise
// reconcile all of them. The fingerprint must cover all fields that Observe reads and all that decide
// on the keys; the simulation checks this (docs/adr/0020-ownership-and-events.md).
func (i Input) WhenChanged(fingerprint func(client.Object) string) Input {
	i.fingerprint = fingerprint
	return i
}

// WatchesContract watches the provider kinds that have a contract role. The watch of a kind starts
// when Reader.Contract first reads it in this role.
func WatchesContract(role string, keys func(context.Context, Reader, client.Object) []Key) Input {
	return Input{Role: role, keys: keys}
}

// ReadsUncached reads a kind by name from the API server, and never lists or watches it. It is for
// Secrets above all.
func ReadsUncached(object client.Object) Input { return Input{object: object, Uncached: true} }

// WatchesWorkloadNodes watches the Nodes of workload clusters and the connections to these clusters.
func WatchesWorkloadNodes(keys func(context.Context, Reader, WorkloadEvent) []Key) Input {
	return WatchesWorkloads(func(ctx context.Context, reader Reader, event WorkloadEvent) []Key {
		if event.Addons {
			return nil
		}
		return keys(ctx, reader, event)
	})
}

// WatchesWorkloads also watches the add-ons.
func WatchesWorkloads(keys func(context.Context, Reader, WorkloadEvent) []Key) Input {
	return Input{
		Kind: corev1.SchemeGroupVersion.WithKind("Node"), Workload: true,
		source: func(ctx context.Context, reader Reader, enqueue func(Key)) error {
			workloads := reader.Workloads()
			if workloads == nil {
				return errors.New("watch Nodes: this process connects to no workload clusters")
			}
			for event := range workloads.Subscribe(ctx) {
				for _, key := range keys(ctx, reader, event) {
					enqueue(key)
				}
			}
			return nil
		},
	}
}

// WatchesSystem enqueues the keys that another system, such as a container engine, reports. The
// function runs until the context ends.
func WatchesSystem(system string, source func(ctx context.Context, reader Reader, enqueue func(Key)) error) Input {
	return Input{Role: system, source: source}
}

func (i Input) name(e *Engine) string {
	switch {
	case i.object != nil:
		return e.kindOf(i.object).Kind
	case i.Role != "":
		return i.Role
	default:
		return i.Kind.Kind
	}
}

// unchanged reports whether an update leaves the fingerprint as it is.
func (i Input) unchanged(before, after client.Object) bool {
	return i.fingerprint != nil && before.GetUID() == after.GetUID() && i.fingerprint(before) == i.fingerprint(after)
}
