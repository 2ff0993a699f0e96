// SPDX-License-Identifier: Apache-2.0

package gobuild

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path"
	"path/filepath"

	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
)

// Program is one run of go build.
type Program struct {
	Output   string   // file name; empty if several packages are built, which name the files
	Module   string   // directory with go.mod
	Packages []string // packages
	Alone    bool     // the directory is a part of the root module, and has alone.mod instead
	Tags     string
	Imports  map[string][]string // folders of the packages main that it imports, by module
	Omitted  map[string][]string // files of libraries that it compiles without, by module
	Trimmed  map[string]Trim     // by module

	C       bool                                               // contains C code
	Version func(context.Context, Toolchain) ([]string, error) // linker settings for -X
}

// Trim removes the matches of a pattern from a file of a module.
type Trim struct{ File, Pattern string }

// Files returns the names of the compiled programs.
func (p Program) Files() []string {
	if p.Output != "" {
		return []string{p.Output}
	}
	var names []string
	for _, pkg := range p.Packages {
		names = append(names, path.Base(pkg))
	}
	return names
}

// Build compiles the program of a part into a directory.
func (p Program) Build(ctx context.Context, o buildenv.Options, t Toolchain, part, dir string) error {
	done := o.Phase("Compiling "+part, "from "+filepath.Base(p.Module))
	var flags []string
	if p.Version != nil {
		var err error
		if flags, err = p.Version(ctx, t); err != nil {
			return err
		}
	}
	if p.Alone {
		module := filepath.Join(dir, ".module")
		defer os.RemoveAll(module)
		err := os.CopyFS(module, os.DirFS(p.Module))
		if err := cmp.Or(err, os.Rename(module+"/alone.mod", module+"/go.mod"), os.Rename(module+"/alone.sum", module+"/go.sum")); err != nil {
			return fmt.Errorf("copy the sources of %s: %w", part, err)
		}
		p.Module = module
	}
	if p.Imports != nil || p.Omitted != nil || p.Trimmed != nil {
		module := filepath.Join(dir, ".module")
		defer os.RemoveAll(module)
		if err := t.copyChanged(ctx, p, module); err != nil {
			return fmt.Errorf("copy the sources of %s: %w", part, err)
		}
		p.Module = module
	}
	t.amount, t.c = o.Amount, p.C
	// With a trailing separator, go build writes one file for each package into the directory.
	if err := t.Build(ctx, p.Module, dir+string(filepath.Separator)+p.Output, p.Tags, flags, p.Packages); err != nil {
		return err
	}
	done("")
	return nil
}
