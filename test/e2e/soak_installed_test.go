// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/test/testhosts"
)

const (
	ownDropIn = "/etc/systemd/system/kubelet.service.d/90-own.conf"
	// The overwritten program shares its file with its copy, so it has to come from the bundle.
	damageFiles = `printf '[Service]\nEnvironment=OWN=1\n' >` + ownDropIn + `
rm /etc/containerd/config.toml /opt/slipway-host/bin/ctr /opt/cni/bin/bandwidth ` + protocol.HostAgent + `
echo broken >/opt/slipway-host/bin/etcdctl; systemctl --quiet disable kubelet`
	filesAreBack = `grep -q SystemdCgroup /etc/containerd/config.toml && ctr version && etcdctl version && systemctl is-enabled kubelet &&
test -x /opt/cni/bin/bandwidth -a -x ` + protocol.HostAgent

	// All hosts share one disk, so the volumes get a small one of their own.
	smallVolumeDisk = "mkdir -p " + protocol.VolumeFolder + "; mount -t tmpfs -o size=768m,mode=755 disk " + protocol.VolumeFolder
	fillVolumes     = "cd " + protocol.VolumeFolder + `; [ "$(stat -f -c %T .)" = tmpfs ]; ` +
		`head -c $(($(stat -f -c '(%a - %b * 7 / 100) * %S' .))) /dev/zero >.filler`
)

// expectReport waits for a fault that the application does not notice yet.
func (s *soak) expectReport(words ...string) {
	s.poll(2*reportTimeout, "why and an alert report the fault", func() string {
		if causes, alerts := s.why().causes(), s.alerts(); !containsAll(causes, words) || alerts == "" {
			return fmt.Sprintf("want %q and an alert, but why reports %q, and the alerts are %q", words, causes, alerts)
		}
		return ""
	})
}

// damageInstallation does the damage of a purged package and of a careless administrator.
func (s *soak) damageInstallation(host *testhosts.Host) {
	s.on(host, damageFiles)
	s.expectReport("/etc/containerd/config.toml")
	s.followAdvice("the installed files are back", func() string {
		if _, err := host.Run(s.t.Context(), filesAreBack); err != nil {
			return err.Error()
		}
		return ""
	})
	if len(s.advised) != 1 || !strings.HasPrefix(s.advised[0], "slipway repair machine") {
		s.t.Errorf("the advice was %q", s.advised)
	}
	s.on(host, "rm "+ownDropIn+"; systemctl daemon-reload; test ! -e /etc/kubernetes/manifests/slipway-test.yaml")
}

// fillVolumeDisk moves the database onto the small disk, and removes that disk only when the database has left it.
func (s *soak) fillVolumeDisk(*testhosts.Host) {
	if s.w.workers(s.t) > 0 {
		s.toggleWorker(nil) // later steps expect the database on a control plane
	}
	host := s.hostAs("last")
	s.on(host, smallVolumeDisk)
	s.mustShell("slipway volume move " + shopClaim + " --allow-outage --to " + host.Name)
	s.awaitWhole()
	s.on(host, fillVolumes)
	s.expectReport(protocol.VolumeFolder, "running out of space")
	s.followAdvice("the database has left the disk", func() string {
		if node, _ := s.w.placeOf(s.t, shopClaim); node == host.Name {
			return "its volume is on " + node
		}
		return ""
	})
	s.expectNothingLeft()
	s.on(host, "umount --lazy "+protocol.VolumeFolder)
}
