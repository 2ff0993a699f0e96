// SPDX-License-Identifier: Apache-2.0

package supervisor

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"k8s.io/apimachinery/pkg/util/version"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/logfile"
)

// CheckBinaries returns an error if the binaries in a directory must not use the data: their minor
// version of Kubernetes or etcd is older than the one that wrote it, or Kubernetes skips one. The
// default for home is DefaultHome.
func CheckBinaries(ctx context.Context, home, binaries string) error {
	dir, err := datadir.Open(home)
	if err != nil {
		return err
	}
	recorded, err := dir.ReadSettings()
	if err != nil {
		return err
	}
	_, err = CheckVersions(ctx, recorded, binaries)
	return err
}

// CheckVersions also returns the Kubernetes version.
func CheckVersions(ctx context.Context, recorded datadir.Settings, binaries string) (string, error) {
	kubernetes, err := programVersion(ctx, filepath.Join(binaries, APIServerName), "Kubernetes ")
	if err != nil {
		return "", err
	}
	if err := CheckKubernetesVersion(recorded.KubernetesVersion, kubernetes); err != nil {
		return "", err
	}
	return kubernetes, CheckEtcd(ctx, recorded, binaries)
}

// CheckEtcd returns an error if an older minor version of etcd would start with the data. It could damage
// the data instead of refusing it.
func CheckEtcd(ctx context.Context, recorded datadir.Settings, binaries string) error {
	if recorded.EtcdVersion == "" {
		return nil
	}
	etcd, err := programVersion(ctx, filepath.Join(binaries, EtcdName), "etcd Version: ")
	if err != nil {
		return err
	}
	if minorVersionsAhead(recorded.EtcdVersion, etcd) < 0 {
		return fmt.Errorf("etcd %s wrote the data, and etcd %s in %s is older and cannot read it: use binaries with etcd %s or newer; the binaries of Kubernetes %s have it (slipway image binaries --kubernetes-version %[5]s)",
			recorded.EtcdVersion, etcd, binaries, recorded.EtcdVersion, recorded.KubernetesVersion)
	}
	return nil
}

// programVersion returns the version in the first line of the output, without its prefix.
func programVersion(ctx context.Context, path, before string) (string, error) {
	command := exec.CommandContext(ctx, path, "--version")
	command.Args[0] = filepath.Base(path)
	command.Env = childEnvironment(os.Environ())
	output, err := command.CombinedOutput()
	if err != nil {
		if ctx.Err() != nil {
			return "", context.Cause(ctx)
		}
		return "", fmt.Errorf("run %s --version: %w: %s: build the binaries again with slipway image binaries",
			path, err, logfile.TruncateLine(strings.TrimSpace(string(output))))
	}
	line, _, _ := strings.Cut(string(output), "\n")
	return strings.TrimSpace(strings.TrimPrefix(line, before)), nil
}

// minorVersionsAhead returns by how many minor versions the second version is newer. It returns 0 if
// one is unknown, for example because the binaries were built without a version.
func minorVersionsAhead(old, new string) int {
	oldVersion, oldErr := version.ParseSemantic(old)
	newVersion, newErr := version.ParseSemantic(new)
	if errors.Join(oldErr, newErr) != nil {
		return 0
	}
	const major = 1000 // larger than any minor version
	return int(newVersion.Major())*major + int(newVersion.Minor()) - int(oldVersion.Major())*major - int(oldVersion.Minor())
}

// CheckKubernetesVersion returns an error if a Kubernetes version must not use the data of the recorded
// one: it must be of the same or the next minor version.
func CheckKubernetesVersion(recorded, new string) error {
	ahead := minorVersionsAhead(recorded, new)
	if ahead == 0 || ahead == 1 {
		return nil
	}
	old := version.MustParseSemantic(recorded)
	if ahead < 0 {
		return fmt.Errorf("Kubernetes %s wrote the data, and %s is older and may not be able to read it: use v%d.%d or newer, or choose another directory with --home or %s",
			recorded, new, old.Major(), old.Minor(), datadir.HomeVariable)
	}
	return fmt.Errorf("Kubernetes %s wrote the data, and an upgrade to %s would skip a minor version: start v%d.%d first, with a slipway that supports it",
		recorded, new, old.Major(), old.Minor()+1)
}
