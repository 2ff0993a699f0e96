// SPDX-License-Identifier: Apache-2.0

package host

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/hosts/operations"
)

// Snapshot is the input of Plan.
type Snapshot struct {
	Now  time.Time
	Host *hostsv1.Host
	// Others are the Hosts of the namespace, sorted by name.
	Others []hostsv1.Host
	// Machine is the HostMachine that has made the Host's active claim; nil if there is none.
	Machine *hostsv1.HostMachine
	// Cluster is that of the Machine; may be nil. Nodes has the addresses of its Nodes, if the host has rules and they can be read.
	Cluster *clusterv1.Cluster
	Nodes   []string
	// HostCluster is that of the Cluster if its endpoint is a name or the address of a Host, and else nil.
	HostCluster *hostsv1.HostCluster
	// ControlPlanes are the addresses of the cluster's control planes. They are read while the node takes a new address.
	ControlPlanes []netip.Addr
	// Twin is another Host of this management cluster with the claim that is on the host; may be nil.
	Twin        *hostsv1.Host
	Inspection  Inspection
	LastFailure *plan.Failure
	// OpenPorts describes the ports that answer from outside. It is set only while a request for it is open.
	OpenPorts string
}

// Inspection is the host's answer at a time. Facts are the zero value if there is a Problem.
type Inspection struct {
	At      time.Time
	Facts   hosts.Facts
	Problem *hosts.Problem
}

type observer struct {
	remote operations.Reader
	// inspections has the last savedInspection by engine.Key, so that events cause no connections.
	inspections sync.Map
}

type savedInspection struct {
	Inspection
	// occasion describes the objects at the time of the inspection.
	occasion string
	// paused is true if the Host was paused then. During a move its key may have been missing, so the answer ends with the pause.
	paused bool
	// tried is the time of the trials of ports.
	tried time.Time
}

func (o *observer) observe(ctx context.Context, reader engine.Reader, key engine.Key) (Snapshot, error) {
	s, host := Snapshot{Now: reader.Now(), LastFailure: reader.LastFailure()}, &hostsv1.Host{}
	if err := reader.Get(ctx, key, host); err != nil {
		o.inspections.Delete(key)
		return s, client.IgnoreNotFound(err)
	}
	s.Host = host
	list := &hostsv1.HostList{}
	err := reader.List(ctx, list, client.InNamespace(key.Namespace))
	s.Others = list.Items
	slices.SortFunc(s.Others, func(a, b hostsv1.Host) int { return strings.Compare(a.Name, b.Name) })
	if claim := host.Spec.Claim; err == nil && claim != nil && claim.Phase == hostsv1.ClaimActive && claim.Machine != "" {
		// The cache may show the Host's new claim before the machine's.
		if s.Machine, err = readHolder(ctx, reader, host); err == nil && s.Machine == nil {
			s.Machine, err = readHolder(ctx, reader.APIReader(), host)
		}
	}
	if err = cmp.Or(err, observeCluster(ctx, reader, &s), observeHostCluster(ctx, reader, &s)); err != nil {
		return s, err
	}
	s.Inspection = o.inspect(ctx, s)
	s.OpenPorts = o.observeOpenPorts(ctx, reader.Workloads(), s)
	return s, cmp.Or(observeControlPlanes(ctx, reader, &s), observeTwin(ctx, reader, &s), ctx.Err())
}

func readHolder(ctx context.Context, reader client.Reader, host *hostsv1.Host) (*hostsv1.HostMachine, error) {
	machine := &hostsv1.HostMachine{}
	if err := reader.Get(ctx, engine.Key{Namespace: host.Namespace, Name: host.Spec.Claim.Machine}, machine); err != nil || !hosts.Holds(machine, host) {
		return nil, client.IgnoreNotFound(err)
	}
	return machine, nil
}

// inspect asks the host if the last answer is due, the objects have changed, or an operation may have changed the host.
func (o *observer) inspect(ctx context.Context, s Snapshot) Inspection {
	key := client.ObjectKeyFromObject(s.Host)
	occasion := fmt.Sprintln(s.Host.UID, s.Host.Generation, s.Host.Annotations[hostsv1.CheckAnnotation], s.Machine != nil, hasClaimFile(s.Machine))
	paused, _ := lifecycle.Paused(nil, s.Host)
	var saved savedInspection
	if value, ok := o.inspections.Load(key); ok {
		saved = value.(savedInspection)
		s.Inspection = saved.Inspection
		unpaused := saved.paused && !paused
		isFresh := saved.occasion == occasion && !unpaused && s.Now.Before(nextInspection(s))
		if isFresh && !needsOperation(s) && !rulesAreDue(s) && !apiServersAreDue(s) && !addressIsDue(s) && !gainedPeer(s) {
			return saved.Inspection
		}
	}
	facts, err := o.remote.Inspect(ctx, s.Host)
	tried := s.Now
	switch {
	case err != nil || paused || hosts.NextAddress(s.Host, facts).IsValid():
	case saved.occasion == occasion && s.Now.Sub(saved.tried) < trialInterval && trialsHold(s, facts):
		facts.Trials, tried = saved.Facts.Trials, saved.tried
	default:
		facts, err = o.withTrials(ctx, s, facts)
	}
	inspection := Inspection{At: s.Now, Facts: facts, Problem: operations.ProblemOf(err)}
	if ctx.Err() == nil {
		o.inspections.Store(key, savedInspection{inspection, occasion, paused, tried})
	}
	return inspection
}
