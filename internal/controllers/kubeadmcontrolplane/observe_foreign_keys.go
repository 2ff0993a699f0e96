// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"context"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
)

// isForeignAuthority finds a wrong file in the Secret of the CA. A kubeconfig from it would replace the only one that works. After a change of the
// CA on the machines, the present kubeconfig stops working, and is renewed.
func isForeignAuthority(s Snapshot, present credentials.Kubeconfig, ca credentials.Pair) bool {
	works := conditions.HasStatus(s.Cluster.Status.Conditions, clusterv1.RemoteConnectionProbeCondition, metav1.ConditionTrue)
	return works && recordedInitialized(s) && credentials.AreUnrelated(present.CAData, ca.Cert)
}

// isForeignKey compares a pair with the keys that the API server publishes. It asks only about a Secret that has changed since a Machine was
// created from it, so most clusters cost no request.
func isForeignKey(ctx context.Context, reader engine.Reader, s Snapshot, purpose credentials.Purpose, secret *corev1.Secret) bool {
	documents, canAsk := reader.Workloads().(engine.DocumentReader)
	changed := followsMachine(s, lifecycle.Created(secret).Time) || slices.ContainsFunc(secret.ManagedFields, func(write metav1.ManagedFieldsEntry) bool {
		return write.Time != nil && followsMachine(s, write.Time.Time)
	})
	if !canAsk || !changed || !recordedInitialized(s) {
		return false
	}
	// The API servers keep a flag that has left the spec until their rollout, which a block would prevent.
	specs := []bootstrapv1.KubeadmConfigSpec{s.ControlPlane.Spec.KubeadmConfigSpec}
	for _, machine := range s.Machines {
		if config := s.Objects[machine.Name].Config; config != nil {
			specs = append(specs, config.Spec)
		}
	}
	if slices.ContainsFunc(specs, func(spec bootstrapv1.KubeadmConfigSpec) bool { return !credentials.ServerUsesSecret(purpose, spec) }) {
		return false
	}
	trust, known := credentials.TrustOfServer(purpose, specs[0], func(path string) []byte {
		return documents.Document(ctx, client.ObjectKeyFromObject(s.Cluster), path)
	})
	return known && !trust.Accepts(secret.Data[credentials.CertKey])
}

func foreignKeyProblem(s Snapshot, purpose credentials.Purpose) string {
	return certificateSecretName(s, purpose) + " has another key than the running cluster; replace it with the one on the machines: " +
		credentials.RepairCommand(s.Cluster) + " --overwrite"
}

// isPutBack reports whether a user has created a generated Secret again after its loss. A user's own keys exist before the first Machine.
func isPutBack(s Snapshot, purpose credentials.Purpose, secret *corev1.Secret, pair credentials.Pair) bool {
	writable := secret.Type == credentials.SecretType && secret.Labels[credentials.ClusterNameLabel] == s.Cluster.Name
	generated := pair.LooksGenerated(purpose) && !credentials.SuppliedByUser(s.ControlPlane.Spec.KubeadmConfigSpec.ClusterConfiguration, purpose)
	return writable && generated && len(secret.OwnerReferences) == 0 && followsMachine(s, lifecycle.Created(secret).Time)
}

func followsMachine(s Snapshot, at time.Time) bool {
	return slices.ContainsFunc(s.Machines, func(machine *clusterv1.Machine) bool { return at.After(lifecycle.Created(machine).Time) })
}
