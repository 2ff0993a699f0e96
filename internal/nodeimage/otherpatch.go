// SPDX-License-Identifier: Apache-2.0

package nodeimage

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// compileOtherPatch compiles a patch release of Kubernetes that the sources do not pin. It works in a copy of their module, where
// Go verifies the modules that go.sum lacks with its checksum database.
func compileOtherPatch(ctx context.Context, o Options, t toolchain, r release, dir string) (partRecord, error) {
	work, err := makeUnfinished(dir)
	if err != nil {
		return partRecord{}, err
	}
	defer os.RemoveAll(work)
	copied := r
	copied.dir, copied.pinned = filepath.Join(work, filepath.Base(r.dir)), r.version
	if err := os.CopyFS(copied.dir, os.DirFS(r.dir)); err != nil {
		return partRecord{}, fmt.Errorf("copy %s: %w", r.dir, err)
	}
	if err := requirePatch(filepath.Join(copied.dir, "go.mod"), r.pinned, r.version); err != nil {
		return partRecord{}, err
	}
	p := kubernetesPart(copied)
	if t.user["GOSUMDB"] == "off" {
		o.notice("The sources of %s are not verified, because GOSUMDB is off. Slipway has the checksums of %s.", p, r.pinned)
	}
	done := o.phase("Downloading the sources of "+p.String(), "as Go modules")
	list := command{dir: copied.dir, env: t.environment(), program: t.path, args: append([]string{"list", "-mod=mod", "-deps"}, p.programs[0].pkgs...)}
	if _, err := list.run(ctx); err != nil {
		return partRecord{}, fmt.Errorf("download its sources (check that the release exists and that Go reaches its checksum database, or use %s): %w", r.pinned, err)
	}
	done("")
	return p.compile(ctx, o, t, dir)
}

// requirePatch changes the versions of Kubernetes and its staging modules in a go.mod file. Those of v1.37.1 are v0.37.1.
func requirePatch(file, pinned, wanted string) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	versions := regexp.MustCompile(`(?m)(\sk8s\.io/\S+ v[01])` + regexp.QuoteMeta(strings.TrimPrefix(pinned, "v1")) + `\b`)
	return os.WriteFile(file, versions.ReplaceAll(text, []byte("${1}"+strings.TrimPrefix(wanted, "v1"))), 0o644)
}
