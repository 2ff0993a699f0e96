// SPDX-License-Identifier: Apache-2.0

package debianbase

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeimage/filetree"
)

const (
	BusyboxPackage   = "busybox-static"
	BusyboxProgram   = "usr/bin/busybox"
	BusyboxCopyright = "usr/share/doc/" + BusyboxPackage + "/copyright"
)

// busyboxCommands have links in /bin. A program of another architecture cannot be asked for its list. The shell finds all without links.
const busyboxCommands = "awk cat chmod chown cp date dd df du echo env false find grep head hostname httpd id ip kill ln ls mkdir mv nc netstat " +
	"nslookup ping ping6 printf ps rm sed sh sha256sum sleep stat sync tail tar tee test timeout touch true uname wc wget"

func (b Base) Busybox() string     { return filepath.Join(b.Dir, "busybox") }
func (b Base) busyboxList() string { return filepath.Join(b.Dir, "busybox.json") }

// ExtractBusybox writes the layer of BusyBox's image. root has the unpacked programs of the packages.
func (b Base) ExtractBusybox(root string, packages []ArchivedPackage) error {
	links := map[string]string{}
	for name := range strings.FieldsSeq(busyboxCommands) {
		links["bin/"+name] = "busybox"
	}
	var own []Package
	for _, p := range packages {
		if p.Name == BusyboxPackage {
			own = append(own, p.Package)
		}
	}
	list, err := json.Marshal(own)
	err = errors.Join(err, os.WriteFile(b.busyboxList(), list, 0o644), filetree.SymlinkAll(b.Busybox(), links),
		filetree.Copy(filepath.Join(root, BusyboxProgram), filepath.Join(b.Busybox(), "bin/busybox")),
		filetree.Copy(filepath.Join(root, BusyboxCopyright), filepath.Join(b.Busybox(), BusyboxCopyright)))
	if err != nil {
		return fmt.Errorf("copy BusyBox: %w", err)
	}
	return nil
}

// WithBusybox adds the package of BusyBox to others, for a bill of materials.
func (b Base) WithBusybox(others []Package) ([]Package, error) {
	var own []Package
	list, err := os.ReadFile(b.busyboxList())
	if err == nil {
		err = json.Unmarshal(list, &own)
	}
	if err != nil {
		return nil, fmt.Errorf("read package list: %w", err)
	}
	return append(own, others...), nil
}
