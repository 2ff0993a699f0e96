// SPDX-License-Identifier: Apache-2.0

package failover

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

const (
	hostsFile = "/etc/hosts"
	nameMark  = " # the API of this node's cluster, kept by slipway"
)

// addName only appends, because other programs write the file too, and a container has it as a mount.
func addName(tree undo.Tree, name string) error {
	text, line := tree.Text(hostsFile), nameAddress.String()+" "+name+nameMark+"\n"
	if strings.Contains("\n"+text, "\n"+line) {
		return nil
	}
	if text != "" && !strings.HasSuffix(text, "\n") {
		line = "\n" + line
	}
	file, err := os.OpenFile(tree.At(hostsFile), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
	if err != nil {
		return fmt.Errorf("add the name %s: %w", name, err)
	}
	_, err = file.WriteString(line)
	return errors.Join(err, file.Sync(), file.Close())
}

// removeName writes before it truncates, so that the file is never empty.
func removeName(tree undo.Tree) error {
	text := tree.Text(hostsFile)
	if !strings.Contains(text, nameMark) {
		return nil
	}
	lines := slices.DeleteFunc(slices.Collect(strings.Lines(text)), func(line string) bool { return strings.Contains(line, nameMark) })
	file, err := os.OpenFile(tree.At(hostsFile), os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	size, err := file.WriteString(strings.Join(lines, ""))
	if err == nil {
		err = file.Truncate(int64(size))
	}
	return errors.Join(err, file.Sync(), file.Close())
}
