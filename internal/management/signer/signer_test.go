// SPDX-License-Identifier: Apache-2.0

package signer

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	certificatesv1 "k8s.io/api/certificates/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// oneRequest is an API that fails once. cmd/slipway tests the answers on API servers.
type oneRequest struct {
	client.WithWatch
	reads   int
	deleted time.Time
}

func (o *oneRequest) Get(_ context.Context, _ client.ObjectKey, into client.Object, _ ...client.GetOption) error {
	if o.reads++; o.reads == 1 {
		return errors.New("the server restarts")
	}
	into.(*certificatesv1.CertificateSigningRequest).Status.Certificate = []byte("of another process")
	return nil
}

func (o *oneRequest) Delete(context.Context, client.Object, ...client.DeleteOption) error {
	o.deleted = time.Now()
	return nil
}

func TestRequestsAreDeleted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for age, reads := range map[time.Duration]int{time.Minute: 2, time.Hour: 0} {
			api, object, created := &oneRequest{}, &certificatesv1.CertificateSigningRequest{}, time.Now().Add(-age)
			object.CreationTimestamp.Time = created
			(&Signer{Client: api}).serve(t.Context(), object)
			if api.reads != reads || api.deleted.Sub(created) != max(age, 5*time.Minute) {
				t.Errorf("a request of age %s is read %d times, and deleted at age %s", age, api.reads, api.deleted.Sub(created))
			}
		}
	})
}
