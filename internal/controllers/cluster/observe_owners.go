// SPDX-License-Identifier: Apache-2.0

package cluster

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/objects/owners"
	"github.com/slipway-project/slipway/internal/model/plan"
)

const (
	// ownersRecheck replaces a watch of the Secrets.
	ownersRecheck = 6 * time.Hour
	// missingOwnerRecheck applies while a Secret waits for its owner, as in the middle of a restore.
	missingOwnerRecheck = time.Minute
)

// OwnersSnapshot has the objects of a Cluster whose owners no other controller maintains.
type OwnersSnapshot struct {
	Cluster   *clusterv1.Cluster
	Templates []*contract.Object
	// Secrets were due for a check, and Recheck is the time of the next one.
	Secrets     []owners.Secret
	Recheck     time.Time
	LastFailure *plan.Failure
}

type ownersObserver struct {
	mu       sync.Mutex
	clusters map[engine.Key]*memory
	// readers are the Clusters by the names of their templates. No index can cover the control planes of all providers.
	readers map[engine.Key][]engine.Key
}

// memory saves requests: a Secret is read once for each generation of its Cluster, which the end of a pause changes.
type memory struct {
	templates  []engine.Key
	uid        types.UID
	generation int64
	expires    time.Time
	checked    map[generatedSecret]bool
	// options are empty for the first check, which finds the Secrets of a new cluster in the engine's cache.
	options []client.GetOption
}

func (o *ownersObserver) observe(ctx context.Context, reader engine.Reader, key engine.Key) (OwnersSnapshot, error) {
	s, family := OwnersSnapshot{LastFailure: reader.LastFailure()}, Snapshot{Cluster: &clusterv1.Cluster{}}
	err := reader.Get(ctx, key, family.Cluster)
	if err != nil {
		o.forget(key)
		return s, client.IgnoreNotFound(err)
	}
	s.Cluster = family.Cluster
	if s.Cluster.DeletionTimestamp != nil {
		return s, nil
	}
	if family.ControlPlane, err = observeReferenced(ctx, reader, roleControlPlane, s.Cluster.Spec.ControlPlaneRef, s.Cluster); err != nil {
		return s, err
	}
	if err := observeDependents(ctx, reader, &family); err != nil {
		return s, err
	}
	templates := templatesOf(family)
	known := o.remember(key, templates)
	for _, used := range templates {
		if template, err := reader.Contract(ctx, used.role, used.Ref, key.Namespace); err == nil {
			s.Templates = append(s.Templates, template)
		} else if !isAbsent(err) {
			return s, fmt.Errorf("read %s %s: %w", used.Kind, used.Name, err)
		}
	}
	if paused, _ := lifecycle.Paused(s.Cluster, s.Cluster); paused {
		known.expires = time.Time{}
	} else if ptr.Deref(s.Cluster.Status.Initialization.ControlPlaneInitialized, false) {
		err = known.observeSecrets(ctx, reader, family, &s)
	}
	return s, err
}

func (m *memory) observeSecrets(ctx context.Context, reader engine.Reader, family Snapshot, s *OwnersSnapshot) error {
	if m.uid != s.Cluster.UID || m.generation != s.Cluster.Generation || !reader.Now().Before(m.expires) {
		if m.checked != nil {
			m.options = []client.GetOption{engine.Fresh()}
		}
		m.uid, m.generation, m.expires, m.checked = s.Cluster.UID, s.Cluster.Generation, reader.Now().Add(ownersRecheck), map[generatedSecret]bool{}
	}
	s.Recheck = m.expires
	for _, generated := range secretsOf(family) {
		if m.checked[generated] {
			continue
		}
		switch secret, lost, err := generated.observe(ctx, reader, family, m.options...); {
		case err != nil:
			return err
		case lost || len(owners.RepairSecrets(secret)) > 0:
			s.Secrets, s.Recheck = append(s.Secrets, secret), reader.Now().Add(missingOwnerRecheck)
		default:
			m.checked[generated] = true
		}
	}
	return nil
}

// remember precedes the reads of the templates, so that no event is lost.
func (o *ownersObserver) remember(cluster engine.Key, templates []reference) *memory {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.clusters[cluster] == nil {
		o.clusters[cluster] = &memory{}
	}
	known := o.clusters[cluster]
	for _, template := range templates {
		if key := (engine.Key{Namespace: cluster.Namespace, Name: template.Name}); !slices.Contains(known.templates, key) {
			known.templates, o.readers[key] = append(known.templates, key), append(o.readers[key], cluster)
		}
	}
	return known
}

func (o *ownersObserver) forget(cluster engine.Key) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, template := range ptr.Deref(o.clusters[cluster], memory{}).templates {
		o.readers[template] = slices.DeleteFunc(o.readers[template], func(key engine.Key) bool { return key == cluster })
		if len(o.readers[template]) == 0 {
			delete(o.readers, template)
		}
	}
	delete(o.clusters, cluster)
}

func (o *ownersObserver) readersOf(_ context.Context, _ engine.Reader, template client.Object) []engine.Key {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Clone(o.readers[client.ObjectKeyFromObject(template)])
}
