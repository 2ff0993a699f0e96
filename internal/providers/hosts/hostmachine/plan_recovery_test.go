// SPDX-License-Identifier: Apache-2.0

package hostmachine

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/machines/repair"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
)

func TestBusyHostIsNotGivenUp(t *testing.T) {
	for reason, want := range map[string]repair.Step{hostcare.BusyReason: repair.Rebooting, "ActionFailed": ""} {
		s := Snapshot{Now: time.Now(), Machine: &clusterv1.Machine{}, Recovery: &Recovery{}, LastFailure: &plan.Failure{Reason: reason}}
		old := repair.Attempt{Step: repair.Rebooting, Since: s.Now.Add(-time.Hour), BootID: "a"}
		s.Machine.Annotations = map[string]string{repair.AttemptAnnotation: records.Encode(old)}
		s.Machine.Status.Conditions = []metav1.Condition{{Type: clusterv1.HealthCheckSucceededCondition}}
		if got, _ := currentAttempt(s); got.Step != want || want != "" && !s.Now.Before(got.Deadline()) {
			t.Errorf("%s: got %+v", reason, got)
		}
	}
}
