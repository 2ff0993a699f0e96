// SPDX-License-Identifier: Apache-2.0

// Package failover is the service on control planes that keeps Services working without the management cluster. It gives the kubelet another
// API server while its own fails, and takes the Pods of a dead node out of their Services (docs/adr/0092-no-single-server.md).
// A second service, in the files api*.go, leads an endpoint that is a name to a ready API server on each node.
package failover

import (
	"log"
	"path/filepath"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/installed"
	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

const (
	unitFile = "/etc/systemd/system/" + protocol.FailoverUnit
	unitLink = "/etc/systemd/system/multi-user.target.wants/" + protocol.FailoverUnit

	unitText = `[Unit]
Description=Failover of the kubelet and of Services, started by slipway
After=` + kubeletUnit + `
ConditionPathExists=` + protocol.Program + `
StartLimitIntervalSec=0

[Service]
ExecStart=` + protocol.Program + ` failover
Restart=always
RestartSec=2
`
	interval = 3 * time.Second
)

// Paths are the files that the release of a Host has to remove.
var Paths = []string{unitFile, unitLink, dropIn, peerConfig, serverFile}

// Install starts the service with the present agent. It does not touch the kubelet.
func Install(n *node.Node) { installUnit(n, unitFile, unitLink, unitText) }

func installUnit(n *node.Node, file, link, text string) {
	name := filepath.Base(file)
	installed.Change(n, func() {
		if n.Tree.Text(file) != text {
			n.Do(func() error { return n.Tree.Write(file, text) })
		}
		n.Do(func() error { return n.Tree.Link(link, "../"+name) })
	}, file, link)
	installed.Note(n, protocol.Program)
	for _, path := range []string{file, filepath.Dir(file), filepath.Dir(link)} {
		n.Sync(path)
	}
	n.Systemctl("daemon-reload")
	n.Systemctl("restart", name)
}

// Run does not return. The process may be killed at any time.
func Run(n *node.Node) {
	go repeat(n, (&lookout{answers: answers}).step)
	repeat(n, newKubelet(n.Now()).step)
}

func repeat(n *node.Node, step func(*node.Node) error) {
	for last := ""; ; n.Sleep(interval) {
		if err := step(n.Aside()); err == nil {
			last = ""
		} else if err.Error() != last {
			last = err.Error()
			log.Print(last)
		}
	}
}
