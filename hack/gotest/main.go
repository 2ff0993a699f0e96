// SPDX-License-Identifier: Apache-2.0

// Command gotest runs go test with its arguments, and ends with a list of the skipped tests.
//
// If SLIPWAY_TEST_RESULTS names a file, it appends the results there, and "gotest -never-ran" lists the tests that all those runs
// have skipped.
package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"syscall"
)

const resultsVariable = "SLIPWAY_TEST_RESULTS"

func main() {
	var err error
	if slices.Equal(os.Args[1:], []string{"-never-ran"}) {
		err = printNeverRan(os.Getenv(resultsVariable))
	} else {
		err = runTests(os.Args[1:])
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "gotest:", err)
		os.Exit(1)
	}
}

func runTests(arguments []string) error {
	// make check runs go vet.
	command := exec.Command("go", append([]string{"test", "-json", "-vet=off"}, arguments...)...)
	command.Stderr = os.Stderr
	events, err := command.StdoutPipe()
	if err != nil {
		return err
	}
	// The tests get these signals too, and print while they remove their servers and containers.
	signal.Notify(make(chan os.Signal, 1), os.Interrupt, syscall.SIGTERM)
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

func printNeverRan(path string) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return fmt.Errorf("read %s: %w", resultsVariable, err)
	}
	var all []result
	for decoder := json.NewDecoder(bytes.NewReader(text)); ; {
		var results []result
		if err := decoder.Decode(&results); errors.Is(err, io.EOF) {
			printSkipped(os.Stdout, all)
			return nil
		} else if err != nil {
			return fmt.Errorf("read %s: %w", path, err)
		}
		all = append(all, results...)
	}
}
