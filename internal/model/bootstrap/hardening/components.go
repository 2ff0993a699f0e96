// SPDX-License-Identifier: Apache-2.0

package hardening

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
)

const (
	keyFile    = "slipway-encryption.yaml"
	policyFile = "slipway-audit-policy.yaml"
	// auditFolder differs from the usual folders, because two volumes must not have one path. The agent of hosts removes it.
	auditFolder = "/var/log/slipway-audit"
	// classVolume has the files that a built-in class gives to the control plane.
	classVolume = "slipway-files"

	encryptionFlag = "encryption-provider-config"
	rootlessGate   = "RootlessControlPlane"
)

// auditPolicy has no level above Metadata, so no content of any object. It omits the steady traffic of an idle cluster.
const auditPolicy = `apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived]
rules:
- level: None
  users: ["system:apiserver", "system:kube-controller-manager", "system:kube-scheduler"]
- level: None
  userGroups: ["system:nodes"]
- level: None
  resources:
  - {group: "", resources: [events]}
  - {group: events.k8s.io}
  - {group: coordination.k8s.io}
  - {group: authentication.k8s.io}
  - {group: authorization.k8s.io}
- level: Metadata
  resources:
  - {group: "", resources: [secrets, pods/exec, pods/attach, pods/portforward, nodes/proxy]}
- level: Metadata
  verbs: [create, update, patch, delete, deletecollection]
`

// EntryFile returns the path of the Entry on control-plane machines.
func EntryFile(config bootstrapv1.ClusterConfiguration) string {
	return inCertificates(config, keyFile)
}

// inCertificates returns a path in the folder that every API server mounts, whatever the user's volumes are.
func inCertificates(config bootstrapv1.ClusterConfiguration, name string) string {
	return path.Join(cmp.Or(config.CertificatesDir, "/etc/kubernetes/pki"), name)
}

// isRootless reports whether the API server can use only the files that kubeadm gives to its account.
func isRootless(config bootstrapv1.ClusterConfiguration) bool {
	return config.FeatureGates[rootlessGate]
}

func hasFlag(flags []bootstrapv1.Arg, names ...string) bool {
	return slices.ContainsFunc(flags, func(flag bootstrapv1.Arg) bool { return slices.Contains(names, flag.Name) })
}

func addFlag(flags *[]bootstrapv1.Arg, name, value string) {
	if !hasFlag(*flags, name) {
		*flags = append(*flags, bootstrapv1.Arg{Name: name, Value: &value})
	}
}

// getsAuditLog is false if the user audits. Another policy may log contents, which must go only where the user sends them.
func getsAuditLog(config bootstrapv1.ClusterConfiguration) bool {
	return !isRootless(config) && !hasFlag(config.APIServer.ExtraArgs, "audit-policy-file", "audit-log-path", "audit-webhook-config-file")
}

// logsByPolicyOfClass reports whether the policy is a file of a built-in class, and the user sends its log to no other place than auditFolder.
func logsByPolicyOfClass(config bootstrapv1.ClusterConfiguration) bool {
	server := config.APIServer
	isIn := func(name, folder string) bool {
		return slices.ContainsFunc(server.ExtraArgs, func(flag bootstrapv1.Arg) bool {
			return flag.Name == name && flag.Value != nil && strings.HasPrefix(path.Clean(*flag.Value), folder+"/")
		})
	}
	ofClass := slices.ContainsFunc(server.ExtraVolumes, func(volume bootstrapv1.HostPathMount) bool {
		return volume.Name == classVolume && isIn("audit-policy-file", volume.MountPath)
	})
	return ofClass && !isRootless(config) && (isIn("audit-log-path", auditFolder) || !hasFlag(server.ExtraArgs, "audit-log-path", "audit-webhook-config-file"))
}

// Components returns a configuration with the flags that the user has not set.
func (m Mode) Components(config bootstrapv1.ClusterConfiguration) bootstrapv1.ClusterConfiguration {
	if m == Off {
		return config
	}
	config = *config.DeepCopy()
	server := &config.APIServer
	for _, flags := range []*[]bootstrapv1.Arg{&server.ExtraArgs, &config.ControllerManager.ExtraArgs, &config.Scheduler.ExtraArgs} {
		addFlag(flags, "profiling", "false")
	}
	if m == WithKey {
		addFlag(&server.ExtraArgs, encryptionFlag, inCertificates(config, keyFile))
	}
	if !getsAuditLog(config) && !logsByPolicyOfClass(config) {
		return config
	}
	addFlag(&server.ExtraArgs, "audit-policy-file", inCertificates(config, policyFile))
	addFlag(&server.ExtraArgs, "audit-log-path", auditFolder+"/audit.log")
	addFlag(&server.ExtraArgs, "audit-log-maxsize", "25")
	addFlag(&server.ExtraArgs, "audit-log-maxbackup", "3")
	addFlag(&server.ExtraArgs, "audit-log-maxage", "30")
	if !slices.ContainsFunc(server.ExtraVolumes, func(volume bootstrapv1.HostPathMount) bool { return path.Clean(volume.MountPath) == auditFolder }) {
		server.ExtraVolumes = append(server.ExtraVolumes,
			bootstrapv1.HostPathMount{Name: "slipway-audit", HostPath: auditFolder, MountPath: auditFolder, PathType: corev1.HostPathDirectoryOrCreate})
	}
	return config
}

// CheckUploaded detects a lost Entry by the text of the ConfigMap kubeadm-config, which has the flags of the running API servers.
func (m Mode) CheckUploaded(cluster string, spec bootstrapv1.KubeadmConfigSpec, uploaded string) error {
	config := spec.ClusterConfiguration
	lostKey := m != WithKey && strings.Contains(uploaded, "/"+keyFile) && (m == Off || !overridesEncryption(spec))
	lostAll := m == Off && strings.Contains(uploaded, "/"+policyFile) && !hasFlag(config.APIServer.ExtraArgs, "audit-policy-file")
	if !lostKey && !lostAll {
		return nil
	}
	return LostEntry(cluster, config)
}

// LostEntry is the error for a cluster whose machines have an Entry that its Secret lacks.
func LostEntry(cluster string, config bootstrapv1.ClusterConfiguration) error {
	return fmt.Errorf("Secret %s has lost its entry %s, without which new API servers could not read the cluster's Secrets; "+
		"restore it from a backup, or from %s on a control-plane machine", SecretName(cluster), Entry, inCertificates(config, keyFile))
}
