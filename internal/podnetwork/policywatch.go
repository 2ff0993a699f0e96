// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"reflect"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/cache"
)

// watched is a cache of all objects of one resource. It keeps its content during an outage of the API server.
type watched[T runtime.Object] struct {
	resource   string
	store      cache.Store
	controller cache.Controller
	forbidden  atomic.Bool
	stop       context.CancelFunc
}

// refusals distinguishes a missing right from an API server that has just started, and forbids everything until it has read the roles.
type refusals struct{ since time.Time }

// lasting takes the result of a request. Without a complete cache, the first refusal counts.
func (r *refusals) lasting(err error, synced bool, now time.Time) bool {
	if !apierrors.IsForbidden(err) {
		r.since = time.Time{}
		return false
	}
	if r.since.IsZero() {
		r.since = now
	}
	return !synced || now.Sub(r.since) > time.Minute
}

// watchAll calls changed when the cache is complete, and after each change of a field that trimForPolicies keeps.
func watchAll[T runtime.Object](ctx context.Context, client *rest.RESTClient, group, resource string, example T, changed func()) *watched[T] {
	w, refused := &watched[T]{resource: resource}, &refusals{}
	ctx, w.stop = context.WithCancel(ctx)
	request := func(o metav1.ListOptions) *rest.Request {
		return client.Get().AbsPath(group, resource).VersionedParams(&o, metav1.ParameterCodec)
	}
	w.store, w.controller = cache.NewInformerWithOptions(cache.InformerOptions{
		ListerWatcher: &cache.ListWatch{
			ListWithContextFunc: func(ctx context.Context, o metav1.ListOptions) (runtime.Object, error) {
				if o.ResourceVersion == "0" {
					o.ResourceVersion = "" // a stale list could undo the rules of the agent's last run
				}
				return request(o).Do(ctx).Get()
			},
			WatchFuncWithContext: func(ctx context.Context, o metav1.ListOptions) (watch.Interface, error) {
				o.Watch = true
				events, err := request(o).Watch(ctx)
				if forbidden := refused.lasting(err, w.controller.HasSynced(), time.Now()); w.forbidden.Swap(forbidden) != forbidden {
					changed()
				}
				return events, err
			},
		},
		ObjectType: example,
		Transform:  func(obj any) (any, error) { return trimForPolicies(obj), nil },
		Handler: cache.ResourceEventHandlerFuncs{
			AddFunc:    func(any) { changed() },
			DeleteFunc: func(any) { changed() },
			UpdateFunc: func(before, after any) {
				same := before.(T).DeepCopyObject().(metav1.Object)
				same.SetResourceVersion(after.(metav1.Object).GetResourceVersion())
				if !reflect.DeepEqual(same, after) {
					changed()
				}
			},
		},
	})
	go w.controller.RunWithContext(ctx)
	go func() {
		select {
		case <-w.controller.HasSyncedChecker().Done():
			changed()
		case <-ctx.Done():
		}
	}()
	return w
}

// list never returns a part of the objects.
func (w *watched[T]) list() (objects []T, _ error) {
	if w.forbidden.Load() {
		return nil, fmt.Errorf("the ClusterRole slipway-network must allow list and watch of %s", w.resource)
	}
	if !w.controller.HasSynced() {
		return nil, fmt.Errorf("the %s have not been read yet", w.resource)
	}
	for _, obj := range w.store.List() {
		objects = append(objects, obj.(T))
	}
	return objects, nil
}

// trimForPolicies removes the fields that policies do not depend on, to save memory and reconciles.
func trimForPolicies(obj any) any {
	trim := func(m metav1.ObjectMeta) metav1.ObjectMeta {
		return metav1.ObjectMeta{
			Namespace: m.Namespace, Name: m.Name, UID: m.UID, ResourceVersion: m.ResourceVersion, Labels: m.Labels,
			CreationTimestamp: m.CreationTimestamp, DeletionTimestamp: m.DeletionTimestamp,
		}
	}
	switch o := obj.(type) {
	case *corev1.Namespace:
		return &corev1.Namespace{ObjectMeta: trim(o.ObjectMeta)}
	case *networkingv1.NetworkPolicy:
		return &networkingv1.NetworkPolicy{ObjectMeta: trim(o.ObjectMeta), Spec: o.Spec}
	case *corev1.Pod:
		pod := &corev1.Pod{ObjectMeta: trim(o.ObjectMeta), Status: corev1.PodStatus{Phase: o.Status.Phase, PodIPs: o.Status.PodIPs}}
		pod.Spec.HostNetwork = o.Spec.HostNetwork
		if ports := namedPorts(o); len(ports) > 0 {
			pod.Spec.Containers = []corev1.Container{{Ports: ports}}
		}
		if static := o.Annotations[corev1.MirrorPodAnnotationKey]; static != "" {
			pod.Annotations = map[string]string{corev1.MirrorPodAnnotationKey: static}
		}
		return pod
	}
	return obj
}
