// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Writer returns a client for the engine's requests, which are unstructured. It remembers the answers for Secrets and ConfigMaps.
func (k *KnownObjects) Writer(server client.Client) client.Client { return knownWriter{server, k} }

type knownWriter struct {
	client.Client
	known *KnownObjects
}

func (w knownWriter) Create(ctx context.Context, object client.Object, options ...client.CreateOption) error {
	return w.record(object, true, func() error { return w.Client.Create(ctx, object, options...) })
}

func (w knownWriter) Patch(ctx context.Context, object client.Object, patch client.Patch, options ...client.PatchOption) error {
	return w.record(object, true, func() error { return w.Client.Patch(ctx, object, patch, options...) })
}

func (w knownWriter) Apply(ctx context.Context, object runtime.ApplyConfiguration, options ...client.ApplyOption) error {
	return w.record(object, true, func() error { return w.Client.Apply(ctx, object, options...) })
}

func (w knownWriter) Delete(ctx context.Context, object client.Object, options ...client.DeleteOption) error {
	return w.record(object, false, func() error { return w.Client.Delete(ctx, object, options...) })
}

// record sends a request. answered is true if that replaces the object by its stored state.
func (w knownWriter) record(object any, answered bool, send func() error) error {
	content, ok := object.(runtime.Unstructured)
	if !ok {
		return send()
	}
	target := &unstructured.Unstructured{Object: content.UnstructuredContent()}
	key := knownKey{Key: client.ObjectKeyFromObject(target)}
	var answer client.Object
	switch target.GroupVersionKind() {
	case corev1.SchemeGroupVersion.WithKind("Secret"):
		key.resource, answer = secretsResource, &corev1.Secret{}
	case corev1.SchemeGroupVersion.WithKind("ConfigMap"):
		key.resource, answer = configMapsResource, &corev1.ConfigMap{}
	default:
		return send()
	}
	end := w.known.begin(key, true)
	err := send()
	answered = answered && err == nil && runtime.DefaultUnstructuredConverter.FromUnstructured(content.UnstructuredContent(), answer) == nil
	// A write to an object that is being deleted may have removed it.
	if !answered || answer.GetDeletionTimestamp() != nil {
		answer = nil
	}
	end(answer)
	return err
}
