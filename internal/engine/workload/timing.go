// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"time"
)

// timing configures connections. Request timeouts, the probe interval and the rate are the same as in
// the reference implementation. The burst has room for the add-ons of a new cluster. The etcd timeouts allow for a network delay of 300 ms in each direction
// (connecting takes eight round trips) while a view takes less than eight seconds.
type timing struct {
	retryInterval, maxRetryInterval, fastRetryPeriod time.Duration
	// kubeconfigMaxAge is the age from which the kubeconfig of a server that does not answer is read again.
	kubeconfigMaxAge                                  time.Duration
	failedProbeInterval                               time.Duration
	probeInterval, probeTimeout                       time.Duration
	requestTimeout, syncTimeout                       time.Duration
	maxProbeFailures, reconnectAfterFailures          int
	etcdDialTimeout, etcdCallTimeout, etcdViewTimeout time.Duration
	// etcdMinWait is how long to wait at least for slow members after the member list has arrived. The wait is
	// as long as the list took, if that is longer.
	etcdMinWait time.Duration
	// settledProbeInterval applies while a live watch replaces the probe; zero for never. With probeTimeout, it must stay below
	// maxAnswerGap and the grace periods of the controllers.
	settledProbeInterval time.Duration
	// etcdKeepTime is how long a settled cluster keeps a connection to a member. Only a new one checks the certificates.
	etcdKeepTime time.Duration
	// etcdIdleTimeout closes other unused connections to members, while there are few.
	etcdIdleTimeout  time.Duration
	queriesPerSecond float32
	burst            int
}

var defaultTiming = timing{
	retryInterval: 500 * time.Millisecond, maxRetryInterval: 10 * time.Second, fastRetryPeriod: 3 * time.Minute, kubeconfigMaxAge: 5 * time.Second, failedProbeInterval: 2 * time.Second,
	probeInterval: 10 * time.Second, probeTimeout: 5 * time.Second,
	requestTimeout: 10 * time.Second, syncTimeout: 30 * time.Second,
	maxProbeFailures: 5, reconnectAfterFailures: 3,
	etcdDialTimeout: 6 * time.Second, etcdCallTimeout: 3 * time.Second, etcdViewTimeout: 7500 * time.Millisecond, etcdMinWait: 2 * time.Second, etcdIdleTimeout: 5 * time.Second,
	settledProbeInterval: 30 * time.Second, etcdKeepTime: time.Hour,
	queriesPerSecond: 20, burst: 150,
}
