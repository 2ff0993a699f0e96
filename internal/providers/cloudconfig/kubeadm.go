// SPDX-License-Identifier: Apache-2.0

package cloudconfig

import (
	"bytes"
	"path"
	"regexp"
	"slices"
	"strings"
)

// ignoredPreflightErrors are kubeadm checks that do not apply to containers: swap and kernel belong to the host, and
// the bridge setting is not visible in a container.
const ignoredPreflightErrors = "Swap,SystemVerification,FileContent--proc-sys-net-bridge-bridge-nf-call-iptables"

// proxyConfiguration keeps kube-proxy from setting the host's connection-tracking limit, which fails in a container
// and stops kube-proxy.
const proxyConfiguration = `---
apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
conntrack:
  maxPerCore: 0
`

// kubeletSettings are the defaults of every node. The host decides about swap and the cgroup version. Its disk must not evict
// Pods or remove images; manifests for Cluster API's Docker provider rely on that.
var kubeletSettings = []string{
	"failCgroupV1: false", "failSwapOn: false", "imageGCHighThresholdPercent: 100",
	"evictionHard: {memory.available: 100Mi, nodefs.available: 0%, nodefs.inodesFree: 0%, imagefs.available: 0%}",
}

const ignoreFlag = "--ignore-preflight-errors="

var (
	// kubeadmCommand matches kubeadm init and join, with "phase" if it follows.
	kubeadmCommand       = regexp.MustCompile(`\bkubeadm[ \t]+(?:init|join)\b(?:[ \t]+(phase)\b)?`)
	clusterConfiguration = kindLine("ClusterConfiguration")
	proxyKind            = kindLine("KubeProxyConfiguration")
	kubeletKind          = kindLine("KubeletConfiguration")
	documentStart        = regexp.MustCompile(`(?m)^---`)
)

func kindLine(kind string) *regexp.Regexp {
	return regexp.MustCompile(`(?m)^kind:[ \t]*["']?` + kind + `["']?[ \t\r]*(?:#.*)?$`)
}

// AdaptToContainers returns a copy of the steps that works in a container: kubeadm ignores checks that do not apply,
// kube-proxy keeps the host's limits, and the kubelet accepts the host's swap, disk and cgroup version. The user's own
// settings for kube-proxy and the kubelet have priority.
func AdaptToContainers(steps []Step) []Step {
	fitted := IgnorePreflightErrors(steps, ignoredPreflightErrors)
	for i, step := range fitted {
		if file, ok := step.(WriteFile); ok && !file.KubeadmScript && clusterConfiguration.Match(file.Content) {
			file.Content = addComponentConfigs(file.Content)
			fitted[i] = file
		}
	}
	return fitted
}

// IgnorePreflightErrors returns a copy of the steps in which kubeadm init and join ignore the checks of a list with commas. It skips
// single phases, which do not accept the flag at that position.
func IgnorePreflightErrors(steps []Step, checks string) []Step {
	flag, fitted := ignoreFlag+checks, slices.Clone(steps)
	addFlag := func(found string) string {
		if strings.HasSuffix(found, "phase") {
			return found
		}
		return found + " " + flag
	}
	for i, step := range fitted {
		if file, ok := step.(WriteFile); ok && file.KubeadmScript {
			file.Content = []byte(kubeadmCommand.ReplaceAllStringFunc(string(file.Content), addFlag))
			fitted[i] = file
		}
		command, ok := step.(Command)
		if !ok {
			continue
		}
		command.Shell = kubeadmCommand.ReplaceAllStringFunc(command.Shell, addFlag)
		if runsPreflight(command.Argv) {
			command.Argv = append(slices.Clone(command.Argv), flag)
		}
		fitted[i] = command
	}
	return fitted
}

// runsPreflight reports whether a command is kubeadm init or join.
func runsPreflight(argv []string) bool {
	return len(argv) > 1 && path.Base(argv[0]) == "kubeadm" && (argv[1] == "init" || argv[1] == "join") && !(len(argv) > 2 && argv[2] == "phase")
}

// addComponentConfigs adds the settings for kube-proxy and the kubelet to kubeadm's configuration.
func addComponentConfigs(content []byte) []byte {
	fitted := append(bytes.TrimRight(bytes.Clone(content), "\n"), '\n')
	if !proxyKind.Match(content) {
		fitted = append(fitted, proxyConfiguration...)
	}
	if !kubeletKind.Match(content) {
		fitted = append(fitted, "---\napiVersion: kubelet.config.k8s.io/v1beta1\nkind: KubeletConfiguration\n"...)
	}
	return addKubeletSettings(fitted)
}

// addKubeletSettings adds missing settings to the kubelet's configuration.
func addKubeletSettings(content []byte) []byte {
	kind := kubeletKind.FindIndex(content)
	begin, end := 0, len(content)
	for _, start := range documentStart.FindAllIndex(content, -1) {
		switch {
		case start[0] < kind[0]:
			begin = start[1]
		default:
			end = min(end, start[0])
		}
	}
	var missing []byte
	for _, setting := range kubeletSettings {
		name, _, _ := strings.Cut(setting, ":")
		if !regexp.MustCompile(`(?m)^` + name + `:`).Match(content[begin:end]) {
			missing = append(missing, "\n"+setting...)
		}
	}
	return slices.Concat(content[:kind[1]], missing, content[kind[1]:])
}
