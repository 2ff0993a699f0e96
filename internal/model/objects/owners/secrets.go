// SPDX-License-Identifier: Apache-2.0

package owners

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/plan"
)

// Secret is the metadata of a Secret that Slipway may have generated.
type Secret struct {
	metav1.ObjectMeta
	// Owner is the owner that it gets if it has none; nil for a user's Secret.
	Owner *metav1.OwnerReference
}

// NewSecret leaves out the annotations, in which kubectl keeps a copy of the data.
func NewSecret(secret *corev1.Secret, owner *metav1.OwnerReference) Secret {
	return Secret{Owner: owner, ObjectMeta: metav1.ObjectMeta{
		Namespace: secret.Namespace, Name: secret.Name, UID: secret.UID, ResourceVersion: secret.ResourceVersion, OwnerReferences: secret.OwnerReferences,
	}}
}

// HasGeneratedKeys distinguishes generated keys from a user's keys, which have the same names and outlive the Cluster.
func HasGeneratedKeys(secret *corev1.Secret) bool {
	creators := []string{plan.FieldManager("cluster"), plan.FieldManager("kubeadmcontrolplane"), plan.FieldManager("kubeadmconfig")}
	return slices.ContainsFunc(secret.ManagedFields, func(entry metav1.ManagedFieldsEntry) bool {
		return entry.Operation == metav1.ManagedFieldsOperationUpdate && slices.Contains(creators, entry.Manager)
	})
}

// RepairSecrets restores lost and outdated owner references.
func RepairSecrets(secrets ...Secret) []plan.Action {
	var actions []plan.Action
	kind := corev1.SchemeGroupVersion.WithKind("Secret")
	for _, secret := range secrets {
		if len(secret.OwnerReferences) == 0 && secret.Owner != nil {
			actions = append(actions, Add(kind, &secret, *secret.Owner, "it has lost its owner, and would never be deleted")...)
		}
		actions = append(actions, Renew(kind, &secret)...)
	}
	return actions
}
