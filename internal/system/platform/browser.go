// SPDX-License-Identifier: Apache-2.0

package platform

import (
	"os"
	"os/exec"
)

// OpenBrowser opens a link on the user's desktop, if there is one. It may return only when the browser ends.
func OpenBrowser(link string) error {
	var command *exec.Cmd
	switch {
	case IsLinux() && os.Getenv("DISPLAY")+os.Getenv("WAYLAND_DISPLAY") == "", !IsLinux() && os.Getenv("SSH_CONNECTION") != "":
		return nil // a browser for text, or one on another screen, would spend a link that works once
	case System == "darwin":
		command = exec.Command("open", link)
	case System == "windows":
		command = exec.Command("rundll32", "url.dll,FileProtocolHandler", link) // "start" would pass the link through cmd's parser
	default:
		command = exec.Command("xdg-open", link)
	}
	Detach(command) // Ctrl-C must not end the browser
	return command.Run()
}
