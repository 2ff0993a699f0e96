// SPDX-License-Identifier: Apache-2.0

package update

import (
	"regexp"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
)

// This file recognizes the messages of the programs of a node. The agent is built alone, without internal/system/foreign.

var (
	// lonely matches the last words of a program that misses its peers or its disk in the sandbox.
	lonely = regexp.MustCompile(`connection refused|network is unreachable|no route to host|dial (tcp|udp|unix)|deadline exceeded|` +
		`cannot fetch cluster info|no default routes|no space left on device`)
	// badFlag matches the refusals that depend on no file.
	badFlag = regexp.MustCompile(`unknown (shorthand )?flag|flag provided but not defined|unrecognized feature gate|cannot set feature gate`)
	// badPlugin is only a warning for containerd, which then serves no kubelet.
	badPlugin = regexp.MustCompile(`failed to load plugin.*?((?:invalid (?:plugin|cri image) config|toml: ).*)"`)
	// chatter matches klog's lines of information and warnings.
	chatter = regexp.MustCompile(`^[IW]\d{4} `)
)

func missedInSandbox(messages string) string { return lonely.FindString(node.LastLines(messages, 1)) }

func refusesFlag(messages string) bool { return badFlag.MatchString(messages) }

func refusesGate(messages, gate string) bool {
	return strings.Contains(node.LastLines(messages, 1), gate)
}

func pluginRefusal(messages string) string {
	if found := badPlugin.FindStringSubmatch(messages); found != nil {
		return found[1]
	}
	return ""
}

func isChatter(line string) bool { return chatter.MatchString(line) }
