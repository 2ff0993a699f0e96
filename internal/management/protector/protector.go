// SPDX-License-Identifier: Apache-2.0

// Package protector keeps the protection from deletion in force: it writes the index that the admission policies read, and keeps these
// policies while a Cluster is protected (docs/adr/0116-protection.md). It runs beside the engine, because its objects belong to no Cluster.
package protector

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"time"

	"github.com/go-logr/logr"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/model/safety/protection"
)

const (
	fieldOwner = client.FieldOwner("slipway-protection")
	// recheckInterval bounds the time for which a change of the index or a policy by others lasts. Neither is watched.
	recheckInterval = time.Minute
	retryInterval   = 5 * time.Second
	// After each pass the protector pauses for minPause, and for pauseFactor times the work on the cache, so that a large fleet costs little.
	minPause    = 50 * time.Millisecond
	pauseFactor = 20
)

// Protector is a manager.Runnable. Several can run at once: they write the same.
type Protector struct {
	// Cache has the kinds that the controllers watch. Client has no cache.
	Cache  cache.Cache
	Client client.Client
	// Namespaces are the ones that the Cache has; none for all.
	Namespaces []string
	// WithHosts, WithSnapshots and WithVolumes are true if these kinds exist.
	WithHosts, WithSnapshots, WithVolumes bool
	// Policies are protection.Guards.
	Policies []client.Object
	Log      logr.Logger

	// written is the part of the index for the Namespaces after the last pass.
	written protection.Index
}

// IndexRules are the rights of a Protector in kube-system.
func IndexRules() []rbacv1.PolicyRule {
	return []rbacv1.PolicyRule{
		{APIGroups: []string{""}, Resources: []string{"configmaps"}, Verbs: []string{"create"}},
		{APIGroups: []string{""}, Resources: []string{"configmaps"}, ResourceNames: []string{protection.IndexName}, Verbs: []string{"get", "patch"}},
	}
}

// PolicyRule is the right to keep these policies and bindings. Names also limit the right to create, for a server-side apply.
func PolicyRule(policies []client.Object) rbacv1.PolicyRule {
	rule := rbacv1.PolicyRule{
		APIGroups: []string{admissionv1.GroupName}, Resources: []string{"validatingadmissionpolicies", "validatingadmissionpolicybindings"},
		Verbs: []string{"create", "get", "patch"},
	}
	for _, object := range policies {
		if _, isBinding := object.(*admissionv1.ValidatingAdmissionPolicyBinding); isBinding { // each policy has a binding of its name
			rule.ResourceNames = append(rule.ResourceNames, object.GetName())
		}
	}
	return rule
}

// Start implements manager.Runnable.
func (p *Protector) Start(ctx context.Context) error {
	changed, err := p.watch(ctx)
	if err != nil {
		if ctx.Err() != nil {
			return nil
		}
		return err
	}
	recheck, lastFailure := time.NewTimer(0), ""
	defer recheck.Stop()
	for {
		due := false
		select {
		case <-ctx.Done():
			return nil
		case <-changed:
		case <-recheck.C:
			due = true
			recheck.Reset(recheckInterval)
		}
		began := time.Now()
		fleet, err := p.readFleet(ctx)
		due = due || !maps.Equal(protection.NewIndex(fleet, p.written), p.written)
		pause := minPause + min(pauseFactor*time.Since(began), time.Second)
		if err == nil && due {
			err = p.write(ctx, fleet)
		}
		if err != nil && ctx.Err() == nil {
			recheck.Reset(retryInterval)
			if err.Error() != lastFailure {
				p.Log.Error(err, "the protection from deletion may be incomplete; if a right is missing, install the roles of this version")
			}
			lastFailure = err.Error()
		} else if due {
			lastFailure = ""
		}
		select {
		case <-ctx.Done():
		case <-time.After(pause):
		}
	}
}

// watch signals changes of specs, labels and annotations.
func (p *Protector) watch(ctx context.Context) (<-chan struct{}, error) {
	changed := make(chan struct{}, 1)
	signal := func(any) {
		select {
		case changed <- struct{}{}:
		default: // a signal is pending
		}
	}
	handler := toolscache.ResourceEventHandlerFuncs{AddFunc: signal, DeleteFunc: signal, UpdateFunc: func(older, newer any) {
		before, after := older.(client.Object), newer.(client.Object)
		sameMetadata := maps.Equal(before.GetLabels(), after.GetLabels()) && maps.Equal(before.GetAnnotations(), after.GetAnnotations())
		if before.GetGeneration() != after.GetGeneration() || !sameMetadata {
			signal(nil)
		}
	}}
	for _, kind := range p.watchedKinds() {
		informer, err := p.Cache.GetInformer(ctx, kind)
		if err == nil {
			_, err = informer.AddEventHandler(handler)
		}
		if err != nil {
			return nil, fmt.Errorf("watch %T for the protection from deletion: %w", kind, err)
		}
	}
	return changed, nil
}

func (p *Protector) write(ctx context.Context, fleet protection.Fleet) error {
	whole, err := p.writeIndex(ctx, fleet)
	if whole == nil {
		return err
	}
	return errors.Join(err, p.keepPolicies(ctx, whole.ProtectsClusters() || p.written.ProtectsClusters()))
}
