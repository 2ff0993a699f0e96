// SPDX-License-Identifier: Apache-2.0

// Package volume is the agent's part in moves, backups and restores of local volumes. A job ends with its connection to the controllers.
package volume

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/signal"
	"runtime/debug"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/nodeagent/treecopy"
)

const (
	server = "http://controllers"
	// memoryLimit makes the garbage collectors of the agent and of restic work harder before they take more.
	memoryLimit = 160 << 20
)

// session is one job.
type session struct {
	protocol.VolumeJob
	// root is empty except in tests.
	root     string
	began    time.Time
	client   *http.Client
	progress treecopy.Progress
	result   protocol.VolumeReport
}

// Main runs a job over the standard input and output.
func Main() error {
	signal.Ignore(syscall.SIGPIPE, syscall.SIGHUP) // the command after a backup must run without the controllers too
	debug.SetMemoryLimit(memoryLimit)
	ctx, cancel := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
	defer cancel()
	near, far := net.Pipe()
	go func() { _, _ = io.Copy(os.Stdout, far) }()
	go func() {
		_, _ = io.Copy(far, os.Stdin)
		cancel()
	}()
	var used atomic.Bool
	transport := &http.Transport{
		Protocols: &http.Protocols{}, HTTP2: &http.HTTP2Config{SendPingTimeout: 10 * time.Second, PingTimeout: 30 * time.Second},
		DialContext: func(context.Context, string, string) (net.Conn, error) {
			if used.Swap(true) {
				return nil, errors.New("the connection to the controllers is lost")
			}
			return near, nil
		},
	}
	transport.Protocols.SetUnencryptedHTTP2(true)
	s := &session{root: os.Getenv("SLIPWAY_ROOT"), client: &http.Client{Transport: transport}}
	return s.run(ctx, cancel)
}

func (s *session) run(ctx context.Context, cancel func()) error {
	err := s.request(ctx, http.MethodGet, protocol.JobPath, nil, func(r *http.Response) error { return json.NewDecoder(r.Body).Decode(&s.VolumeJob) })
	if err != nil {
		return err
	}
	s.began = time.Now()
	go func() {
		for s.report(ctx, protocol.VolumeReport{}) == nil {
			time.Sleep(500 * time.Millisecond)
		}
		cancel()
	}()
	if err := s.work(ctx); errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		s.result.Problem = "its disk is full; free space or inodes below /var/lib, or choose another Machine"
	} else if err != nil {
		s.result.Problem, s.result.Reason = err.Error(), reasonOf(err)
	}
	s.result.Ended = true
	return s.report(ctx, s.result)
}

var (
	errFailsCheck = errors.New("the repository fails its check")
	errFailsDrill = errors.New("the backup lacks the content of a file that has not changed since")
)

func reasonOf(err error) protocol.VolumeReason {
	switch {
	case errors.Is(err, errFailsCheck):
		return protocol.FailsCheck
	case errors.Is(err, errFailsDrill):
		return protocol.FailsDrill
	case errors.Is(err, treecopy.ErrInterrupted):
		return protocol.Interrupted
	}
	return ""
}

func (s *session) work(ctx context.Context) error {
	for i, folder := range s.Folders {
		if name, _ := strings.CutPrefix(folder, protocol.VolumeFolder+"/"); name == folder || !strings.HasPrefix(name, protocol.VolumePrefix) ||
			strings.Contains(name, "/") {
			return fmt.Errorf("%.200q is no folder of the StorageClass slipway-local", folder)
		}
		s.Folders[i] = s.root + folder
	}
	do := map[string]func(context.Context) error{
		"measure": s.measure, "confirm": s.confirm, "find": s.find, "send": s.send, "receive": s.receive, "remove": s.remove,
		"backup": s.backup, "check": s.check, "prune": s.prune, "restore": s.restore, "drill": s.drill, "fence": s.fence,
	}[s.Verb]
	if do == nil || len(s.Folders) == 0 && s.Verb != "measure" {
		return fmt.Errorf("the job %q is unknown or incomplete", s.Verb)
	}
	if !s.Stopped {
		return do(ctx)
	}
	if err := retry(ctx, s.checkUnused); err != nil {
		return err
	}
	return cmp.Or(do(ctx), s.checkUnused())
}

func (s *session) report(ctx context.Context, report protocol.VolumeReport) error {
	report.Done, report.Sent = s.progress.Compared.Load(), s.progress.Sent.Load()
	text, err := json.Marshal(report)
	return cmp.Or(err, s.request(ctx, http.MethodPost, protocol.ReportPath, text, func(*http.Response) error { return nil }))
}

func (s *session) request(ctx context.Context, method, path string, body []byte, use func(*http.Response) error) error {
	request, err := http.NewRequestWithContext(ctx, method, server+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	response, err := s.client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	return use(response)
}

// retry waits up to a minute for another process.
func retry(ctx context.Context, try func() error) error {
	for began := time.Now(); ; time.Sleep(100 * time.Millisecond) {
		if err := try(); err == nil || ctx.Err() != nil || time.Since(began) > time.Minute {
			return err
		}
	}
}
