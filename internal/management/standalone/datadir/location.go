// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"strings"

	"github.com/slipway-project/slipway/internal/system/platform"
)

// location identifies a data directory. A rename, a link or another mount keeps inode and handle; a
// copy has new ones.
type location struct {
	Path  string `json:"path"`
	Inode uint64 `json:"inode"`
	// Handle is the file handle. Unlike an inode number, it is never reused. Some file systems have
	// none.
	Handle string `json:"handle,omitempty"`
	// Machine is derived from the ID of the installed system; most containers have none. Host is the
	// host name, for messages.
	Machine string `json:"machine,omitempty"`
	Host    string `json:"host,omitempty"`
}

func (d Dir) location() (location, error) {
	info, err := os.Stat(string(d))
	if err != nil {
		return location{}, fmt.Errorf("find data directory: %w", err)
	}
	p := location{Path: string(d), Inode: platform.InodeOf(info).Number, Handle: platform.FileHandle(string(d)), Machine: machineFingerprint()}
	p.Host, _ = os.Hostname()
	return p, nil
}

// machineFingerprint hashes the machine ID, which machine-id(5) treats as confidential.
func machineFingerprint() string {
	id, err := os.ReadFile("/etc/machine-id")
	text := strings.TrimSpace(string(id))
	if err != nil || len(text) != 32 {
		return ""
	}
	sum := hmac.New(sha256.New, []byte(text))
	sum.Write([]byte("slipway data directory"))
	return hex.EncodeToString(sum.Sum(nil)[:16])
}

func (p location) isSameMachine(other location) bool {
	return p.Machine == "" || other.Machine == "" || p.Machine == other.Machine
}

// isSameDirectory ignores the path, because the directory may have been renamed.
func (p location) isSameDirectory(other location) bool {
	return p.isSameMachine(other) && p.Inode == other.Inode && (p.Handle == "" || other.Handle == "" || p.Handle == other.Handle)
}
