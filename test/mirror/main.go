// SPDX-License-Identifier: Apache-2.0

// Command mirror serves release files on loopback that it makes from the compiled programs in a build
// cache. It runs a command with the environment for the mirror, or serves until it is interrupted:
//
//	go run ./test/mirror -- slipway image binaries v1.37.3 --from release
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/slipway-project/slipway/internal/nodeimage/releases"
	"github.com/slipway-project/slipway/internal/nodeimage/releases/mirrortest"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx)
	stop()
	var failed *exec.ExitError
	if errors.As(err, &failed) {
		os.Exit(max(failed.ExitCode(), 1))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "mirror:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context) error {
	cache, err := os.UserCacheDir()
	if err != nil {
		return err
	}
	binaries := flag.String("binaries", filepath.Join(cache, "slipway", "binaries"), "folder \"binaries\" of a build cache")
	dir := flag.String("dir", filepath.Join(os.TempDir(), "slipway-mirror"), "folder for the release files, which later runs use again")
	port := flag.Int("port", 0, "port on 127.0.0.1; 0 selects a free one")
	var faults mirrortest.Faults
	flag.StringVar(&faults.Only, "only", "", "limit the faults to paths that contain this text")
	flag.BoolVar(&faults.Corrupt, "corrupt", false, "serve files with a wrong checksum")
	flag.Int64Var(&faults.CloseAfter, "close-after", 0, "end each connection after this number of bytes")
	flag.Int64Var(&faults.StallAfter, "stall-after", 0, "send nothing more after this number of bytes")
	flag.BoolVar(&faults.NoRange, "no-range", false, "ignore requests for a part of a file")
	flag.IntVar(&faults.Status, "status", 0, "answer with this HTTP status")
	flag.IntVar(&faults.Times, "times", 0, "number of answers with -status; 0 for all")
	flag.Int64Var(&faults.Rate, "rate", 0, "maximum number of bytes per second and connection")
	flag.Parse()

	if *dir, err = filepath.Abs(*dir); err != nil { // the command can change its working directory
		return err
	}
	mirror, err := mirrortest.New(*dir)
	if err != nil {
		return err
	}
	if err := mirror.AddBuilt(*binaries); err != nil {
		return err
	}
	listener, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", *port))
	if err != nil {
		return err
	}
	server := http.Server{Handler: mirrortest.Serve(*dir, faults)}
	served := make(chan error, 1)
	go func() { served <- server.Serve(listener) }()
	defer server.Close()
	environment := []string{
		releases.MirrorEnvironment + "=http://" + listener.Addr().String(),
		releases.ChecksumsEnvironment + "=" + mirror.ChecksumsFile(),
	}
	if flag.NArg() > 0 {
		command := exec.CommandContext(ctx, flag.Arg(0), flag.Args()[1:]...)
		command.Stdin, command.Stdout, command.Stderr = os.Stdin, os.Stdout, os.Stderr
		command.Env = append(os.Environ(), environment...)
		command.Cancel = func() error { return command.Process.Signal(syscall.SIGTERM) }
		return command.Run()
	}
	fmt.Println("export", strings.Join(environment, " "))
	select {
	case <-ctx.Done():
		return nil
	case err := <-served:
		return err
	}
}
