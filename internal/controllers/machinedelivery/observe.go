// SPDX-License-Identifier: Apache-2.0

package machinedelivery

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/addons/delivery"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
)

type observer struct{ infrastructure []string }

// isConcerned includes a Machine whose Cluster has lost its annotations, because its node still has the settings.
func isConcerned(cluster client.Object, machine *clusterv1.Machine) bool {
	return delivery.Settings(cluster) != "" || machine.Annotations[delivery.ReceiptAnnotation] != ""
}

// observe treats Machines without work as missing, so that they cost neither memory nor log lines.
func (o observer) observe(ctx context.Context, reader engine.Reader, key engine.Key) (Snapshot, error) {
	machine, cluster := &clusterv1.Machine{}, &clusterv1.Cluster{}
	err := reader.Get(ctx, key, machine)
	if err != nil || !delivery.Bootstrapped(machine) || !slices.Contains(o.infrastructure, machine.Spec.InfrastructureRef.Kind) {
		return Snapshot{}, client.IgnoreNotFound(err)
	}
	err = reader.Get(ctx, engine.Key{Namespace: key.Namespace, Name: machine.Spec.ClusterName}, cluster)
	if err != nil || !isConcerned(cluster, machine) {
		return Snapshot{}, client.IgnoreNotFound(err)
	}
	secret := &corev1.Secret{}
	if name := effective.Of(cluster).RegistriesSecret.Value; name != "" {
		// The option avoids the engine's cache of Secrets, for which a command would wait. The delivery reports a Secret that it cannot read.
		_ = reader.APIReader().Get(ctx, engine.Key{Namespace: key.Namespace, Name: name}, secret, &client.GetOptions{})
	}
	return Snapshot{Now: reader.Now(), Machine: machine, Cluster: cluster, SecretVersion: secret.ResourceVersion, LastFailure: reader.LastFailure()}, nil
}
