// SPDX-License-Identifier: Apache-2.0

package nodeupdate

import (
	"context"
	"embed"
	"errors"
	"io"
	"strings"
	"sync"

	"github.com/slipway-project/slipway/internal/providers/access"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
)

//go:embed scripts
var scripts embed.FS

// script has all commands and the unit's work.
var script = sync.OnceValue(func() string {
	var text strings.Builder
	for _, name := range []string{"state", "files", "images", "components", "unit", "commands"} {
		part, _ := scripts.ReadFile("scripts/" + name + ".sh") // embedded
		text.Write(part)
	}
	return text.String()
})

var unitPaths = []string{"/etc/systemd/system/" + access.UpdateUnit, "/etc/systemd/system/multi-user.target.wants/" + access.UpdateUnit}

const unitText = `[Unit]
Description=Update of this node in place, started by slipway
After=containerd.service slipway-boot-commands.service
ConditionPathExists=` + access.UpdateFolder + `/state
ConditionPathExists=!/var/lib/slipway/host/releasing
StartLimitIntervalSec=0

[Service]
ExecStart=/bin/sh ` + access.UpdateScript + ` unit
Restart=on-failure
RestartForceExitStatus=SIGTERM SIGINT SIGHUP
RestartSec=1
RuntimeMaxSec=20min
TimeoutStopSec=5
`

// run runs a command of the script for an attempt, and returns its output.
func run(ctx context.Context, node access.Node, stdin io.Reader, command, id string, arguments ...string) (string, error) {
	var output boundedText
	if err := node.Run(ctx, script(), stdin, &output, append([]string{command, id}, arguments...)...); err != nil {
		return "", errors.New(cloudconfig.Redact(err.Error()))
	}
	return string(output), nil
}

// boundedText keeps a machine from filling the memory of the controllers.
type boundedText []byte

func (b *boundedText) Write(data []byte) (int, error) {
	if len(*b)+len(data) > 8<<20 {
		return 0, errors.New("the machine sends too much data")
	}
	*b = append(*b, data...)
	return len(data), nil
}

func parseFacts(output string) map[string]string {
	facts := map[string]string{}
	for line := range strings.Lines(output) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		facts[key] = value
	}
	return facts
}
