// SPDX-License-Identifier: Apache-2.0

package gobuild

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeimage/filetree"
)

var mainClause = regexp.MustCompile(`(?m)^package main\b`)

// copyChanged copies the module of a program to dir, where it can import packages main of other modules and call their function Main, and
// where its omitted files are missing. Go allows no overlays in its module cache, so copies replace the modules. Their unchanged packages
// still come from the build cache.
func (t Toolchain) copyChanged(ctx context.Context, p Program, dir string) error {
	if err := os.CopyFS(dir, os.DirFS(p.Module)); err != nil {
		return err
	}
	run := func(args ...string) (string, error) {
		return Command{Dir: dir, Env: t.Environment(), Program: t.Path, Args: args}.Run(ctx)
	}
	changed := map[string][]string{}
	maps.Copy(changed, p.Imports)
	maps.Copy(changed, p.Omitted)
	for path := range p.Trimmed {
		changed[path] = nil
	}
	for path := range changed {
		// The download is compared with go.sum.
		if _, err := run("mod", "download", path); err != nil {
			return err
		}
		output, err := run("list", "-m", "-json", path)
		if err != nil {
			return err
		}
		var original struct{ Dir string }
		if err := json.Unmarshal([]byte(output), &original); err != nil {
			return fmt.Errorf("look up module %s: %w", path, err)
		}
		if err := os.CopyFS(filepath.Join(dir, path), os.DirFS(original.Dir)); err != nil {
			return err
		}
		for _, file := range p.Omitted[path] {
			if err := os.Remove(filepath.Join(dir, path, file)); err != nil {
				return err
			}
		}
		if trim, found := p.Trimmed[path]; found {
			file := filepath.Join(dir, path, trim.File)
			text, err := os.ReadFile(file)
			if err := cmp.Or(err, os.WriteFile(file, regexp.MustCompile(trim.Pattern).ReplaceAll(text, nil), 0o644)); err != nil {
				return err
			}
		}
		for _, folder := range p.Imports[path] {
			if err := exportMain(filepath.Join(dir, path, folder)); err != nil {
				return err
			}
		}
		if _, err := run("mod", "edit", "-replace", path+"=./"+path); err != nil {
			return err
		}
	}
	return nil
}

// exportMain renames the package main in a folder, and adds the function Main.
func exportMain(dir string) error {
	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		if filepath.Ext(entry.Name()) == ".go" {
			text, readErr := os.ReadFile(filepath.Join(dir, entry.Name()))
			err = errors.Join(err, readErr, filetree.WriteFile(dir, entry.Name(), mainClause.ReplaceAll(text, []byte("package imported")), 0o644))
		}
	}
	return errors.Join(err, filetree.WriteFile(dir, "slipway_export.go", []byte("package imported\n\nfunc Main() { main() }\n"), 0o644))
}

// LinkedModule returns the published module behind an entry of a program's build information: its replacement, unless that is a local copy.
func LinkedModule(module *debug.Module) *debug.Module {
	if module.Replace == nil || strings.HasPrefix(module.Replace.Path, ".") {
		return module
	}
	return module.Replace
}
