// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/model/objects/contract"
)

// A reference to a core kind is invalid, and must not create a second cache for that kind.
func TestCoreKindIsNoProviderKind(t *testing.T) {
	env := newTestEnv(t, Options{}, nil, nil, testMachine())
	reading := &reader{Reader: env.cache, reconciler: env.reconciler, key: subjectKey}
	ref := contract.Ref{APIGroup: machineKind.Group, Kind: machineKind.Kind, Name: "m"}
	_, err := reading.Contract(t.Context(), "InfraMachine", ref, "default")
	if !errors.Is(err, ErrNoProvider) || !errors.Is(err, ErrNoKind) || !strings.Contains(err.Error(), "correct the reference") {
		t.Errorf("a reference to a Machine returns %v", err)
	}
	if err := reading.Get(t.Context(), subjectKey, testMachine()); err != nil {
		t.Errorf("reading the kind by its Go type: %v", err)
	}
	if err := reading.Get(t.Context(), subjectKey, unstructuredOf(machineKind)); err == nil {
		t.Error("reading a kind in two ways must fail")
	}
}

// The CRD may be created while the controller looks for it.
func TestCRDCreatedDuringRead(t *testing.T) {
	env := newTestEnv(t, Options{}, nil, nil, testMachine())
	ref := contract.Ref{APIGroup: "infrastructure.cluster.x-k8s.io", Kind: "MemoryMachine", Name: "m"}
	crd := &metav1.PartialObjectMetadata{}
	crd.Name, crd.Labels = contract.CRDName(ref.GroupKind()), map[string]string{"cluster.x-k8s.io/v1beta2": "v1"}
	var woken []Key
	env.reconciler.engine.providerKinds.reader = readerFunc(func() { woken = env.reconciler.takeKeysWaitingFor(crd) })
	looking := &reader{Reader: env.cache, reconciler: env.reconciler, key: subjectKey}
	if _, err := looking.Contract(t.Context(), "InfraMachine", ref, "default"); !errors.Is(err, ErrNoProvider) {
		t.Fatalf("a kind without a CRD returns %v", err)
	}
	if !slices.Equal(woken, []Key{subjectKey}) || !looking.providerMissing {
		t.Errorf("the CRD enqueued %v, want the waiting key; provider missing: %t", woken, looking.providerMissing)
	}
}

func TestReferenceStaysInNamespace(t *testing.T) {
	kind := schema.GroupVersionKind{Group: "infrastructure.cluster.x-k8s.io", Version: "v1", Kind: "RackIdentity"}
	for scope, want := range map[meta.RESTScope]error{meta.RESTScopeNamespace: nil, meta.RESTScopeRoot: ErrNoKind} {
		mapper := meta.NewDefaultRESTMapper(nil)
		mapper.Add(kind, scope)
		kinds := &providerKinds{reader: labeledCRDs{}, mapper: mapper, roles: map[kindRole]bool{}}
		if _, _, err := kinds.resolve(t.Context(), "InfraCluster", contract.Ref{APIGroup: kind.Group, Kind: kind.Kind, Name: "shared"}); !errors.Is(err, want) {
			t.Errorf("scope %s: got %v, want %v", scope.Name(), err, want)
		}
	}
}

// labeledCRDs finds a provider's CRD for each name.
type labeledCRDs struct{ client.Reader }

func (labeledCRDs) Get(_ context.Context, _ client.ObjectKey, crd client.Object, _ ...client.GetOption) error {
	crd.SetLabels(map[string]string{"cluster.x-k8s.io/v1beta2": "v1"})
	return nil
}

// readerFunc finds no object, and calls a function on each Get.
type readerFunc func()

func (f readerFunc) Get(_ context.Context, key client.ObjectKey, _ client.Object, _ ...client.GetOption) error {
	f()
	return apierrors.NewNotFound(schema.GroupResource{}, key.Name)
}

func (f readerFunc) List(context.Context, client.ObjectList, ...client.ListOption) error { return nil }

// A key without a provider is enqueued once, when a CRD with the contract's label appears.
func TestKeysWaitForCRD(t *testing.T) {
	env := newTestEnv(t, Options{}, nil, nil, testMachine())
	ref := contract.Ref{APIGroup: "infrastructure.cluster.x-k8s.io", Kind: "MemoryMachine", Name: "m"}
	waiting := &reader{Reader: env.cache, reconciler: env.reconciler, key: subjectKey}
	if _, err := waiting.Contract(t.Context(), "InfraMachine", ref, "default"); !errors.Is(err, ErrNoProvider) {
		t.Fatalf("a kind without a CRD returns %v", err)
	}
	// Functions that map events to keys also read, but have no key to enqueue.
	mapping := &reader{Reader: env.cache, reconciler: env.reconciler}
	if _, err := mapping.Contract(t.Context(), "InfraMachine", ref, "default"); !errors.Is(err, ErrNoProvider) {
		t.Fatalf("a kind without a CRD returns %v", err)
	}
	crd := func(name string, labels map[string]string) *metav1.PartialObjectMetadata {
		object := &metav1.PartialObjectMetadata{}
		object.Name, object.Labels = name, labels
		return object
	}
	name, labels := contract.CRDName(ref.GroupKind()), map[string]string{"cluster.x-k8s.io/v1beta2": "v1"}
	for _, step := range []struct {
		what string
		crd  *metav1.PartialObjectMetadata
		want []Key
	}{
		{"another CRD", crd("others.g.io", labels), nil},
		{"the CRD without the contract's label", crd(name, nil), nil},
		{"the CRD", crd(name, labels), []Key{subjectKey}},
		{"the CRD again", crd(name, labels), nil},
	} {
		if got := env.reconciler.takeKeysWaitingFor(step.crd); !slices.Equal(got, step.want) {
			t.Errorf("%s enqueues %v, want %v", step.what, got, step.want)
		}
	}
}

// A process that was stopped during a read must not blame its permissions.
func TestLateNotFoundIsNoTimeout(t *testing.T) {
	env := newTestEnv(t, Options{}, nil, nil, testMachine())
	ref := contract.Ref{APIGroup: "example.org", Kind: "Host", Name: "m"}
	env.reconciler.engine.providerKinds = &providerKinds{reader: labeledCRDs{}, roles: map[kindRole]bool{}}
	env.reconciler.watchedRoles["InfraMachine/"+ref.GroupKind().WithVersion("v1").String()] = true
	synctest.Test(t, func(t *testing.T) {
		slow := &reader{Reader: readerFunc(func() { time.Sleep(2 * listTimeout) }), reconciler: env.reconciler, key: subjectKey}
		if _, err := slow.Contract(t.Context(), "InfraMachine", ref, "default"); !apierrors.IsNotFound(err) {
			t.Errorf("the read returns %v", err)
		}
	})
}
