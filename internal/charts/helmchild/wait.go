// SPDX-License-Identifier: Apache-2.0

package helmchild

import (
	"time"

	"helm.sh/helm/v4/pkg/kube"
	"k8s.io/cli-runtime/pkg/resource"
)

func (o *operation) waitStrategy(wait bool) kube.WaitStrategy {
	switch {
	case !wait:
		return kube.HookOnlyStrategy
	case o.Options.LegacyWait:
		return kube.LegacyStrategy
	}
	return kube.StatusWatcherStrategy
}

func (c *objects) GetWaiter(strategy kube.WaitStrategy) (kube.Waiter, error) {
	return c.GetWaiterWithOptions(strategy)
}

func (c *objects) GetWaiterWithOptions(strategy kube.WaitStrategy, options ...kube.WaitOption) (kube.Waiter, error) {
	inner, err := c.Client.GetWaiterWithOptions(strategy, options...)
	return waiter{inner, c}, err
}

// waiter skips the objects for which Helm 4 would always time out. Helm 3 does not wait for them either.
type waiter struct {
	kube.Waiter
	objects *objects
}

func (w waiter) WaitForDelete(list kube.ResourceList, timeout time.Duration) error {
	return w.Waiter.WaitForDelete(list.Difference(w.objects.spared), timeout)
}

func (w waiter) Wait(list kube.ResourceList, timeout time.Duration) error {
	return w.Waiter.Wait(list.Filter(becomesCurrent), timeout)
}

func (w waiter) WaitWithJobs(list kube.ResourceList, timeout time.Duration) error {
	return w.Waiter.WaitWithJobs(list.Filter(becomesCurrent), timeout)
}

func becomesCurrent(one *resource.Info) bool {
	return kindOf(one) != "Rollout.argoproj.io" && (kindOf(one) != "DaemonSet.apps" || textAt(one, "spec", "updateStrategy", "type") != "OnDelete")
}
