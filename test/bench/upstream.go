// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// processesVariable lists the managers of Cluster API as JSON. It is set when TestFleet of test/upstream/adopt runs this program.
const processesVariable = "SLIPWAY_TEST_PROCESSES"

// measureUpstream creates the fleet with Cluster API's managers. They need a network namespace of their own, so a test starts them
// there, and this program once more beside them.
func (b *benchmark) measureUpstream(ctx context.Context) (run fleetRun, err error) {
	if err := b.cleanUp(ctx); err != nil {
		return run, err
	}
	b.id = ""
	if err := withWatchCache(b.binaries, b.home); err != nil {
		return run, err
	}
	self, err := os.Executable()
	if err != nil {
		return run, err
	}
	results := filepath.Join(b.home, "upstream.json")
	arguments, err := json.Marshal([]string{self, "-mode=scale", "-clusters", strconv.Itoa(b.clusters), "-kubernetes-version", b.version, "-json", results,
		fmt.Sprint("-only-creation=", b.onlyCreation)})
	if err != nil {
		return run, err
	}
	test := exec.CommandContext(ctx, "test/upstream/adopt/run", "-run", "TestFleet", "-timeout", "0")
	test.Env = append(os.Environ(), "GOGC=100", "SLIPWAY_TEST_BINARIES="+b.home, "SLIPWAY_TEST_BENCH="+string(arguments))
	test.Stdout, test.Stderr = os.Stderr, os.Stderr
	if err := test.Run(); err != nil {
		return run, fmt.Errorf("run Cluster API's managers: %w", err)
	}
	text, err := os.ReadFile(results)
	return run, errors.Join(err, json.Unmarshal(text, &run.scaleResults))
}

// withWatchCache fills a folder with programs whose API server has its watch cache, as in the clusters that Cluster API runs on.
func withWatchCache(binaries, folder string) error {
	script := "#!/bin/sh\nexec " + shell.Literal(filepath.Join(binaries, "kube-apiserver")) + ` "$@" --watch-cache=true` + "\n"
	err := errors.Join(os.MkdirAll(folder, 0o700), os.WriteFile(filepath.Join(folder, "kube-apiserver"), []byte(script), 0o700))
	for _, name := range []string{"etcd", "kube-controller-manager"} {
		err = errors.Join(err, os.Symlink(filepath.Join(binaries, name), filepath.Join(folder, name)))
	}
	return err
}

// measureBesideUpstream is the run of this program that measureUpstream causes.
func (b *benchmark) measureBesideUpstream(ctx context.Context) error {
	b.home, b.program = os.Getenv(datadir.HomeVariable), os.Getenv("SLIPWAY_TEST_PROGRAM")
	if err := json.Unmarshal([]byte(os.Getenv(processesVariable)), &b.managers); err != nil {
		return fmt.Errorf("read %s: %w", processesVariable, err)
	}
	results, err := b.measureFleet(ctx)
	if err != nil {
		return err
	}
	return writeJSON(b.jsonPath, results)
}
