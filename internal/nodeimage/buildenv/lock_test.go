// SPDX-License-Identifier: Apache-2.0

package buildenv

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeimage/filetree"
	"github.com/slipway-project/slipway/test/buildtest"
)

func TestLockCache(t *testing.T) {
	cache := buildtest.WriteTree(t, map[string]string{
		"binaries/" + filetree.UnfinishedPrefix + "v1.37.1-1/kubernetes": "half",
		"debian/" + filetree.UnfinishedPrefix + "x/root/file":            "half",
		"images/" + filetree.UnfinishedPrefix + "node":                   "half",
		"binaries/v1.37.1/kubernetes":                                    "whole",
	})
	_, unlock, err := LockCache(t.Context(), Options{}, cache)
	if err != nil {
		t.Fatal(err)
	}
	left, err := filepath.Glob(filepath.Join(cache, "*", filetree.UnfinishedPrefix+"*"))
	if err != nil || len(left) > 0 {
		t.Errorf("after a killed build: %v, %v", left, err)
	}
	if _, err := os.Stat(filepath.Join(cache, "binaries/v1.37.1/kubernetes")); err != nil {
		t.Errorf("a finished build was removed: %v", err)
	}

	waiting, cancel := context.WithCancel(t.Context())
	var phases []string
	_, _, err = LockCache(waiting, Options{Progress: func(phase string, _ bool, _ string) {
		phases = append(phases, phase)
		cancel() // after it reported that it waits
	}}, cache)
	if !errors.Is(err, context.Canceled) || len(phases) != 1 {
		t.Errorf("second lock: %v, phases %v", err, phases)
	}

	unlock()
	_, again, err := LockCache(t.Context(), Options{}, cache)
	if err != nil {
		t.Fatal(err)
	}
	again()
}

func TestReplaceDir(t *testing.T) {
	dir := buildtest.WriteTree(t, map[string]string{"new/file": "new", "old/file": "old", "old/gone": ""})
	target := filepath.Join(dir, "old")
	if err := filetree.ReplaceDir(filepath.Join(dir, "new"), target); err != nil {
		t.Fatal(err)
	}
	if data, err := os.ReadFile(filepath.Join(target, "file")); err != nil || string(data) != "new" {
		t.Errorf("%q, %v", data, err)
	}
	entries, err := os.ReadDir(dir)
	if err != nil || len(entries) != 1 {
		t.Errorf("left: %v, %v", entries, err)
	}
	// The replaced directory need not exist.
	made, err := filetree.MakeUnfinished(filepath.Join(dir, "sub", "fresh"))
	if err != nil {
		t.Fatal(err)
	}
	if err := filetree.ReplaceDir(made, filepath.Join(dir, "sub", "fresh")); err != nil {
		t.Error(err)
	}
}

func TestLockCacheNamesForeignFiles(t *testing.T) {
	if os.Getuid() == 0 {
		t.Skip("root can write everywhere")
	}
	cache := buildtest.WriteTree(t, map[string]string{"base/bookworm/rootfs.tar": "of an earlier version", "binaries/v1.37.1/kubernetes": "x"})
	for _, dir := range []string{"base/bookworm", "base", "binaries/v1.37.1"} {
		if err := os.Chmod(filepath.Join(cache, dir), 0o555); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = os.Chmod(filepath.Join(cache, dir), 0o755) })
	}
	_, _, err := LockCache(t.Context(), Options{}, cache)
	buildtest.ExpectError(t, err, "binaries/v1.37.1", "sudo chown -R", cache, "SLIPWAY_CACHE")
	if err := os.Chmod(filepath.Join(cache, "binaries/v1.37.1"), 0o755); err != nil {
		t.Fatal(err)
	}
	_, unlock, err := LockCache(t.Context(), Options{}, cache)
	if err != nil {
		t.Fatal(err)
	}
	unlock()
}
