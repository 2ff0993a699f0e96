// SPDX-License-Identifier: Apache-2.0

package parts

import (
	"debug/buildinfo"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"

	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/filetree"
	"github.com/slipway-project/slipway/internal/nodeimage/gobuild"
)

const (
	// recordsFile is the file in a directory of binaries that describes its parts.
	recordsFile = ".parts.json"
	// completeFile marks a directory with all binaries of a management cluster. Earlier versions wrote the
	// hash of all sources to it, and had no recordsFile.
	completeFile = ".inputs"
)

// Origins of a part.
const (
	fromPackage = "package"
	fromRelease = buildenv.FromRelease
	FromSource  = buildenv.FromSource
	// FromBase marks a part that was not obtained, and for which the Debian packages have a substitute.
	FromBase = "base"
)

// Record describes a part in a directory of binaries.
type Record struct {
	Version string `json:"version,omitempty"`
	Origin  string `json:"origin"`
	// Inputs is the hash of the sources of a compiled part (part.inputs).
	Inputs string `json:"inputs,omitempty"`
	// URL and Checksum identify a release file.
	URL      string `json:"url,omitempty"`
	Checksum string `json:"checksum,omitempty"`
	// Libraries are the C compiler and libraries of a compiled part, with their versions.
	Libraries []string `json:"libraries,omitempty"`
	Files     []string `json:"files"` // with symbolic links
}

// readRecords returns the parts in a directory by name. It recognizes the directories of earlier versions
// by the build information in their programs.
func readRecords(dir string, expected []Part) (map[string]Record, error) {
	records := map[string]Record{}
	data, err := os.ReadFile(filepath.Join(dir, recordsFile))
	if err == nil {
		err = json.Unmarshal(data, &records)
		if err != nil {
			return map[string]Record{}, nil // only a damaged disk causes this; obtain the parts again
		}
		return records, nil
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("read the list of binaries: %w", err)
	}
	if _, err := os.Stat(filepath.Join(dir, completeFile)); err != nil {
		return records, nil
	}
	for _, p := range expected {
		if record, found := recognize(dir, p); found {
			records[p.Name] = record
		}
	}
	return records, nil
}

// recognize returns the record of a compiled part without one. Only upstream programs contain their
// version.
func recognize(dir string, p Part) (Record, bool) {
	record := Record{Origin: FromSource}
	for _, program := range p.Programs {
		record.Files = append(record.Files, program.Files()...)
	}
	if p.module == "" || len(record.Files) == 0 {
		return Record{}, false
	}
	current := true
	for _, name := range record.Files {
		info, err := buildinfo.ReadFile(filepath.Join(dir, name))
		if err != nil {
			return Record{}, false
		}
		for _, module := range append([]*debug.Module{&info.Main}, info.Deps...) {
			if module.Path == p.module {
				record.Version = module.Version
			}
			if module.Replace != nil {
				module = module.Replace
			}
			sum, err := gobuild.ModuleSum(filepath.Join(p.Programs[0].Module, "go.sum"), module.Path, module.Version)
			current = current && (module.Sum == "" || (err == nil && sum == module.Sum))
		}
	}
	if current {
		record.Inputs, _ = p.Inputs() // without it, the part counts as outdated
	}
	for _, names := range p.Links {
		for _, name := range names {
			if _, err := os.Stat(filepath.Join(dir, name)); err == nil {
				record.Files = append(record.Files, name)
			}
		}
	}
	return record, record.Version != ""
}

func writeRecords(dir string, records map[string]Record) error {
	data, err := json.MarshalIndent(records, "", "  ")
	if err != nil {
		return fmt.Errorf("encode the list of binaries: %w", err)
	}
	return filetree.ReplaceFile(filepath.Join(dir, recordsFile), append(data, '\n'))
}

// Install moves the files of a part from a directory on the same file system to a directory of binaries.
// Running programs continue. If it is interrupted, the part is missing.
func Install(from, dir string, set Set, name string, record Record) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return fmt.Errorf("create directory: %w", err)
	}
	records, err := readRecords(dir, set.Parts)
	if err != nil {
		return err
	}
	old := records[name]
	if slices.Contains(managementParts, name) {
		if err := os.Remove(filepath.Join(dir, completeFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("replace %s: %w", name, err)
		}
	}
	delete(records, name)
	if err := writeRecords(dir, records); err != nil {
		return err
	}
	for _, file := range record.Files {
		if err := os.Rename(filepath.Join(from, file), filepath.Join(dir, file)); err != nil {
			return fmt.Errorf("install %s: %w", name, err)
		}
	}
	for _, file := range old.Files {
		if !slices.Contains(record.Files, file) {
			if err := os.Remove(filepath.Join(dir, file)); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return fmt.Errorf("remove the former %s: %w", name, err)
			}
		}
	}
	records[name] = record
	if err := writeRecords(dir, records); err != nil {
		return err
	}
	for _, needed := range managementParts {
		if _, found := records[needed]; !found {
			return nil
		}
	}
	return filetree.ReplaceFile(filepath.Join(dir, completeFile), []byte("complete\n"))
}
