// SPDX-License-Identifier: Apache-2.0

// Command debianmirror prints the Debian mirror that builds of images use. hack/debian-mirror runs it.
package main

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeimage/debian"
)

func main() {
	if err := run(strings.Join(os.Args[1:], " ")); err != nil {
		fmt.Fprintln(os.Stderr, "debian-mirror:", err)
		os.Exit(1)
	}
}

func run(argument string) error {
	mirrors, err := debian.FindMirrors()
	if err != nil {
		return err
	}
	switch argument {
	case "":
		fmt.Println(mirrors.Release)
	case "security":
		fmt.Println(mirrors.Security)
	default:
		return errors.New(`give no argument, or "security"`)
	}
	return nil
}
