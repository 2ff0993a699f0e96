// SPDX-License-Identifier: Apache-2.0

package jobs

import (
	"errors"
	"fmt"
	"io/fs"
	"log"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

// modules are loaded at install and at boot. Pod networks with a bridge need br_netfilter. nf_conntrack is loaded early so that its
// sysctls can be recorded before kube-proxy changes them.
var modules = []string{"overlay", "br_netfilter", "nf_conntrack"}

// conntrackUsers are loaded by the kernel for the rules of kube-proxy and Pod networks, and would keep nf_conntrack loaded.
var conntrackUsers = []string{
	"xt_conntrack", "xt_nat", "xt_MASQUERADE", "xt_REDIRECT", "xt_CT",
	"nft_ct", "nft_nat", "nft_masq", "nft_redir", "nft_chain_nat", "nf_conntrack_netlink", "nf_nat",
}

// moduleDependencies are loaded with modules. Each precedes its own dependencies.
var moduleDependencies = []string{"bridge", "stp", "llc", "nf_defrag_ipv4", "nf_defrag_ipv6"}

// networkSysctls are changed by install, kube-proxy or CNI plugins, and send_redirects by the kernel's WireGuard. The order matters:
// a change of forwarding for all interfaces also sets it for each one, and sets accept_redirects.
var networkSysctls = []string{
	"net/ipv4/ip_forward", "net/ipv4/conf/default/forwarding", "net/ipv4/conf/*/forwarding", "net/ipv4/conf/all/accept_redirects",
	"net/ipv6/conf/all/forwarding", "net/ipv6/conf/*/forwarding", "net/ipv4/conf/all/send_redirects",
	"net/ipv4/conf/*/route_localnet", "net/ipv4/conf/all/arp_ignore", "net/ipv4/conf/all/arp_announce",
	"net/ipv4/conf/all/rp_filter", "net/ipv4/conf/all/src_valid_mark", "net/bridge/bridge-nf-call-*",
	"net/netfilter/nf_conntrack_tcp_timeout_established", "net/netfilter/nf_conntrack_tcp_timeout_close_wait",
	"net/netfilter/nf_conntrack_tcp_be_liberal", "net/netfilter/nf_conntrack_udp_timeout*",
	"net/ipv4/vs/conntrack", "net/ipv4/vs/conn_reuse_mode", "net/ipv4/vs/expire_*",
}

// machineSysctls are changed by the kubelet or kube-proxy, and apply to all containers of a kernel.
var machineSysctls = []string{
	"vm/overcommit_memory", "vm/panic_on_oom", "kernel/panic", "kernel/panic_on_oops", "kernel/keys/root_maxkeys", "kernel/keys/root_maxbytes",
	"net/netfilter/nf_conntrack_buckets", "net/netfilter/nf_conntrack_max",
}

// containerd loads its AppArmor profile for the first container, unless the kernel has one of that name.
const (
	appArmorFolder  = "/sys/kernel/security/apparmor"
	appArmorProfile = "cri-containerd.apparmor.d"
)

type sysctl struct {
	Path  string `json:"path"`
	Value string `json:"value"`
}

func (h *Host) recordKernel(r *record, s settings) {
	h.recordSysctls(r, s)
	if s.Container {
		return
	}
	r.NoProfile = !h.hasProfile()
	for _, name := range slices.Concat(conntrackUsers, modules, moduleDependencies) {
		if !h.hadModule(name) {
			r.Modules = append(r.Modules, name)
		}
	}
}

// hadModule is false for a module that the rules for the API's name have loaded. Their list precedes them, so it is read last.
func (h *Host) hadModule(name string) bool {
	folder := "/sys/module/" + name
	if !h.tree.Exists(folder) {
		return false
	}
	earlier := strings.Fields(h.tree.Text(protocol.ModulesBeforeAPI))
	return len(earlier) == 0 || slices.Contains(earlier, folder)
}

func (h *Host) hasProfile() bool {
	return strings.Contains("\n"+h.tree.Text(appArmorFolder+"/profiles"), "\n"+appArmorProfile+" (")
}

func (h *Host) recordSysctls(r *record, s settings) {
	patterns := networkSysctls
	if !s.Container {
		patterns = slices.Concat(patterns, machineSysctls)
	}
	for _, pattern := range patterns {
		for _, path := range h.tree.Glob("/proc/sys/" + pattern) {
			value := strings.TrimSpace(h.tree.Text(path))
			if value != "" && !slices.ContainsFunc(r.Sysctls, func(old sysctl) bool { return old.Path == path }) {
				r.Sysctls = append(r.Sysctls, sysctl{path, value})
			}
		}
	}
}

func (h *Host) prepareKernel(r *record, s settings) error {
	if !s.Container {
		// The checks of the Host have refused a kernel without the modules, unless its administrator ignores that.
		if err := h.system.run(nil, "modprobe", append([]string{"-a"}, modules...)...); err != nil {
			log.Print(err)
		}
		h.recordSysctls(r, s)
		for _, name := range modules {
			if err := h.note("/sys/module/" + name); err != nil {
				return err
			}
		}
		if err := h.raiseInotify(r); err != nil {
			return err
		}
	}
	return h.installSysctl(sysctl{"/proc/sys/net/ipv4/ip_forward", "1"})
}

func (h *Host) installSysctl(s sysctl) error {
	return inOrder(func() error { return h.setSysctl(s) }, func() error { return h.note(s.Path) })
}

// inotifyFile sorts before the files of administrators, who may want more.
const inotifyFile = "/etc/sysctl.d/60-slipway-inotify.conf"

// inotifyLimits are needed because containerd takes an instance for each container, and root has 128 by default.
var inotifyLimits = []sysctl{{"fs/inotify/max_user_instances", "8192"}, {"fs/inotify/max_user_watches", "524288"}}

// raiseInotify saves the record first. It leaves higher limits alone; an equal one may be from an interrupted run.
func (h *Host) raiseInotify(r *record) (err error) {
	var raised []sysctl
	var text string
	for _, limit := range inotifyLimits {
		old := sysctl{"/proc/sys/" + limit.Path, strings.TrimSpace(h.tree.Text("/proc/sys/" + limit.Path))}
		wanted, _ := strconv.Atoi(limit.Value)
		if present, err := strconv.Atoi(old.Value); err != nil || present > wanted {
			continue
		}
		raised, text = append(raised, sysctl{old.Path, limit.Value}), text+strings.ReplaceAll(limit.Path, "/", ".")+" = "+limit.Value+"\n"
		if !slices.ContainsFunc(r.Sysctls, func(recorded sysctl) bool { return recorded.Path == old.Path }) {
			r.Sysctls = append(r.Sysctls, old)
		}
	}
	if text == "" {
		return h.saveRecord(r)
	}
	return inOrder(
		func() error { return r.Files.Add(h.tree, undo.Replaced, inotifyFile) },
		func() error { return h.saveRecord(r) },
		func() error { return h.tree.Write(inotifyFile, text) },
		func() error { return h.note(inotifyFile) },
		func() error {
			for _, limit := range raised {
				err = errors.Join(err, h.installSysctl(limit))
			}
			return err
		},
	)
}

// setSysctl ignores a sysctl that has disappeared with its interface or module.
func (h *Host) setSysctl(s sysctl) error {
	value, err := os.ReadFile(h.tree.At(s.Path))
	if errors.Is(err, fs.ErrNotExist) || strings.TrimSpace(string(value)) == s.Value {
		return nil
	}
	h.tree.Changing()
	if err := os.WriteFile(h.tree.At(s.Path), []byte(s.Value+"\n"), 0o644); err != nil {
		return fmt.Errorf("set a sysctl to %s: %w", s.Value, err)
	}
	return nil
}

func (h *Host) restoreKernel(r *record) (err error) {
	for _, s := range r.Sysctls {
		err = errors.Join(err, h.setSysctl(s))
	}
	if r.NoProfile && h.hasProfile() {
		if err := os.WriteFile(h.tree.At(appArmorFolder+"/.remove"), []byte(appArmorProfile), 0o644); err != nil {
			log.Print(err) // a profile that no process uses has no effect
		}
	}
	// The kernel does not count bridges as users of their module, and would delete them with it.
	hasBridges := len(h.tree.Glob("/sys/class/net/*/bridge")) > 0
	for _, name := range r.Modules {
		if name != "bridge" || !hasBridges {
			h.system.unloadModule(name)
		}
	}
	return err
}
