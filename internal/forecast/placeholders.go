// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"crypto/rand"
	"fmt"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/bootstrap/hardening"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/credentials/authorities"
)

// placeholderSecrets returns data by Secret name for the clusters of a namespace: matching key pairs
// and kubeconfigs. So controllers find complete credentials, whatever the real ones contain.
func (s *Simulator) placeholderSecrets(namespace string) (map[string]map[string][]byte, error) {
	secrets := map[string]map[string][]byte{}
	pairs := map[credentials.Purpose]credentials.Pair{}
	purposes := append(credentials.Purposes(), credentials.APIServerEtcdClient)
	for _, cluster := range s.clusterObjects() {
		if cluster.Namespace != namespace {
			continue
		}
		for _, purpose := range purposes {
			if _, created := pairs[purpose]; !created {
				caPurpose := purpose
				if purpose == credentials.APIServerEtcdClient {
					caPurpose = credentials.EtcdCA
				}
				pair, err := credentials.NewPair(caPurpose, credentials.ECDSAP256, 0, s.now, rand.Reader)
				if err != nil {
					return nil, fmt.Errorf("create placeholder credentials: %w", err)
				}
				pairs[purpose] = pair
			}
			secrets[credentials.SecretName(cluster.Name, purpose)] = credentials.PairSecret(namespace, cluster.Name, purpose, atRotationStage(cluster, pairs[purpose])).Data
		}
		if mode := s.reportedDefaults(cluster); mode != hardening.Off {
			secrets[hardening.SecretName(cluster.Name)][hardening.Entry] = hardening.Placeholder(mode)
		}
		endpoint := cluster.Spec.ControlPlaneEndpoint
		if !endpoint.IsValid() {
			continue
		}
		kubeconfig, err := credentials.NewKubeconfig(cluster.Name, credentials.ServerURL(endpoint.Host, endpoint.Port), atRotationStage(cluster, pairs[credentials.ClusterCA]), credentials.ECDSAP256, s.now, rand.Reader)
		if err != nil { // other CRDs accept endpoints that are no address; the forecast of an adoption reports them
			continue
		}
		secrets[credentials.KubeconfigSecretName(cluster.Name)] = credentials.KubeconfigSecret(namespace, cluster.Name, kubeconfig).Data
	}
	return secrets, nil
}

func (s *Simulator) reportedDefaults(cluster *clusterv1.Cluster) hardening.Mode {
	ref := cluster.Spec.ControlPlaneRef
	controlPlane := s.Store.Find(schema.GroupKind{Group: ref.APIGroup, Kind: ref.Kind}, client.ObjectKey{Namespace: cluster.Namespace, Name: ref.Name})
	if controlPlane == nil {
		return hardening.Off
	}
	return hardening.ReportedMode(controlPlane.Object)
}

// atRotationStage returns a pair in the stage that a rotation in progress expects. The placeholder is its own successor.
func atRotationStage(cluster *clusterv1.Cluster, pair credentials.Pair) credentials.Pair {
	progress, _ := authorities.ProgressOf(cluster) // the controller reports the error
	switch progress.Current().Stage {
	case credentials.OldSigns:
		return pair.WithSuccessor(pair)
	case credentials.NewSigns:
		return pair.WithSuccessor(pair).Advance()
	default:
		return pair
	}
}
