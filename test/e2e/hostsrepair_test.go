// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"testing"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
)

// addLostAndFound makes etcd's folder on all hosts look like a new disk.
func (p *hostPool) addLostAndFound() {
	p.t.Helper()
	for name, host := range p.hosts {
		p.on(host, "mkdir -p /var/lib/etcd/lost+found")
		state, err := host.State(p.t.Context())
		p.must(err)
		p.before[name] = state
	}
}

// expectNameKept restarts the kubelet of a worker under a fully qualified host name.
func (p *hostPool) expectNameKept(t *testing.T, w *workloadCluster) {
	worker := p.hosts[w.nodes(t)[4].Name]
	heartbeat := func() string {
		return w.kubectl("", "get", "lease", worker.Name, "--namespace=kube-node-lease", "--output=jsonpath={.spec.renewTime}").stdout
	}
	p.on(worker, "systemctl stop kubelet; hostname "+worker.Name+".example.com")
	last := heartbeat()
	p.on(worker, "systemctl start kubelet")
	eventually(t, hostTimeout, "the kubelet renews the Lease of its Node", func() string {
		if now := heartbeat(); last == "" || now <= last {
			return fmt.Sprintf("it was renewed at %q, and before at %q", now, last)
		}
		return ""
	})
	p.on(worker, "hostname "+worker.Name)
	p.mustSlipway("host", "check", p.object(worker).Name)
}

func (c hostCluster) replaceSilentWorkersAfter(seconds int) {
	c.mustKubectl("", "patch", "machinehealthcheck", "demo-workers-health", "--type=merge", "--patch",
		fmt.Sprintf(`{"spec": {"checks": {"unhealthyNodeConditions": [{"type": "Ready", "status": "Unknown", "timeoutSeconds": %d}]}}}`, seconds))
}

// testWorkerIsOff keeps its Machine until there is a spare. Then the host returns, and serves again.
func (c hostCluster) testWorkerIsOff(t *testing.T) {
	spare, worker := c.spare(t), c.hosts[c.w.nodes(t)[4].Name]
	name, machine := c.object(worker).Name, c.object(worker).Spec.Claim.Machine
	c.mustSlipway("host", "remove", c.object(spare).Name)
	c.replaceSilentWorkersAfter(1)
	c.must(worker.PowerOff(t.Context()))
	c.mustKubectl("", "wait", "machine/"+machine, "--for=condition=Replaceable=False", "--timeout=4m")
	eventually(t, reportTimeout, "slipway why names both ways out", func() string {
		got := c.slipway("why", "cluster/demo")
		if !containsAll(got.stdout, []string{"slipway host check " + name, "slipway host add USER@ADDRESS"}) {
			return got.String()
		}
		return ""
	})
	c.waitForHost(worker, hostsv1.HostClaimed)

	c.add([]string{"--failure-domain", spare.Name[:1]}, spare)
	c.mustKubectl("", "wait", "machine/"+machine, "--for=delete", "--timeout=8m")
	c.replaceSilentWorkersAfter(1200)
	c.waitForHost(worker, hostsv1.HostQuarantined)
	c.waitForCluster(c.w.key, 3, 2)

	// With the pause, the old kubelet is certain to register before it is stopped.
	c.mustKubectl("", "annotate", "host", name, clusterv1.PausedAnnotation+"=true")
	c.must(worker.PowerOn(t.Context()))
	c.w.mustKubectl(t, "", "wait", "node/"+worker.Name, "--for=create", "--timeout=3m")
	c.mustKubectl("", "annotate", "host", name, clusterv1.PausedAnnotation+"-")
	c.mustKubectl("", "wait", "host/"+name, "--for=condition=Reachable", "--timeout=3m")
	c.mustSlipway("host", "release", name)
	for _, workers := range []int{3, 2} {
		c.mustKubectl("", "scale", "machinedeployment", "demo-workers", fmt.Sprint("--replicas=", workers))
		c.waitForCluster(c.w.key, 3, workers)
	}
}
