// SPDX-License-Identifier: Apache-2.0

package main

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeagent/commands"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

func init() {
	// Without the small program slipway-host, the controllers send this one to nodes under that name.
	if name := filepath.Base(os.Args[0]); name == protocol.Name || strings.HasPrefix(name, protocol.Name+".") {
		runAsAgent = commands.Main
	}
}
