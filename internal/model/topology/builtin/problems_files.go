// SPDX-License-Identifier: Apache-2.0

package builtin

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

const (
	// maxContent is the limit of a file in a KubeadmConfig.
	maxContent = 10240
	// A patch writes at most 64 KiB, which also hold the paths, JSON's escapes, and the files from other variables.
	maxFiles, maxMachineContent = 50, 32 << 10
	// maxSecretPaths leaves room for the first line of the marker, a file that lists these paths.
	maxSecretPaths = maxContent - 240
	// maxClusterContent leaves room in the annotation in which kubectl apply keeps a copy of the Cluster.
	maxClusterContent = 160 << 10
)

var (
	pathPattern = regexp.MustCompile(`^(/[-\w.@+:=,~]{1,200})+$`)
	modePattern = regexp.MustCompile(`^0?[0-7]{3}$`)
	// nodeProgram matches the programs of a node, wherever they would be found first.
	nodeProgram = regexp.MustCompile(`/s?bin/(kubelet|kubeadm|kubectl|crictl|containerd|containerd-shim-runc-v2|ctr|runc|cloud-init-per)$`)
)

// reserved are the files and folders in which a user's file would be lost, or would break the node. Slipway's own have its name in their path.
var reserved = []struct{ paths, problem string }{
	{"/proc /sys /dev", "belongs to the kernel: use the variable sysctls, or choose a path such as /etc/NAME"},
	{"/run /var/run /var/lock /tmp", "does not outlast a reboot: choose a path such as /etc/NAME"},
	{"/etc/sysctl.conf /etc/sysctl.d", "would take effect only at the next boot: use the variable sysctls"},
	{"/etc/modules /etc/modules-load.d", "would take effect only at the next boot: use the variable kernelModules"},
	{"/etc/kubernetes /etc/kubeadm.yml /etc/kubeadm.sh /var/lib/etcd",
		"belongs to kubeadm: put files for the control plane into " + ControlPlaneFolder + "/, and use kubeletConfig or etcdFlags for settings"},
	{"/var/lib/kubelet /etc/default/kubelet /etc/sysconfig/kubelet /etc/systemd/system/kubelet.service /etc/systemd/system/kubelet.service.d " +
		"/etc/systemd/logind.conf.d/99-kubelet.conf /var/log/pods /var/log/containers",
		"belongs to the kubelet: use the variable kubeletConfig or kubeletFlags"},
	{"/etc/containerd/config.toml /etc/systemd/system/containerd.service /etc/crictl.yaml /var/lib/containerd",
		"belongs to containerd: put its settings into /etc/containerd/conf.d/NAME.toml"},
	{"/opt/cni/bin /var/lib/cni /var/lib/kube-proxy /var/lib/cloud /kind", "belongs to the programs of the node: choose another path"},
}

// openFolders are for users' files, although they lie in or beside reserved paths.
var openFolders = []string{ControlPlaneFolder, "/var/lib/kubelet/seccomp", "/etc/containerd/conf.d"}

// noTrialFile is the one path of Slipway that users write: it is the only way past a wrong refusal of the trial of an update in place.
const noTrialFile = "/etc/slipway/no-trial"

func isBelow(name, folder string) bool { return strings.HasPrefix(name, folder+"/") }

// pathProblem continues a sentence that begins with the path; empty for a path that a user's file may have.
func pathProblem(name string) string {
	const isFolder = "is a folder: add the name of the file"
	switch {
	case !pathPattern.MatchString(name) || len(name) > 512 || path.Clean(name) != name:
		return "is not a plain path of a file: begin with /, leave out .. and //, and use only letters, digits and - _ . @ + : = , ~"
	case strings.Contains(name, "slipway") && name != noTrialFile:
		return "is reserved, because it has slipway in it: choose another name"
	case nodeProgram.MatchString(name):
		return "would replace a program of the node: choose another name"
	case slices.Contains(openFolders, name):
		return isFolder
	case slices.ContainsFunc(openFolders, func(folder string) bool { return isBelow(name, folder) }):
		return ""
	}
	for _, group := range reserved {
		for taken := range strings.FieldsSeq(group.paths) {
			if name == taken || isBelow(name, taken) {
				return group.problem
			} else if isBelow(taken, name) {
				return isFolder
			}
		}
	}
	return ""
}

