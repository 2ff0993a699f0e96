// SPDX-License-Identifier: Apache-2.0

package ignition

import (
	"fmt"
	"slices"
	"strings"

	v2 "github.com/flatcar/ignition/config/v2_3/types"
	"k8s.io/utils/ptr"
)

// conflicts names the parts that only version 3 refuses. A machine would stop for them early in its boot, where only its console shows the cause.
func (c Config) conflicts() (found []string) {
	note := func(applies bool, part string) {
		if applies {
			found = append(found, part)
		}
	}
	s := c.Storage
	nodes := slices.Concat(s.Directories, s.Files, s.Links)
	note(repeats(nodes, pathOf), "a path that is more than one of file, directory and link")
	for _, link := range s.Links {
		folder := link.Path + "/"
		note(slices.ContainsFunc(nodes, func(node Node) bool { return strings.HasPrefix(node.Path, folder) }), "a path below one of storage.links")
		note(link.Target == "", "a link without a target")
	}
	note(repeats(s.Filesystems, func(m v2.Mount) string { return m.Device }), "a device with two filesystems")
	note(repeats(s.Raid, func(r v2.Raid) string { return r.Name }), "two arrays of one name")
	for _, array := range s.Raid {
		note(len(array.Devices) == 0 || len(unique(array.Devices)) < len(array.Devices), "an array with missing or repeated devices")
	}
	for _, disk := range s.Disks {
		sameLabel := repeats(disk.Partitions, func(p v2.Partition) string { return ptr.Deref(p.Label, fmt.Sprint(":", p.Number)) })
		note(sameLabel || Validate(disk) != nil, "partitions with the same label, number or place")
		note(slices.ContainsFunc(disk.Partitions, func(p v2.Partition) bool { return strings.Contains(ptr.Deref(p.Label, ""), ":") }), "a label with a colon")
	}
	refused := func(url string) bool { return url == "" || strings.HasPrefix(url, "oem:") }
	note(slices.ContainsFunc(c.sources(), refused), "a URL that is empty or of the scheme oem")
	return found
}

func repeats[T any](entries []T, key func(T) string) bool {
	return len(join(entries, key, last)) < len(entries)
}

func (c Config) sources() (urls []string) {
	if replace := c.Ignition.Config.Replace; replace != nil {
		urls = append(urls, replace.Source)
	}
	for _, merged := range c.Ignition.Config.Merge {
		urls = append(urls, merged.Source)
	}
	for _, authority := range c.Ignition.Security.CertificateAuthorities {
		urls = append(urls, authority.Source)
	}
	for _, file := range c.Storage.Files {
		for _, part := range file.Parts() {
			urls = append(urls, part.Source)
		}
	}
	return urls
}
