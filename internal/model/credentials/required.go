// SPDX-License-Identifier: Apache-2.0

package credentials

import (
	"io"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
)

// HasExternalEtcd reports whether etcd does not run on the Machines of the control plane.
func HasExternalEtcd(config bootstrapv1.ClusterConfiguration) bool {
	return len(config.Etcd.External.Endpoints) > 0
}

// Required returns the key pairs that a control plane needs.
func Required(config bootstrapv1.ClusterConfiguration) []Purpose {
	if HasExternalEtcd(config) {
		return append(Purposes(), APIServerEtcdClient)
	}
	return Purposes()
}

// SuppliedByUser reports whether only the user can create a key pair, because it belongs to an
// external etcd.
func SuppliedByUser(config bootstrapv1.ClusterConfiguration, purpose Purpose) bool {
	return purpose == APIServerEtcdClient || purpose == EtcdCA && HasExternalEtcd(config)
}

// DefaultKeysAnnotation on a KubeadmControlPlane says that Slipway has chosen its ECDSA keys, for a new Cluster of a built-in class. The
// choice outlasts a change of the class, and the keys of service accounts are RSA.
const DefaultKeysAnnotation = "slipway.dev/default-keys"

// algorithmOf keeps RSA for tokens, because some verifiers outside the cluster accept no other signature.
func algorithmOf(owner metav1.Object, config bootstrapv1.ClusterConfiguration, purpose Purpose) Algorithm {
	if purpose == ServiceAccount && owner.GetAnnotations()[DefaultKeysAnnotation] != "" {
		return RSA2048
	}
	return Algorithm(config.EncryptionAlgorithm)
}

// NewPairs generates key pairs with the algorithm and the validity of an object's configuration. It reads random concurrently, because
// the first Machine of a cluster waits for all of them.
func NewPairs(owner metav1.Object, config bootstrapv1.ClusterConfiguration, purposes []Purpose, now time.Time, random io.Reader) (map[Purpose]Pair, error) {
	validity := time.Duration(config.CACertificateValidityPeriodDays) * 24 * time.Hour
	generated, errs := make([]Pair, len(purposes)), make([]error, len(purposes))
	var group sync.WaitGroup
	for i, purpose := range purposes {
		group.Go(func() {
			generated[i], errs[i] = NewPair(purpose, algorithmOf(owner, config, purpose), validity, now, random)
		})
	}
	group.Wait()
	pairs := map[Purpose]Pair{}
	for i, purpose := range purposes {
		if errs[i] != nil {
			return nil, errs[i]
		}
		pairs[purpose] = generated[i]
	}
	return pairs, nil
}
