// SPDX-License-Identifier: Apache-2.0

package rules

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"k8s.io/utils/ptr"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
)

// DoubtfulFlags returns the flags with which a program most likely does not start. Images and commands can change any program, so these findings are
// only warnings. They have no part of a value.
func (s Settings) DoubtfulFlags(controlPlane bool) []Finding {
	j, spec := s.judge(), s.Spec
	if controlPlane {
		cluster := spec.ClusterConfiguration
		j.flags("clusterConfiguration.apiServer.extraArgs", APIServer, cluster.APIServer.ExtraArgs, cluster.APIServer.ExtraVolumes)
		j.flags("clusterConfiguration.controllerManager.extraArgs", ControllerManager, cluster.ControllerManager.ExtraArgs, cluster.ControllerManager.ExtraVolumes)
		j.flags("clusterConfiguration.scheduler.extraArgs", Scheduler, cluster.Scheduler.ExtraArgs, cluster.Scheduler.ExtraVolumes)
		if local := cluster.Etcd.Local; local.ImageTag == "" { // another version has other flags
			j.flags("clusterConfiguration.etcd.local.extraArgs", Etcd, local.ExtraArgs, nil)
		}
		j.flags("initConfiguration.nodeRegistration.kubeletExtraArgs", Kubelet, spec.InitConfiguration.NodeRegistration.KubeletExtraArgs, nil)
	}
	j.flags("joinConfiguration.nodeRegistration.kubeletExtraArgs", Kubelet, spec.JoinConfiguration.NodeRegistration.KubeletExtraArgs, nil)
	return j.findings
}

// flags checks each entry, because a name may occur several times.
func (j *judge) flags(field, program string, args []bootstrapv1.Arg, volumes []bootstrapv1.HostPathMount) {
	p := newProgramFlags(program, j.KubernetesVersion, nil)
	p.discreet = true
	for _, arg := range args {
		p.values[p.normal(arg.Name)] = ptr.Deref(arg.Value, "")
	}
	for _, arg := range args {
		name, value := p.normal(arg.Name), ptr.Deref(arg.Value, "")
		if j.replaced(arg.Name) || program == Kubelet && strings.Contains(name, "windows-") { // flags.txt is for Linux
			continue
		}
		reason := p.nameProblem(name)
		isFinal := !j.replaced(value) && !strings.Contains(value, "$")
		if isEmulated := name == "feature-gates" && p.values["emulated-version"] != ""; isFinal && !isEmulated {
			reason = cmp.Or(reason, p.valueProblem(name, value))
		}
		if isFinal && j.KubernetesVersion != "" && j.hasPlainPods() { // without a version it is a template, to which a class may add
			reason = cmp.Or(reason, p.relationProblem(name), j.unseenFile(program, name, value, volumes))
		}
		finding := flagFinding(name, reason)
		finding.Path = j.Path + "." + field + ": " + finding.Path
		if reason != "" && !slices.Contains(j.findings, finding) {
			j.findings = append(j.findings, finding)
		}
	}
}

// hasPlainPods is false if something may add flags, files or probes to the Pods that kubeadm writes.
func (j *judge) hasPlainPods() bool {
	spec := j.Spec
	commands := len(spec.BootCommands) + len(spec.PreKubeadmCommands) + len(spec.PostKubeadmCommands)
	others := spec.InitConfiguration.Patches.Directory + spec.JoinConfiguration.Patches.Directory + spec.Ignition.ContainerLinuxConfig.AdditionalConfig
	return commands == 0 && others == ""
}

// unseenFile asks only whether the Pod has the folder: the image of the machine may have any file.
func (j *judge) unseenFile(program, flag, file string, volumes []bootstrapv1.HostPathMount) string {
	cluster := j.Spec.ClusterConfiguration
	hasOtherPod := cluster.ImageRepository != "" || cluster.CertificatesDir != "" && !Sees(APIServer, path.Clean(cluster.CertificatesDir)+"/")
	if program == Etcd || hasOtherPod || !path.IsAbs(file) || !ReadsFile(program, flag) {
		return ""
	}
	file = path.Clean(file)
	inVolume := slices.ContainsFunc(volumes, func(volume bootstrapv1.HostPathMount) bool {
		return strings.HasPrefix(file+"/", strings.TrimSuffix(path.Clean(volume.MountPath), "/")+"/")
	})
	if inVolume || Sees(program, file) || strings.HasPrefix(file, "/dev/") {
		return ""
	}
	return "the Pod of " + program + " does not have the folder of this file: add it to extraVolumes"
}
