// SPDX-License-Identifier: Apache-2.0

// Command mutants runs mutation tests for the invariants of package test/simulation: it adds known
// defects (package mutant) to the controllers, one at a time, and fails unless some simulation run
// detects each. make sim-mutants calls it. With -list it prints the mutants; it passes all other
// arguments to test/simulation/run.
//
// The source tree stays unchanged: go build -overlay gets modified copies of the affected files. They
// contain the original and the mutated version of each function, and a variable selects one at run
// time, so that one build of test/simulation/run contains all mutants.
package main

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/slipway-project/slipway/test/mutants/mutant"
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "mutants:", err)
		os.Exit(1)
	}
}

func run(arguments []string) error {
	if slices.Contains(arguments, "-list") {
		for _, m := range mutant.All() {
			fmt.Printf("%-33s %s (%s)\n", m.Name, m.Description, m.File)
		}
		return nil
	}
	module, err := exec.Command("go", "env", "GOMOD").Output()
	if err != nil {
		return fmt.Errorf("find the module: %w", err)
	}
	root := filepath.Dir(strings.TrimSpace(string(module)))
	// A fixed path, so that Go's build cache works.
	folder := filepath.Join(root, ".cache", "mutants")
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return err
	}
	program := filepath.Join(folder, "run")
	if err := build(root, folder, program); err != nil {
		return err
	}
	return syscall.Exec(program, append([]string{program, "-mutants"}, arguments...), os.Environ())
}

// build builds the driver with all mutants.
func build(root, folder, program string) error {
	sources, err := instrumentedSources(root, mutant.All())
	if err != nil {
		return err
	}
	overlay := struct{ Replace map[string]string }{map[string]string{}}
	for file, source := range sources {
		modified := filepath.Join(folder, strings.ReplaceAll(file, "/", "_"))
		if err := os.WriteFile(modified, []byte(source), 0o600); err != nil {
			return err
		}
		overlay.Replace[filepath.Join(root, file)] = modified
	}
	raw, err := json.Marshal(overlay)
	if err != nil {
		return err
	}
	overlayFile := filepath.Join(folder, "overlay.json")
	if err := os.WriteFile(overlayFile, raw, 0o600); err != nil {
		return err
	}
	compile := exec.Command("go", "build", "-overlay", overlayFile, "-ldflags", "-s -w", "-o", program, "./test/simulation/run")
	compile.Dir, compile.Stdout, compile.Stderr = root, os.Stderr, os.Stderr
	compile.Env = append([]string{"GOGC=400"}, os.Environ()...) // as for the other builds of the Makefile
	if err := compile.Run(); err != nil {
		return fmt.Errorf("build the controllers with mutants: %w", err)
	}
	return nil
}
