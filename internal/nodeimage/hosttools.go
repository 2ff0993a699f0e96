// SPDX-License-Identifier: Apache-2.0

package nodeimage

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"

	"github.com/slipway-project/slipway/internal/nodeimage/filetree"
	"github.com/slipway-project/slipway/internal/nodeimage/parts"
)

// placeHostTools makes programs of the images available on a host. They are hard links to the images' files, so they need no space.
func (c *nodeContent) placeHostTools(root string) error {
	err := c.placeEtcdTools(filepath.Join(root, "tools/etcd"))
	for _, name := range parts.EtcdTools {
		// Through a link, a user who copies another etcdctl to /usr/local/bin would overwrite the server in etcd's image.
		script := fmt.Appendf(nil, "#!/bin/sh\nexec /%s/tools/etcd/%s \"$@\"\n", hostRoot, name)
		err = errors.Join(err, filetree.WriteFile(root, "bin/"+name, script, 0o755))
	}
	return errors.Join(err, c.placeNetfilter(filepath.Join(root, "tools")))
}

// netfilterScript runs a program of Debian with its own loader and libraries, which works on any distribution.
const netfilterScript = `#!/bin/sh
root=${0%%/*}/../netfilter
XTABLES_LIBDIR="$root/%[2]s/xtables" exec "$root/%[1]s" --library-path "$root/%[2]s" "$root"/usr/sbin/%[3]s "$@"
`

// placeNetfilter writes a folder for the PATH of containerd and one for that of the kubelet.
//
// containerd gets only nft. The plugin portmap prefers iptables, and would no longer remove the rules that it has written with a host's nft.
func (c *nodeContent) placeNetfilter(tools string) error {
	var loader, libraries string
	err := fs.WalkDir(os.DirFS(c.netfilter), "usr", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		if isLoader, _ := path.Match("ld-linux*", entry.Name()); isLoader {
			loader = name
		} else if entry.Name() == "libc.so.6" {
			libraries = path.Dir(name)
		}
		return filetree.Link(filepath.Join(c.netfilter, name), filepath.Join(tools, "netfilter", name))
	})
	if err != nil {
		return err
	}
	if loader == "" || libraries == "" {
		return fmt.Errorf("%s lacks the C library; build again with --no-cache", c.netfilter)
	}
	commands := map[string]string{"containerd/nft": "nft"}
	for _, name := range []string{"iptables", "iptables-restore", "ip6tables", "ip6tables-restore"} {
		commands["kubelet/"+name] = "xtables-nft-multi " + name
	}
	for name, command := range commands {
		err = errors.Join(err, filetree.WriteFile(tools, name, fmt.Appendf(nil, netfilterScript, loader, libraries, command), 0o755))
	}
	return err
}
