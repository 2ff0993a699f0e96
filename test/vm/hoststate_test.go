// SPDX-License-Identifier: Apache-2.0

package vm_test

import (
	"slices"
	"strings"

	"github.com/slipway-project/slipway/test/testhosts"
)

// stateParts are the commands that describe a host. They leave out logs, sudo's record of a first use, counters and random values.
var stateParts = []struct{ name, command string }{
	{"files", `find / -xdev \( -path /var/log/journal -o -path '*/tmp/systemd-private-*' -o -name .sudo_as_admin_successful \) -prune ` +
		`-o \( -type d -o -path '/var/log/*tmp' -o -path /var/log/lastlog \) -printf '%p %M %U:%G\n' -o -printf '%p %M %U:%G %s %l\n'; ` +
		`find /run -maxdepth 1; find /etc -type f -exec md5sum {} +`},
	{"units", `systemctl list-unit-files --no-legend | awk '!/^session-/ { print $1, $2 }'; ` +
		`systemctl list-units --no-legend --plain --type service,slice,scope --state running,failed | awk '!/^(session-|user[@-])/ { print $1, $4 }'`},
	{"cgroups", "find /sys/fs/cgroup -maxdepth 1 -type d"},
	{"rules", "nft list ruleset; ip rule"},
	{"addresses and routes", "ip -brief address; ip route show table all; ip netns"},
	{"mounts", "findmnt --raw --output TARGET,SOURCE,FSTYPE | grep -v -e ^/run/user/ -e '^/proc/sys/fs/binfmt_misc binfmt_misc'; cut -d ' ' -f 1 /proc/swaps"},
	// The kernel loads others by itself, as for a veth pair.
	{"modules", "cut -d ' ' -f 1 /proc/modules | sed -En '/^(overlay|br_netfilter|bridge|stp|llc|nf_conntrack|nf_defrag_ipv[46])$/p'"},
	{"AppArmor profiles", "cat /sys/kernel/security/apparmor/profiles"},
	{"sysctls", `sysctl --all | grep -Ev '^(fs\.(dentry-state|file-nr|inode-|quota\.)|kernel\.(random\.|ns_last_pid|pty\.nr)|net\.core\.netdev_rss_key)'`},
}

func (s *server) state() (state testhosts.State) {
	for _, part := range stateParts {
		output, err := s.machine.Try(part.command)
		if err != nil {
			s.t.Fatalf("read %s: %v\n%s", part.name, err, output)
		}
		lines := strings.Split(output, "\n")
		s.t.Logf("%s: %d lines", part.name, len(lines))
		for _, line := range lines {
			state = append(state, part.name+": "+line)
		}
	}
	slices.Sort(state)
	return state
}
