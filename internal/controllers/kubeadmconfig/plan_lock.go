// SPDX-License-Identifier: Apache-2.0

package kubeadmconfig

import (
	"encoding/json"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// lockKey is the key of the ConfigMap under which lockInformation is stored as JSON.
const lockKey = "lock-information"

// lockInformation is part of the contract of Cluster API, so other programs read it too.
type lockInformation struct {
	MachineName string `json:"machineName"`
}

func lockName(cluster *clusterv1.Cluster) string { return cluster.Name + "-lock" }

// lockHolder returns the name of the Machine in a lock; empty when it cannot be parsed.
func lockHolder(configMap *corev1.ConfigMap) string {
	var information lockInformation
	if err := json.Unmarshal([]byte(configMap.Data[lockKey]), &information); err != nil {
		return ""
	}
	return information.MachineName
}

func holdsLock(s Snapshot) bool {
	return s.Lock != nil && s.Lock.OwnedByCluster && s.Lock.Machine == s.Machine.Name
}

// releaseLock deletes the lock of this Machine once the control plane is initialized. The lock of a
// deleted Machine stays until the Machine is gone: its host may still run, and a second one must not
// initialize.
func releaseLock(s Snapshot) *plan.Decision {
	if !holdsLock(s) || !controlPlaneInitialized(s.Cluster) {
		return nil
	}
	return new(plan.Act("ReleasingInitLock", "", deleteLock(s, "the control plane is initialized")))
}

func deleteLock(s Snapshot, reason string) plan.Action {
	return plan.Delete{Takes: plan.Nothing, Reason: reason, Ref: plan.Ref{
		GroupVersionKind: configMapKind, Namespace: s.Cluster.Namespace, Name: lockName(s.Cluster), UID: s.Lock.UID,
	}}
}

// acquireLock creates the lock, or explains why another Machine has it; nil when this Machine holds it.
// Only one create succeeds. The next plan reads the lock to see which one did.
func acquireLock(s Snapshot) *plan.Decision {
	configMap := fmt.Sprintf("ConfigMap %s/%s", s.Cluster.Namespace, lockName(s.Cluster))
	switch {
	case holdsLock(s):
		return nil
	case s.Lock == nil:
		return new(plan.Act("TakingInitLock", "", createLock(s)))
	case s.Lock.StaleOwner != "":
		return new(plan.Wait("WaitingForOldInitLock", fmt.Sprintf("%s belongs to an earlier cluster with this name (%s) and is deleted with that owner; delete the owner if it still exists", configMap, s.Lock.StaleOwner)).
			RecheckAt(s.Now.Add(recheckInterval(s))))
	case !s.Lock.OwnedByCluster:
		return new(plan.Block("InitLockTaken", configMap+" has the name of the lock for the initialization of the control plane and does not belong to the Cluster; delete or rename it").
			RecheckAt(s.Now.Add(recheckSecrets)))
	case s.Lock.Machine == "":
		return new(plan.Block("InitLockUnreadable", fmt.Sprintf("%s, key %s, does not name the Machine that initializes the control plane; delete the ConfigMap if no Machine does", configMap, lockKey)).
			RecheckAt(s.Now.Add(recheckSecrets)))
	case !s.Lock.MachineExists:
		return new(plan.Act("ReleasingInitLock", "", deleteLock(s, "Machine "+s.Lock.Machine+", which held it, does not exist any more")))
	default:
		return new(plan.Wait(clusterv1.WaitingForControlPlaneInitializedReason,
			fmt.Sprintf("Machine %s is initializing the control plane of Cluster %s", s.Lock.Machine, s.Cluster.Name)))
	}
}

func createLock(s Snapshot) plan.Action {
	information, err := json.Marshal(lockInformation{MachineName: s.Machine.Name})
	if err != nil {
		panic(fmt.Sprintf("write lock: %v", err)) // a struct of one string cannot fail
	}
	lock := &corev1.ConfigMap{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: s.Cluster.Namespace, Name: lockName(s.Cluster),
			Labels:          map[string]string{clusterv1.ClusterNameLabel: s.Cluster.Name},
			OwnerReferences: []metav1.OwnerReference{*plan.OwnerReference(clusterKind, s.Cluster, false)},
		},
		Data: map[string]string{lockKey: string(information)},
	}
	return plan.Create{Object: plan.Intent(configMapKind, lock), Reason: "only the Machine with the lock initializes the control plane"}
}
