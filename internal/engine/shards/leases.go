// SPDX-License-Identifier: Apache-2.0

package shards

import (
	"context"
	"fmt"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const (
	// shardsLabel is on the leases of the processes that share clusters. Its value is the name that these processes have in common.
	shardsLabel = "slipway.dev/shards"
	// sharedHolder holds the lease of leader election while several processes share the clusters. They do not
	// need it, but it stops a process that runs without sharing. Leases in clusters have this value: it must
	// not change.
	sharedHolder = "several processes that share the clusters"
	// leaderRenewPeriod is the age at which one of the processes renews the lease of leader election.
	leaderRenewPeriod = LeaseDuration / 4
)

// holdLeaderLease holds the lease of leader election for all processes that share the clusters.
func (m *Manager) holdLeaderLease(ctx context.Context) error {
	var err error
	// All processes try this. After a conflict the lease is usually held already.
	for range 5 {
		if err = m.tryHoldLeaderLease(ctx); !apierrors.IsConflict(err) && !apierrors.IsAlreadyExists(err) {
			return err
		}
	}
	return err
}

func (m *Manager) tryHoldLeaderLease(ctx context.Context) error {
	key := client.ObjectKey{Namespace: metav1.NamespaceSystem, Name: m.options.Name}
	lease := &coordinationv1.Lease{}
	err := m.options.Client.Get(ctx, key, lease)
	if err != nil && !apierrors.IsNotFound(err) {
		return fmt.Errorf("read lease %s: %w", key, err)
	}
	missing := err != nil
	switch holder := ptr.Deref(lease.Spec.HolderIdentity, ""); holder {
	case sharedHolder:
		if !m.unchanged("leader", versionOf(lease), leaderRenewPeriod) {
			return nil
		}
	case "":
	default:
		limit := time.Duration(ptr.Deref(lease.Spec.LeaseDurationSeconds, 0)) * time.Second
		if !m.unchanged("leader", versionOf(lease), max(limit, LeaseDuration)) {
			m.dropAll("another process owns all clusters")
			return fmt.Errorf("process %s owns all clusters: stop it, or start it with --share too", holder)
		}
	}
	duration, now, identity := int32(LeaseDuration.Seconds()), metav1.NowMicro(), sharedHolder
	lease.Namespace, lease.Name = key.Namespace, key.Name
	lease.Spec.HolderIdentity, lease.Spec.LeaseDurationSeconds, lease.Spec.RenewTime = &identity, &duration, &now
	if missing {
		err = m.options.Client.Create(ctx, lease)
	} else {
		err = m.options.Client.Update(ctx, lease)
	}
	if err != nil {
		return fmt.Errorf("hold lease %s for all processes that share the clusters: %w", key, err)
	}
	return nil
}

// versionOf changes with each renewal of a lease, and when the lease is replaced.
func versionOf(lease *coordinationv1.Lease) string { return string(lease.UID) + lease.ResourceVersion }

// unchanged reports whether a version has not changed for some time, by the local clock.
func (m *Manager) unchanged(name, version string, limit time.Duration) bool {
	before, known := m.observed[name]
	if !known || before.version != version {
		m.observed[name] = observation{version: version, since: time.Now()}
		return false
	}
	return time.Since(before.since) >= limit
}

// renewLease renews the lease of this process. When the lease has expired, the process continues with a new
// identity, because others may have claimed its shards.
func (m *Manager) renewLease(ctx context.Context) error {
	began := time.Now()
	m.mu.Lock()
	valid := m.leaseValid(began)
	m.mu.Unlock()
	renewed := metav1.NewMicroTime(began)
	if valid {
		// The patch has no resource version: a renewal whose response was lost may have succeeded.
		lease := m.lease.DeepCopy()
		lease.Spec.RenewTime = &renewed
		err := m.options.Client.Patch(ctx, lease, client.MergeFrom(m.lease))
		switch {
		case err == nil:
			m.lease = lease
			m.extendExpiry(began)
			return nil
		case !apierrors.IsNotFound(err):
			return fmt.Errorf("renew lease %s: %w", m.lease.Name, err)
		}
	}
	m.dropAll("the lease has expired or was deleted")
	m.mu.Lock()
	m.lastRenewal = time.Time{}
	m.mu.Unlock()
	if m.lease != nil || m.identity == "" {
		m.identity, m.lease = newIdentity(m.options.Host), nil
	}
	return m.createLease(ctx, began)
}

func (m *Manager) createLease(ctx context.Context, began time.Time) error {
	name, duration, renewed := m.identity, int32(LeaseDuration.Seconds()), metav1.NewMicroTime(began)
	key := metav1.ObjectMeta{Namespace: metav1.NamespaceSystem, Name: m.options.Name + "." + name}
	lease := &coordinationv1.Lease{
		ObjectMeta: key,
		Spec:       coordinationv1.LeaseSpec{HolderIdentity: &name, LeaseDurationSeconds: &duration, AcquireTime: &renewed, RenewTime: &renewed},
	}
	lease.Labels = map[string]string{shardsLabel: m.options.Name}
	err := m.options.Client.Create(ctx, lease)
	if apierrors.IsAlreadyExists(err) {
		// An earlier attempt created it, and the response was lost.
		err = m.options.Client.Patch(ctx, lease, client.MergeFrom(&coordinationv1.Lease{ObjectMeta: key}))
	}
	if err != nil {
		return fmt.Errorf("create lease %s: %w", key.Name, err)
	}
	m.lease = lease
	m.extendExpiry(began)
	return nil
}

func (m *Manager) extendExpiry(began time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.lastRenewal = began
	if m.expiryTimer == nil {
		m.expiryTimer = time.AfterFunc(renewDeadline, m.onLeaseExpiry)
	} else {
		m.expiryTimer.Reset(renewDeadline - time.Since(began))
	}
}

// listMembers returns the processes whose lease is valid, and the expired leases of the others.
func (m *Manager) listMembers(ctx context.Context) (alive []string, dead map[string]*coordinationv1.Lease, err error) {
	list := &coordinationv1.LeaseList{}
	if err := m.options.Client.List(ctx, list, client.InNamespace(metav1.NamespaceSystem), client.MatchingLabels{shardsLabel: m.options.Name}); err != nil {
		return nil, nil, fmt.Errorf("list the leases of processes that share the clusters: %w", err)
	}
	dead = map[string]*coordinationv1.Lease{}
	for i := range list.Items {
		lease := &list.Items[i]
		member := ptr.Deref(lease.Spec.HolderIdentity, "")
		if member != m.identity && m.unchanged(member, versionOf(lease), memberTimeout) {
			dead[member] = lease
			continue
		}
		alive = append(alive, member)
	}
	return alive, dead, nil
}

// deleteExpiredLease makes sure that a holder cannot renew its lease, and reports whether its shards are
// free. A holder without a lease stops by itself after renewDeadline.
func (m *Manager) deleteExpiredLease(ctx context.Context, holder string, dead map[string]*coordinationv1.Lease) bool {
	lease := dead[holder]
	if lease == nil {
		before, known := m.observed[holder]
		if !known {
			m.observed[holder] = observation{since: time.Now()}
		}
		return known && time.Since(before.since) >= memberTimeout
	}
	err := m.options.Client.Delete(ctx, lease, client.Preconditions{UID: &lease.UID, ResourceVersion: &lease.ResourceVersion})
	if err != nil && !apierrors.IsNotFound(err) {
		return false
	}
	// The holder's other shards need no second check.
	delete(dead, holder)
	m.options.Log.Info("a process has stopped; the others share its clusters", "process", holder)
	return true
}

// readTable reads the assignments, and creates the ConfigMap if it does not exist. The epochs of a new table
// start with the current time, so that they are higher than the epochs of a deleted one.
func (m *Manager) readTable(ctx context.Context) (*corev1.ConfigMap, Table, error) {
	object := &corev1.ConfigMap{}
	key := client.ObjectKey{Namespace: metav1.NamespaceSystem, Name: TableName(m.options.Name)}
	err := m.options.Client.Get(ctx, key, object)
	if apierrors.IsNotFound(err) {
		object = &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: key.Namespace, Name: key.Name}}
		err = m.options.Client.Create(ctx, object)
	}
	if err != nil {
		return nil, Table{}, fmt.Errorf("read the assignments of shards: %w", err)
	}
	if len(object.Data) == 0 {
		return object, newTable(time.Now()), nil
	}
	return object, decodeTable(object.Data), nil
}
