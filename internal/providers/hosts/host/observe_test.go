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

type fakeProber struct {
	fakeRemote
	closed []int
	trials int
}

func (p *fakeProber) TryPorts(context.Context, *hostsv1.Host, hosts.Facts, []hostsv1.Host) []hosts.PortTrial {
	p.trials++
	return []hosts.PortTrial{{Closed: p.closed}}
}

func TestOpenPortsAreTriedRarely(t *testing.T) {
	prober := &fakeProber{}
	o, s := &observer{remote: prober}, Snapshot{Now: time.Now(), Host: &hostsv1.Host{}}
	for range 60 {
		s.Now = s.Now.Add(time.Minute)
		o.inspect(t.Context(), s)
	}
	if prober.trials != 4 {
		t.Errorf("%d trials in an hour, want 4", prober.trials)
	}
	prober.closed, s.Host.Annotations = []int{6443}, map[string]string{hostsv1.CheckAnnotation: "now"}
	if !anyClosed(o.inspect(t.Context(), s).Facts) {
		t.Error("slipway host check gets an old result")
	}
	if prober.closed, s.Now = nil, s.Now.Add(time.Minute); anyClosed(o.inspect(t.Context(), s).Facts) {
		t.Error("a failure outlasts its cause")
	}
}
