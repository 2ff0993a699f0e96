// SPDX-License-Identifier: Apache-2.0

package machineheal

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/machines/healing"
	"github.com/slipway-project/slipway/internal/model/machines/repair"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// Snapshot is the input of Plan.
type Snapshot struct {
	Now time.Time
	// Cluster is nil without work.
	Cluster *clusterv1.Cluster
	// Machines are sorted by name.
	Machines []Machine
	// Watching is when this process first tried to reach the workload cluster.
	Watching    time.Time
	LastFailure *plan.Failure
}

// Machine is a Machine with its observations. It shares its content with the cache.
type Machine struct {
	*clusterv1.Machine
	// Host may be nil.
	Host *hostsv1.Host
	// Report is nil if the machine was not asked, or has not answered. Silence explains the latter.
	Report  *healing.Report
	Silence string
	// Unsupported is true if it will never answer.
	Unsupported bool
	// Unreachable is the time since which the API of a control plane does not answer; else zero.
	Unreachable time.Time
	// Checked is true if a MachineHealthCheck may repair it.
	Checked bool
	// Unkept is true if its manifests need a copy. KeepAt is the next attempt after a failure.
	Unkept bool
	KeepAt time.Time
}

type observer struct {
	nodes     Nodes
	withHosts bool
}

func (o observer) observe(ctx context.Context, reader engine.Reader, key engine.Key) (Snapshot, error) {
	s, cluster := Snapshot{Now: reader.Now(), LastFailure: reader.LastFailure()}, &clusterv1.Cluster{}
	if err := reader.Get(ctx, key, cluster, client.UnsafeDisableDeepCopy); err != nil || cluster.DeletionTimestamp != nil {
		return s, client.IgnoreNotFound(err)
	}
	if paused, _ := lifecycle.Paused(cluster, cluster); paused {
		return s, nil
	}
	if err := o.readMachines(ctx, reader, &s, cluster); err != nil {
		return s, err
	}
	if !slices.ContainsFunc(s.Machines, func(m Machine) bool { return m.Unkept || !m.KeepAt.IsZero() || !m.suspectFrom(s.Now).IsZero() }) {
		return s, nil
	}
	s.Cluster = cluster.DeepCopy()
	if restore.InProgress(cluster) || !slices.ContainsFunc(s.Machines, s.suspects) {
		return s, nil
	}
	if workloads := reader.Workloads(); workloads != nil {
		s.Watching = workloads.Probe(key).Since
	}
	o.inspect(ctx, s)
	return s, cmp.Or(readHealthChecks(ctx, reader, s), ctx.Err())
}

func (o observer) readMachines(ctx context.Context, reader engine.Reader, s *Snapshot, cluster *clusterv1.Cluster) error {
	list, all, claims := &clusterv1.MachineList{}, &hostsv1.HostList{}, map[string]*hostsv1.Host{}
	err := reader.List(ctx, list, client.InNamespace(cluster.Namespace), indexes.ForCluster(cluster.Name), client.UnsafeDisableDeepCopy)
	if err == nil && o.withHosts {
		err = reader.List(ctx, all, client.InNamespace(cluster.Namespace), client.UnsafeDisableDeepCopy)
	}
	for i := range all.Items {
		if claim := all.Items[i].Spec.Claim; claim != nil && claim.Phase == hostsv1.ClaimActive {
			claims[claim.Machine] = &all.Items[i]
		}
	}
	for i := range list.Items {
		m := Machine{Machine: &list.Items[i]}
		if m.Spec.ClusterName != cluster.Name || !matters(m.Machine) {
			continue
		}
		if m.has(controlplanev1.APIServerPodHealthyCondition) {
			m.Unreachable = unreachableSince(cluster)
		}
		if repair.OnHost(m.Machine) {
			m.Host = claims[m.Spec.InfrastructureRef.Name]
		}
		isControlPlaneOnHost := m.Host != nil && m.has(controlplanev1.APIServerPodHealthyCondition)
		if isControlPlaneOnHost && m.obstacle() == "" && failing(m.Machine) == nil && !m.hostIsOff() {
			kept, retry := o.nodes.Kept(m.Machine)
			m.Unkept, m.KeepAt = !kept, retry
		}
		s.Machines = append(s.Machines, m)
	}
	slices.SortFunc(s.Machines, func(a, b Machine) int { return strings.Compare(a.Name, b.Name) })
	return err
}

func unreachableSince(cluster *clusterv1.Cluster) time.Time {
	probe := conditions.Find(cluster.Status.Conditions, clusterv1.RemoteConnectionProbeCondition)
	if probe == nil || probe.Status != metav1.ConditionFalse || !ptr.Deref(cluster.Status.Initialization.ControlPlaneInitialized, false) {
		return time.Time{}
	}
	return probe.LastTransitionTime.Time
}

// inspect asks all control planes if one of them is suspect, because only the majority shows which member is wrong.
func (o observer) inspect(ctx context.Context, s Snapshot) {
	all := slices.ContainsFunc(s.Machines, func(m Machine) bool { return m.hasEtcd() && s.suspects(m) && !m.hostIsOff() })
	var group sync.WaitGroup
	for i := range s.Machines {
		switch m := &s.Machines[i]; {
		case m.hostIsOff():
			m.Silence = "its Host cannot be reached"
		case s.suspects(*m) || all && m.hasEtcd() && m.Status.NodeRef.IsDefined():
			group.Go(func() {
				if report, err := o.nodes.Inspect(ctx, m.Machine); err != nil {
					m.Silence, m.Unsupported = err.Error(), errors.Is(err, healing.ErrUnsupported)
				} else {
					m.Report = &report
				}
			})
		}
	}
	group.Wait()
}

func readHealthChecks(ctx context.Context, reader engine.Reader, s Snapshot) error {
	list := &clusterv1.MachineHealthCheckList{}
	err := reader.List(ctx, list, client.InNamespace(s.Cluster.Namespace), indexes.ForCluster(s.Cluster.Name), client.UnsafeDisableDeepCopy)
	var checks machines.HealthChecks
	for i := range list.Items {
		if list.Items[i].Spec.ClusterName == s.Cluster.Name {
			checks = append(checks, machines.ParseHealthChecks(&list.Items[i])...)
		}
	}
	for i, m := range s.Machines {
		if check := checks.ResponsibleFor(m.Machine); check != nil && !metav1.HasAnnotation(check.ObjectMeta, clusterv1.PausedAnnotation) {
			limit := check.Spec.Remediation.TriggerIf.UnhealthyLessThanOrEqualTo // with 0, a check only reports
			s.Machines[i].Checked = !machines.SkipsHealthChecks(m.Machine) && check.Spec.Remediation.TemplateRef.Name == "" &&
				(limit == nil || strings.TrimSuffix(limit.String(), "%") != "0")
		}
	}
	return err
}
