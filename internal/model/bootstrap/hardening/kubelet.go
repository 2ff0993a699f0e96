// SPDX-License-Identifier: Apache-2.0

package hardening

import (
	"encoding/json"
	"regexp"
	"slices"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
)

const kubeletHeader = "apiVersion: kubelet.config.k8s.io/v1beta1\nkind: KubeletConfiguration\n"

// hostSettings only lower the share of Pods, so they need no cgroups of their own. The kubelet raises logind's delay itself, but
// unattended-upgrades overrides that with 30 seconds, and a longer period would then have no effect at all.
const hostSettings = `kubeReserved: {cpu: 50m, memory: 128Mi}
systemReserved: {cpu: 25m, memory: 128Mi}
shutdownGracePeriod: 30s
shutdownGracePeriodCriticalPods: 10s
`

// KubeletDocument returns a further document for kubeadm init, which uploads it for all nodes. Flags, patches and drop-ins override it.
func (m Machine) KubeletDocument() string {
	const document = "---\n" + kubeletHeader + "enableProfilingHandler: false\n"
	switch {
	case ModeOf(m.Entry) == Off:
		return ""
	case m.OnHost:
		return document + hostSettings
	}
	return document
}

// resetsFile sorts before the user's drop-ins.
const resetsFile = "/etc/kubernetes/kubelet.conf.d/00-slipway-defaults.conf"

var (
	ownShutdown = regexp.MustCompile(`shutdownGracePeriod|GracefulNodeShutdown\W+false`)
	ownMemory   = regexp.MustCompile(`reserved(M|-m)emory`)
	// resets undo each default that the user has not set, if a related setting could contradict it. The kubelet would not start then.
	resets = []struct {
		related, own *regexp.Regexp
		line         string
	}{
		{ownShutdown, regexp.MustCompile(`shutdownGracePeriod(CriticalPods)?\b`), "shutdownGracePeriod: 0s\n"},
		{ownShutdown, regexp.MustCompile(`shutdownGracePeriodCriticalPods`), "shutdownGracePeriodCriticalPods: 0s\n"},
		{ownMemory, regexp.MustCompile(`kube(R|-r)eserved\b`), "kubeReserved: {memory: \"0\"}\n"},
		{ownMemory, regexp.MustCompile(`system(R|-r)eserved\b`), "systemReserved: {memory: \"0\"}\n"},
	}
)

func (m Machine) kubeletResets(spec bootstrapv1.KubeadmConfigSpec) (lines string) {
	if !m.OnHost {
		return ""
	}
	flags := slices.Concat(spec.InitConfiguration.NodeRegistration.KubeletExtraArgs, spec.JoinConfiguration.NodeRegistration.KubeletExtraArgs)
	text, _ := json.Marshal([]any{flags, spec.PreKubeadmCommands, spec.PostKubeadmCommands}) // API types
	for _, file := range spec.Files {
		text = append(text, m.content(file)...)
	}
	for _, reset := range resets {
		if reset.related.Match(text) && !reset.own.Match(text) {
			lines += reset.line
		}
	}
	return lines
}
