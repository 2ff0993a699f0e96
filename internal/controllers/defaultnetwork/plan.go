// SPDX-License-Identifier: Apache-2.0

package defaultnetwork

import (
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
)

const (
	name = "defaultnetwork"
	// managedLabel marks a ConfigMap that Slipway maintains.
	managedLabel = "slipway.dev/kept-by"
	manifestKey  = "network.yaml"

	// recheckInterval replaces a watch, which would include all ConfigMaps.
	recheckInterval = time.Minute
	// nonOwnerRecheckInterval applies to Clusters that do not own the ConfigMap.
	nonOwnerRecheckInterval = 10 * time.Minute
)

var (
	kind          = clusterv1.GroupVersion.WithKind("Cluster")
	configMapKind = corev1.SchemeGroupVersion.WithKind("ConfigMap")
)

// Status is empty: this controller has no status on the Cluster.
type Status struct{}

// Snapshot is the input of a plan.
type Snapshot struct {
	Now     time.Time
	Cluster *clusterv1.Cluster
	// Owner is the active Cluster that owns the ConfigMap; nil if there is none.
	Owner *clusterv1.Cluster
	// ConfigMap is nil if it does not exist.
	ConfigMap *corev1.ConfigMap
	// Name and Manifest are the ConfigMap's desired name and content.
	Name, Manifest string
}

// Plan maintains the ConfigMap in the namespace of a Cluster.
func Plan(s Snapshot) plan.Plan[Status] { return plan.New(decide(s), Status{}) }

func decide(s Snapshot) plan.Decision {
	if paused, why := lifecycle.Paused(s.Cluster, s.Cluster); paused {
		return plan.Wait(clusterv1.PausedReason, why)
	}
	if s.Cluster.DeletionTimestamp != nil {
		return plan.Converge(clusterv1.DeletingReason)
	}
	wanted := &corev1.ConfigMap{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: s.Cluster.Namespace, Name: s.Name, Labels: map[string]string{managedLabel: "slipway"},
			OwnerReferences: []metav1.OwnerReference{*plan.OwnerReference(kind, s.Cluster, false)},
		},
		Data: map[string]string{manifestKey: s.Manifest},
	}
	if s.ConfigMap == nil {
		return plan.Act("CreatingConfigMap", "", plan.Create{Object: plan.Intent(configMapKind, wanted),
			Reason: fmt.Sprintf("namespace %s has a Cluster", s.Cluster.Namespace)})
	}
	if s.ConfigMap.Labels[managedLabel] != "slipway" {
		return plan.Converge("ConfigMapOfSomebodyElse").RecheckAt(s.Now.Add(recheckInterval))
	}
	if s.Owner != nil && s.Owner.UID != s.Cluster.UID {
		return plan.Converge("ConfigMapOfAnotherCluster").RecheckAt(s.Now.Add(nonOwnerRecheckInterval))
	}
	wanted.UID = s.ConfigMap.UID
	intent := plan.Intent(configMapKind, wanted)
	if plan.ObjectNeedsApply(configMapKind, s.ConfigMap, intent, plan.FieldManager(name), "") {
		return plan.Act("UpdatingConfigMap", "", plan.Apply{Object: intent, Reason: "to update the manifest to this version of Slipway, and to set its owner"})
	}
	return plan.Converge("ConfigMapUpToDate").RecheckAt(s.Now.Add(recheckInterval))
}
