// SPDX-License-Identifier: Apache-2.0

// Package kernel gives effect to the sysctls and modules of a cluster, and undoes that (docs/adr/0129-settings-on-the-node.md).
//
// systemd applies the two files at each boot. So a change has three steps, and survives a kill or a reboot between any two of them: Apply
// records the kernel's state before a file can change it, the caller writes the files, and Settle forgets a setting only after its file has lost it.
package kernel

import (
	"cmp"
	"encoding/json"
	"io"
	"log"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

// record is the content of protocol.KernelRecord.
type record struct {
	// Sysctls have their values from before the first write.
	Sysctls []sysctl
	// Modules were not loaded before, and are in the order in which they were loaded.
	Modules []string
}

func load(n *node.Node) (r record) {
	if text := n.Get(protocol.KernelRecord); text != "" {
		n.Fail(json.Unmarshal([]byte(text), &r))
	}
	return r
}

func (r record) store(n *node.Node) {
	if len(r.Sysctls)+len(r.Modules) == 0 {
		n.Remove(protocol.KernelRecord)
	} else if text, _ := json.Marshal(r); string(text) != n.Get(protocol.KernelRecord) { // only strings
		n.Store(protocol.KernelRecord, string(text))
	}
}

// Run runs a command of the bootstrap or of a release.
func Run(n *node.Node, command string, input io.Reader) {
	var wanted protocol.Kernel
	switch command {
	case "apply":
		n.Fail(json.NewDecoder(input).Decode(&wanted))
		n.Do(func() error { return Check(n, wanted) })
		n.Do(func() error { return Apply(n, wanted) })
	case "remove":
		if len(load(n).Sysctls) > 0 {
			n.Remove(protocol.SysctlFile)
		}
		Settle(n, nil)
		n.Remove(protocol.KernelRecord)
	default:
		n.Failf("%q is no command for the kernel's settings", command)
	}
}

// Check returns the first setting that the kernel is known to refuse. It changes nothing.
func Check(n *node.Node, wanted protocol.Kernel) (refusal error) {
	loads := false
	for _, name := range lines(wanted[protocol.ModulesFile]) {
		missing, err := missingModules(n, name)
		refusal, loads = cmp.Or(refusal, err), loads || len(missing) > 0
	}
	for _, s := range parseSysctls(wanted[protocol.SysctlFile]) {
		if !loads || n.Has(s.path()) { // a module may bring it
			refusal = cmp.Or(refusal, s.check(n))
		}
	}
	return refusal
}

// Apply loads the modules, and then sets the sysctls. It continues after a refusal, as a boot does, and returns the first.
func Apply(n *node.Node, wanted protocol.Kernel) (refusal error) {
	r := load(n)
	for _, name := range lines(wanted[protocol.ModulesFile]) {
		refusal = cmp.Or(refusal, r.loadModule(n, name))
	}
	var usable []sysctl
	for _, s := range parseSysctls(wanted[protocol.SysctlFile]) {
		err := s.check(n)
		refusal = cmp.Or(refusal, err)
		if err == nil {
			usable = append(usable, s)
			r.noteSysctl(n, s) // all before the first write, which may change others
		}
	}
	r.store(n)
	for _, s := range usable {
		refusal = cmp.Or(refusal, s.write(n))
	}
	return refusal
}

// Settle undoes the settings that are not wanted any more. The kernel keeps some until its next boot, which is no reason to fail.
func Settle(n *node.Node, wanted protocol.Kernel) {
	r := load(n)
	r.restoreSysctls(n, parseSysctls(wanted[protocol.SysctlFile]))
	r.unloadModules(n, lines(wanted[protocol.ModulesFile]))
	r.store(n)
}

func tolerate(err error) {
	if err != nil {
		log.Print("left until the next boot: ", err)
	}
}

// lines returns the entries of a file, as systemd reads them.
func lines(text string) (entries []string) {
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if line != "" && line[0] != '#' && line[0] != ';' {
			entries = append(entries, line)
		}
	}
	return entries
}

// sharesKernel is false only for a host that is known to be no container.
func sharesKernel(n *node.Node) bool {
	var settings struct{ Container bool }
	return json.Unmarshal([]byte(n.Tree.Text("/var/lib/slipway/host/settings.json")), &settings) != nil || settings.Container
}
