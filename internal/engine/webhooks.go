// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"errors"
	"sync"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/system/foreign"
)

// webhookError reports that the API server could not call a webhook.
type webhookError struct{ error }

func (e webhookError) Unwrap() error { return e.error }

// FailureReason provides the reason for conditions.
func (webhookError) FailureReason() string { return contract.WebhookUnavailableReason }

// isWebhookFailure has only the text to go by: the API server reports it as any internal error.
func isWebhookFailure(err error) bool {
	var status *apierrors.StatusError
	return errors.As(err, &status) && status.Status().Code >= 500 && (foreign.WebhookNotCalled(status) || foreign.ConversionFailed(status))
}

// webhookBreaker keeps a webhook that does not answer from occupying all workers, which the clusters of other providers
// need. After a failure, one write of that kind at a time waits for the webhook, and the others fail at once.
type webhookBreaker struct {
	mu     sync.Mutex
	failed map[webhookTarget]*failedWebhook
}

// webhookTarget is a kind in a namespace of the management cluster or of a workload cluster.
type webhookTarget struct{ cluster, namespace, group, kind string }

type failedWebhook struct {
	err     error
	probing bool
}

func (b *webhookBreaker) guard(ref plan.Ref, write func() error) error {
	target := webhookTarget{ref.Cluster.String(), ref.Namespace, ref.Group, ref.Kind}
	b.mu.Lock()
	if last := b.failed[target]; last != nil {
		if last.probing {
			b.mu.Unlock()
			return last.err
		}
		last.probing = true
	}
	b.mu.Unlock()
	err := write()
	b.mu.Lock()
	defer b.mu.Unlock()
	if !isWebhookFailure(err) {
		delete(b.failed, target)
		return err
	}
	// A conversion is needed only for some objects of a kind, so its failure must not hold up the others.
	if foreign.ConversionFailed(err) {
		delete(b.failed, target)
		return webhookError{err}
	}
	if b.failed == nil {
		b.failed = map[webhookTarget]*failedWebhook{}
	}
	b.failed[target] = &failedWebhook{err: webhookError{err}}
	return webhookError{err}
}
