// SPDX-License-Identifier: Apache-2.0

package update

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/kubeapi"
	"github.com/slipway-project/slipway/internal/nodeagent/node"
)

// maxExits is the number of starts after which a program has failed.
const maxExits = 3

// check watches the start of the kubelet and the components.
type check struct {
	*update
	// strict is false for a rollback: a node is as before also if the API is down, or if files override its settings.
	strict   bool
	deadline time.Time
	// earlier are the containers from before the start.
	earlier      []string
	kubeletBegan time.Time
	exitsBefore  int
}

func (u *update) startAndCheck(strict bool) {
	u.report("restarting the kubelet")
	c := &check{update: u, strict: strict, deadline: u.Now().Add(4 * time.Minute), earlier: strings.Fields(u.Ctr("containers", "list", "--quiet"))}
	c.restartKubelet()
	for _, name := range u.Components {
		if !u.Listed(restartList, name) {
			continue
		}
		// By then the kubelet asks its API server only after pauses of up to 20 seconds.
		c.awaitComponent(name)
		if name == node.APIServer {
			c.restartKubelet()
		}
	}
	u.report("waiting for the kubelet")
	pid := c.awaitKubelet()
	if strict && u.OK() {
		u.refuseCopies()
		if argv := strings.Split(u.Get(fmt.Sprintf("/proc/%d/cmdline", pid)), "\x00"); filepath.Base(argv[0]) == "kubelet" { // no wrapper
			u.refuseOverrides(u.Node, argv)
		}
	}
}

func (u *update) unitLog(unit string) string {
	return u.Aside().Run("journalctl", "--quiet", "--no-pager", "--output=cat", "--lines=2000", fmt.Sprint("--since=@", u.began.Unix()), "_SYSTEMD_UNIT="+unit)
}

var logPrefix = regexp.MustCompile(`(?m)^\S+ std\S+ \S+ `)

// podLog returns the last two logs, because the newest container may not have failed yet.
func (u *update) podLog(name string) (text string) {
	paths, times := u.Tree.Glob("/var/log/pods/kube-system_"+name+"-*/"+name+"/*.log"), map[string]time.Time{}
	for _, path := range paths {
		if info, err := os.Stat(u.Tree.At(path)); err == nil {
			times[path] = info.ModTime()
		}
	}
	slices.SortFunc(paths, func(a, b string) int { return times[a].Compare(times[b]) })
	for _, path := range paths[max(0, len(paths)-2):] {
		text += node.LastLines(u.Tree.Text(path), 2000) + "\n"
	}
	return logPrefix.ReplaceAllString(text, "")
}

func (c *check) kubeletProperty(name string) int {
	value, _ := strconv.Atoi(c.Systemctl("show", "--property="+name, "--value", kubeletUnit))
	return value
}

func (c *check) restartKubelet() {
	c.Systemctl("stop", kubeletUnit)
	c.kubeletBegan = c.Now()
	c.startService("start", kubeletUnit, "the kubelet does not start")
	c.exitsBefore = c.kubeletProperty("NRestarts")
}

func (c *check) checkKubelet() {
	if c.kubeletProperty("NRestarts") >= c.exitsBefore+maxExits {
		c.blame("the kubelet keeps exiting", c.unitLog(kubeletUnit))
	}
}

// settleTime is for the start of the kubelet's managers, which follows its first request.
const settleTime = 1500 * time.Millisecond

// leaseAge is the time since this kubelet has renewed its Lease.
func (c *check) leaseAge() (age time.Duration, renewed bool) {
	var lease struct{ Spec struct{ RenewTime time.Time } }
	err := c.get("/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/"+c.NodeName, &lease)
	return max(0, c.Now().Sub(lease.Spec.RenewTime)), err == nil && lease.Spec.RenewTime.After(c.kubeletBegan)
}

// awaitKubelet also waits until the kubelet survives the start of its managers.
func (c *check) awaitKubelet() (pid int) {
	for c.Sleep(c.kubeletBegan.Add(500 * time.Millisecond).Sub(c.Now())); c.OK(); c.Sleep(300 * time.Millisecond) {
		c.checkKubelet()
		age, renewed := time.Duration(0), true
		pid = c.kubeletProperty("MainPID")
		if pid != 0 && c.strict {
			age, renewed = c.leaseAge()
		}
		if c.kubeletProperty("NRestarts") != c.exitsBefore {
			age = 0 // the Lease may be that of a kubelet that has exited
		}
		if pid != 0 && renewed {
			c.Sleep(settleTime - age)
			if c.kubeletProperty("MainPID") == pid {
				break
			}
		}
		if c.Now().After(c.deadline) {
			c.blame("the kubelet does not reach the API server", c.unitLog(kubeletUnit))
		}
	}
	return pid
}

// isHealthy sends the request of a component's probe, which the kubelet may do only after 20 seconds.
func (c *check) isHealthy(want node.Container) bool {
	probe := want.HealthProbe().HTTP
	asked := c.Aside()
	if probe.Path == "" {
		return len(asked.Tasks(asked.Containers(want.Name)...)) > 0
	}
	kubelet, err := c.client(kubeapi.KubeletConfig)
	return err == nil && c.Listens(probe.Port) && kubelet.Unverified().At(want.HealthProbe().Server()).Get(probe.Path, nil) == nil
}

func (c *check) awaitComponent(name string) {
	c.report("waiting for " + name)
	path, seen := node.Manifest(node.Manifests, name), map[string]bool{}
	want := c.Pod(path).Main()
	for round := 1; c.OK(); round++ {
		healthy := c.isHealthy(want)
		if healthy && (!c.strict || c.runsAs(want)) {
			return
		}
		c.Sleep(300 * time.Millisecond)
		if round%7 != 0 {
			continue
		}
		c.checkKubelet()
		if c.strict {
			c.refuseCopies()
		}
		for _, container := range without(c.Aside().Containers(name), c.earlier) {
			seen[container] = true
		}
		switch {
		case len(seen) >= maxExits:
			c.blame(name+" keeps exiting", c.podLog(name))
		case c.Now().Before(c.deadline):
		case healthy:
			c.blame(name+" runs with other settings than "+path+"; check the kubelet's staticPodPath, and end other processes on its port", "")
		case len(seen) == 0:
			c.blame("the kubelet does not start "+name, c.unitLog(kubeletUnit))
		default:
			c.blame(name+" does not become ready", c.podLog(name))
		}
	}
}
