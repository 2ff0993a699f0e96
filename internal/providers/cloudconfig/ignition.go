// SPDX-License-Identifier: Apache-2.0

package cloudconfig

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	v2 "github.com/flatcar/ignition/config/v2_3/types"
	"github.com/vincent-petithory/dataurl"
	"k8s.io/utils/ptr"

	"github.com/slipway-project/slipway/internal/model/bootstrap/ignition"
	"github.com/slipway-project/slipway/internal/system/shell"
)

const noDownloads = "the provider downloads nothing for a container; give the content inline"

// ParseAnyFormat is Parse for machines that also take Ignition. Its steps follow Ignition's order: accounts, directories, files, links, units.
func ParseAnyFormat(data []byte, metadata Metadata) ([]Step, error) {
	if !ignition.Matches(data) {
		return Parse(data, metadata)
	}
	config, lost, err := ignition.Decode(data)
	if err != nil {
		return nil, err
	}
	var skipped []Step
	for _, part := range lost {
		skipped = append(skipped, Skipped{What: part, Why: "slipway does not apply this in a container"})
	}
	if s := config.Storage; len(s.Disks)+len(s.Raid)+len(s.Filesystems) > 0 {
		skipped = append(skipped, Skipped{What: "disks and filesystems", Why: unsupportedSections["disk_setup"]})
	}
	if further := config.Ignition.Config; further.Replace != nil || len(further.Merge) > 0 {
		skipped = append(skipped, Skipped{What: "ignition.config", Why: noDownloads})
	}
	accounts, accountsErr := accountSteps(config.Passwd)
	nodes, nodesErr := nodeSteps(config.Storage)
	units, unitsErr := unitSteps(config)
	if err := cmp.Or(accountsErr, nodesErr, unitsErr); err != nil {
		return nil, fmt.Errorf("Ignition: %w", err)
	}
	return slices.Concat(skipped, accounts, nodes, units), nil
}

// shellLine quotes each word.
func shellLine(words ...string) string { return commandText(Command{Argv: words}) + "\n" }

// withValues returns the flags of a list of flags and values, without the flags whose value is empty.
func withValues(pairs ...string) (words []string) {
	for pair := range slices.Chunk(pairs, 2) {
		if pair[1] != "" {
			words = append(words, pair...)
		}
	}
	return words
}

func wordIf(applies bool, word string) []string {
	if applies {
		return []string{word}
	}
	return nil
}

func decimal(number *int) string {
	if number == nil {
		return ""
	}
	return strconv.Itoa(*number)
}

// accountSteps also creates the groups that users name, because a node image lacks some of Flatcar's, such as docker.
func accountSteps(passwd v2.Passwd) (steps []Step, err error) {
	addGroup := func(name string, flags ...string) string {
		return "getent group -- " + shell.Literal(name) + " >/dev/null || groupadd " + shellLine(append(flags, "--", name)...)
	}
	for _, group := range passwd.Groups {
		flags := append(withValues("-g", decimal(group.Gid), "-p", group.PasswordHash), wordIf(group.System, "-r")...)
		steps = append(steps, Setup{What: "create group " + oneLine(group.Name), Script: addGroup(group.Name, flags...)})
	}
	for i, user := range passwd.Users {
		login := CreateUser{Name: user.Name, PasswordHash: ptr.Deref(user.PasswordHash, "")}
		if !accountName.MatchString(user.Name) || strings.ContainsAny(login.PasswordHash, "\n\x00") {
			return nil, fmt.Errorf("passwd.users[%d] has an invalid name or password hash", i)
		}
		for _, key := range user.SSHAuthorizedKeys {
			login.AuthorizedKeys = append(login.AuthorizedKeys, string(key))
		}
		var script strings.Builder
		var groups []string
		for _, group := range user.Groups {
			groups = append(groups, strings.Split(string(group), ",")...)
		}
		for _, group := range slices.Concat(groups, wordIf(user.PrimaryGroup != "", user.PrimaryGroup)) {
			script.WriteString(addGroup(group))
		}
		flags := withValues("-u", decimal(user.UID), "-c", user.Gecos, "-d", user.HomeDir, "-s", user.Shell, "-g", user.PrimaryGroup, "-G", strings.Join(groups, ","))
		create := slices.Concat(flags, wordIf(!user.NoCreateHome, "-m"), wordIf(user.NoUserGroup, "-N"), wordIf(user.System, "-r"), wordIf(user.NoLogInit, "-l"))
		fmt.Fprintf(&script, "if ! id %s >/dev/null 2>&1; then useradd -p '*' %s", shell.Literal(user.Name), shellLine(append(create, user.Name)...))
		if len(flags) > 0 {
			script.WriteString("else usermod " + shellLine(append(flags, user.Name)...))
		}
		steps = append(steps, Setup{What: login.Title(), Script: script.String() + "fi\n" + loginScript(login)})
	}
	return steps, nil
}

