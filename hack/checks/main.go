// SPDX-License-Identifier: Apache-2.0

// Command checks runs the steps of CI and the shards of long tests, which test/checks.yaml lists.
//
//	checks ci               runs the steps of CI, and fails for a test that neither they nor a shard run
//	checks shards [NAME...] runs the steps of shards that have not passed with this tree, and prints a table
//	checks list             prints the names of the shards as JSON
//	checks test ARGUMENT... runs go test, lists the skipped tests, and records the results for the other commands
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"
)

// errReported ends the program after a summary, which must end with the failure.
var errReported = errors.New("failed")

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	err := run(ctx, append(os.Args[1:], "")[0], os.Args[min(2, len(os.Args)):])
	stop()
	if err != nil {
		if !errors.Is(err, errReported) {
			fmt.Fprintln(os.Stderr, "checks:", err)
		}
		os.Exit(1)
	}
}

func run(ctx context.Context, command string, arguments []string) error {
	if command == "test" {
		return goTest(arguments)
	}
	tree, err := readTree(".")
	if err != nil {
		return err
	}
	list, err := readList(tree)
	if err != nil {
		return err
	}
	r := runner{tree: tree, out: os.Stdout}
	switch command {
	case "ci":
		return r.runCI(ctx, list)
	case "shards":
		return r.runShards(ctx, list, arguments)
	case "list":
		return json.NewEncoder(os.Stdout).Encode(list.shardNames())
	}
	return errors.New("give one of: ci, shards, list, test")
}
