// SPDX-License-Identifier: Apache-2.0

// Command dist builds the packages of a release from a checkout: for each architecture a .tar.gz and a .deb with the
// program, the compiled parts of node images that have no official release, the manual, examples, manual pages and
// completions, and the bill of materials of each package. The clients for macOS and Windows get an archive each.
// Two builds of one commit give the same bytes.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	controllers "github.com/slipway-project/slipway/deploy/release"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	folder := flag.String("output", "bin/dist", "folder of the packages; its content is replaced")
	architectures := flag.String("arch", "amd64,arm64", "architectures, separated by commas")
	clients := flag.String("clients", "", "clients for other systems, separated by spaces: "+strings.Join(supportedClients, " "))
	flag.Parse()
	if err := run(ctx, *folder, strings.Split(*architectures, ","), strings.Fields(strings.ReplaceAll(*clients, ",", " "))); err != nil {
		fmt.Fprintln(os.Stderr, "dist: "+err.Error())
		os.Exit(1)
	}
}

func run(ctx context.Context, folder string, architectures, clients []string) error {
	if flag.NArg() > 0 {
		return fmt.Errorf("unexpected argument %q", flag.Arg(0))
	}
	for _, arch := range architectures {
		if arch != "amd64" && arch != "arm64" {
			return fmt.Errorf("architecture %q is not supported; use amd64 or arm64", arch)
		}
	}
	for _, target := range clients {
		if !slices.Contains(supportedClients, target) {
			return fmt.Errorf("client %q is not supported; use some of: %s", target, strings.Join(supportedClients, " "))
		}
	}
	if err := checkReplaceable(folder); err != nil {
		return err
	}
	r, err := readRelease(ctx, ".")
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(folder), 0o755); err != nil {
		return err
	}
	// The folder is replaced at the end, so that it never contains packages of two builds.
	building, err := os.MkdirTemp(filepath.Dir(folder), ".dist-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(building)
	packages := filepath.Join(building, "packages")
	if err := os.Mkdir(packages, 0o755); err != nil {
		return err
	}
	programs := map[string]string{}
	slices.Sort(architectures)
	for _, arch := range slices.Compact(architectures) {
		b, err := compile(ctx, r, arch, filepath.Join(building, arch))
		if err != nil {
			return err
		}
		if err := b.writePackages(ctx, packages); err != nil {
			return fmt.Errorf("write the packages for %s: %w", arch, err)
		}
		programs[arch] = filepath.Join(b.folder, "bin", "slipway")
	}
	for _, target := range clients {
		if err := buildClient(ctx, r, target, building, packages); err != nil {
			return fmt.Errorf("write the client for %s: %w", target, err)
		}
	}
	// The controllers for other Kubernetes clusters: an image, a Helm chart and manifests.
	if _, err := controllers.Write(controllers.Options{Version: r.program, Created: r.date, Programs: programs, Source: "deploy", Dir: packages}); err != nil {
		return fmt.Errorf("write the image and manifests of the controllers: %w", err)
	}
	if err := writeChecksums(packages); err != nil {
		return err
	}
	if err := os.RemoveAll(folder); err != nil {
		return err
	}
	if err := os.Rename(packages, folder); err != nil {
		return err
	}
	return list(folder)
}

// checkReplaceable refuses an output folder with files of somebody else.
func checkReplaceable(folder string) error {
	entries, err := os.ReadDir(folder)
	if errors.Is(err, fs.ErrNotExist) || err == nil && len(entries) == 0 {
		return nil
	}
	if err != nil {
		return err
	}
	if _, err := os.Stat(filepath.Join(folder, checksumsFile)); err != nil {
		return fmt.Errorf("%s contains other files, which would be deleted; remove them, or select another folder with -output", folder)
	}
	return nil
}

// list prints the packages and their sizes.
func list(folder string) error {
	entries, err := os.ReadDir(folder)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		info, err := entry.Info()
		if err != nil {
			return err
		}
		fmt.Printf("%7.1f MB  %s\n", float64(info.Size())/1e6, filepath.Join(folder, entry.Name()))
	}
	return nil
}

// output returns the standard output of a program without the line break at its end.
func output(ctx context.Context, folder, program string, arguments ...string) (string, error) {
	command := exec.CommandContext(ctx, program, arguments...)
	command.Dir = folder
	text, err := command.Output()
	var failed *exec.ExitError
	if errors.As(err, &failed) {
		return "", fmt.Errorf("%s %s: %w: %s", program, strings.Join(arguments, " "), err, strings.TrimSpace(string(failed.Stderr)))
	}
	if err != nil {
		return "", err
	}
	return strings.TrimSuffix(string(text), "\n"), nil
}
