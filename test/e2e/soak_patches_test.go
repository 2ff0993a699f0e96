// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"os"
	"regexp"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// editedPackage installs a package, edits its configuration file, and offers a second version as the only update.
const editedPackage = `rm -rf /srv/updates /etc/apt/sources.list.d/*; mkdir -p /srv/updates/p/{DEBIAN,etc}; cd /srv/updates; dpkg --purge sample
echo /etc/sample.conf >p/DEBIAN/conffiles
for v in 1 2; do
  printf 'Package: sample\nVersion: %s\nArchitecture: all\nMaintainer: test\nDescription: sample\n' $v | tee p/DEBIAN/control >p/etc/sample.conf
  dpkg-deb --build p $v.deb
done
{ cat p/DEBIAN/control; printf 'Filename: ./2.deb\nSize: %s\nSHA256: %.64s\n' $(stat -c %s 2.deb) "$(sha256sum 2.deb)"; } >Packages
echo 'deb [trusted=yes] file:/srv/updates ./' >/etc/apt/sources.list
dpkg --install 1.deb; echo edited >/etc/sample.conf`

// startPatches runs the command of the manual while first dpkg and then an inhibitor hold each host.
func (s *soak) startPatches(nodes []corev1.Node) {
	page, err := os.ReadFile(repoRoot + "/docs/guides/host-care.md")
	s.must(err)
	onNodes := func(text string) {
		for _, node := range nodes {
			s.on(s.hosts[node.Name], text)
		}
	}
	onNodes(editedPackage + `
printf '#!/bin/sh\nuntil [ -e /run/installed ]; do sleep 1; done\n' | install /dev/stdin p/DEBIAN/postinst
rm -r p/etc p/DEBIAN/conffiles; sed -i s/sample/slow/ p/DEBIAN/control; dpkg-deb --build p slow.deb
touch /run/same-boot; systemd-run dpkg --install $PWD/slow.deb; systemd-run --unit=inhibitor systemd-inhibit --what=shutdown sleep 1h`)
	s.mustShell("slipway rollout reboot prod " + string(regexp.MustCompile(`--patch-command '.*'`).Find(page)))
	for _, wait := range [][2]string{{"a package manager holds", "touch /run/installed"}, {"blocks the shutdown", "systemctl stop inhibitor"}} {
		s.followAdvice("why says: "+wait[0], func() string {
			if got := s.slipway("why", "cluster/prod"); !strings.Contains(got.stdout, wait[0]) {
				return got.String()
			}
			return ""
		})
		onNodes("test -e /run/same-boot; " + wait[1])
	}
}
