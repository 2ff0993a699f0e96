// SPDX-License-Identifier: Apache-2.0

// Command reference writes docs/reference: commands, kinds, metrics and names. All descriptions come from help texts,
// CRDs and comments, so that they stand in one place. Run it in the root of the checkout.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"

	"github.com/slipway-project/slipway/deploy"
	"github.com/slipway-project/slipway/internal/cli"
)

func main() {
	check := flag.Bool("check", false, "change nothing, and fail if a page is stale")
	flag.Parse()
	if err := run(*check); err != nil {
		fmt.Fprintln(os.Stderr, "reference: "+err.Error())
		os.Exit(1)
	}
}

func run(check bool) error {
	if flag.NArg() > 0 {
		return fmt.Errorf("unexpected argument %q", flag.Arg(0))
	}
	all, err := generate(".")
	if err != nil {
		return err
	}
	if check {
		return all.check("docs/reference")
	}
	return all.write("docs/reference")
}

// generate returns all pages for the checkout at root.
func generate(root string) (pages, error) {
	definitions, err := deploy.CRDs()
	if err != nil {
		return nil, err
	}
	code, err := readSource(os.DirFS(root))
	if err != nil {
		return nil, err
	}
	all := kindPages(definitions)
	// Without a version, the program has no flag --version.
	all["commands.md"] = commandsPage(cli.Commands(cli.Wiring{Version: "any"}))
	var metricsErr, namesErr error
	all["metrics.md"], metricsErr = metricsPage(code)
	all["names.md"], namesErr = namesPage(code)
	return all, errors.Join(metricsErr, namesErr)
}
