// SPDX-License-Identifier: Apache-2.0

package nodeimage

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

const (
	busyboxPackage   = "busybox-static"
	busyboxProgram   = "usr/bin/busybox"
	busyboxCopyright = "usr/share/doc/" + busyboxPackage + "/copyright"
)

// busyboxCommands have links in /bin. A program of another architecture cannot be asked for its list. The shell finds all without links.
const busyboxCommands = "awk cat chmod chown cp date dd df du echo env false find grep head hostname httpd id ip kill ln ls mkdir mv nc netstat " +
	"nslookup ping ping6 printf ps rm sed sh sha256sum sleep stat sync tail tar tee test timeout touch true uname wc wget"

func (b base) busybox() string     { return filepath.Join(b.dir, "busybox") }
func (b base) busyboxList() string { return filepath.Join(b.dir, "busybox.json") }

// extractBusybox writes the layer of BusyBox's image. root has the unpacked programs of the packages.
func (b base) extractBusybox(root string, packages []archivedPackage) error {
	links := map[string]string{}
	for name := range strings.FieldsSeq(busyboxCommands) {
		links["bin/"+name] = "busybox"
	}
	var own []debianPackage
	for _, p := range packages {
		if p.Name == busyboxPackage {
			own = append(own, p.debianPackage)
		}
	}
	list, err := json.Marshal(own)
	err = errors.Join(err, os.WriteFile(b.busyboxList(), list, 0o644), symlinkAll(b.busybox(), links),
		copyFile(filepath.Join(root, busyboxProgram), filepath.Join(b.busybox(), "bin/busybox")),
		copyFile(filepath.Join(root, busyboxCopyright), filepath.Join(b.busybox(), busyboxCopyright)))
	if err != nil {
		return fmt.Errorf("copy BusyBox: %w", err)
	}
	return nil
}

// withBusybox adds the package of BusyBox to others, for a bill of materials.
func (b base) withBusybox(others []debianPackage) ([]debianPackage, error) {
	var own []debianPackage
	list, err := os.ReadFile(b.busyboxList())
	if err == nil {
		err = json.Unmarshal(list, &own)
	}
	if err != nil {
		return nil, fmt.Errorf("read package list: %w", err)
	}
	return append(own, others...), nil
}
