// SPDX-License-Identifier: Apache-2.0

package kernel

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
)

var moduleName = regexp.MustCompile(`^\w[\w-]*$`)

// The kernel does not distinguish dashes from underscores.
func canonical(name string) string { return strings.ReplaceAll(name, "-", "_") }

// isPresent is true for a module that is loaded or built in. Not each of the latter has a folder.
func isPresent(n *node.Node, name string) bool {
	builtIn := n.Tree.Text("/lib/modules/" + strings.TrimSpace(n.Tree.Text("/proc/sys/kernel/osrelease")) + "/modules.builtin")
	return n.Has("/sys/module/"+canonical(name)) || strings.Contains(canonical(builtIn), "/"+canonical(name)+".ko\n")
}

// ask runs a program whose failure is an answer, unless it was killed.
func ask(n *node.Node, argv ...string) (string, error) {
	asked := n.Aside()
	output := asked.Run(argv...)
	if errors.Is(asked.Err, node.ErrKilled) {
		n.Fail(asked.Err)
	}
	return output, asked.Err
}

// resolve returns the modules for a name, which may be an alias.
func resolve(n *node.Node, name string) []string {
	if isPresent(n, name) {
		return []string{canonical(name)}
	}
	output, _ := ask(n, "modprobe", "--resolve-alias", "--", name)
	return strings.Fields(canonical(output))
}

// missingModules returns the modules that have to be loaded for a name.
func missingModules(n *node.Node, name string) ([]string, error) {
	if !moduleName.MatchString(name) {
		return nil, fmt.Errorf("%.60q is not the name of a module; correct it in kernelModules", name)
	}
	found := resolve(n, name)
	switch {
	case slices.ContainsFunc(found, func(module string) bool { return isPresent(n, module) }):
		return nil, nil
	case sharesKernel(n):
		return nil, fmt.Errorf("the module %s is not in the kernel that this container shares; load it outside, or remove it from kernelModules", name)
	case len(found) == 0:
		return nil, fmt.Errorf("the machine has no module %s; install its package there, or correct kernelModules", name)
	}
	return found, nil
}

// loadModule obeys the host's blacklist, as systemd will at the next boot.
func (r *record) loadModule(n *node.Node, name string) error {
	missing, err := missingModules(n, name)
	if len(missing) == 0 {
		return err
	}
	for _, module := range missing {
		if !slices.Contains(r.Modules, module) {
			r.Modules = append(r.Modules, module)
		}
	}
	r.store(n)
	if _, err := ask(n, "modprobe", "--use-blacklist", "--", name); err != nil {
		return fmt.Errorf("the kernel refuses the module %s (%s); correct kernelModules", name, node.LastLines(err.Error(), 1))
	}
	if still, _ := missingModules(n, name); len(still) > 0 {
		return fmt.Errorf("the machine forbids the module %s; allow it in /etc/modprobe.d, or remove it from kernelModules", name)
	}
	return nil
}

// unloadModules keeps a module that is in use in the record, for a later try.
func (r *record) unloadModules(n *node.Node, wanted []string) {
	var needed []string
	for _, name := range wanted {
		needed = append(needed, resolve(n, name)...)
	}
	for _, module := range slices.Backward(r.Modules) {
		if n.Has("/sys/module/"+module) && !slices.Contains(needed, module) && countsUsers(n, module) {
			_, _ = ask(n, "rmmod", module) // the kernel refuses if it has users
		}
	}
	r.Modules = slices.DeleteFunc(r.Modules, func(module string) bool { return !n.Has("/sys/module/" + module) })
}

// countsUsers is false for drivers and for kinds of network interfaces. The kernel would unload them, and remove their devices.
func countsUsers(n *node.Node, module string) bool {
	aliases, err := ask(n, "modinfo", "--field=alias", module)
	return err == nil && !strings.Contains(aliases, "rtnl-link-") && !n.Has("/sys/module/"+module+"/drivers")
}
