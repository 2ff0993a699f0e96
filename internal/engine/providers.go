// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/slipway-project/slipway/internal/model/objects/contract"
)

// ErrNoProvider reports that no installed provider serves a kind.
var ErrNoProvider = errors.New("no provider serves this kind")

// ProviderHealth reports on the processes of installed providers.
type ProviderHealth interface {
	// Problem describes why a provider, such as infrastructure-aws, does not run; empty if it runs or is unknown.
	Problem(provider string) string
	// Subscribe registers a function that is called with a provider after its problem has changed.
	Subscribe(changed func(provider string))
}

// ErrNoKind reports that the API does not have a kind. It is wrapped together with ErrNoProvider.
var ErrNoKind = errors.New("the API has no such kind")

// noKindError wraps ErrNoProvider and ErrNoKind.
type noKindError struct{ error }

func (e noKindError) Unwrap() []error { return []error{e.error, ErrNoKind} }

// providerKinds resolves the kinds of providers to API versions by the labels of their CRDs.
type providerKinds struct {
	reader client.Reader
	// mapper knows the kinds of the API; may be nil in tests.
	mapper meta.RESTMapper
	mu     sync.Mutex
	// roles are the kinds that were resolved, with the role in which they were read.
	roles map[kindRole]bool
	// health may be nil.
	health ProviderHealth
}

type kindRole struct {
	role string
	kind schema.GroupKind
}

var crdKind = schema.GroupVersionKind{Group: "apiextensions.k8s.io", Version: "v1", Kind: "CustomResourceDefinition"}

func (k *providerKinds) resolve(ctx context.Context, role string, ref contract.Ref) (schema.GroupVersionKind, string, error) {
	kind := ref.GroupKind()
	crd := &metav1.PartialObjectMetadata{}
	crd.SetGroupVersionKind(crdKind)
	name := contract.CRDName(kind)
	if err := k.reader.Get(ctx, client.ObjectKey{Name: name}, crd, client.UnsafeDisableDeepCopy); err != nil {
		if apierrors.IsNotFound(err) {
			return schema.GroupVersionKind{}, "", noKindError{fmt.Errorf("%w: %s.%s (there is no CRD %s; install the provider or correct the reference)", ErrNoProvider, kind.Kind, kind.Group, name)}
		}
		return schema.GroupVersionKind{}, "", fmt.Errorf("read CRD %s: %w", name, err)
	}
	contractVersion, apiVersion, ok := contract.ServedVersion(crd.Labels)
	if !ok {
		return schema.GroupVersionKind{}, "", fmt.Errorf("%w: CRD %s lacks the label cluster.x-k8s.io/%s of a supported contract version", ErrNoProvider, name, contract.V1Beta2)
	}
	if preferred := contract.ContractOf(crd.Labels, ref.Version); preferred != "" && k.isServed(kind.WithVersion(ref.Version)) {
		contractVersion, apiVersion = preferred, ref.Version
	}
	if k.mapper != nil {
		// Kinds that differ in upper and lower case have the same CRD name.
		if mapping, err := k.mapper.RESTMapping(kind, apiVersion); meta.IsNoMatchError(err) {
			return schema.GroupVersionKind{}, "", noKindError{fmt.Errorf("%w: %s.%s (CRD %s serves a kind of another name; correct the reference)", ErrNoProvider, kind.Kind, kind.Group, name)}
		} else if err != nil {
			return schema.GroupVersionKind{}, "", fmt.Errorf("look up kind %s: %w", kind.Kind, err)
		} else if mapping.Scope.Name() != meta.RESTScopeNameNamespace {
			// A user of one namespace could make the controllers adopt and delete a provider's shared identity.
			return schema.GroupVersionKind{}, "", noKindError{fmt.Errorf("%w: %s.%s (its objects belong to no namespace; correct the reference)", ErrNoProvider, kind.Kind, kind.Group)}
		}
	}
	k.mu.Lock()
	k.roles[kindRole{role, kind}] = true
	k.mu.Unlock()
	return kind.WithVersion(apiVersion), contractVersion, nil
}

// isServed is needed because providers keep versions in the labels that they have stopped serving.
func (k *providerKinds) isServed(kind schema.GroupVersionKind) bool {
	if k.mapper == nil {
		return true
	}
	_, err := k.mapper.RESTMapping(kind.GroupKind(), kind.Version)
	return !meta.IsNoMatchError(err)
}

