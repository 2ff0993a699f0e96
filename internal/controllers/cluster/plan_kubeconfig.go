// SPDX-License-Identifier: Apache-2.0

package cluster

import (
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// needsKubeconfig reports whether this controller has to provide the kubeconfig now. A control plane object
// creates its own.
func needsKubeconfig(s state) bool {
	paused, _ := lifecycle.Paused(s.Cluster, s.Cluster)
	spec := s.Cluster.Spec
	getsControlPlaneObject := spec.ControlPlaneRef.IsDefined() || spec.Topology.IsDefined()
	if paused || s.deleting || getsControlPlaneObject || !spec.ControlPlaneEndpoint.IsValid() {
		return false
	}
	_, ready := prepare(s)
	return ready
}

// createKubeconfig returns nil if there is nothing to store.
func createKubeconfig(s state) plan.Action {
	if len(s.Kubeconfig.New) == 0 {
		return nil
	}
	secret := credentials.KubeconfigSecret(s.Cluster.Namespace, s.Cluster.Name, s.Kubeconfig.New)
	secret.OwnerReferences = []metav1.OwnerReference{*plan.OwnerReference(kind, s.Cluster, false)}
	if s.Kubeconfig.Replaces != "" {
		secret.UID = s.Kubeconfig.Replaces
		return plan.Apply{Object: plan.Intent(secretKind, secret), Reason: "its client certificate expires in less than half of its lifetime"}
	}
	return plan.Create{Object: plan.Intent(secretKind, secret), Reason: "clients need it to reach the cluster, and there is no control plane object to make it"}
}

// checkKubeconfig explains why there is no kubeconfig.
func checkKubeconfig(s state) (decided plan.Decision, ok bool) {
	alternative := fmt.Sprintf("or create Secret %s/%s with an admin kubeconfig under the key %s",
		s.Cluster.Namespace, credentials.KubeconfigSecretName(s.Cluster.Name), credentials.KubeconfigKey)
	switch observed := s.Kubeconfig; {
	case observed.StaleOwner != "":
		decided = plan.Wait("WaitingForOldSecrets", observed.StaleOwner+" and is deleted with that owner; delete the owner if it still exists")
	case observed.Problem != "":
		decided = plan.Block("KubeconfigMissing", fmt.Sprintf("cannot create the kubeconfig: %s; correct that, %s", observed.Problem, alternative)).
			For(secretKind.Kind, credentials.SecretName(s.Cluster.Name, credentials.ClusterCA))
	case observed.NoCA && s.controlPlaneInitialized:
		ca := credentials.SecretName(s.Cluster.Name, credentials.ClusterCA)
		decided = plan.Block("KubeconfigMissing", fmt.Sprintf("cannot create the kubeconfig without Secret %s/%s; restore that, %s",
			s.Cluster.Namespace, ca, alternative)).
			For(secretKind.Kind, ca)
	case observed.NoCA:
		decided = plan.Wait("WaitingForKubeconfig", fmt.Sprintf("waiting for Secret %s/%s to sign the kubeconfig; create it, %s",
			s.Cluster.Namespace, credentials.SecretName(s.Cluster.Name, credentials.ClusterCA), alternative))
	default:
		return decided, true
	}
	return decided.RecheckAt(s.Now.Add(secretRecheck)), false
}
