// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/kubernetes/scheme"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/cache"
)

func TestSharedWatch(t *testing.T) { synctest.Test(t, testSharedWatch) }

func testSharedWatch(t *testing.T) {
	object := func(name string, value any) *unstructured.Unstructured {
		made := unstructuredOf(configMapKind)
		made.SetName(name)
		made.SetResourceVersion(fmt.Sprint(value))
		made.Object["data"] = map[string]any{"k": value}
		return made
	}
	events, stored := make(chan watch.Event), []unstructured.Unstructured{*object("a", "1")}
	untyped := toolscache.NewSharedIndexInformer(listThenWatch{&toolscache.ListWatch{
		ListWithContextFunc: func(context.Context, metav1.ListOptions) (runtime.Object, error) {
			return &unstructured.UnstructuredList{Items: stored}, nil
		},
		WatchFuncWithContext: func(context.Context, metav1.ListOptions) (watch.Interface, error) {
			return watch.NewProxyWatcher(events), nil
		},
	}}, unstructuredOf(configMapKind), 0, nil)
	source := typedSource(scheme.Scheme, func(context.Context) (cache.Informer, error) { return untyped, nil })
	typed := toolscache.NewSharedIndexInformer(source, &corev1.ConfigMap{}, 0, nil)
	_ = typed.SetWatchErrorHandler(func(*toolscache.Reflector, error) {}) // the default one uses the real clock
	expect := func(want ...string) {
		t.Helper()
		time.Sleep(2 * time.Minute) // longer than the backoff of informers
		var got []string
		for _, item := range typed.GetStore().List() {
			got = append(got, item.(*corev1.ConfigMap).Name+item.(*corev1.ConfigMap).Data["k"])
		}
		if slices.Sort(got); !slices.Equal(got, want) || typed.HasSynced() != untyped.HasSynced() {
			t.Errorf("got %v, want %v; synced: %t", got, want, typed.HasSynced())
		}
	}
	go typed.RunWithContext(t.Context())
	expect()
	go untyped.RunWithContext(t.Context())
	expect("a1")
	events <- watch.Event{Type: watch.Added, Object: object("b", "2")}
	events <- watch.Event{Type: watch.Deleted, Object: object("a", "3")}
	expect("b2")
	events <- watch.Event{Type: watch.Modified, Object: object("b", int64(4))}
	expect("b2")
	events <- watch.Event{Type: watch.Modified, Object: object("b", "5")}
	expect("b5")
	stored = []unstructured.Unstructured{*object("c", "6")}
	events <- watch.Event{Type: watch.Error, Object: &metav1.Status{Status: metav1.StatusFailure, Reason: metav1.StatusReasonExpired}}
	expect("c6")
}
