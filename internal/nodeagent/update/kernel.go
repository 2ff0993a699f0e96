// SPDX-License-Identifier: Apache-2.0

package update

import (
	"log"
	"slices"

	"github.com/slipway-project/slipway/internal/nodeagent/kernel"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

// The kernel's files are not in the script for files, so the trial neither loads a module nor sets a sysctl.

// wantedKernel returns the kernel's files after the update.
func (u *update) wantedKernel() protocol.Kernel {
	wanted := protocol.Kernel{}
	for _, path := range protocol.KernelFiles {
		if text, written := u.Kernel[path]; written {
			wanted[path] = text
		} else if slices.Contains(u.Owned, path) {
			wanted[path] = u.before(u.resolve(path))
		}
	}
	return wanted
}

// touchesKernel includes failed attempts.
func (u *update) touchesKernel() bool {
	return slices.ContainsFunc(protocol.KernelFiles, func(path string) bool { return u.Listed(savedList, u.resolve(path)) })
}

func (u *update) refuseKernel(refusal error) {
	if refusal != nil {
		u.blame(refusal.Error(), "")
	}
}

func (u *update) checkKernel() {
	if len(u.Kernel) > 0 {
		u.refuseKernel(kernel.Check(u.Node, u.wantedKernel()))
	}
}

// changeKernel follows the other files, which may have options for a module. A removal cannot be refused.
func (u *update) changeKernel() {
	if !u.touchesKernel() {
		return
	}
	const next = attempt + "/kernel.conf"
	wanted := u.wantedKernel()
	if refusal := kernel.Apply(u.Node, wanted); len(u.Kernel) > 0 {
		u.refuseKernel(refusal)
	}
	for path, text := range u.Kernel {
		u.Do(func() error { return u.Tree.Write(next, text) })
		u.Put(next, u.resolve(path))
	}
	kernel.Settle(u.Node, wanted)
}

// restoreAll returns the saved files, and the kernel's settings with them.
func (u *update) restoreAll() {
	if !u.touchesKernel() {
		u.restore(u.Lines(savedList)...)
		return
	}
	earlier := protocol.Kernel{}
	for _, path := range protocol.KernelFiles {
		earlier[path] = u.before(u.resolve(path))
	}
	// On a full disk, only the old files make room for the record. So the second call counts.
	_ = kernel.Apply(u.Aside(), earlier)
	u.restore(u.Lines(savedList)...)
	if refusal := kernel.Apply(u.Node, earlier); refusal != nil {
		log.Print("not restored: ", refusal)
	}
	kernel.Settle(u.Node, earlier)
}
