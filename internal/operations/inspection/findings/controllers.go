// SPDX-License-Identifier: Apache-2.0

package findings

import (
	"context"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// controllersName is that of the Deployment, and begins the names of the Leases.
const controllersName = "slipway-controllers"

// ControllersHoldLease reports whether a process of slipway controllers is active. It is true if the user may not find out.
func ControllersHoldLease(ctx context.Context, c client.Reader, now time.Time) bool {
	leases := &coordinationv1.LeaseList{}
	return c.List(ctx, leases, client.InNamespace(metav1.NamespaceSystem)) != nil || slices.ContainsFunc(leases.Items, func(lease coordinationv1.Lease) bool {
		return strings.HasPrefix(lease.Name, controllersName) && lease.Spec.RenewTime != nil && now.Sub(lease.Spec.RenewTime.Time) < time.Minute
	})
}

// StoppedDeployment returns the next step if the Deployment of the controllers has no available Pod; empty otherwise.
func StoppedDeployment(ctx context.Context, c client.Reader) string {
	deployment := &appsv1.Deployment{}
	switch err := c.Get(ctx, client.ObjectKey{Namespace: metav1.NamespaceSystem, Name: controllersName}, deployment); {
	case err != nil || deployment.Status.AvailableReplicas > 0:
		return ""
	case ptr.Deref(deployment.Spec.Replicas, 1) == 0:
		return "kubectl -n kube-system scale deployment " + controllersName + " --replicas=1"
	}
	return "kubectl -n kube-system describe pods -l app=" + controllersName
}
