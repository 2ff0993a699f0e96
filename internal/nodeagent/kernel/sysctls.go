// SPDX-License-Identifier: Apache-2.0

package kernel

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
)

// sysctl has a Name with dots, such as net.ipv4.conf.eth0/7.rp_filter for the interface eth0.7.
type sysctl struct{ Name, Value string }

var otherSeparators = strings.NewReplacer(".", "/", "/", ".")

func parseSysctls(text string) (all []sysctl) {
	for _, line := range lines(text) {
		name, value, _ := strings.Cut(line, "=")
		name = strings.TrimSpace(name)
		if strings.Contains(strings.Split(name, ".")[0], "/") {
			name = otherSeparators.Replace(name)
		}
		all = append(all, sysctl{name, strings.TrimSpace(value)})
	}
	return all
}

func (s sysctl) path() string { return "/proc/sys/" + otherSeparators.Replace(s.Name) }

var (
	// namespaced matches the sysctls of the namespaces for the network and for IPC.
	namespaced = regexp.MustCompile(`^(net\.|fs\.mqueue\.|kernel\.(shm|msg|sem$))`)
	// sharedTables are the exceptions, which a container can write on some kernels.
	sharedTables = regexp.MustCompile(`\.nf_conntrack_(max|buckets|expect_max)$|\.nf_hooks_lwtunnel$`)
)

func (s sysctl) check(n *node.Node) error {
	info, err := os.Stat(n.Tree.At(s.path()))
	switch {
	case sharesKernel(n) && (!namespaced.MatchString(s.Name) || sharedTables.MatchString(s.Name)):
		return fmt.Errorf("the sysctl %s would change the kernel that this container shares; remove it from sysctls, and set it outside", s.Name)
	case err != nil || info.IsDir() || filepath.Clean(s.path()) != s.path():
		return fmt.Errorf("the machine has no sysctl %s; correct its name in sysctls, or add its module to kernelModules", s.Name)
	case info.Mode()&0o200 == 0:
		return fmt.Errorf("the sysctl %s is read-only on this machine; remove it from sysctls", s.Name)
	}
	if _, err := os.ReadFile(n.Tree.At(s.path())); err != nil || info.Mode()&0o400 == 0 {
		return fmt.Errorf("the sysctl %s cannot be read, so its change could not be undone; remove it from sysctls", s.Name)
	}
	return nil
}

// write leaves an equal value alone, because a write can have effects on others, and some defaults are no valid input.
func (s sysctl) write(n *node.Node) error {
	if !n.OK() || slices.Equal(strings.Fields(n.Tree.Text(s.path())), strings.Fields(s.Value)) {
		return nil
	}
	n.Tree.Changing()
	if err := writeValue(n.Tree.At(s.path()), s.Value+"\n"); err != nil {
		return fmt.Errorf("the kernel refuses the value of the sysctl %s (%w); correct it in sysctls", s.Name, cmp.Or(errors.Unwrap(err), err))
	}
	return nil
}

// writeValue is replaced by tests, whose files accept everything.
var writeValue = func(name, value string) error {
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_TRUNC, 0)
	if err != nil {
		return err
	}
	_, err = file.WriteString(value)
	return cmp.Or(err, file.Close())
}

// counterparts are limits in two units. A write of one sets the other to 0, and only a write of the other undoes that.
var counterparts = [][]string{
	{"vm.dirty_bytes", "vm.dirty_ratio"}, {"vm.dirty_background_bytes", "vm.dirty_background_ratio"}, {"vm.overcommit_kbytes", "vm.overcommit_ratio"},
}

// changes returns the names whose values a write changes.
func (s sysctl) changes() []string {
	for _, pair := range counterparts {
		if slices.Contains(pair, s.Name) {
			return pair
		}
	}
	return []string{s.Name}
}

func (r *record) noteSysctl(n *node.Node, s sysctl) {
	for _, name := range s.changes() {
		if !slices.ContainsFunc(r.Sysctls, func(old sysctl) bool { return old.Name == name }) {
			r.Sysctls = append(r.Sysctls, sysctl{name, strings.TrimSpace(n.Get(sysctl{Name: name}.path()))})
		}
	}
}

func (r *record) restoreSysctls(n *node.Node, wanted []sysctl) {
	var kept, undone []sysctl
	for _, old := range r.Sysctls {
		if slices.ContainsFunc(wanted, func(s sysctl) bool { return slices.Contains(s.changes(), old.Name) }) {
			kept = append(kept, old)
		} else {
			undone = append(undone, old)
		}
	}
	r.Sysctls = kept
	if len(undone) == 0 {
		return
	}
	// An old value for all interfaces may overwrite a wanted one for a single interface.
	all := slices.DeleteFunc(slices.Concat(undone, wanted), func(s sysctl) bool { return s.check(n) != nil })
	for _, s := range all {
		if err := s.write(n); len(s.changes()) == 1 { // of two counterparts, the kernel refuses the 0
			tolerate(err)
		}
	}
}
