// SPDX-License-Identifier: Apache-2.0

package authorityrotation

import (
	"bytes"
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/credentials"
	"github.com/slipway-project/slipway/engine"
)

// readSecret returns nil for a missing Secret. The option bypasses the engine's cache of Secrets.
func readSecret(ctx context.Context, reader client.Reader, namespace, name string) (*corev1.Secret, error) {
	secret := &corev1.Secret{}
	if err := reader.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, secret, &client.GetOptions{}); err != nil {
		return nil, client.IgnoreNotFound(fmt.Errorf("read Secret %s/%s: %w", namespace, name, err))
	}
	return secret, nil
}

// rotatablePair returns the pair in a Secret, which may be nil, or explains why it cannot be rotated.
func rotatablePair(cluster *clusterv1.Cluster, purpose credentials.Purpose, secret *corev1.Secret, now time.Time) (pair credentials.Pair, problem string) {
	title := fmt.Sprintf("Secret %s/%s", cluster.Namespace, credentials.SecretName(cluster.Name, purpose))
	if secret == nil {
		return pair, title + " does not exist; restore it"
	}
	pair, err := credentials.PairFromSecret(secret, purpose, now)
	switch {
	case err != nil:
		problem = err.Error()
	case !pair.HasKey():
		problem = title + " has no " + credentials.KeyKey + ", so the authority is external; renew it where its key is kept"
	case purpose != credentials.ServiceAccount && pair.IsIntermediate():
		problem = "an external authority has issued the certificate in " + title + ", and a new one would be self-signed; renew it with that authority"
	case secret.Type != credentials.SecretType || ptr.Deref(secret.Immutable, false):
		problem = fmt.Sprintf("the controllers may not change %s; create it again with the same data, with the type %s and not immutable", title, credentials.SecretType)
	}
	return pair, problem
}

// observeSecrets returns the present pairs, and adds the updates that the step needs to the snapshot.
func observeSecrets(ctx context.Context, reader engine.Reader, s *Snapshot, progress Progress, config bootstrapv1.ClusterConfiguration) (map[credentials.Purpose]credentials.Pair, error) {
	pairs := map[credentials.Purpose]credentials.Pair{}
	for _, purpose := range credentials.Purposes() {
		secret, err := readSecret(ctx, reader.APIReader(), s.Cluster.Namespace, credentials.SecretName(s.Cluster.Name, purpose))
		if err != nil {
			return nil, err
		}
		pairs[purpose], s.Problem = rotatablePair(s.Cluster, purpose, secret, s.Now)
		switch stage := pairs[purpose].Stage(); {
		case s.Problem != "":
			return nil, nil
		case progress.advances(stage):
			next, err := nextPair(pairs[purpose], purpose, config, s.Now)
			if err != nil {
				return nil, err
			}
			s.Updates = append(s.Updates, newSecretUpdate(secret, credentials.PairSecret(s.Cluster.Namespace, s.Cluster.Name, purpose, next).Data))
		case !progress.reached(stage):
			s.Problem = fmt.Sprintf("Secret %s/%s lacks the keys of this step; undo the changes to it, or to the annotation %s", secret.Namespace, secret.Name, clusterv1.AuthorityRotationAnnotation)
			return nil, nil
		}
	}
	secret, err := readSecret(ctx, reader.APIReader(), s.Cluster.Namespace, credentials.KubeconfigSecretName(s.Cluster.Name))
	if secret != nil {
		kubeconfig, invalid := credentials.ParseKubeconfig(secret.Data[credentials.KubeconfigKey])
		s.KubeconfigCurrent = invalid == nil && bytes.Equal(bytes.TrimSpace(kubeconfig.CAData), bytes.TrimSpace(pairs[credentials.ClusterCA].Cert))
	}
	return pairs, err
}

func nextPair(pair credentials.Pair, purpose credentials.Purpose, config bootstrapv1.ClusterConfiguration, now time.Time) (credentials.Pair, error) {
	if pair.Stage() != credentials.Single {
		return pair.Advance(), nil
	}
	fresh, err := credentials.NewPairs(config, []credentials.Purpose{purpose}, now, rand.Reader)
	return pair.WithSuccessor(fresh[purpose]), err
}

// newSecretUpdate keeps the user's own keys.
func newSecretUpdate(secret *corev1.Secret, pair map[string][]byte) SecretUpdate {
	data := maps.Clone(secret.Data)
	delete(data, credentials.NextCertKey)
	delete(data, credentials.NextKeyKey)
	maps.Copy(data, pair)
	return SecretUpdate{Name: secret.Name, UID: secret.UID, ResourceVersion: secret.ResourceVersion, Data: data}
}
