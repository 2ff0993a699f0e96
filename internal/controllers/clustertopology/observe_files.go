// SPDX-License-Identifier: Apache-2.0

package clustertopology

import (
	"crypto/rand"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/settings"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
	"github.com/slipway-project/slipway/internal/model/topology/filecopies"
)

// observeFiles reads nothing for a Cluster without files from Secrets.
func (o *observer) observeFiles() (err error) {
	s := o.snapshot
	keys, hasStore := builtin.SecretKeys(s.Cluster, s.Class), false
	if s.ControlPlane != nil {
		_, hasStore = s.ControlPlane.GetLabels()[filecopies.StoreLabel]
	}
	if len(keys) == 0 && !hasStore {
		return nil
	}
	s.Files = &filecopies.Observed{Sources: map[string]filecopies.Source{}, FreshSalt: []byte(rand.Text())}
	reconciled := conditions.Find(s.Cluster.Status.Conditions, clusterv1.TopologyReconciledCondition)
	isSettled := reconciled != nil && reconciled.Reason == clusterv1.ReconcileSucceededReason
	for _, name := range filecopies.SourceNames(keys) {
		secret, err := o.readSecret(name, engine.Current())
		if err != nil {
			return err
		} else if secret == nil {
			continue
		}
		s.Files.Sources[name] = filecopies.NewSource(secret, keys)
		// The same commit may change the Cluster and its update strategy too.
		if ends := settings.EditedUntil(secret, s.Now, settings.CommitTime); isSettled && ends.After(s.CommitEnds) {
			s.CommitEnds = ends
		}
	}
	s.Files.Store, err = o.readSecret(filecopies.StoreName(s.Cluster.Name))
	return err
}

// readSecret returns nil for a Secret that does not exist.
func (o *observer) readSecret(name string, options ...client.GetOption) (*corev1.Secret, error) {
	secret := &corev1.Secret{}
	switch err := o.reader.APIReader().Get(o.ctx, engine.Key{Namespace: o.snapshot.Cluster.Namespace, Name: name}, secret, options...); {
	case client.IgnoreNotFound(err) != nil:
		return nil, fmt.Errorf("read Secret %s: %w", name, err)
	case err != nil:
		return nil, nil
	}
	return secret, nil
}
