// SPDX-License-Identifier: Apache-2.0

package components

import (
	"context"
	"errors"
	"net/http"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/system/foreign"
)

// AwaitWebhooks waits until the API server can call the webhooks of a provider's kinds, and returns the last failure otherwise.
// A Deployment is available before its Service forwards to the Pod, and often before the webhook listens.
func (i Installer) AwaitWebhooks(ctx context.Context, c *Components, limit time.Duration) (failure error) {
	left := c.ofKind(crdKind)
	err := wait.PollUntilContextTimeout(ctx, 200*time.Millisecond, limit, true, func(ctx context.Context) (bool, error) {
		for ; len(left) > 0; left = left[1:] {
			if err := i.probeWebhooks(ctx, left[0], c.Namespace); err != nil {
				if failure == nil || apierrors.IsInternalError(err) { // keep the earlier error if the time limit cut this probe short
					failure = err
				}
				return false, nil
			}
			failure = nil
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

// isRefusal reads the API server's message, because a webhook's answer and a failed call can both have the code 500.
// The AWS provider answers 404 for the kinds that its feature gates switch off.
func isRefusal(err error) bool {
	var answer apierrors.APIStatus
	if !errors.As(err, &answer) {
		return false
	}
	status := answer.Status()
	if status.Code < http.StatusInternalServerError {
		return status.Code != http.StatusTooManyRequests
	}
	return foreign.DeniedByAdmission(err) || foreign.ResourceNotServed(err)
}
