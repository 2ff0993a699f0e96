// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/supervisor"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/homes"
	"github.com/slipway-project/slipway/test/programs"
)

// withEtcd returns a directory with the real etcd, and an API server that exits at once.
func withEtcd(t *testing.T) string {
	t.Helper()
	etcd := filepath.Join(programs.BinariesWithoutFsync(t), supervisor.EtcdName)
	dir := fakeBinaries(t, map[string]string{supervisor.APIServerName: `[ "$1" = --version ] && echo Kubernetes v1.37.1 || echo Error: no API server here`})
	if err := errors.Join(os.Remove(filepath.Join(dir, supervisor.EtcdName)), os.Symlink(etcd, filepath.Join(dir, supervisor.EtcdName))); err != nil {
		t.Fatal(err)
	}
	return dir
}

// startWithoutAPIServer returns nil if etcd started and only the API server failed.
func startWithoutAPIServer(t *testing.T, home datadir.Dir, binaries string) error {
	t.Helper()
	_, err := Start(t.Context(), Options{Home: string(home), BinariesDir: binaries})
	if err == nil {
		t.Fatal("start succeeded without an API server")
	}
	if strings.Contains(err.Error(), "no API server here") {
		return nil
	}
	return err
}

// useEtcd runs the steps of a start up to etcd, and stops it after use has returned.
func useEtcd(t *testing.T, home datadir.Dir, binaries string, use func(*ManagementCluster)) {
	t.Helper()
	m, err := prepare(Options{Home: string(home), BinariesDir: binaries})
	if err != nil {
		t.Fatal(err)
	}
	if m.lock, err = datadir.LockForCluster(t.Context(), m.home, datadir.LockTimeout); err != nil {
		t.Fatal(err)
	}
	defer m.lock.Release()
	defer func() {
		if err := m.stopProcesses(context.Background()); err != nil {
			t.Error(err)
		}
	}()
	if m.report, err = datadir.NewStateReporter(m.home, nil); err != nil {
		t.Fatal(err)
	}
	if m.settings, err = m.home.ReadSettings(); err != nil {
		t.Fatal(err)
	}
	if err := m.choosePorts(); err != nil { // a failed start has recorded none
		t.Fatal(err)
	}
	if _, err := m.startEtcd(t.Context()); err != nil {
		t.Fatal(err)
	}
	use(m)
}

// fill writes enough data to etcd that it creates snapshots.
func fill(t *testing.T, m *ManagementCluster) {
	t.Helper()
	for i := range 4200 {
		if _, err := m.etcd.Put(t.Context(), fmt.Sprintf("/registry/configmaps/%04d", i%1500), strings.Repeat("v", 300)); err != nil {
			t.Fatal(err)
		}
	}
}

func sums(t *testing.T, dir string) map[string]string {
	t.Helper()
	found := homes.Content(t, dir)
	for path, text := range found {
		found[path] = fmt.Sprintf("%x", sha256.Sum256([]byte(text)))
	}
	return found
}

