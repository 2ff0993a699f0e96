// SPDX-License-Identifier: Apache-2.0

package testhosts

import (
	"context"
	"regexp"
	"slices"
	"strings"
)

// systemScript prints files with their owners, modes and contents, units, mounts, processes and the keys of wireguard-go. Accounts are
// files too. It leaves out the system's own changes:
//   - the journal and the records of logins and of sudo;
//   - the state of systemd, sudo and logins in /run, where the list of units shows what matters;
//   - the units, mounts and processes of SSH sessions, which the checks of a free host open;
//   - the content of /etc/hosts, which the engine writes at each start, and the address of MoveTo.
const systemScript = `set -e -o pipefail
files() {
  find / /var /run /tmp /dev/shm -xdev \( -path /var/log/journal -o -path /var/log/wtmp -o -path /var/log/lastlog -o -path /var/log/btmp -o -path /run/utmp \
    -o -path /run/log -o -path /run/systemd -o -path /run/sudo -o -path /run/user -o -path '/run/motd.*' -o -path /run/sshd.pid -o -path /etc/hosts \
    -o -path /etc/rented-address -o -name 'systemd-private-*' -o -name .sudo_as_admin_successful \) -prune -o "$@"
}
files -printf 'file %p %y %m %u:%g %l\n'
files -type f -print0 | xargs -0 cksum | sed 's/^/content /'
find /run/systemd \( -path '/run/systemd/system*' -o -path '/run/systemd/transient/*' \) ! -type d ! -name 'session-*' -printf 'file %p\n'
systemctl list-unit-files --no-legend | awk '$1 !~ /^(session-|run-user-)/ { print "unit file", $1, $2 }'
systemctl list-units --no-legend --plain --type=service,slice,scope,socket,timer | awk '$1 !~ /^(session-|user[-@])/ { print "unit", $1, $3 }'
awk '$5 !~ /^\/run\/user\// { print "mount", $5 }' /proc/self/mountinfo
[ ! -e /run/wireguard/slipway-wg.sock ] || for part in public-key peers; do wg show slipway-wg $part | sed "s/^/wireguard $part /"; done
find /sys/fs/cgroup -maxdepth 2 -name 'kube*' -printf 'cgroup %p\n'
find /proc/[0-9]*/exe -lname '*' ! -lname '/usr/bin/*' ! -lname '/usr/sbin/*' ! -lname '/usr/lib/systemd/*' -printf 'process %l\n' 2>/dev/null || true`

// networkScript runs in another container with the host's network, because the host may lack the tools. It leaves out counters and
// random values among the sysctls, the engine's numbers of interfaces, and the sysctls of wireguard-go's device, which with the kernel's
// module would not exist.
const networkScript = `set -e -o pipefail
ip -brief link | awk '{ sub(/@.*/, "", $1); print "link", $1, $2 }'
ip -brief address | awk '{ for (i = 3; i <= NF; i++) if ($i !~ /^fe80/) print "address", $i }'
for family in -4 -6; do ip $family route show table all | sed '/fe80/d; s/^/route /'; ip $family rule | sed 's/^/routing rule /'; done
nft --stateless list ruleset 2>/dev/null |
	awk '$1 == "table" { table = $2 " " $3; chain = "" } $1 == "chain" { chain = $2 } NF { print "rule", table, chain, $0 }'
{ grep -rs '' /proc/sys/net || true; } | grep -Ev '/(nf_conntrack_count|tcp_fastopen_key|netdev_rss_key):|/slipway-wg/' | sed 's/^/sysctl /'`

// enginePort matches the ports of the engine's name server, which change at each start.
var enginePort = regexp.MustCompile(`(127\.0\.0\.11:|127\.0\.0\.11 (udp|tcp) sport )\d+`)

// State describes a host in sorted lines.
type State []string

// State reads files, accounts, units, mounts, processes, links, addresses, routes, rules and the sysctls of the network.
func (h *Host) State(ctx context.Context) (State, error) {
	system, err := h.Run(ctx, systemScript)
	if err != nil {
		return nil, err
	}
	network, err := docker(ctx, nil, "run", "--rm", "--pull=never", "--label", h.network.label(), "--network=container:"+h.container(), "--userns=host",
		"--cap-add=NET_ADMIN", image, "bash", "-c", networkScript)
	lines := strings.Split(system+enginePort.ReplaceAllString(network, "${1}PORT"), "\n")
	slices.Sort(lines)
	return lines, err
}

// Changes returns the lines that only one of two states has: with a minus for the earlier one, and a plus for the later.
func (s State) Changes(later State) []string {
	var changes []string
	for len(s) > 0 || len(later) > 0 {
		switch {
		case len(later) == 0 || len(s) > 0 && s[0] < later[0]:
			changes, s = append(changes, "- "+s[0]), s[1:]
		case len(s) == 0 || later[0] < s[0]:
			changes, later = append(changes, "+ "+later[0]), later[1:]
		default:
			s, later = s[1:], later[1:]
		}
	}
	return changes
}
