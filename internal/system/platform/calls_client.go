// SPDX-License-Identifier: Apache-2.0

//go:build !linux

package platform

import (
	"errors"
	"os"
	"os/exec"
)

// calls_linux.go describes these functions.

func DropCache(*os.File)                 {}
func FileHandle(string) string           { return "" }
func TieToThread(*exec.Cmd)              {}
func KillGroup(leader *os.Process) error { return leader.Kill() }
func OpenInotify() (*os.File, error)     { return nil, errors.ErrUnsupported }
func renameExclusive(_, _ string) error  { return errors.ErrUnsupported }
