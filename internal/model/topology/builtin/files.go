// SPDX-License-Identifier: Apache-2.0

package builtin

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/model/safety/nodefiles"
)

// The paths that the current classes give a meaning.
const (
	// ControlPlaneFolder has files that only control planes get. The API server, the controller manager and the scheduler can read them.
	ControlPlaneFolder = "/etc/kubernetes/control-plane"
	// PatchesFolder has kubeadm's patches. KubeletPatchFile is the variable kubeletConfig.
	PatchesFolder    = "/etc/kubernetes/slipway-patches"
	KubeletPatchFile = nodefiles.KubeletPatch
	// SysctlFile and ModulesFile are the variables sysctls and kernelModules.
	SysctlFile  = "/etc/sysctl.d/zz-slipway-cluster.conf"
	ModulesFile = "/etc/modules-load.d/slipway-cluster.conf"
)

// needsEncoding matches the contents that the classes write in base64: texts with a tag of Jinja, or a character that YAML does not keep.
var needsEncoding = regexp.MustCompile(`[{][{%]|[\x7f-\x9f\x{feff}\x{fffe}\x{ffff}]`)

// File is an item of the variable files or groupFiles.
type File struct {
	// Variable is the one that lists the file.
	Variable          string
	Path, Permissions string
	// Content is nil, and Secret is zero, if the item lacks that field.
	Content *string
	Secret  SecretKey
}

// SecretKey names a key of a Secret in the namespace of the Cluster.
type SecretKey struct{ Name, Key string }

// ForControlPlane reports whether the file lies in ControlPlaneFolder.
func (f File) ForControlPlane() bool { return strings.HasPrefix(f.Path, ControlPlaneFolder+"/") }

// Files returns the files of the control plane or of a group, sorted by path. values are the variables with the overrides of that part.
// The files from other variables are not among them.
func Files(values map[string]any, controlPlane bool) []File {
	byPath := map[string]File{}
	for _, file := range slices.Concat(listedFiles(values, "files"), listedFiles(values, "groupFiles")) {
		if controlPlane || !file.ForControlPlane() {
			byPath[file.Path] = file
		}
	}
	return slices.SortedFunc(maps.Values(byPath), func(a, b File) int { return strings.Compare(a.Path, b.Path) })
}

// listedFiles skips what does not fit the schema, which reports it.
func listedFiles(values map[string]any, variable string) (files []File) {
	items, _ := values[variable].([]any)
	for _, item := range items {
		fields, _ := item.(map[string]any)
		secret, _ := fields["secret"].(map[string]any)
		file := File{Variable: variable}
		file.Permissions, _ = fields["permissions"].(string)
		file.Secret.Name, _ = secret["name"].(string)
		file.Secret.Key, _ = secret["key"].(string)
		if content, given := fields["content"].(string); given {
			file.Content = &content
		}
		if path, given := fields["path"].(string); given {
			file.Path = path
			files = append(files, file)
		}
	}
	return files
}
