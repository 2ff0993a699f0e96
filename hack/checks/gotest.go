// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"slices"
)

// resultsVariable names the file to which goTest appends its results.
const resultsVariable = "SLIPWAY_TEST_RESULTS"

// partVariable takes its place if the run is one of several, which printCounts then reports together.
const partVariable = "SLIPWAY_TEST_PARTS"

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
	file := os.Getenv(partVariable)
	if file == "" {
		printSkipped(os.Stdout, results)
		file = os.Getenv(resultsVariable)
	}
	if err = command.Wait(); slices.ContainsFunc(results, func(r result) bool { return r.Failed }) {
		err = errReported
	}
	return errors.Join(err, appendResults(file, results))
}

// printCounts ends the runs of go test that have written to the file of partVariable.
func printCounts(withSkipped bool) error {
	results, err := readResults(os.Getenv(partVariable))
	if err != nil {
		return err
	}
	if withSkipped {
		printSkipped(os.Stdout, results)
	}
	fmt.Println(counts(results))
	return appendResults(os.Getenv(resultsVariable), results)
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
