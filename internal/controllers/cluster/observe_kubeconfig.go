// SPDX-License-Identifier: Apache-2.0

package cluster

import (
	"context"
	"crypto/rand"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/machines"
)

// Kubeconfig is the state of the kubeconfig of a Cluster without a control plane object. It is the zero value
// if the kubeconfig exists or another controller creates it.
type Kubeconfig struct {
	// Missing is true if the kubeconfig Secret does not exist.
	Missing bool
	// StaleOwner names the earlier cluster that owns the kubeconfig Secret or the CA Secret.
	StaleOwner string
	// NoCA is true if the CA Secret does not exist.
	NoCA bool
	// Problem explains why the CA cannot be used.
	Problem string
	// New is a kubeconfig to store. Replaces is the UID of the Secret that it renews; empty for a new Secret.
	New      []byte
	Replaces types.UID
	// RenewAt is when to renew a kubeconfig that this controller created; zero for the user's.
	RenewAt time.Time
}

// observeKubeconfig generates a kubeconfig if there is none and the CA can sign one. Generating keys is
// expensive, so it happens only then.
func observeKubeconfig(ctx context.Context, reader engine.Reader, s Snapshot) (Kubeconfig, error) {
	kubeconfig, err := getSecret(ctx, reader, s.Cluster.Namespace, credentials.KubeconfigSecretName(s.Cluster.Name))
	if err != nil {
		return Kubeconfig{}, err
	}
	if kubeconfig != nil {
		observed := Kubeconfig{StaleOwner: staleOwner(s, kubeconfig)}
		if observed.StaleOwner != "" || !machines.Owns(s.Cluster, kubeconfig) {
			return observed, nil
		}
		return observeRenewal(ctx, reader, s, kubeconfig)
	}
	authority, err := getSecret(ctx, reader, s.Cluster.Namespace, credentials.SecretName(s.Cluster.Name, credentials.ClusterCA))
	if err != nil {
		return Kubeconfig{}, err
	}
	observed := Kubeconfig{Missing: true, NoCA: authority == nil}
	if authority == nil {
		return observed, nil
	}
	observed.StaleOwner = staleOwner(s, authority)
	if observed.StaleOwner != "" {
		return observed, nil
	}
	pair, err := credentials.PairFromSecret(authority, credentials.ClusterCA, s.Now)
	if err == nil && !pair.HasKey() {
		err = fmt.Errorf("Secret %s/%s has no %s to sign with", authority.Namespace, authority.Name, credentials.KeyKey)
	}
	if err != nil {
		observed.Problem = err.Error()
		return observed, nil
	}
	endpoint := s.Cluster.Spec.ControlPlaneEndpoint
	observed.New, err = credentials.NewKubeconfig(s.Cluster.Name, credentials.ServerURL(endpoint.Host, endpoint.Port), pair, "", s.Now, rand.Reader)
	return observed, err
}

// observeRenewal generates a new kubeconfig if much of the lifetime of the present one is over. Without a usable
// CA the present one stays.
func observeRenewal(ctx context.Context, reader engine.Reader, s Snapshot, present *corev1.Secret) (Kubeconfig, error) {
	parsed, err := credentials.ParseKubeconfig(present.Data[credentials.KubeconfigKey])
	if err != nil || parsed.ClientCertificate == nil {
		return Kubeconfig{}, nil
	}
	if renewAt := credentials.RenewalTime(parsed.ClientCertificate); s.Now.Before(renewAt) {
		return Kubeconfig{RenewAt: renewAt}, nil
	}
	authority, err := getSecret(ctx, reader, s.Cluster.Namespace, credentials.SecretName(s.Cluster.Name, credentials.ClusterCA))
	if err != nil || authority == nil {
		return Kubeconfig{}, err
	}
	pair, err := credentials.PairFromSecret(authority, credentials.ClusterCA, s.Now)
	if err != nil || !pair.HasKey() {
		return Kubeconfig{}, nil
	}
	endpoint := s.Cluster.Spec.ControlPlaneEndpoint
	server := credentials.ServerURL(endpoint.Host, endpoint.Port)
	if due, _, err := credentials.NeedsRenewal(parsed, server, pair, s.Now); err != nil || !due {
		return Kubeconfig{}, err
	}
	renewed, err := credentials.NewKubeconfig(s.Cluster.Name, server, pair, "", s.Now, rand.Reader)
	if err != nil {
		return Kubeconfig{}, err
	}
	renewed, err = credentials.KeepProxy(renewed, present.Data[credentials.KubeconfigKey])
	return Kubeconfig{New: renewed, Replaces: present.UID}, err
}

func getSecret(ctx context.Context, reader engine.Reader, namespace, name string) (*corev1.Secret, error) {
	secret := &corev1.Secret{}
	err := reader.APIReader().Get(ctx, engine.Key{Namespace: namespace, Name: name}, secret)
	if apierrors.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read Secret %s/%s: %w", namespace, name, err)
	}
	return secret, nil
}

// staleOwner describes the earlier cluster that owns a Secret; empty if this Cluster or the user owns it.
func staleOwner(s Snapshot, secret *corev1.Secret) string {
	owner := credentials.StaleOwner(secret, s.Cluster.UID)
	if owner == nil {
		return ""
	}
	return fmt.Sprintf("Secret %s/%s belongs to an earlier cluster with this name (%s %s with UID %s)", secret.Namespace, secret.Name, owner.Kind, owner.Name, owner.UID)
}
