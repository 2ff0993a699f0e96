// SPDX-License-Identifier: Apache-2.0

package parts

import (
	"debug/elf"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

var machines = map[elf.Machine]string{elf.EM_X86_64: "amd64", elf.EM_AARCH64: "arm64"}

// CheckArchitecture returns an error for a program or library of another architecture among some files and folders. A node would only
// report "exec format error", after its installation.
func CheckArchitecture(architecture string, paths ...string) error {
	check := func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		found, err := architectureOf(path)
		if err == nil && found != "" && found != architecture {
			return fmt.Errorf("%.80q is a program for %s, not %s", entry.Name(), found, architecture)
		}
		return err
	}
	for _, path := range paths {
		if err := filepath.WalkDir(path, check); err != nil {
			return err
		}
	}
	return nil
}

// architectureOf returns "" for a file without an ELF header, such as a script.
func architectureOf(path string) (string, error) {
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	const machineOffset = 18
	var header [machineOffset + 2]byte
	if _, err := file.ReadAt(header[:], 0); errors.Is(err, io.EOF) {
		return "", nil
	} else if err != nil || string(header[:len(elf.ELFMAG)]) != elf.ELFMAG {
		return "", err
	}
	machine := elf.Machine(binary.LittleEndian.Uint16(header[machineOffset:]))
	if name, supported := machines[machine]; supported {
		return name, nil
	}
	return machine.String(), nil
}
