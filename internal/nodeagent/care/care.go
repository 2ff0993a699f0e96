// SPDX-License-Identifier: Apache-2.0

// Package care patches and reboots a host. Each command can be repeated, and the work runs in transient units, which need no connection.
package care

import (
	"encoding/json"
	"io"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

// APIServer is that of a control plane, with the virtual IP.
type APIServer interface {
	StopUntilReboot() error
}

type care struct{ *node.Node }

var idForm = regexp.MustCompile(`^[a-z0-9][-a-z0-9.]*$`)

// Run runs a command. The ID is that of a patch command, or of the boot that is to end.
func Run(n *node.Node, server APIServer, command, id string, input io.Reader, output io.Writer) {
	if !idForm.MatchString(id) && (command != "report" || id != "") {
		n.Failf("%q is no ID", id)
		return
	}
	switch c := (care{n}); command {
	case "report":
		n.Fail(json.NewEncoder(output).Encode(c.report(id)))
	case "patch":
		c.startPatch(id, input)
	case "patch-unit":
		c.runPatch(id, patchLimit)
	case "reboot":
		c.startReboot(id)
	case "reboot-unit":
		c.reboot(id, server)
	default:
		n.Failf("%q is no command for the maintenance of a host", command)
	}
}

func (c care) report(id string) (report protocol.Care) {
	report.BootID, report.RebootRequired = c.readBoot(protocol.RebootRequiredScript)
	report.Starting, report.Busy = Starting(c.Node), c.busy()
	if id != "" {
		report.Patch, report.Problem = c.patchState(folderOf(id))
	}
	return report
}

func (c care) readBoot(script string) (id string, rebootRequired bool) {
	first, rest, _ := strings.Cut(c.RunWithin(time.Minute, []string{"root=" + c.Tree.Root}, "sh", "-c", script), "\n")
	id, found := strings.CutPrefix(first, "boot=")
	if !found {
		c.Failf("/proc has no boot ID")
	}
	return id, rest != ""
}

func (c care) startUnit(unit, command, id string, flags ...string) {
	c.Run(slices.Concat([]string{"systemd-run", "--quiet", "--collect", "--unit=" + unit}, flags, []string{protocol.Program, "care", command, id})...)
}
