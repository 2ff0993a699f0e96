// SPDX-License-Identifier: Apache-2.0

package transfers

import (
	"slices"
	"time"
)

func (r *run) hasKubelet(host string) bool { return r.instance(host).Running && host != r.silent }

// silenceKubelet leaves the database writing, whatever happens to its Pod. Kubernetes notices the silence after 40 seconds.
func (r *run) silenceKubelet(lasts time.Duration) {
	if len(r.containers) == 0 {
		return
	}
	host := r.instance(r.containers[0].at.host)
	r.silent = host.Name
	r.sim.After(40*time.Second, func() { r.sim.Workload.SilenceKubelet(host) })
	r.sim.After(lasts, func() {
		r.silent = ""
		r.sim.Workload.StartKubelet(host)
	})
}

// fence is the agent that ends the containers of a folder.
func (r *run) fence(at place) {
	r.sim.Logf("the agent ends the containers on %v", at)
	r.containers = slices.DeleteFunc(r.containers, func(c *container) bool { return c.at == at })
}
