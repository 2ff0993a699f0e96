// SPDX-License-Identifier: Apache-2.0

package volume

import (
	"bufio"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

const (
	// mountPoint is the path of a volume in its backups.
	mountPoint = "/data"
	// jails has the temporary files and the cache of each running restic.
	jails = "/var/lib/slipway/host/restic"
	// These are exit codes of restic.
	incomplete, locked, wrongPassword = 3, 11, 12
)

// restic runs a command on the repository of a folder. data is mounted for it, unless it is empty.
func (s *session) restic(ctx context.Context, index int, data string, args ...string) error {
	program, err := s.findRestic(ctx)
	if err != nil {
		return err
	}
	jail, err := lock(ctx, s.jailOf(index))
	if err != nil {
		return err
	}
	defer jail.Close()
	defer removeJail(jail.Name())
	if err := cmp.Or(os.RemoveAll(jail.Name()+"/tmp"), os.Mkdir(jail.Name()+"/tmp", 0o700)); err != nil {
		return err
	}
	listener, err := net.Listen("unix", fmt.Sprintf("/proc/self/fd/%d/tmp/socket", jail.Fd())) // the path of a socket must be short
	if err != nil {
		return err
	}
	proxy := &http.Server{ReadHeaderTimeout: time.Minute, Handler: &httputil.ReverseProxy{
		Transport: s.client.Transport, ErrorLog: log.New(io.Discard, "", 0),
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(&url.URL{Scheme: "http", Host: strings.TrimPrefix(server, "http://")})
		},
	}}
	go func() { _ = proxy.Serve(listener) }()
	defer proxy.Close()

	command := exec.CommandContext(ctx, "/restic", append([]string{"--json", "--option=rest.connections=3"}, args...)...)
	command.Env = []string{
		fmt.Sprint("RESTIC_REPOSITORY=rest:http+unix:///tmp/socket:", protocol.RepositoryPath, index, "/"), "RESTIC_PASSWORD=" + s.Password,
		"RESTIC_CACHE_DIR=/tmp/cache", "RESTIC_PROGRESS_FPS=2", "GOMAXPROCS=2", fmt.Sprint("GOMEMLIMIT=", memoryLimit),
	}
	from, to := io.Pipe()
	command.Stdout, command.Stderr = to, to
	ended := make(chan error, 1)
	go func() {
		ended <- errors.Join(runJailed(command, jail.Name(), program, data, args[0] == "restore"), to.Close())
	}()
	problem := s.follow(from)
	return explain(args[0], <-ended, problem)
}

func (s *session) jailOf(index int) string {
	return filepath.Join(s.root, jails, fmt.Sprintf("%.8x", sha256.Sum256([]byte(s.Folders[index]))))
}

// runJailed needs a goroutine of its own, whose thread ends with it. restic resolves paths, so an application could redirect it with a
// link; but here it sees nothing of the machine.
func runJailed(command *exec.Cmd, jail, program, data string, writable bool) error {
	runtime.LockOSThread()
	if unix.Gettid() == unix.Getpid() { // Go never ends the first thread, which would keep the mounts
		defer runtime.UnlockOSThread()
		ended := make(chan error)
		go func() { ended <- runJailed(command, jail, program, data, writable) }()
		return <-ended
	}
	err := cmp.Or(os.WriteFile(jail+"/restic", nil, 0o600), os.MkdirAll(jail+mountPoint, 0o700), unix.Unshare(unix.CLONE_NEWNS))
	mount := func(source, target string, flags uintptr) {
		if err == nil {
			err = unix.Mount(source, target, "", flags, "")
		}
	}
	mount("", "/", unix.MS_REC|unix.MS_SLAVE)
	mount(program, jail+"/restic", unix.MS_BIND)
	if data != "" {
		flags := uintptr(unix.MS_BIND | unix.MS_REMOUNT | unix.MS_NODEV | unix.MS_NOSUID | unix.MS_NOEXEC)
		if !writable {
			flags |= unix.MS_RDONLY
		}
		mount(data, jail+mountPoint, unix.MS_BIND)
		mount("", jail+mountPoint, flags)
	}
	if err != nil {
		return fmt.Errorf("mount the volume: %w", err)
	}
	command.Dir, command.SysProcAttr = "/", &syscall.SysProcAttr{Chroot: jail, Pdeathsig: syscall.SIGKILL}
	return command.Run()
}

// removeJail does not descend into the mount point.
func removeJail(jail string) {
	_ = errors.Join(os.RemoveAll(jail+"/tmp"), os.Remove(jail+"/restic"), os.Remove(jail+mountPoint), os.Remove(jail)) // the next run uses the rest
}

// follow reads restic's messages, and returns its first problem. A file that a running application has just deleted is none.
func (s *session) follow(output io.Reader) (problem string) {
	before := s.progress.Compared.Load()
	for lines := bufio.NewScanner(output); lines.Scan(); {
		var m struct {
			Code     int
			Message  string
			Error    struct{ Message string }
			Done     int64  `json:"bytes_done"`
			Restored int64  `json:"bytes_restored"`
			Added    int64  `json:"data_added_packed"`
			Snapshot string `json:"snapshot_id"`
			Files    int64  `json:"total_files_processed"`
		}
		if json.Unmarshal(lines.Bytes(), &m) != nil {
			continue
		}
		if m.Done+m.Restored > 0 {
			s.progress.Compared.Store(before + m.Done + m.Restored)
		}
		s.progress.Sent.Add(m.Added)
		if m.Snapshot != "" {
			s.result.Snapshots, s.result.Files = append(s.result.Snapshots, m.Snapshot), append(s.result.Files, m.Files)
		}
		if text := cmp.Or(m.Error.Message, m.Message); s.Verb != "backup" || !resticMissesFile(text) && m.Code != incomplete {
			problem = cmp.Or(problem, text)
		}
	}
	_, _ = io.Copy(io.Discard, output) // after a line that is too long
	return problem
}

func explain(verb string, err error, problem string) error {
	var exit *exec.ExitError
	switch {
	case !errors.As(err, &exit):
		return err
	case exit.ExitCode() == incomplete && verb == "backup" && problem == "":
		return nil
	case exit.ExitCode() == locked:
		return errors.New("another restic has locked the repository; if none runs any more, use restic unlock")
	case exit.ExitCode() == wrongPassword:
		return errors.New("the cluster's key does not open the repository; " +
			"keep a copy of it and put the earlier key into its Secret, or choose another folder or prefix")
	case resticLacksSpace(problem):
		return syscall.ENOSPC
	case verb == "check":
		return fmt.Errorf("%w: %.300q", errFailsCheck, cmp.Or(problem, err.Error()))
	}
	return fmt.Errorf("restic %s has failed: %.300q", verb, cmp.Or(problem, err.Error()))
}
