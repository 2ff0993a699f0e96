// SPDX-License-Identifier: Apache-2.0

package ignition

import (
	"cmp"
	"fmt"
	"path"
	"slices"

	v2 "github.com/flatcar/ignition/config/v2_3/types"
	"github.com/vincent-petithory/dataurl"
	"k8s.io/utils/ptr"
)

// File returns an entry that writes content to the root file system.
func File(name string, mode int, content string) v2.File {
	return v2.File{
		Node:          v2.Node{Filesystem: RootFilesystem, Path: name},
		FileEmbedded1: v2.FileEmbedded1{Mode: &mode, Contents: v2.FileContents{Source: "data:," + dataurl.EscapeString(content)}},
	}
}

// convert keeps the effect of a configuration. Version 2 applies entries of one name in order, and version 3 refuses them, so they are joined.
func convert(old v2.Config) (config Config, lost []string) {
	header := &config.Ignition
	header.Version, header.Timeouts, header.Config.Replace = Version3+".0", old.Ignition.Timeouts, old.Ignition.Config.Replace
	header.Config.Merge = join(old.Ignition.Config.Append, func(r v2.ConfigReference) string { return r.Source }, last)
	header.Security.CertificateAuthorities = join(old.Ignition.Security.CertificateAuthorities, func(r v2.CaReference) string { return r.Source }, last)
	config.Systemd.Units = join(old.Systemd.Units, func(u v2.Unit) string { return u.Name }, joinUnits)
	config.Passwd.Groups = join(old.Passwd.Groups, func(g v2.PasswdGroup) string { return g.Name }, last)
	config.Passwd.Users = join(old.Passwd.Users, func(u v2.PasswdUser) string { return u.Name }, joinUsers)
	if slices.ContainsFunc(old.Passwd.Users, func(u v2.PasswdUser) bool { return u.Create != nil }) {
		lost = append(lost, "the deprecated key create of a user")
	}
	config.Storage.addDevices(old.Storage)
	if !config.Storage.addNodes(old) {
		lost = append(lost, "a path on a filesystem other than root")
	}
	// Version 2 writes units after files, and recent programs refuse both at one path.
	units := map[string]bool{}
	for _, unit := range config.Systemd.Units {
		for _, file := range UnitFiles(unit) {
			units[file.Name] = true
		}
	}
	config.Storage.Files = slices.DeleteFunc(config.Storage.Files, func(file Node) bool { return units[file.Path] })
	return config, lost
}

// UnitFiles returns the texts of a unit and of its drop-ins, with their paths as names.
func UnitFiles(unit v2.Unit) []v2.SystemdDropin {
	files := []v2.SystemdDropin{{Name: path.Join(UnitFolder, unit.Name), Contents: unit.Contents}}
	for _, dropin := range unit.Dropins {
		files = append(files, v2.SystemdDropin{Name: path.Join(UnitFolder, unit.Name+".d", dropin.Name), Contents: dropin.Contents})
	}
	return slices.DeleteFunc(files, func(file v2.SystemdDropin) bool { return file.Contents == "" })
}

// join returns one entry for each key. The first entry of a key is combined with the zero value.
func join[T any](entries []T, key func(T) string, combine func(earlier, later T) T) (joined []T) {
	places := map[string]int{}
	for _, entry := range entries {
		at, found := places[key(entry)]
		if !found {
			var zero T
			at, joined = len(joined), append(joined, zero)
			places[key(entry)] = at
		}
		joined[at] = combine(joined[at], entry)
	}
	return joined
}

func last[T any](_, later T) T { return later }

func unique[T ~string](texts []T) []T {
	return join(texts, func(text T) string { return string(text) }, last)
}

func joinUnits(earlier, later v2.Unit) v2.Unit {
	if later.Enable {
		later.Enabled = new(true)
	}
	dropins := slices.DeleteFunc(slices.Concat(earlier.Dropins, later.Dropins), func(d v2.SystemdDropin) bool { return d.Contents == "" })
	return v2.Unit{
		Name: later.Name, Contents: cmp.Or(later.Contents, earlier.Contents), Mask: later.Mask || earlier.Mask && later.Contents == "",
		Enabled: cmp.Or(earlier.Enabled, later.Enabled), // both become presets, of which systemd takes the first
		Dropins: join(dropins, func(d v2.SystemdDropin) string { return d.Name }, last),
	}
}

