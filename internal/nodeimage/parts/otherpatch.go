// SPDX-License-Identifier: Apache-2.0

package parts

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/internal/nodeimage/filetree"
	"github.com/slipway-project/slipway/internal/nodeimage/gobuild"
)

// compileOtherPatch compiles a patch release of Kubernetes that the sources do not pin. It works in a copy of their module, where
// Go verifies the modules that go.sum lacks with its checksum database.
func compileOtherPatch(ctx context.Context, o buildenv.Options, t gobuild.Toolchain, r catalog.Release, dir string) (Record, error) {
	work, err := filetree.MakeUnfinished(dir)
	if err != nil {
		return Record{}, err
	}
	defer os.RemoveAll(work)
	copied := r
	copied.Dir, copied.Pinned = filepath.Join(work, filepath.Base(r.Dir)), r.Version
	if err := os.CopyFS(copied.Dir, os.DirFS(r.Dir)); err != nil {
		return Record{}, fmt.Errorf("copy %s: %w", r.Dir, err)
	}
	if err := requirePatch(filepath.Join(copied.Dir, "go.mod"), r.Pinned, r.Version); err != nil {
		return Record{}, err
	}
	p := kubernetesPart(copied)
	if t.User["GOSUMDB"] == "off" {
		o.Noticef("The sources of %s are not verified, because GOSUMDB is off. Slipway has the checksums of %s.", p, r.Pinned)
	}
	done := o.Phase("Downloading the sources of "+p.String(), "as Go modules")
	list := gobuild.Command{Dir: copied.Dir, Env: t.Environment(), Program: t.Path, Args: append([]string{"list", "-mod=mod", "-deps"}, p.Programs[0].Packages...)}
	if _, err := list.Run(ctx); err != nil {
		return Record{}, fmt.Errorf("download its sources (check that the release exists and that Go reaches its checksum database, or use %s): %w", r.Pinned, err)
	}
	done("")
	return p.compile(ctx, o, t, dir)
}

// requirePatch changes the versions of Kubernetes and its staging modules in a go.mod file. For v1.37.1 these modules have v0.37.1.
func requirePatch(file, pinned, wanted string) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	versions := regexp.MustCompile(`(?m)(\sk8s\.io/\S+ v[01])` + regexp.QuoteMeta(strings.TrimPrefix(pinned, "v1")) + `\b`)
	return os.WriteFile(file, versions.ReplaceAll(text, []byte("${1}"+strings.TrimPrefix(wanted, "v1"))), 0o644)
}
