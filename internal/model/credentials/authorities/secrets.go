// SPDX-License-Identifier: Apache-2.0

package authorities

import (
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/credentials"
)

// RotatablePair returns the pair in a Secret, which may be nil, or explains why it cannot be rotated.
func RotatablePair(cluster *clusterv1.Cluster, purpose credentials.Purpose, secret *corev1.Secret, now time.Time) (pair credentials.Pair, problem string) {
	title := fmt.Sprintf("Secret %s/%s", cluster.Namespace, credentials.SecretName(cluster.Name, purpose))
	if secret == nil {
		return pair, title + " does not exist; restore it"
	}
	pair, err := credentials.PairFromSecret(secret, purpose, now)
	switch {
	case err != nil:
		problem = err.Error()
	case !pair.HasKey():
		problem = title + " has no " + credentials.KeyKey + ", so the CA is external; renew it where its key is kept"
	case purpose != credentials.ServiceAccount && pair.IsIntermediate():
		problem = "an external CA has issued the certificate in " + title + ", and a new one would be self-signed; renew it with that CA"
	case secret.Type != credentials.SecretType || ptr.Deref(secret.Immutable, false):
		problem = fmt.Sprintf("the controllers may not change %s; create it again with the same data, with the type %s and not immutable", title, credentials.SecretType)
	}
	return pair, problem
}
