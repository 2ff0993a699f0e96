// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"

	"github.com/slipway-project/slipway/internal/nodeimage/releases"
)

// verify downloads each file of a list of checksums. It uses no cache and none of Slipway's variables, which could hide a wrong pin.
func verify(ctx context.Context, out io.Writer, list, mirror string) error {
	file, err := os.Open(list)
	if err != nil {
		return err
	}
	defer file.Close()
	pinned, err := releases.ParseChecksums(file)
	if err != nil {
		return fmt.Errorf("%s: %w", list, err)
	}
	if len(pinned) == 0 {
		return fmt.Errorf("%s has no checksums", list)
	}
	dir, err := os.MkdirTemp("", "slipway-pins-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	client := releases.Client{Dir: dir, Mirror: mirror}
	var failures []error
	for _, address := range slices.Sorted(maps.Keys(pinned)) {
		path, err := client.Fetch(ctx, releases.File{URL: address, Checksum: pinned[address]})
		if err == nil {
			fmt.Fprintln(out, "matches:", address)
			err = os.Remove(path) // together they take gigabytes
		}
		failures = append(failures, err)
	}
	return errors.Join(failures...)
}
