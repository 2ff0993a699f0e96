// SPDX-License-Identifier: Apache-2.0

package helmchild

import (
	"context"
	"fmt"
	"os"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	coordinationclient "k8s.io/client-go/kubernetes/typed/coordination/v1"
	"k8s.io/utils/ptr"

	"github.com/slipway-project/slipway/internal/model/addons/helm"
)

const lockDuration = 15 * time.Second

// lock is a Lease in the workload cluster. Its holder can be sure that a revision that Slipway has left pending has no
// process, also in another management cluster.
type lock struct {
	leases coordinationclient.LeaseInterface
	lease  *coordinationv1.Lease
}

func busy(format string, values ...any) error {
	return &helm.Error{Reason: helm.ReasonReleaseBusy, Message: fmt.Sprintf(format, values...)}
}

func lockName(target helm.Target) string {
	return "slipway-helm." + target.Namespace + "." + target.Name
}

// takeLock uses kube-system, because the namespace of the release may not exist.
func takeLock(clients kubernetes.Interface, target helm.Target) (*lock, error) {
	ctx, leases := context.Background(), clients.CoordinationV1().Leases(metav1.NamespaceSystem)
	taken := busy("another process of Slipway works on release %s, or did until seconds ago", target.Name)
	old, err := leases.Get(ctx, lockName(target), metav1.GetOptions{})
	if err == nil {
		if old.Spec.RenewTime != nil && time.Since(old.Spec.RenewTime.Time).Abs() < lockDuration {
			return nil, taken
		}
		// Each holder has its own object, so that the UID identifies it.
		err = leases.Delete(ctx, old.Name, *metav1.NewRVDeletionPrecondition(old.ResourceVersion))
	}
	held := &lock{leases: leases}
	if err == nil || apierrors.IsNotFound(err) {
		held.lease, err = leases.Create(ctx, &coordinationv1.Lease{
			ObjectMeta: metav1.ObjectMeta{Name: lockName(target)}, Spec: coordinationv1.LeaseSpec{RenewTime: ptr.To(metav1.NowMicro())},
		}, metav1.CreateOptions{})
	}
	if apierrors.IsConflict(err) || apierrors.IsAlreadyExists(err) {
		return nil, taken
	}
	return held, err
}

// renew ends the process if the Lease is lost, as after a restore of etcd. A silent API server is no reason: upgrades of
// the network cause that.
func (l *lock) renew() error {
	ctx, cancel := context.WithTimeout(context.Background(), lockDuration)
	defer cancel()
	patch := fmt.Appendf(nil, `{"metadata": {"uid": %q}, "spec": {"renewTime": %q}}`, l.lease.UID, time.Now().UTC().Format(metav1.RFC3339Micro))
	_, err := l.leases.Patch(ctx, l.lease.Name, types.MergePatchType, patch, metav1.PatchOptions{})
	if apierrors.IsNotFound(err) || apierrors.IsConflict(err) || apierrors.IsInvalid(err) {
		os.Exit(1)
	}
	return err
}

func (l *lock) keep() {
	for range time.Tick(lockDuration / 5) {
		_ = l.renew() // the next tick tries again
	}
}

// unlock saves the next process the wait for the expiry.
func (l *lock) unlock() {
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
	defer cancel()
	_ = l.leases.Delete(ctx, l.lease.Name, *metav1.NewPreconditionDeleteOptions(string(l.lease.UID)))
}
