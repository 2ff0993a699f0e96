// SPDX-License-Identifier: Apache-2.0

package cluster

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/objects/owners"
	"github.com/slipway-project/slipway/internal/model/plan"
)

var (
	configKind       = bootstrapv1.GroupVersion.WithKind("KubeadmConfig")
	controlPlaneKind = controlplanev1.GroupVersion.WithKind(controlplanev1.KubeadmControlPlaneKind)
)

// generatedSecret names a Secret that the controllers generate for a Cluster.
type generatedSecret struct {
	name string
	// isData is true for bootstrap data. leaving makes it due once more, while its owner still exists.
	isData, leaving bool
}

func secretsOf(s Snapshot) []generatedSecret {
	secrets := []generatedSecret{{name: credentials.KubeconfigSecretName(s.Cluster.Name)}}
	for _, purpose := range credentials.Purposes() {
		secrets = append(secrets, generatedSecret{name: credentials.SecretName(s.Cluster.Name, purpose)})
	}
	for _, machine := range s.Machines {
		secrets = append(secrets, generatedSecret{name: dataSecretOf(&machine.Spec), isData: true, leaving: leavesWithKeys(machine)})
	}
	for _, pool := range s.Pools {
		secrets = append(secrets, generatedSecret{name: dataSecretOf(&pool.Spec.Template.Spec), isData: true})
	}
	seen := map[string]bool{"": true}
	return slices.DeleteFunc(secrets, func(secret generatedSecret) bool {
		repeated := seen[secret.name]
		seen[secret.name] = true
		return repeated
	})
}

// dataSecretOf is empty unless a KubeadmConfig has written the bootstrap data.
func dataSecretOf(spec *clusterv1.MachineSpec) string {
	config := spec.Bootstrap.ConfigRef
	if contract.RefFrom(config).GroupKind() != configKind.GroupKind() || ptr.Deref(spec.Bootstrap.DataSecretName, "") != config.Name {
		return ""
	}
	return config.Name
}

func leavesWithKeys(machine *clusterv1.Machine) bool {
	return machines.Deleting(machine) && machines.IsControlPlane(machine)
}

// observe reads the Secret, and its owner if it has lost that. A missing Secret is returned empty.
func (g generatedSecret) observe(ctx context.Context, reader engine.Reader, s Snapshot, options ...client.GetOption) (_ owners.Secret, lost bool, _ error) {
	secret, key := &corev1.Secret{}, engine.Key{Namespace: s.Cluster.Namespace, Name: g.name}
	if err := reader.APIReader().Get(ctx, key, secret, options...); client.IgnoreNotFound(err) != nil {
		return owners.Secret{}, false, fmt.Errorf("read Secret %s: %w", g.name, err)
	}
	switch {
	case secret.Type != clusterv1.ClusterSecretType || secret.Labels[clusterv1.ClusterNameLabel] != s.Cluster.Name:
		return owners.Secret{}, false, nil
	case len(secret.OwnerReferences) > 0 || !g.isData && !owners.HasGeneratedKeys(secret):
		return owners.NewSecret(secret, nil), false, nil
	case !g.isData:
		return owners.NewSecret(secret, ownerOfKeys(s)), true, nil
	}
	config := &bootstrapv1.KubeadmConfig{}
	if err := reader.APIReader().Get(ctx, key, config); err != nil || config.DeletionTimestamp != nil {
		return owners.NewSecret(secret, nil), true, client.IgnoreNotFound(err)
	}
	return owners.NewSecret(secret, plan.OwnerReference(configKind, config, true)), true, nil
}

// ownerOfKeys returns nil while that object is missing or being deleted.
func ownerOfKeys(s Snapshot) *metav1.OwnerReference {
	kubeadm := contract.RefFrom(s.Cluster.Spec.ControlPlaneRef).GroupKind() == controlPlaneKind.GroupKind()
	switch controlPlane := s.ControlPlane.Object; {
	case !kubeadm && s.Cluster.DeletionTimestamp == nil:
		return plan.OwnerReference(kind, s.Cluster, false)
	case kubeadm && controlPlane != nil && controlPlane.GetDeletionTimestamp() == nil && machines.Owns(s.Cluster, controlPlane):
		return plan.OwnerReference(controlPlaneKind, controlPlane, true)
	default:
		return nil
	}
}

// observeLooseKeys is the last check, before the control plane is deleted.
func observeLooseKeys(ctx context.Context, reader engine.Reader, s Snapshot) ([]owners.Secret, error) {
	var loose []owners.Secret
	for _, generated := range secretsOf(s) {
		secret, _, err := generated.observe(ctx, reader, s, engine.Fresh())
		if err != nil {
			return nil, err
		}
		if len(owners.RepairSecrets(secret)) > 0 {
			loose = append(loose, secret)
		}
	}
	return loose, nil
}
