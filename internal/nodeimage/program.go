// SPDX-License-Identifier: Apache-2.0

package nodeimage

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path"
	"path/filepath"
)

// program is one run of go build.
type program struct {
	output  string   // file name; empty if several packages are built, which name the files
	module  string   // directory with go.mod
	pkgs    []string // packages
	alone   bool     // the directory is a part of the root module, and has alone.mod instead
	tags    string
	imports map[string][]string                                // folders of the packages main that it imports, by module
	c       bool                                               // contains C code
	version func(context.Context, toolchain) ([]string, error) // linker settings for -X
}

// files returns the names of the compiled programs.
func (p program) files() []string {
	if p.output != "" {
		return []string{p.output}
	}
	var names []string
	for _, pkg := range p.pkgs {
		names = append(names, path.Base(pkg))
	}
	return names
}

// build compiles the program of a part into a directory.
func (p program) build(ctx context.Context, o Options, t toolchain, part, dir string) error {
	done := o.phase("Compiling "+part, "from "+filepath.Base(p.module))
	var flags []string
	if p.version != nil {
		var err error
		if flags, err = p.version(ctx, t); err != nil {
			return err
		}
	}
	if p.alone {
		module := filepath.Join(dir, ".module")
		defer os.RemoveAll(module)
		err := os.CopyFS(module, os.DirFS(p.module))
		if err := cmp.Or(err, os.Rename(module+"/alone.mod", module+"/go.mod"), os.Rename(module+"/alone.sum", module+"/go.sum")); err != nil {
			return fmt.Errorf("copy the sources of %s: %w", part, err)
		}
		p.module = module
	}
	if p.imports != nil {
		module := filepath.Join(dir, ".module")
		defer os.RemoveAll(module)
		if err := t.copyWithImports(ctx, p.module, module, p.imports); err != nil {
			return fmt.Errorf("copy the sources of %s: %w", part, err)
		}
		p.module = module
	}
	t.amount, t.c = o.Amount, p.c
	// With a trailing separator, go build writes one file for each package into the directory.
	if err := t.build(ctx, p.module, dir+string(filepath.Separator)+p.output, p.tags, flags, p.pkgs); err != nil {
		return err
	}
	done("")
	return nil
}
