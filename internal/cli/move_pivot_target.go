// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"errors"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/management/pivot"
)

// connectPivotTarget connects to the workload cluster. The text is the kubeconfig, unless the file or the source has it already.
func connectPivotTarget(ctx context.Context, source *managementCluster, key client.ObjectKey, flags pivotFlags) (*managementCluster, []byte, error) {
	if own, err := pivot.FindOwn(ctx, source.client); err == nil && own.Key == key {
		return source, nil, nil
	}
	config, text, err := pivot.TargetConfig(ctx, source.client, key, flags.file)
	if errors.Is(err, pivot.ErrNoKubeconfig) {
		err = missingPivotTarget(ctx, source, key)
	}
	if err != nil {
		return nil, nil, err
	}
	target, err := connectTo(ctx, config, originPivot)
	return target, text, err
}

func missingPivotTarget(ctx context.Context, source *managementCluster, key client.ObjectKey) error {
	cluster, err := source.getCluster(ctx, key.Namespace, key.Name)
	if err != nil {
		return err
	}
	return operations.KubeconfigNotFound(cluster, client.ObjectKey{Namespace: key.Namespace, Name: credentials.KubeconfigSecretName(key.Name)})
}
