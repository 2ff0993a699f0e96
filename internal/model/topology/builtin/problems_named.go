// SPDX-License-Identifier: Apache-2.0

package builtin

import (
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/model/bootstrap/configs"
	"github.com/slipway-project/slipway/internal/model/bootstrap/rules"
	"github.com/slipway-project/slipway/internal/model/safety/nodefiles"
)

// This file checks the files that flags name: whether the program finds them, and their contents.

// FilesVolume is the name of the volume with ControlPlaneFolder.
const FilesVolume = "slipway-files"

// Machines has facts from the objects of the control plane or of a group.
type Machines struct {
	// Files are the paths that the class renders now, and HadFiles the paths that it has rendered last.
	Files, HadFiles []string
	// HasOtherSources is true if the class renders commands or mounts, which may provide any file.
	HasOtherSources bool
}

// partFiles are the files of the machines that the checker has entered.
type partFiles struct {
	Machines
	byPath map[string]File
	// hasOwn is true if the machines may have files that no variable lists.
	hasOwn bool
}

func (f partFiles) hasBelow(folder string) bool {
	return slices.ContainsFunc(slices.AppendSeq(slices.Clone(f.Files), maps.Keys(f.byPath)), func(file string) bool { return strings.HasPrefix(file, folder+"/") })
}

func (c *checker) findFiles(group string) {
	c.files = partFiles{Machines: c.Machines[group], byPath: map[string]File{}}
	for _, file := range Files(c.values, group == "") {
		c.files.byPath[file.Path] = file
	}
	c.files.hasOwn = c.HasOwnFiles || c.files.HasOtherSources || slices.ContainsFunc(c.files.Files, func(path string) bool {
		_, listed := c.files.byPath[path]
		return !listed && !slices.Contains([]string{KubeletPatchFile, SysctlFile, ModulesFile, nodefiles.Marker}, path)
	})
}

// inControlPlaneFolder finds the paths in any value, such as the list of tls-sni-cert-key.
var inControlPlaneFolder = regexp.MustCompile(`(?:^|,)(` + ControlPlaneFolder + `/[^,:]*)`)

func (c *checker) checkFilesOfFlag(variable, program, flag string, flags map[string]string) {
	name, value := strings.ReplaceAll(flag, "_", "-"), flags[flag]
	if value != "" && rules.ReadsFile(program, name) {
		if c.checkFile(variable, program, flag, name, value).SetsAnonymous && flags["anonymous-auth"] != "" {
			c.fail(variable, "anonymous-auth: the API server refuses it if authentication-config has the field anonymous: remove the flag")
		}
	} else if name != "audit-log-path" {
		for _, match := range inControlPlaneFolder.FindAllStringSubmatch(value, -1) {
			c.findFile(variable, program, flag, match[1])
		}
	}
}

// checkFile checks a file, and the files that it names. by is the flag or the field that names it.
func (c *checker) checkFile(variable, program, by, reader, name string) (result configs.Result) {
	file, listed := c.findFile(variable, program, by, name)
	var content configs.File
	switch {
	case !listed:
		return result
	case file.Content != nil:
		content.Content = []byte(*file.Content)
	case file.Secret.Name != "" && c.SecretContent != nil:
		content = configs.File{Content: c.SecretContent(file.Secret.Name, file.Secret.Key), Secret: true}
	}
	if content.Content == nil {
		return result
	}
	result = configs.CheckFile(program, reader, c.version, content)
	for _, finding := range result.Findings {
		text := by + ": its file in " + file.Variable + ": " + finding.Text
		if content.Secret {
			text = by + ": its file from Secret " + file.Secret.Name + ": " + finding.Text
		}
		c.report(variable, Problem{Text: text, Warns: finding.Warns})
	}
	for _, need := range result.Needs {
		needed := need.Path
		if !path.IsAbs(needed) {
			needed = path.Join(path.Dir(file.Path), needed)
		}
		c.checkFile(variable, program, by+": "+need.Field, need.Reader, needed)
	}
	return result
}

var (
	// onEachNode matches the files that need no user in the folders of the Pods, and onEachKubelet the further ones on the machine.
	onEachNode = regexp.MustCompile(`^/(etc/kubernetes/pki/(etcd/|slipway-|(ca|sa|apiserver[-a-z]*|front-proxy-[a-z]+)\.(crt|key|pub)$)|` +
		`etc/ssl/certs/|usr/share/)`)
	onEachKubelet = regexp.MustCompile(`^/(etc/(resolv\.conf$|containerd/|ssl/)|var/lib/kubelet/|(var/)?run/|dev/|usr/)`)
)

// findFile reports a file that a program would not find. listed is true if it finds one of the variables. The path is a flag's value, so it stays unsaid.
func (c *checker) findFile(variable, program, by, name string) (file File, listed bool) {
	name = path.Clean(name)
	file, listed = c.files.byPath[name]
	inFolder := strings.HasPrefix(name+"/", ControlPlaneFolder+"/")
	sees := rules.Sees(program, name) || inFolder && program != rules.Etcd
	hasBelow := c.files.hasBelow(name)
	// Without an image of the user, a container has only Slipway's files. A Host may have anything.
	isBare := c.class == Containers && c.text("image") == "" && !onEachNode.MatchString(name) && (program != rules.Kubelet || !onEachKubelet.MatchString(name))
	switch {
	case listed && sees:
		return file, true
	case c.files.hasOwn, sees && hasBelow:
	case program == rules.Etcd && !sees:
		c.fail(variable, "%s: the Pod of etcd has only /etc/kubernetes/pki/etcd, and no file of the variable files or of %s/: remove it", by, ControlPlaneFolder)
	case listed:
		c.fail(variable, "%s: the Pod of %s does not have this folder: move the file into %s/, here and in the variable %s", by, program,
			ControlPlaneFolder, file.Variable)
	case c.isCurrent && slices.Contains(c.files.HadFiles, name):
		c.fail(variable, "%s: it names a file that is no longer in the variable files: keep the file, or remove this too", by)
	case !sees || inFolder || isBare:
		c.fail(variable, "%s: %s", by, c.missingFileAdvice(program))
	}
	return file, false
}

func (c *checker) missingFileAdvice(program string) string {
	text, step := "the Pod of "+program+" does not have this file: ", "add it to the variable files, with a path in "+ControlPlaneFolder+"/"
	if program == rules.Kubelet {
		text, step = "the machines do not have this file: ", "add it to the variable files; only control planes get files in "+ControlPlaneFolder+"/"
	}
	if !c.isCurrent {
		return text + "change to the class " + c.class + ", and " + step
	}
	if len(c.files.byPath) > 0 {
		step += "; or correct a mistyped path, which slipway plan --show-values shows"
	}
	return text + step
}
