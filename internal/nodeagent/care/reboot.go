// SPDX-License-Identifier: Apache-2.0

package care

import (
	"encoding/json"
	"log"
	"strings"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

const (
	refusalFile = "/var/lib/slipway/host/reboot-refused"
	// shutdownLimit is the time for a shutdown to begin, and the pause after one that has not: each attempt stops a control plane.
	shutdownLimit = 10 * time.Minute
	// resume runs however the unit ends. During a shutdown, systemd refuses it. A missing unit does not affect the other.
	resume = "--property=ExecStopPost=-/bin/systemctl start --no-block kubelet.service slipway-endpoint.service"
)

type refusal struct {
	BootID, Cause string
	Until         time.Time
}

// startReboot ends only the boot with this ID, so a repeated or delayed request causes no second reboot.
func (c care) startReboot(id string) {
	if current, _ := c.readBoot(protocol.BootScript); current != id {
		return
	}
	if c.Aside().Systemctl("is-active", protocol.RebootUnit) == "active" || c.Aside().Systemctl("is-system-running") == "stopping" {
		return
	}
	var last refusal
	if json.Unmarshal([]byte(c.Get(refusalFile)), &last) == nil && last.BootID == id && c.Now().Before(last.Until) {
		c.Failf("the host does not reboot: %s", last.Cause)
	}
	c.refuseDuringPatch()
	if work := c.busy(); work != "" {
		c.Failf("%w: %s", protocol.ErrBusy, work)
	}
	c.startUnit(protocol.RebootUnit, "reboot-unit", id, resume)
}

// reboot runs until the shutdown ends it. On a worker, the kubelet delays that for its Pods.
func (c care) reboot(id string, server APIServer) {
	c.Sleep(500 * time.Millisecond) // for the answer to the request
	// Work may have begun since the request. The permission to stop a control plane is too old after a wait.
	defer c.lockPackages()()
	if work := c.busy(); work != "" {
		c.Failf("%w: %s", protocol.ErrBusy, work)
		return
	}
	if c.Has(node.Manifest(node.Manifests, node.APIServer)) {
		c.stopControlPlane(server)
	}
	asked := c.Aside()
	asked.Systemctl("reboot")
	if asked.OK() {
		c.Sleep(shutdownLimit)
		asked.Failf("its shutdown has not begun within %s", shutdownLimit)
	}
	text, _ := json.Marshal(refusal{BootID: id, Cause: asked.Err.Error(), Until: c.Now().Add(shutdownLimit)}) // only strings and the time
	c.Store(refusalFile, string(text))
	c.Fail(asked.Err)
}

// stopControlPlane stops the kubelet first, which would start the components again, and so has to stop the other Pods too. It only logs
// failures, because a broken host needs the reboot most.
func (c care) stopControlPlane(server APIServer) {
	n := c.Aside()
	stop := func(grace time.Duration, containers []string) {
		n.Stop(func() []int { return n.Tasks(containers...) }, grace)
	}
	n.Systemctl("stop", "kubelet.service")
	stop(10*time.Second, append(n.Containers(node.ControllerManager), n.Containers(node.Scheduler)...))
	if err := server.StopUntilReboot(); err != nil {
		log.Printf("the handover has failed: %v", err)
	}
	stop(20*time.Second, n.Containers(node.Etcd)) // a leader needs the network to pass its role on
	stop(20*time.Second, strings.Fields(n.Ctr("containers", "list", "--quiet")))
	if !n.OK() {
		log.Printf("not all Pods have ended gracefully: %v", n.Err)
	}
}
