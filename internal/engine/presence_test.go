// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"fmt"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// polledServer has each Secret but the lost one.
type polledServer struct {
	client.Reader
	lost     string
	requests int
}

func (s *polledServer) Get(_ context.Context, key Key, _ client.Object, _ ...client.GetOption) error {
	s.requests++
	if key.Name == s.lost {
		return apierrors.NewNotFound(corev1.Resource(secretsResource), key.Name)
	}
	return nil
}

func TestPollsOfSecretsAreLimited(t *testing.T) {
	for _, test := range []struct {
		secrets      int
		watched      bool
		mostRequests int
		noticedAfter time.Duration
	}{{9000, true, 0, 0}, {500, false, 20 * 600, 50 * time.Second}, {9000, false, 9000 + 20*600, 475 * time.Second}} {
		server, now := &polledServer{}, time.Now()
		known := NewKnownObjects(server, func(_ context.Context, key Key) (string, bool) {
			if !test.watched || key.Name == server.lost {
				return "", test.watched
			}
			return "1", true
		}, nil, func() time.Time { return now })
		poll := func() (lost bool) {
			for i := range test.secrets {
				lost = apierrors.IsNotFound(known.Get(t.Context(), Key{Name: fmt.Sprint(i)}, &corev1.Secret{}, OnlyPresence())) || lost
			}
			return lost
		}
		for end := now.Add(10 * time.Minute); now.Before(end); now = now.Add(25 * time.Second) {
			poll()
			known.evict(t.Context())
		}
		if server.requests > test.mostRequests || len(known.objects) > 0 {
			t.Errorf("%+v: %d requests in ten minutes, and %d Secrets in memory", test, server.requests, len(known.objects))
		}
		server.lost = "7"
		for deleted := now; !poll(); now = now.Add(25 * time.Second) {
			if now.Sub(deleted) >= test.noticedAfter {
				t.Fatalf("%+v: the loss is not noticed", test)
			}
		}
	}
}
