// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
)

func TestSecretsAreCached(t *testing.T) {
	now, reads := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC), 0
	var meanwhile func()
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "ca"}, Data: map[string][]byte{"k": []byte("1")}}
	key := client.ObjectKeyFromObject(secret)
	server := interceptor.NewClient(fake.NewClientBuilder().WithObjects(secret).Build(), interceptor.Funcs{
		Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, object client.Object, options ...client.GetOption) error {
			reads++
			err := c.Get(ctx, key, object, options...)
			if meanwhile != nil {
				meanwhile()
			}
			return err
		},
	})
	kept := newSecretReader(server, func() time.Time { return now })
	read := func(want string, wantReads int) {
		t.Helper()
		got := &corev1.Secret{}
		if err := kept.Get(t.Context(), key, got); err != nil {
			t.Fatal(err)
		}
		if string(got.Data["k"]) != want || reads != wantReads {
			t.Errorf("read %q after %d requests, want %q after %d", got.Data["k"], reads, want, wantReads)
		}
		got.Data["k"] = []byte("changed by the caller")
	}
	read("1", 1)
	read("1", 1)
	secret.Data["k"] = []byte("2")
	if err := server.Update(t.Context(), secret); err != nil {
		t.Fatal(err)
	}
	kept.invalidate(key)
	// A write by this process invalidates the Secret, even during a read.
	meanwhile = func() { kept.invalidate(key) }
	read("2", 2)
	meanwhile = nil
	read("2", 3)
	read("2", 3)
	now = now.Add(secretTTL)
	read("2", 4)
	now = now.Add(secretTTL)
	kept.evictExpired()
	if len(kept.cached) > 0 || len(kept.inFlight) > 0 {
		t.Errorf("after the expiry %d Secrets are cached and %d reads are in flight", len(kept.cached), len(kept.inFlight))
	}
	for range 2 {
		if err := kept.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: "none"}, &corev1.Secret{}); !apierrors.IsNotFound(err) {
			t.Errorf("a missing Secret returns %v", err)
		}
	}
	if reads != 6 {
		t.Errorf("%d requests, want 6: a missing Secret must not be cached", reads)
	}
}