// providerOf returns the provider of a kind by the label of its CRD, and whether it was removed.
func (k *providerKinds) providerOf(ctx context.Context, kind schema.GroupKind) (name string, removed bool) {
	crd := &metav1.PartialObjectMetadata{}
	crd.SetGroupVersionKind(crdKind)
	if err := k.reader.Get(ctx, client.ObjectKey{Name: contract.CRDName(kind)}, crd, client.UnsafeDisableDeepCopy); err != nil {
		return "", false // resolve reports it
	}
	return contract.ProviderOf(crd)
}

// problem describes why no controller serves a kind at the moment; empty if none is known.
func (k *providerKinds) problem(ctx context.Context, kind schema.GroupKind) string {
	if k.health == nil {
		return ""
	}
	name, removed := k.providerOf(ctx, kind)
	if removed {
		return fmt.Sprintf("provider %s was removed; install it again with slipway provider install", name)
	}
	return k.health.Problem(name)
}

// providerEvents reports all objects of a kind as changed when the health of their provider changes.
func (r *reconciler) providerEvents(input Input, kind schema.GroupVersionKind) source.Source {
	return source.Func(func(ctx context.Context, to queue) error {
		kinds, handler := r.engine.providerKinds, r.eventHandler(input)
		kinds.health.Subscribe(func(provider string) {
			if name, _ := kinds.providerOf(ctx, kind.GroupKind()); name != provider {
				return
			}
			list := &unstructured.UnstructuredList{}
			list.SetGroupVersionKind(kind.GroupVersion().WithKind(kind.Kind + "List"))
			listing, cancel := context.WithTimeout(ctx, listTimeout)
			defer cancel()
			_ = r.engine.cache.List(listing, list) // without a list, no object shows the problem
			for i := range list.Items {
				handler.Generic(ctx, event.GenericEvent{Object: &list.Items[i]}, to)
			}
		})
		return nil
	})
}

func (k *providerKinds) hasRole(role string, kind schema.GroupKind) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.roles[kindRole{role, kind}]
}

// watchContract starts to watch a provider's kind when the controller first reads it in a role.
func (r *reconciler) watchContract(role string, kind schema.GroupVersionKind) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	watched := role + "/" + kind.String()
	if r.watchedRoles[watched] {
		return nil
	}
	for _, input := range r.inputs {
		if input.Role != role || input.keys == nil {
			continue
		}
		if err := r.watch(source.Kind[client.Object](r.engine.manager.GetCache(), unstructuredOf(kind), r.eventHandler(input))); err != nil {
			return err
		}
		if r.engine.providerKinds.health != nil {
			if err := r.watch(r.providerEvents(input, kind)); err != nil {
				return err
			}
		}
		r.engine.noteWatch(unstructuredOf(kind))
		r.watchedRoles[watched] = true
		return nil
	}
	return fmt.Errorf("controller %s does not declare the contract role %s as an input; this is a defect in Slipway", r.name, role)
}

// watchCRDs enqueues the keys that wait for a CRD when it is created or changed.
func (r *reconciler) watchCRDs() error {
	if !slices.ContainsFunc(r.inputs, func(i Input) bool { return i.Role != "" && i.keys != nil }) {
		return nil
	}
	crds := &metav1.PartialObjectMetadata{}
	crds.SetGroupVersionKind(crdKind)
	input := Input{keys: func(_ context.Context, _ Reader, crd client.Object) []Key { return r.takeKeysWaitingFor(crd) }}
	if err := r.watch(source.Kind[client.Object](r.engine.manager.GetCache(), crds, r.eventHandler(input))); err != nil {
		return fmt.Errorf("controller %s: watch CustomResourceDefinitions: %w", r.name, err)
	}
	return nil
}

// waitForCRD registers a key for the CRD of a kind.
func (r *reconciler) waitForCRD(kind schema.GroupKind, key Key) {
	r.mu.Lock()
	defer r.mu.Unlock()
	name := contract.CRDName(kind)
	if r.waitingForCRD[name] == nil {
		r.waitingForCRD[name] = map[Key]bool{}
	}
	r.waitingForCRD[name][key] = true
}

func (r *reconciler) stopWaitingForCRD(kind schema.GroupKind, key Key) {
	r.mu.Lock()
	defer r.mu.Unlock()
	name := contract.CRDName(kind)
	delete(r.waitingForCRD[name], key)
	if len(r.waitingForCRD[name]) == 0 {
		delete(r.waitingForCRD, name)
	}
}

// takeKeysWaitingFor returns and removes the keys that wait for a CRD, once it follows the contract.
func (r *reconciler) takeKeysWaitingFor(crd client.Object) []Key {
	if _, _, served := contract.ServedVersion(crd.GetLabels()); !served {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	keys := slices.Collect(maps.Keys(r.waitingForCRD[crd.GetName()]))
	delete(r.waitingForCRD, crd.GetName())
	return keys
}
