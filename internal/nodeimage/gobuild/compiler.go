// SPDX-License-Identifier: Apache-2.0

package gobuild

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
)

// cPackages are the Debian packages that programs with C code need. They are linked statically, so that the
// programs run on every node.
var cPackages = []string{"gcc", "libc6-dev", "libseccomp-dev"}

// cSettings replace the settings for pure Go in builds of programs with C code. Debug information would
// contain paths of this machine.
var cSettings = []string{
	"CGO_ENABLED=1", "CC=gcc", "CGO_CFLAGS=-O2", "CGO_CPPFLAGS=", "CGO_LDFLAGS=", "PKG_CONFIG=pkg-config", "PKG_CONFIG_PATH=",
}

// cLinker are the linker's options for a static program without a build ID.
const cLinker = ` -linkmode external -extldflags "-static-pie -Wl,--build-id=none"`

// FindCompiler returns an error with the remedy if programs with C code cannot be compiled.
func FindCompiler(ctx context.Context) error {
	problem := errors.New("compiling it needs gcc, pkg-config and the static library of libseccomp; install your distribution's packages for them (Debian's are pkg-config " + strings.Join(cPackages, " ") + ")")
	for _, name := range []string{"gcc", "pkg-config"} {
		if _, err := findProgram(name, "", ""); err != nil {
			return problem
		}
	}
	dir, err := Command{Program: "pkg-config", Args: []string{"--variable=libdir", "libseccomp"}}.Run(ctx)
	if err != nil {
		return problem
	}
	if _, err := os.Stat(filepath.Join(strings.TrimSpace(dir), "libseccomp.a")); err != nil {
		return problem
	}
	return nil
}

// CompilerVersions returns the versions of the compiler and the C libraries: from Debian's packages or,
// on other distributions, from the programs themselves.
func CompilerVersions(ctx context.Context) []string {
	query := Command{Program: "dpkg-query", Args: append([]string{"--show", "--showformat=${Package} ${Version}\n"}, cPackages...)}
	if output, err := query.Run(ctx); err == nil {
		return strings.Split(strings.TrimSpace(output), "\n")
	}
	var versions []string
	for _, ask := range []Command{
		{Program: "gcc", Args: []string{"-dumpfullversion"}}, {Program: "pkg-config", Args: []string{"--modversion", "libseccomp"}},
	} {
		output, err := ask.Run(ctx)
		if err == nil {
			versions = append(versions, ask.Args[len(ask.Args)-1]+" "+strings.TrimSpace(output))
		}
	}
	return versions
}
