// SPDX-License-Identifier: Apache-2.0

package kubeadmconfig

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/bootstrap"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// A MachinePool starts hosts at any time, so its bootstrap data always has a valid token. Each period has its own token. The
// periods count from the creation of the KubeadmConfig, so that no object has to record the current one.
const (
	poolTokenPeriod = 2 * time.Hour
	// poolTokenOverlap is the time to join for a host that has read its data at the end of a period.
	poolTokenOverlap = 30 * time.Minute
	// recheckPool is the interval for the CA and the other Secrets in the data, which are not watched.
	recheckPool = 30 * time.Second
)

func ownedByPool(s Snapshot) bool { return s.Owner != nil && s.Owner.Kind == clusterv1.MachinePoolKind }

// poolTokenExpiry returns the expiry of the current period's token.
func poolTokenExpiry(s Snapshot) time.Time {
	created := lifecycle.Created(s.Config).Time
	return created.Add(s.Now.Sub(created).Truncate(poolTokenPeriod) + poolTokenPeriod + poolTokenOverlap)
}

func decideForPool(s Snapshot) plan.Decision {
	switch {
	case s.Pool == nil:
		return plan.Wait("MachinePoolNotFound", fmt.Sprintf("its owner, MachinePool %s, does not exist any more", s.Owner.Name))
	case s.Cluster == nil:
		return lifecycle.WaitForCluster("ClusterNotFound", s.Pool.Spec.ClusterName, s.Pool, clusterv1.MachinePoolFinalizer)
	case s.Cluster.DeletionTimestamp != nil:
		return plan.Wait("ClusterDeleting", fmt.Sprintf("Cluster %s is being deleted", s.Cluster.Name))
	case isDeleting(s):
		return removeToken(s, plan.Wait(clusterv1.DeletingReason, "the KubeadmConfig or its MachinePool is being deleted"))
	case !usedByPool(s):
		// The token is left to expire, because hosts may still be joining with it.
		return plan.Converge("NotUsed")
	case s.DataSecret != nil && !ownsSecret(s, s.DataSecret):
		return maintainDataSecret(s)
	}
	if err := bootstrap.Check("spec", renderInput(s, bootstrap.JoinWorker, credentials.Token{})); err != nil {
		return blockInvalidConfiguration(s, err)
	}
	if !controlPlaneInitialized(s.Cluster) {
		return plan.Wait(clusterv1.WaitingForControlPlaneInitializedReason, fmt.Sprintf("the control plane of Cluster %s is not initialized yet", s.Cluster.Name))
	}
	if s.DataSecret == nil {
		return join(s)
	}
	return updatePoolData(s)
}

// usedByPool stays true after a change of configRef until the pool names the new data.
func usedByPool(s Snapshot) bool {
	source := s.Pool.Spec.Template.Spec.Bootstrap
	return source.ConfigRef.Kind == kind.Kind && source.ConfigRef.Name == s.Config.Name || ptr.Deref(source.DataSecretName, "") == s.Config.Name
}

// updatePoolData renders the data, and replaces the stored data if it differs.
func updatePoolData(s Snapshot) plan.Decision {
	token, noToken := joinToken(s)
	if problem := cmp.Or(ensureCertificates(s), noToken); problem != nil {
		return *problem
	}
	rendered, err := bootstrap.Render(renderInput(s, bootstrap.JoinWorker, token))
	if err != nil {
		return blockInvalidConfiguration(s, err)
	}
	secret := dataSecret(s, rendered)
	if maps.EqualFunc(secret.Data, map[string][]byte{dataKey: s.DataSecret.Data[dataKey], formatKey: s.DataSecret.Data[formatKey]}, bytes.Equal) &&
		secret.Annotations[ignoredAnnotation] == s.DataSecret.Annotations[ignoredAnnotation] {
		return plan.Converge("DataSecretAvailable")
	}
	// An apply does not remove an annotation of the create, so an empty value replaces it.
	metav1.SetMetaDataAnnotation(&secret.ObjectMeta, ignoredAnnotation, secret.Annotations[ignoredAnnotation])
	setTokenAnnotation(secret, token)
	secret.UID = s.DataSecret.UID
	return plan.Act("RewritingDataSecret", "", plan.Apply{Object: plan.Intent(secretKind, secret), Reason: "new hosts of " + ownerName(s) + " need the current configuration, CA and token"})
}
