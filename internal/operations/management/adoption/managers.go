// SPDX-License-Identifier: Apache-2.0

package adoption

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/operations"
)

const coreProvider = "cluster-api"

// leaseNames has the providers that Slipway replaces, with the leases of their managers.
var leaseNames = map[string]string{
	coreProvider:            "controller-leader-election-capi",
	"bootstrap-kubeadm":     "kubeadm-bootstrap-manager-leader-election-capi",
	"control-plane-kubeadm": "kubeadm-control-plane-manager-leader-election-capi",
}

// isReplaced reports whether an object belongs to a provider that Slipway replaces.
func isReplaced(object client.Object) bool {
	return leaseNames[object.GetLabels()[clusterv1.ProviderNameLabel]] != ""
}

// Manager is the Deployment of a provider.
type Manager struct {
	Provider  string `json:"provider"`
	Version   string `json:"version,omitempty"`
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	Replicas  int32  `json:"replicas"`
}

// Replaced reports whether Slipway replaces the provider. Other providers keep running.
func (m Manager) Replaced() bool { return leaseNames[m.Provider] != "" }

func (m Manager) key() client.ObjectKey {
	return client.ObjectKey{Namespace: m.Namespace, Name: m.Name}
}

// ownControllers is the Deployment of Slipway's controllers. Their leases have its name, or begin with it and a dot.
var ownControllers = Manager{Namespace: metav1.NamespaceSystem, Name: "slipway-controllers"}

func (m Manager) holds(lease string) bool {
	if m == ownControllers {
		return lease == m.Name || strings.HasPrefix(lease, m.Name+".")
	}
	return lease == leaseNames[m.Provider]
}

func (o Options) scale(ctx context.Context, m Manager, replicas int32) error {
	deployment := &appsv1.Deployment{ObjectMeta: metav1.ObjectMeta{Namespace: m.Namespace, Name: m.Name}}
	patch := client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"spec":{"replicas":%d}}`, replicas))
	if err := o.Client.Patch(ctx, deployment, patch, operations.FieldOwner); err != nil {
		return fmt.Errorf("scale Deployment %s to %d: %w", m.key(), replicas, err)
	}
	return nil
}

// stop returns when the managers have no Pods, and no process renews their leases. The leases reveal processes outside of the Deployments.
func (o Options) stop(ctx context.Context, managers ...Manager) error {
	for _, m := range managers {
		if err := o.scale(ctx, m, 0); client.IgnoreNotFound(err) != nil {
			return err
		}
	}
	seen := renewals{}
	return o.await(ctx, func(ctx context.Context) (first string, err error) {
		// All leases are read each time, so that they expire together.
		for _, m := range slices.Backward(managers) {
			lease, err := o.heldLease(ctx, m, seen)
			if err != nil {
				return "", err
			}
			pod, err := o.remainingPod(ctx, m)
			if err != nil {
				return "", err
			}
			if pod != "" {
				first = pod
			} else if lease != "" {
				first = lease
			}
		}
		return first, nil
	})
}

// remainingPod looks at the Pods too, because the status of a Deployment does not count terminating ones.
func (o Options) remainingPod(ctx context.Context, m Manager) (pending string, err error) {
	deployment := &appsv1.Deployment{}
	if err := o.Client.Get(ctx, m.key(), deployment); apierrors.IsNotFound(err) {
		return "", nil
	} else if err != nil {
		return "", fmt.Errorf("read Deployment %s: %w", m.key(), err)
	}
	if ptr.Deref(deployment.Spec.Replicas, 1) != 0 {
		return "", fmt.Errorf("another client has scaled Deployment %s up again; suspend the GitOps tool or operator that manages it", m.key())
	}
	if deployment.Status.ObservedGeneration < deployment.Generation || deployment.Status.Replicas > 0 {
		return fmt.Sprintf("Deployment %s still has Pods", m.key()), nil
	}
	selector, err := metav1.LabelSelectorAsSelector(deployment.Spec.Selector)
	pods := &corev1.PodList{}
	if err == nil {
		err = o.Client.List(ctx, pods, client.InNamespace(m.Namespace), client.MatchingLabelsSelector{Selector: selector})
	}
	if err != nil {
		return "", fmt.Errorf("list the Pods of Deployment %s: %w", m.key(), err)
	}
	for _, pod := range pods.Items {
		if pod.Status.Phase != corev1.PodSucceeded && pod.Status.Phase != corev1.PodFailed {
			return fmt.Sprintf("Pod %s/%s has not ended", pod.Namespace, pod.Name), nil
		}
	}
	return "", nil
}

// standbyDelay is the time in which a process that stands by takes a free or expired lease.
const standbyDelay = 5 * time.Second

// renewals has the time at which each state of a lease was first seen. The clock of its holder may differ from ours.
type renewals map[string]time.Time

func (o Options) heldLease(ctx context.Context, m Manager, seen renewals) (pending string, err error) {
	leases := &coordinationv1.LeaseList{}
	if err := o.Client.List(ctx, leases, client.InNamespace(m.Namespace)); err != nil {
		return "", fmt.Errorf("list the Leases in namespace %s: %w", m.Namespace, err)
	}
	for _, lease := range leases.Items {
		holder, state := ptr.Deref(lease.Spec.HolderIdentity, ""), lease.Namespace+"/"+lease.Name+"/"+lease.ResourceVersion
		if !m.holds(lease.Name) {
			continue
		}
		if seen[state].IsZero() {
			seen[state] = time.Now()
		}
		switch unchanged := time.Since(seen[state]); {
		case holder == "" && unchanged <= standbyDelay:
			pending = fmt.Sprintf("Lease %s/%s is free, but a process that stands by may take it", lease.Namespace, lease.Name)
		case holder != "" && unchanged <= time.Duration(ptr.Deref(lease.Spec.LeaseDurationSeconds, 15))*time.Second+standbyDelay:
			pending = fmt.Sprintf("Lease %s/%s of %q has not expired; stop that process if it still runs", lease.Namespace, lease.Name, holder)
		}
	}
	return pending, nil
}

func (o Options) awaitAvailable(ctx context.Context, managers ...Manager) error {
	return o.await(ctx, func(ctx context.Context) (string, error) {
		for _, m := range managers {
			deployment := &appsv1.Deployment{}
			if err := o.Client.Get(ctx, m.key(), deployment); err != nil {
				return "", fmt.Errorf("read Deployment %s: %w", m.key(), err)
			}
			if deployment.Status.ObservedGeneration < deployment.Generation || deployment.Status.AvailableReplicas == 0 {
				return fmt.Sprintf("Deployment %s has no available Pod", m.key()), nil
			}
		}
		return "", nil
	})
}
