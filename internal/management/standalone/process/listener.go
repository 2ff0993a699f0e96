// SPDX-License-Identifier: Apache-2.0

package process

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
)

// FindListener describes the process that listens on a TCP port, such as "nginx (process 812)". It returns nothing if it
// finds none, for example because the process belongs to another user.
func FindListener(port int) string {
	var sockets []string
	for _, table := range []string{"/proc/net/tcp", "/proc/net/tcp6"} {
		content, err := os.ReadFile(table)
		if err != nil {
			continue
		}
		for _, inode := range listeningInodes(string(content), port) {
			sockets = append(sockets, "socket:["+inode+"]")
		}
	}
	if len(sockets) == 0 {
		return ""
	}
	pids, err := List()
	if err != nil {
		return ""
	}
	for _, pid := range pids {
		if slices.ContainsFunc(OpenFiles(pid), func(path string) bool { return slices.Contains(sockets, path) }) {
			name, _ := os.ReadFile(fmt.Sprintf("/proc/%d/comm", pid))
			return fmt.Sprintf("%s (process %d)", strings.TrimSpace(string(name)), pid)
		}
	}
	return ""
}

// listeningInodes parses a table such as /proc/net/tcp (proc_pid_net(5)): column 2 is the local address and port in
// hexadecimal, column 4 the state (0A: listening), column 10 the inode of the socket.
func listeningInodes(table string, port int) []string {
	var inodes []string
	for line := range strings.Lines(table) {
		fields := strings.Fields(line)
		if len(fields) < 10 || fields[3] != "0A" {
			continue
		}
		_, hex, found := strings.Cut(fields[1], ":")
		if !found {
			continue
		}
		if number, err := strconv.ParseUint(hex, 16, 16); err == nil && int(number) == port {
			inodes = append(inodes, fields[9])
		}
	}
	return inodes
}
