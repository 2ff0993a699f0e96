// SPDX-License-Identifier: Apache-2.0

package builtin

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/model/bootstrap/configs"
	"github.com/slipway-project/slipway/internal/model/bootstrap/rules"
)

// checkKubelet checks kubeletConfig, alone and together with the flags.
func (c *checker) checkKubelet(flags map[string]string) {
	const variable = "kubeletConfig"
	config, _ := c.values[variable].(map[string]any)
	kubelet := configs.Kubelet{Version: c.version, Config: config, Flags: map[string]string{}, Domain: c.domain, OnHosts: c.class == Hosts}
	for _, name := range slices.Sorted(maps.Keys(flags)) {
		kubelet.Flags[strings.ReplaceAll(name, "_", "-")] = flags[name] // as the kubelet reads it
	}
	kubelet.HasDropIns = c.files.hasBelow("/etc/kubernetes/kubelet.conf.d")
	isValid := true
	for _, finding := range kubelet.Check() {
		isValid = isValid && finding.Warns
		c.report(variable, Problem{Text: finding.Text, Warns: finding.Warns})
	}
	if !isValid {
		return
	}
	for _, conflict := range kubelet.Together() {
		if problem := (Problem{Text: conflict.Text, Warns: conflict.Warns}); conflict.InFlags {
			c.report("kubeletFlags", problem)
		} else {
			c.report(variable, problem)
		}
	}
	for _, field := range []string{"resolvConf", "tlsCertFile", "tlsPrivateKeyFile"} {
		if file, _ := config[field].(string); file != "" {
			c.findFile(variable, rules.Kubelet, field, file)
		}
	}
	if config["protectKernelDefaults"] == true {
		sysctls, _ := c.values["sysctls"].(map[string]any)
		if sysctls["vm.overcommit_memory"] == nil || sysctls["kernel.panic"] == nil || sysctls["kernel.panic_on_oops"] == nil {
			c.report(variable, Problem{Warns: true, Text: "protectKernelDefaults: the kubelet starts only if the machine has its settings already: " +
				"set the sysctls vm.overcommit_memory to 1, kernel.panic to 10, and kernel.panic_on_oops to 1"})
		}
	}
}
