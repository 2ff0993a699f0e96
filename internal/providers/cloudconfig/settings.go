// SPDX-License-Identifier: Apache-2.0

package cloudconfig

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

func isKernelFile(step Step) bool {
	file, ok := step.(WriteFile)
	return ok && !file.Append && slices.Contains(protocol.KernelFiles, file.Path)
}

// TakeKernelFiles returns the steps without the files that the agent applies to the kernel, and the texts of these.
func TakeKernelFiles(steps []Step) (others []Step, texts protocol.Kernel) {
	texts = protocol.Kernel{}
	for _, step := range steps {
		if isKernelFile(step) {
			texts[step.(WriteFile).Path] = string(step.(WriteFile).Content)
		} else {
			others = append(others, step)
		}
	}
	return others, texts
}

// NeedsAgent reports whether the node must have protocol.Program before the steps of WithFilesInEffect start.
func NeedsAgent(steps []Step) bool { return slices.ContainsFunc(steps, isKernelFile) }

// WithFilesInEffect returns a copy of the steps in which the files for the kernel and for containerd take effect before kubeadm runs.
// The kernel's files are written last, because a reboot would apply them without a record, and also if the agent has refused them.
func WithFilesInEffect(steps []Step) []Step {
	others, texts := TakeKernelFiles(steps)
	var added []Step
	if len(texts) > 0 {
		input, _ := json.Marshal(texts) // only strings, on one line
		added = append(added, Setup{What: "apply sysctls and kernel modules", Script: protocol.Program + " kernel apply <<'END'\n" + string(input) + "\nEND"})
		added = append(added, slices.DeleteFunc(slices.Clone(steps), func(step Step) bool { return !isKernelFile(step) })...)
	}
	// The files of other classes have never caused a restart, and may rely on that.
	if Writes(steps, protocol.MarkerFile) && slices.ContainsFunc(steps, configuresRuntime) && !hasOwnCommands(steps) {
		added = append(added, Setup{What: "restart containerd with its files", Script: restartRuntimeScript})
	}
	for _, step := range added {
		others = insertBeforeRun(others, step)
	}
	return others
}

func configuresRuntime(step Step) bool {
	file, ok := step.(WriteFile)
	return ok && (strings.HasPrefix(file.Path, "/etc/containerd/") || strings.HasPrefix(file.Path, "/etc/systemd/system/containerd.service"))
}

// hasOwnCommands is true unless kubeadm is the only program that the data runs. Files for containerd may then depend on those commands,
// which are also expected to restart it.
func hasOwnCommands(steps []Step) bool {
	return slices.ContainsFunc(steps, func(step Step) bool {
		setup, _ := step.(Setup)
		command, isCommand := step.(Command)
		return setup.Starts || isCommand && !kubeadmCommand.MatchString(commandText(command))
	})
}

// restartRuntimeScript shares the lock of the registry settings. containerd only warns of a plugin that refuses its settings, so ctr is
// asked. Its messages may quote a file from a Secret, and stay on the node.
const restartRuntimeScript = `exec 7</etc/containerd; flock -w 60 7
systemctl daemon-reload
if ! systemctl restart containerd.service || ctr plugins list | grep -q 'cri.* error'; then
  echo "slipway: containerd does not start with its files; see journalctl -u containerd, and correct them" >&2; exit 1
fi`
