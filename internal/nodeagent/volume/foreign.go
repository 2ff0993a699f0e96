// SPDX-License-Identifier: Apache-2.0

package volume

import (
	"regexp"
	"strings"
	"syscall"
)

// This file recognizes the messages of restic and crictl. The agent is built alone, without internal/system/foreign.

// exitStatus matches the last line of crictl, whose own status is 1 for each failure.
var exitStatus = regexp.MustCompile(`command terminated with exit code (\d{1,3})\W*$`)

func resticLacksSpace(message string) bool { return strings.Contains(message, syscall.ENOSPC.Error()) }

func resticMissesFile(message string) bool { return strings.HasSuffix(message, syscall.ENOENT.Error()) }

// statusInContainer returns the exit status of the command that crictl has run; empty if it could run none.
func statusInContainer(output []byte) string {
	if found := exitStatus.FindSubmatch(output); found != nil {
		return string(found[1])
	}
	return ""
}
