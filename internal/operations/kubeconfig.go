// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// ReadKubeconfig returns the administrator's kubeconfig of a workload cluster.
func ReadKubeconfig(ctx context.Context, c client.Reader, cluster *clusterv1.Cluster) ([]byte, error) {
	secret := &corev1.Secret{}
	key := client.ObjectKey{Namespace: cluster.Namespace, Name: credentials.KubeconfigSecretName(cluster.Name)}
	if err := c.Get(ctx, key, secret); apierrors.IsNotFound(err) {
		return nil, KubeconfigNotFound(cluster, key)
	} else if err != nil {
		return nil, fmt.Errorf("read Secret %s: %w", key, err)
	}
	text := secret.Data[credentials.KubeconfigKey]
	if len(text) == 0 {
		return nil, fmt.Errorf("Secret %s has no kubeconfig under key %q; delete the Secret to create it again", key, credentials.KubeconfigKey)
	}
	return text, nil
}

// KubeconfigNotFound explains why a cluster has no kubeconfig.
func KubeconfigNotFound(cluster *clusterv1.Cluster, secret client.ObjectKey) error {
	name, namespace := cluster.Name, NamespaceFlag(cluster.Namespace)
	switch {
	case cluster.DeletionTimestamp != nil:
		return fmt.Errorf("Cluster %s/%s is being deleted and has no kubeconfig any longer", cluster.Namespace, name)
	case ptr.Deref(cluster.Status.Initialization.ControlPlaneInitialized, false):
		return fmt.Errorf("Cluster %s/%s has lost its kubeconfig (Secret %s does not exist any more); if it is not back within a minute, see: slipway why %s%s",
			cluster.Namespace, name, secret, shell.Quote(name), namespace)
	case !cluster.Spec.ControlPlaneEndpoint.IsValid():
		return fmt.Errorf("Cluster %s/%s has no kubeconfig yet, because its infrastructure is not provisioned; see its progress with: slipway describe cluster %s%s",
			cluster.Namespace, name, shell.Quote(name), namespace)
	default:
		return fmt.Errorf("Cluster %s/%s has no kubeconfig yet (Secret %s does not exist); see its progress with: slipway describe cluster %s%s",
			cluster.Namespace, name, secret, shell.Quote(name), namespace)
	}
}
