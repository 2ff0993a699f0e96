// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"slices"
)

// resultsVariable names the file to which goTest appends its results.
const resultsVariable = "SLIPWAY_TEST_RESULTS"

// goTest outlives signals, because the tests get them too, and print while they remove their servers and containers.
func goTest(arguments []string) error {
	// make check runs go vet.
	command := exec.Command("go", append([]string{"test", "-json", "-vet=off"}, arguments...)...)
	command.Stderr = os.Stderr
	events, err := command.StdoutPipe()
	if err != nil {
		return err
	}
	if err := command.Start(); err != nil {
		return err
	}
	results := follow(events, os.Stdout, slices.Contains(arguments, "-v"))
	printSkipped(os.Stdout, results)
	return errors.Join(command.Wait(), appendResults(os.Getenv(resultsVariable), results))
}

func appendResults(path string, results []result) error {
	if path == "" {
		return nil
	}
	file, err := os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	return errors.Join(json.NewEncoder(file).Encode(results), file.Close())
}

func readResults(path string) (all []result, err error) {
	text, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for decoder := json.NewDecoder(bytes.NewReader(text)); ; {
		var results []result
		if err := decoder.Decode(&results); errors.Is(err, io.EOF) {
			return all, nil
		} else if err != nil {
			return all, err
		}
		all = append(all, results...)
	}
}
