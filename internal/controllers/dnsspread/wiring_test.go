// SPDX-License-Identifier: Apache-2.0

package dnsspread

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/servers"
	"github.com/slipway-project/slipway/test/wiring"
)

func TestJoinMovesAPod(t *testing.T) {
	e, s := wiring.New(t, servers.CRDs(t, "Cluster", "KubeadmControlPlane")...), crowded()
	e.Must(controlplanev1.AddToScheme(e.Client.Scheme()))
	e.Must(engine.Add(e.Engine, Controller()))
	e.Start()
	s.Set.OwnerReferences = []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "Deployment", Name: addons.CoreDNS, UID: "1", Controller: new(true)}}
	e.Create(s.Set)
	e.Create(&corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Namespace: "kube-system", Name: "default"}})
	for _, pod := range s.Pods {
		pod.OwnerReferences = []metav1.OwnerReference{*plan.OwnerReference(setKind, s.Set, true)}
		e.Create(&pod)
	}
	named := metav1.ObjectMeta{Namespace: "default", Name: "demo"}
	cluster, controlPlane := &clusterv1.Cluster{ObjectMeta: named}, &controlplanev1.KubeadmControlPlane{ObjectMeta: named}
	ref := clusterv1.ContractVersionedObjectReference{APIGroup: controlplanev1.GroupVersion.Group, Kind: "KubeadmControlPlane", Name: "demo"}
	cluster.Spec.ControlPlaneRef, controlPlane.Spec.MachineTemplate.Spec.InfrastructureRef, controlPlane.Spec.Version = ref, ref, "v1.37.1"
	e.Create(cluster)
	controlPlane.OwnerReferences = []metav1.OwnerReference{*plan.OwnerReference(clusterKind, cluster, true)}
	e.Create(controlPlane)
	cluster.Status.Conditions = []metav1.Condition{{Type: addons.ReadyCondition, Status: "True", Reason: "Ready", LastTransitionTime: metav1.Now()}}
	e.Must(e.Client.Status().Update(e.Context(), cluster))
	for _, node := range s.Nodes {
		e.Create(&node)
		node.Spec.Taints = nil // the API server has added not-ready
		e.Must(e.Client.Update(e.Context(), &node))
	}
	eventually.NoProblem(e, "one Pod is evicted", func() string {
		left := Snapshot{}
		if e.Must(left.read(e.Context(), e.Client)); len(left.Pods) != 1 || left.Set.Annotations[attemptsAnnotation] == "" {
			return plan.Pluralize(len(left.Pods), "Pod is left", "Pods are left")
		}
		return ""
	})
}
