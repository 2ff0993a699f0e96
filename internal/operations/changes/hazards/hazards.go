// SPDX-License-Identifier: Apache-2.0

// Package hazards finds things in a workload cluster that can stop an upgrade or break with it: removed APIs in use, budgets that allow
// no eviction, and webhooks that block system Pods. They are warnings, because none of them proves a failure.
package hazards

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/addons"
)

const (
	// timeout limits the checks, which run at the same time. A busy API server needs many seconds for its megabytes of metrics.
	timeout = 30 * time.Second
	// maxOfKind limits the warnings of one check.
	maxOfKind = 10
)

// Find returns a sentence for each hazard of an upgrade to a version, and for each check that was not possible.
func Find(ctx context.Context, workloads engine.Workloads, cluster client.ObjectKey, to string, now time.Time) []string {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	reader, err := workloads.Reader(ctx, cluster)
	if err != nil {
		return []string{notChecked("removed APIs, disruption budgets and webhooks", err)}
	}
	checks := []struct {
		subject string
		run     func() ([]string, error)
	}{
		{"removed APIs", func() ([]string, error) { return removedAPIs(ctx, workloads, reader, cluster, to, now) }},
		{"disruption budgets", func() ([]string, error) { return budgets(ctx, reader) }},
		{"webhooks", func() ([]string, error) { return webhooks(ctx, reader) }},
	}
	results := make([][]string, len(checks))
	var all sync.WaitGroup
	for i, check := range checks {
		all.Go(func() {
			found, err := check.run()
			if more := len(found) - maxOfKind; more > 0 {
				found = append(found[:maxOfKind], fmt.Sprintf("warnings about %s that are not shown: %d.", check.subject, more))
			}
			if err != nil && !meta.IsNoMatchError(err) {
				found = append(found, notChecked(check.subject, err))
			}
			results[i] = found
		})
	}
	all.Wait()
	return slices.Concat(results...)
}

func notChecked(subject string, err error) string {
	return fmt.Sprintf("%s were not checked: %s.", subject, addons.Excerpt(err.Error()))
}

func budgets(ctx context.Context, reader client.Reader) (found []string, _ error) {
	list := &policyv1.PodDisruptionBudgetList{}
	err := reader.List(ctx, list)
	for _, budget := range list.Items {
		status, condition := budget.Status, meta.FindStatusCondition(budget.Status.Conditions, policyv1.DisruptionAllowedCondition)
		cause := fmt.Sprintf("healthy Pods: %d, required: %d", status.CurrentHealthy, status.DesiredHealthy)
		switch {
		case condition != nil && condition.Reason == policyv1.SyncFailedReason:
			cause = addons.Excerpt(condition.Message)
		case status.DisruptionsAllowed > 0,
			status.CurrentHealthy == 0 && (status.ExpectedPods == 0 || ptr.Deref(budget.Spec.UnhealthyPodEvictionPolicy, "") == policyv1.AlwaysAllow):
			continue
		}
		found = append(found, fmt.Sprintf("PodDisruptionBudget %s/%s allows no eviction (%s), so a drain of its nodes waits. Add replicas, or relax the budget.",
			budget.Namespace, budget.Name, cause))
	}
	return found, err
}