func ownerOf(node ignition.Node) string {
	return cmp.Or(node.User.Name, decimal(node.User.ID), "root") + ":" + cmp.Or(node.Group.Name, decimal(node.Group.ID), "root")
}

// modeOf drops setuid, setgid and the sticky bit, as Ignition does before version 3.4.
func modeOf(node ignition.Node, otherwise int) uint32 {
	return uint32(ptr.Deref(node.Mode, otherwise) & 0o777)
}

func nodeSteps(storage ignition.Storage) (steps []Step, err error) {
	for _, node := range slices.Concat(storage.Directories, storage.Files, storage.Links) {
		if !path.IsAbs(node.Path) || strings.ContainsAny(node.Path, "\x00\n") || strings.HasPrefix(ownerOf(node), "-") {
			return nil, errors.New("an entry of storage has an invalid path or owner")
		}
	}
	// No directory is removed for overwrite: in a container it may be a mount from the host.
	for _, node := range storage.Directories {
		steps = append(steps, Setup{What: "create " + node.Path, Script: shellLine("mkdir", "-p", node.Path) +
			shellLine("chmod", fmt.Sprintf("%04o", modeOf(node, 0o755)), node.Path) + shellLine("chown", ownerOf(node), node.Path)})
	}
	left := maxContent
	for i, node := range storage.Files {
		step, err := fileStep(node, &left)
		if err != nil {
			return nil, fmt.Errorf("storage.files[%d]: %w", i, err)
		}
		steps = append(steps, step)
	}
	for _, node := range storage.Links {
		script := shellLine("ln", "-sfT", "--", node.Target, node.Path) + shellLine("chown", "-h", ownerOf(node), node.Path)
		if node.Hard {
			script = shellLine("ln", "-fT", "--", node.Target, node.Path)
		}
		steps = append(steps, Setup{What: "link " + node.Path, Script: shellLine("mkdir", "-p", path.Dir(node.Path)) + script})
	}
	return steps, nil
}

// fileStep reduces left, the number of bytes left for all files.
func fileStep(node ignition.Node, left *int) (Step, error) {
	file := WriteFile{Path: path.Clean(node.Path), Owner: ownerOf(node), Mode: modeOf(node, 0o644), Append: node.Contents.Source == ""}
	for _, part := range node.Parts() {
		header, text, _ := strings.Cut(part.Source, ",")
		if !strings.HasPrefix(header, "data:") {
			return Skipped{What: "file " + node.Path, Why: noDownloads}, nil
		}
		raw, err := dataurl.UnescapeToString(text)
		if err != nil {
			return nil, errors.New("its data URL is malformed")
		}
		encodings := slices.Concat(wordIf(part.Compression != "", "gzip"), wordIf(strings.HasSuffix(header, ";base64"), "base64"))
		content, err := decodeContent(strings.Join(encodings, "+"), raw, *left)
		if err != nil {
			return nil, err
		}
		*left -= len(content)
		file.Content = append(file.Content, content...)
	}
	file.KubeadmScript, file.KubeadmConfig = file.Path == ignition.KubeadmScript, file.Path == ignition.KubeadmConfig
	if file.KubeadmScript {
		file.Content = acceptEmptyDisksInScript(file.Content)
	}
	return file, nil
}
