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

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/rotation"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/credentials/authorities"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// observeSecrets returns the present pairs, and adds the updates that the step needs to the snapshot.
func observeSecrets(ctx context.Context, reader engine.Reader, s *Snapshot, progress authorities.Progress,
	controlPlane *controlplanev1.KubeadmControlPlane,
) (map[credentials.Purpose]credentials.Pair, error) {
	pairs := map[credentials.Purpose]credentials.Pair{}
	for _, purpose := range credentials.Purposes() {
		secret, err := rotation.ReadSecret(ctx, reader.APIReader(), s.Cluster.Namespace, credentials.SecretName(s.Cluster.Name, purpose))
		if err != nil {
			return nil, err
		}
		pairs[purpose], s.Problem = authorities.RotatablePair(s.Cluster, purpose, secret, s.Now)
		switch stage := pairs[purpose].Stage(); {
		case s.Problem != "":
			return nil, nil
		case progress.Advances(stage):
			next, err := nextPair(pairs[purpose], purpose, controlPlane, s.Now)
			if err != nil {
				return nil, err
			}
			s.Updates = append(s.Updates, newSecretUpdate(secret, credentials.PairSecret(s.Cluster.Namespace, s.Cluster.Name, purpose, next).Data))
		case !progress.Reached(stage):
			s.Problem = fmt.Sprintf("Secret %s/%s lacks the keys of this step; undo the changes to it, or to the annotation %s", secret.Namespace, secret.Name, clusterv1.AuthorityRotationAnnotation)
			return nil, nil
		}
	}
	secret, err := rotation.ReadSecret(ctx, reader.APIReader(), s.Cluster.Namespace, credentials.KubeconfigSecretName(s.Cluster.Name))
	if secret != nil {
		kubeconfig, invalid := credentials.ParseKubeconfig(secret.Data[credentials.KubeconfigKey])
		s.KubeconfigCurrent = invalid == nil && bytes.Equal(bytes.TrimSpace(kubeconfig.CAData), bytes.TrimSpace(pairs[credentials.ClusterCA].Cert))
	}
	return pairs, err
}

func nextPair(pair credentials.Pair, purpose credentials.Purpose, controlPlane *controlplanev1.KubeadmControlPlane, now time.Time) (credentials.Pair, error) {
	if pair.Stage() != credentials.Single {
		return pair.Advance(), nil
	}
	fresh, err := credentials.NewPairs(controlPlane, controlPlane.Spec.KubeadmConfigSpec.ClusterConfiguration, []credentials.Purpose{purpose}, now, rand.Reader)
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

func observeExpiry(ctx context.Context, reader engine.Reader, s *Snapshot) error {
	if len(s.Gate.Policies) == 0 {
		return nil
	}
	for _, purpose := range credentials.Purposes() {
		secret, err := rotation.ReadSecret(ctx, reader.APIReader(), s.Cluster.Namespace, credentials.SecretName(s.Cluster.Name, purpose))
		if secret == nil {
			return err
		}
		s.Expires = plan.Earliest(s.Expires, credentials.Expiry(secret, purpose))
	}
	s.Gate = s.Gate.ForRotation(s.Expires, s.Now)
	return nil
}
