// SPDX-License-Identifier: Apache-2.0

package components

import (
	"context"
	"errors"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// AwaitWebhooks waits until the API server can call the webhooks of a provider's kinds, and returns the last failure otherwise.
// A Deployment is available before its Service forwards to the Pod, and often before the webhook listens.
func (i Installer) AwaitWebhooks(ctx context.Context, c *Components, limit time.Duration) (failure error) {
	left := c.ofKind(crdKind)
	err := wait.PollUntilContextTimeout(ctx, 200*time.Millisecond, limit, true, func(context.Context) (bool, error) {
		for ; len(left) > 0; left = left[1:] {
			failure = i.probeWebhooks(ctx, left[0], c.Namespace)
			if failure != nil {
				return false, nil
			}
		}
		return true, nil
	})
	if ctx.Err() != nil {
		return err
	}
	return failure
}

// probeWebhooks creates an empty object in a dry run. A refusal is an answer; a failed call and a lost request are none.
func (i Installer) probeWebhooks(ctx context.Context, crd *unstructured.Unstructured, namespace string) error {
	mapping, err := i.Client.RESTMapper().RESTMapping(definedKind(crd))
	if err == nil {
		probe := &unstructured.Unstructured{}
		probe.SetGroupVersionKind(mapping.GroupVersionKind)
		probe.SetNamespace(namespace)
		probe.SetName("slipway-probe")
		err = i.Client.Create(ctx, probe, client.DryRunAll)
	}
	if meta.IsNoMatchError(err) || isRefusal(err) { // a CRD may serve no version
		return nil
	}
	return err
}

// isRefusal reads the reason and not the code, because a webhook can refuse with the code 500.
func isRefusal(err error) bool {
	var answer apierrors.APIStatus
	return errors.As(err, &answer) && !slices.Contains(unansweredReasons, answer.Status().Reason)
}

var unansweredReasons = []metav1.StatusReason{
	metav1.StatusReasonInternalError, metav1.StatusReasonTimeout, metav1.StatusReasonServerTimeout,
	metav1.StatusReasonServiceUnavailable, metav1.StatusReasonTooManyRequests,
}
