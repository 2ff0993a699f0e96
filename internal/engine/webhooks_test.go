// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"errors"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/slipway-project/slipway/internal/model/plan"
)

func TestOneWriteAtATimeWaitsForAFailedWebhook(t *testing.T) {
	var breaker webhookBreaker
	var racks, others plan.Ref
	racks.Kind, others.Kind = "RackMachine", "DevMachine"
	timeout := apierrors.NewInternalError(errors.New(`failed calling webhook "racks.example.com": context deadline exceeded`))
	succeed := func() error { return nil }

	if err := breaker.guard(racks, func() error { return timeout }); !errors.As(err, &webhookError{}) || !apierrors.IsInternalError(err) {
		t.Fatalf("the first failure is %#v", err)
	}
	err := breaker.guard(racks, func() error {
		if err := breaker.guard(racks, succeed); !errors.Is(err, timeout) {
			t.Errorf("a second write of the kind returned %v", err)
		}
		return breaker.guard(others, succeed)
	})
	if err != nil {
		t.Errorf("a write of another kind returned %v", err)
	}
	if err := breaker.guard(racks, func() error { return breaker.guard(racks, succeed) }); err != nil {
		t.Errorf("after the recovery, one of two writes returned %v", err)
	}
}

func TestRefusalIsNoWebhookFailure(t *testing.T) {
	if isWebhookFailure(apierrors.NewBadRequest(`admission webhook denied the request: spec.note: "failed calling webhook"`)) {
		t.Error("the text of a refusal counts as a failure")
	}
}