// joinUsers follows useradd for the first entry, and usermod for the others.
func joinUsers(user, later v2.PasswdUser) v2.PasswdUser {
	if user.Name == "" {
		user = later
	}
	user.Gecos, user.HomeDir, user.Shell = cmp.Or(later.Gecos, user.Gecos), cmp.Or(later.HomeDir, user.HomeDir), cmp.Or(later.Shell, user.Shell)
	user.UID, user.PrimaryGroup = cmp.Or(later.UID, user.UID), cmp.Or(later.PrimaryGroup, user.PrimaryGroup)
	user.PasswordHash = cmp.Or(later.PasswordHash, user.PasswordHash)
	if len(later.Groups) > 0 {
		user.Groups = unique(later.Groups)
	}
	if len(later.SSHAuthorizedKeys) > 0 {
		user.SSHAuthorizedKeys = unique(later.SSHAuthorizedKeys)
	}
	return user
}

func (s *Storage) addDevices(old v2.Storage) {
	s.Raid = old.Raid
	s.Disks = join(old.Disks, func(d v2.Disk) string { return path.Clean(d.Device) }, func(earlier, later v2.Disk) v2.Disk {
		if later.WipeTable {
			earlier = v2.Disk{WipeTable: true}
		}
		return v2.Disk{Device: path.Clean(later.Device), WipeTable: earlier.WipeTable, Partitions: append(earlier.Partitions, later.Partitions...)}
	})
	for i, disk := range s.Disks {
		for j, partition := range disk.Partitions {
			// Version 3 needs a label or a number. A number could select a partition that exists, instead of the next free one.
			if partition.Number == 0 && ptr.Deref(partition.Label, "") == "" {
				disk.Partitions[j].Label = new(fmt.Sprintf("disk%d-part%d", i+1, j+1))
			}
		}
	}
	for _, filesystem := range old.Filesystems {
		if filesystem.Mount == nil {
			continue
		}
		mount := *filesystem.Mount
		if create := mount.Create; create != nil {
			mount.WipeFilesystem = create.Force
			for _, option := range create.Options {
				mount.Options = append(mount.Options, v2.MountOption(option))
			}
		}
		mount.Device, mount.Create = path.Clean(mount.Device), nil
		s.Filesystems = append(s.Filesystems, mount)
	}
}

// addNodes leaves out the nodes of other file systems. Version 3 would need to know where the machine mounts them.
func (s *Storage) addNodes(old v2.Config) (complete bool) {
	complete = true
	add := func(list *[]Node, from v2.Node, node Node) {
		if from.Filesystem != RootFilesystem {
			complete = false
			return
		}
		node.Path, node.Overwrite = path.Clean(from.Path), ptr.Deref(from.Overwrite, node.Overwrite)
		node.User, node.Group = ptr.Deref(from.User, v2.NodeUser{}), ptr.Deref(from.Group, v2.NodeGroup{})
		*list = append(*list, node)
	}
	for _, directory := range old.Storage.Directories {
		add(&s.Directories, directory.Node, Node{Mode: directory.Mode})
	}
	for _, file := range slices.Concat(old.Storage.Files, networkFiles(old.Networkd)) {
		file.Contents.Source = cmp.Or(file.Contents.Source, "data:,")
		if file.Append {
			add(&s.Files, file.Node, Node{Mode: file.Mode, Append: []v2.FileContents{file.Contents}})
		} else {
			add(&s.Files, file.Node, Node{Mode: file.Mode, Contents: file.Contents, Overwrite: true})
		}
	}
	for _, link := range old.Storage.Links {
		add(&s.Links, link.Node, Node{Target: link.Target, Hard: link.Hard})
	}
	s.Directories, s.Files, s.Links = join(s.Directories, pathOf, last), join(s.Files, pathOf, joinFiles), join(s.Links, pathOf, last)
	return complete
}

func pathOf(node Node) string { return node.Path }

func joinFiles(earlier, later Node) Node {
	if len(later.Append) > 0 {
		later.Contents, later.Overwrite, later.Append = earlier.Contents, earlier.Overwrite, append(earlier.Append, later.Append...)
		later.User, later.Group, later.Mode = cmp.Or(later.User, earlier.User), cmp.Or(later.Group, earlier.Group), cmp.Or(later.Mode, earlier.Mode)
	}
	return later
}

// networkFiles replaces the section networkd, which version 3 lacks.
func networkFiles(networkd v2.Networkd) (files []v2.File) {
	add := func(name, content string) {
		if content != "" {
			files = append(files, File("/etc/systemd/network/"+name, 0o644, content))
		}
	}
	for _, unit := range networkd.Units {
		add(unit.Name, unit.Contents)
		for _, dropin := range unit.Dropins {
			add(unit.Name+".d/"+dropin.Name, dropin.Contents)
		}
	}
	return files
}