// checkFiles checks the files of one part of the Cluster.
func (c *checker) checkFiles(controlPlane bool) {
	for _, variable := range []string{"files", "groupFiles"} {
		seen := map[string]bool{}
		_, overridden := c.overrides[variable]
		for _, file := range listedFiles(c.values, variable) {
			switch problem := fileItemProblem(file); {
			case problem != "":
				c.fail(variable, "%.200q %s", file.Path, problem)
			case seen[file.Path]:
				c.fail(variable, "%q is there twice: remove one", file.Path)
			case file.ForControlPlane() && !controlPlane && overridden:
				c.add(true, variable, fmt.Sprintf("%q has no effect there, because only control planes get this folder: choose another", file.Path))
			}
			seen[file.Path] = true
		}
	}
	files, size, secretPaths := Files(c.values, controlPlane), 0, 0
	if len(files) > maxFiles {
		c.fail(files[0].Variable, "%s has %d files: use at most %d", c.part, len(files), maxFiles)
		return
	}
	for _, file := range files {
		if at := slices.IndexFunc(files, func(other File) bool { return isBelow(other.Path, file.Path) }); at >= 0 && pathProblem(file.Path) == "" {
			c.fail(file.Variable, "%q is a file, and also a folder of %.200q: rename one", file.Path, files[at].Path)
		}
		if file.Content != nil {
			size += len(*file.Content)
		} else {
			secretPaths += len(file.Path + "\n")
		}
	}
	if secretPaths > maxSecretPaths {
		c.fail(files[0].Variable, "the paths of the files from Secrets for %s have more than %d bytes together: shorten them", c.part, maxSecretPaths)
	}
	if size > maxMachineContent {
		c.fail(files[0].Variable, "the contents for %s have more than %d KiB together: put the larger ones into a Secret", c.part, maxMachineContent>>10)
	}
}

// fileItemProblem continues a sentence that begins with the path. It repeats no content.
func fileItemProblem(file File) string {
	switch problem, hasSecret := pathProblem(file.Path), file.Secret != (SecretKey{}); {
	case problem != "":
		return problem
	case file.Content == nil && !hasSecret:
		return `needs content or secret; for an empty file, write content: ""`
	case file.Content != nil && hasSecret:
		return "has both content and secret: remove one"
	case file.Permissions != "" && !modePattern.MatchString(file.Permissions):
		return `has permissions that are not three octal digits: write them like "0644" or "0755"`
	case hasSecret && len(validation.IsDNS1123Subdomain(file.Secret.Name))+len(validation.IsConfigMapKey(file.Secret.Key)) > 0:
		return "has an invalid secret: give the name of a Secret in the namespace of the Cluster, and one of its keys"
	case !hasSecret && len(*file.Content) > contentLimit(*file.Content):
		return fmt.Sprintf("has %d bytes, and the limit for this content is %d: put it into a Secret", len(*file.Content), contentLimit(*file.Content))
	}
	return ""
}

func contentLimit(content string) int {
	if needsEncoding.MatchString(content) {
		return base64.StdEncoding.DecodedLen(maxContent)
	}
	return maxContent
}

// checkSizeOfFiles limits the files of all parts together.
func (c *checker) checkSizeOfFiles(cluster *clusterv1.Cluster) {
	size := 0
	for _, variable := range allVariables(cluster) {
		if (variable.Name == "files" || variable.Name == "groupFiles") && c.isCurrent && !slices.Contains(c.UsersVariables, variable.Name) {
			size += len(variable.Value.Raw)
		}
	}
	if size > maxClusterContent {
		c.fail("files", "with groupFiles and all overrides, it has more than %d KiB as JSON: put the larger contents into a Secret", maxClusterContent>>10)
	}
}

// checkKubeletConfigSize checks the file that the variable becomes.
func (c *checker) checkKubeletConfigSize() {
	encoded, _ := json.Marshal(c.values["kubeletConfig"]) // it came from JSON
	if limit := contentLimit(string(encoded)); len(encoded) > limit {
		c.fail("kubeletConfig", "it has %d bytes as JSON: shorten it to %d", len(encoded), limit)
	}
}
