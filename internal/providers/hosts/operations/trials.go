// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"crypto/x509"
	"encoding/pem"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/slipway-project/slipway/internal/model/hosts"
)

// folderTrial writes and runs a file in each folder of a node, or in its nearest parent. The name is fixed, so that the next trial removes
// the file of one that was killed. With a claim it asks the kernel by access(2) instead, because the agent and the node watch these folders.
const folderTrial = `tried=
for path in /opt/slipway-host /opt/cni/bin /var/lib/kubelet /var/lib/slipway /var/lib/containerd /var/lib/etcd /var/log /usr/local/bin /run \
  /etc/kubernetes /etc/containerd /etc/cni /etc/systemd; do
  case $path in /opt/* | /var/lib/kubelet) programs=yes ;; *) programs= ;; esac
  while [ ! -d "$root$path/" ]; do path=${path%/*}; done
  case $tried in *"<$path>"*) continue ;; esac
  tried="$tried<$path>" file=$root$path/.slipway-trial
  if [ -e "$dir/claim" ]; then
    [ -w "$root$path/" ] || echo "read-only=${path:-/}"
    case $(stat -f -c ' %a/%b %d/%c' "$root$path/") in *" 0/"[1-9]*) echo "full=${path:-/}" ;; esac
    continue
  fi
  case $(echo '#!/bin/sh' | { rm -f "$file"; dd of="$file" conv=excl status=none; } 2>&1) in
    '') [ -z "$programs" ] || { chmod 0700 "$file" && "$file"; } || echo "noexec=${path:-/}" ;;
    *"No space"* | *uota*) echo "full=${path:-/}" ;;
    *) echo "read-only=${path:-/}" ;;
  esac
  rm -f "$file"
done
[ ! -e "$agent" ] || [ -x "$agent" ] || echo noexec=/opt/slipway-host
`

// moduleTrial lets modprobe resolve the modules of containerd, the Pod network and kube-proxy. It loads none, because br_netfilter would change
// the traffic of the host's bridges. A container cannot see the modules of its kernel, so it tries a WireGuard device in a namespace of
// its own. A host that runs the device with wireguard-go needs no module for it.
const moduleTrial = `wireguard=wireguard
[ ! -e "$root/run/wireguard/slipway-wg.sock" ] || wireguard=
if [ -e "$root/proc/modules" ] && ! systemd-detect-virt --quiet --container; then
  show modules-disabled /proc/sys/kernel/modules_disabled
  for name in overlay veth br_netfilter nf_conntrack nf_tables nft_compat xt_conntrack xt_comment xt_mark xt_nat xt_addrtype xt_statistic xt_MASQUERADE \
    vxlan nft_ct nft_fib_inet nf_conntrack_netlink $wireguard; do
    [ -d "$root/sys/module/$name" ] || { modprobe --dry-run --verbose $name || echo missing; } | sed "s/^/module=$name /"
  done
elif [ -n "$wireguard" ] && [ ! -d "$root/sys/module/wireguard" ] && [ -e "$root/proc/self" ]; then
  case $(LC_ALL=C unshare --net ip link add trial type wireguard 2>&1) in *"Unknown device type"*) echo "module=wireguard missing" ;; esac
fi
`

var (
	// moduleRefused also matches the lines with which hardened systems forbid a module.
	moduleRefused = regexp.MustCompile(`^(missing|install (\S*/)?(true|false))$`)
)

func addTrials(facts *hosts.Facts, r report) {
	facts.ReadOnly, facts.Full, facts.NoExec = r.first("read-only"), r.first("full"), r.first("noexec")
	for _, name := range []string{"cpu", "cpuset", "memory", "pids"} {
		offInV1 := facts.CgroupV1 && slices.Contains(r["cgroup1-off"], name)
		absentInV2 := !facts.CgroupV1 && !slices.Contains(strings.Fields(r.value("cgroup2")), name)
		if offInV1 || absentInV2 {
			facts.MissingControllers = append(facts.MissingControllers, name)
		}
	}
	for _, line := range r["module"] {
		name, step, _ := strings.Cut(line, " ")
		refused := moduleRefused.MatchString(step) || r.value("modules-disabled") == "1" && strings.HasPrefix(step, "insmod ")
		if refused && !slices.Contains(facts.MissingModules, name) && len(facts.MissingModules) < mostItems {
			facts.MissingModules = append(facts.MissingModules, name)
		}
	}

}

// nodeName returns the name for which the lines of a kubelet's certificate are valid; empty for other text.
func nodeName(lines []string) string {
	block, _ := pem.Decode([]byte(strings.Join(lines, "\n")))
	if block == nil {
		return ""
	}
	certificate, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		return ""
	}
	if name, ok := strings.CutPrefix(certificate.Subject.CommonName, "system:node:"); ok && len(validation.IsDNS1123Subdomain(name)) == 0 {
		return name
	}
	return ""
}
