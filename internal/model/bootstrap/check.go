// SPDX-License-Identifier: Apache-2.0

package bootstrap

import (
	"fmt"
	"slices"
	"strings"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	"github.com/slipway-project/slipway/internal/model/bootstrap/rules"
)

// Check returns the first setting that kubeadm or Ignition would refuse on the machine, as an error with its path, value and fix. It reads
// Spec, Step, KubernetesVersion, ControlPlaneEndpoint, OnHost and Network of the Input, which are known before the machine has
// certificates or a token. path is the path of Spec in its object.
func Check(path string, in Input) error {
	if isIgnition(in.Spec) {
		if in.OnHost {
			return fmt.Errorf("%s.format: Ignition prepares a machine at its first boot, and Hosts run already; use cloud-config", path)
		}
		if _, _, err := (dataParts{spec: in.Spec}).ignition(path); err != nil {
			return err
		}
	}
	settings := rules.Settings{
		Spec: in.Spec, Path: path, KubernetesVersion: in.KubernetesVersion, Network: in.Network, Endpoint: in.ControlPlaneEndpoint,
		Replaced: replacedIn(in.Spec),
	}
	findings := settings.Join
	if in.Step == Init {
		findings = settings.Init
	}
	for _, finding := range findings() {
		return finding
	}
	return nil
}

// replacedIn returns a function that reports whether the machine may replace a value of a spec before kubeadm reads it.
func replacedIn(spec bootstrapv1.KubeadmConfigSpec) func(value string) bool {
	edited := editsConfiguration(spec)
	return func(value string) bool { return edited || !isIgnition(spec) && usesJinja(value) }
}

// editsConfiguration reports whether commands or files of the user mention the place of kubeadm's configuration. They may
// then replace placeholders in it before kubeadm runs. Files whose content is not readable here count if a command names them.
func editsConfiguration(spec bootstrapv1.KubeadmConfigSpec) bool {
	place := "/run/kubeadm"
	commands := strings.Join(slices.Concat(spec.BootCommands, spec.PreKubeadmCommands), "\n")
	if isIgnition(spec) {
		place, commands = "kubeadm.yml", commands+"\n"+spec.Ignition.ContainerLinuxConfig.AdditionalConfig
	}
	if strings.Contains(commands, place) {
		return true
	}
	return slices.ContainsFunc(spec.Files, func(file bootstrapv1.File) bool {
		unreadable := file.ContentFrom.Secret.Name != "" || file.Encoding != ""
		return strings.Contains(file.Content, place) || unreadable && strings.Contains(commands, file.Path)
	})
}