func TestDamagedDatabaseIsReportedAndUnchanged(t *testing.T) {
	t.Parallel()
	binaries := withEtcd(t)
	home := homes.New(t)
	if err := startWithoutAPIServer(t, home, binaries); err != nil {
		t.Fatal(err)
	}
	useEtcd(t, home, binaries, func(m *ManagementCluster) { fill(t, m) })
	saved := filepath.Join(t.TempDir(), "etcd")
	homes.Run(t, "cp", "-a", home.Path("etcd"), saved)

	one := func(pattern string) string {
		paths, err := filepath.Glob(home.Path("etcd", "member", pattern))
		if err != nil || len(paths) == 0 {
			t.Fatalf("no %s: %v", pattern, err)
		}
		return paths[len(paths)-1]
	}
	// overwrite changes length bytes at an offset. Equal bytes could hide the damage, so change depends
	// on the old value.
	overwrite := func(path string, from, length int64, change func(byte) byte) error {
		file, err := os.OpenFile(path, os.O_RDWR, 0)
		if err != nil {
			return err
		}
		part := make([]byte, length)
		_, err = file.ReadAt(part, from)
		for i := range part {
			part[i] = change(part[i])
		}
		_, writeErr := file.WriteAt(part, from)
		return errors.Join(err, writeErr, file.Close())
	}
	zero, flip := func(byte) byte { return 0 }, func(b byte) byte { return ^b }
	for name, damage := range map[string]func() error{
		"no data":                      func() error { return os.RemoveAll(home.Path("etcd", "member")) },
		"no database":                  func() error { return os.Remove(one("snap/db")) },
		"empty database":               func() error { return os.Truncate(one("snap/db"), 0) },
		"truncated database":           func() error { return os.Truncate(one("snap/db"), 4096) },
		"database starting with zeros": func() error { return overwrite(one("snap/db"), 0, 8192, zero) },
		"database with flipped pages":  func() error { return overwrite(one("snap/db"), 16384, 1<<20, flip) },
		"no log":                       func() error { return os.RemoveAll(home.Path("etcd", "member", "wal")) },
		"empty log":                    func() error { return os.Truncate(one("wal/0*.wal"), 0) },
		"truncated log":                func() error { return os.Truncate(one("wal/0*.wal"), 300000) },
		"log starting with zeros":      func() error { return overwrite(one("wal/0*.wal"), 0, 4096, zero) },
		"log with zeros in the middle": func() error { return overwrite(one("wal/0*.wal"), 400000, 4096, zero) },
		"log with a flipped byte":      func() error { return overwrite(one("wal/0*.wal"), 400000, 1, flip) },
	} {
		t.Run(name, func(t *testing.T) {
			if err := os.RemoveAll(home.Path("etcd")); err != nil {
				t.Fatal(err)
			}
			homes.Run(t, "cp", "-a", saved, home.Path("etcd"))
			if err := damage(); err != nil {
				t.Fatal(err)
			}
			before := sums(t, home.Path("etcd"))
			err := startWithoutAPIServer(t, home, binaries)
			if !errors.As(err, new(*datadir.DamageError)) || !strings.Contains(err.Error(), "slipway restore FILE") || strings.Contains(err.Error(), "goroutine") {
				t.Errorf("start: %v", err)
			}
			if diff := cmp.Diff(before, sums(t, home.Path("etcd"))); diff != "" {
				t.Errorf("changed: %s", diff)
			}
		})
	}
	if err := os.RemoveAll(home.Path("etcd")); err != nil {
		t.Fatal(err)
	}
	homes.Run(t, "cp", "-a", saved, home.Path("etcd"))
	// After a power failure, the log may end with a partial record, which etcd drops.
	if err := startWithoutAPIServer(t, home, binaries); err != nil {
		t.Errorf("undamaged database: %v", err)
	}
}

// A full disk blocks writes of a running cluster. It recovers when there is space again.
func TestFullDiskRecovery(t *testing.T) {
	t.Parallel()
	programs.Binaries(t)
	home := t.TempDir()
	if err := syscall.Mount("none", home, "tmpfs", 0, "size=420m,mode=0700"); err != nil {
		t.Skipf("mounting a file system needs root: %v", err)
	}
	t.Cleanup(func() {
		if err := syscall.Unmount(home, syscall.MNT_DETACH); err != nil {
			t.Error(err)
		}
	})
	m := startCluster(t, Options{Home: home})
	c := clientOf(t, m)
	if err := c.Create(t.Context(), secret("before")); err != nil {
		t.Fatal(err)
	}
	rest := filepath.Join(home, "rest")
	file, err := os.Create(rest)
	if err != nil {
		t.Fatal(err)
	}
	for full := false; !full; {
		_, err := file.Write(make([]byte, 1<<20))
		full = err != nil
	}
	if err := file.Close(); err != nil {
		t.Fatal(err)
	}
	_ = m.etcdChild.Record().Signal(os.Kill) // its restart needs space
	eventually.True(t, "the status reports the full disk", func() bool {
		state, err := Status(t.Context(), home)
		return err == nil && !state.Healthy && strings.Contains(state.Message, "the disk of "+home+" is full: free some space")
	})
	if err := os.Remove(rest); err != nil {
		t.Fatal(err)
	}
	eventually.True(t, "the cluster recovers", func() bool {
		state, err := Status(t.Context(), home)
		return err == nil && state.Healthy
	})
	eventually.True(t, "the cluster accepts writes and has the old data", func() bool {
		return client.IgnoreAlreadyExists(c.Create(t.Context(), secret("after"))) == nil &&
			c.Get(t.Context(), client.ObjectKeyFromObject(secret("before")), secret("before")) == nil
	})
}
