// SPDX-License-Identifier: Apache-2.0

package volumes

import (
	"context"
	"fmt"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/system/foreign"
)

// checkAdmission asks the cluster, without an effect, whether it would accept the successors of the Pods that a task stops. Only two
// answers count, because others depend on who asks, or on the Pod that still runs.
func (j *job) checkAdmission(ctx context.Context) error {
	if len(j.Successors) == 0 {
		return nil
	}
	workload, err := j.Workloads.Writer(ctx, j.cluster())
	if err != nil {
		return err
	}
	for _, pod := range j.Successors {
		trial := pod.DeepCopy()
		trial.Name, trial.GenerateName = "", "slipway-trial-"
		if err := workload.Create(ctx, trial, client.DryRunAll); foreign.ViolatesPodSecurity(err) || foreign.WebhookNotCalled(err) {
			return fmt.Errorf("Pod %s could not start again, because the cluster refuses such a Pod now; correct that: %.500s", pod.Name, err.Error())
		}
	}
	return nil
}
