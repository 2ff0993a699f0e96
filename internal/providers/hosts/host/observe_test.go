// SPDX-License-Identifier: Apache-2.0

package host

import (
	"context"
	"errors"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/providers/hosts/operations"
)

type fakeRemote struct {
	operations.Reader
	err error
}

func (r *fakeRemote) Inspect(context.Context, *hostsv1.Host) (hosts.Facts, error) {
	return hosts.Facts{}, r.err
}

// In the target of a move a paused Host can arrive before its key. That failure must not lead to a quarantine.
func TestResumedHostIsInspectedAgain(t *testing.T) {
	remote := &fakeRemote{err: errors.New("the key does not exist")}
	o := &observer{remote: remote}
	s := Snapshot{Now: time.Now(), Host: &hostsv1.Host{ObjectMeta: metav1.ObjectMeta{Annotations: map[string]string{clusterv1.PausedAnnotation: ""}}}}
	o.inspect(t.Context(), s)
	remote.err = nil
	if o.inspect(t.Context(), s).Problem == nil {
		t.Error("an event of the paused Host causes a connection")
	}
	s.Host.Annotations = nil
	if problem := o.inspect(t.Context(), s).Problem; problem != nil {
		t.Errorf("after the pause the Host still has the problem %v", problem)
	}
}
