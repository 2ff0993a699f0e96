// SPDX-License-Identifier: Apache-2.0

package remote

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/crypto/ssh"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
)

const (
	// begin precedes the output of a command. Earlier output is from the user's login scripts.
	begin = "slipway-output"
	// launcher reads the arguments from the first line of its input, one word in base64 for each, and runs them. It has one line and no
	// single quotes or backslashes, so that fish and csh pass it on as POSIX shells do. sudo's PATH may lack /usr/local/bin.
	launcher = `/bin/sh -c 'export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C SSH_CONNECTION="$1"; cd /; ` +
		`read -r words || exit; set --; for word in $words; do word=$(echo "${word#_}" | base64 -d && echo .) || exit; set -- "$@" "${word%.}"; done; ` +
		`echo ` + begin + `; exec "$@"' sh "$SSH_CONNECTION"`
	sudo = "/usr/bin/sudo -n "
	// maxOutput limits the memory that the output of a host takes.
	maxOutput = 1 << 20
	// maxConnections is more than the commands that the controllers run on one host at a time.
	maxConnections = 16
)

// Node runs commands on one host.
type Node struct {
	pool   *Pool
	target Target
}

// Node returns the way to run commands on a target. It connects at the first one.
func (p *Pool) Node(target Target) Node { return Node{p, target} }

// Exec runs a program as root. A non-zero exit code is not an error. The program may continue after an error.
func (n Node) Exec(ctx context.Context, argv []string, stdin io.Reader) (stdout, stderr []byte, exitCode int, err error) {
	var output limitedBuffer
	if stderr, exitCode, err = n.Stream(ctx, argv, stdin, &output); err != nil {
		return nil, nil, 0, err
	}
	return output.data, stderr, exitCode, nil
}

// Stream is Exec for output of any size. After an error, stdout may still be written.
func (n Node) Stream(ctx context.Context, argv []string, stdin io.Reader, stdout io.Writer) (stderr []byte, exitCode int, err error) {
	type result struct {
		stdout commandOutput
		stderr limitedBuffer
		err    error
	}
	// The library cannot cancel its calls, but they end with the connection.
	done := make(chan *result, 1)
	go func() {
		r := &result{stdout: commandOutput{to: stdout}}
		r.err = n.run(ctx, argv, stdin, &r.stdout, &r.stderr)
		done <- r
	}()
	var r *result
	select {
	case r = <-done:
	case <-ctx.Done():
	}
	var (
		exit    *ssh.ExitError
		problem *hosts.Problem
	)
	switch {
	case errors.Is(ctx.Err(), context.Canceled):
		return nil, 0, ctx.Err()
	case ctx.Err() != nil:
		return nil, 0, unreachable(n.target.Server, ctx.Err())
	case errors.As(r.err, &problem):
		return nil, 0, problem
	case errors.As(r.err, &exit) && exit.Signal() == "":
		exitCode = exit.ExitStatus()
	case r.err != nil:
		return nil, 0, unreachable(n.target.Server, r.err)
	}
	if !r.stdout.begun {
		return nil, 0, n.notLaunched(colourCodes.ReplaceAllString(string(r.stderr.data)+string(r.stdout.login.data), ""))
	}
	return r.stderr.data, exitCode, r.stdout.err
}

// commandOutput passes on the output after the line begin. It drops the rest after an error, because the command would block otherwise.
type commandOutput struct {
	login limitedBuffer
	begun bool
	to    io.Writer
	err   error
}

func (o *commandOutput) Write(data []byte) (int, error) {
	rest := data
	if !o.begun {
		_, _ = o.login.Write(data)
		_, rest, o.begun = bytes.Cut(o.login.data, []byte(begin+"\n"))
	}
	if o.err == nil && len(rest) > 0 {
		_, o.err = o.to.Write(rest)
	}
	return len(data), nil
}

func (n Node) run(ctx context.Context, argv []string, stdin io.Reader, stdout, stderr io.Writer) error {
	c, session, err := n.newSession(ctx)
	if err != nil {
		return err
	}
	defer n.pool.release(c)
	defer session.Close()
	defer context.AfterFunc(ctx, func() { _ = session.Close() })()
	words := make([]string, len(argv))
	for i, argument := range argv {
		words[i] = "_" + base64.StdEncoding.EncodeToString([]byte(argument)) // an empty argument is a word too
	}
	input := []io.Reader{strings.NewReader(strings.Join(words, " ") + "\n")}
	if stdin != nil {
		input = append(input, stdin)
	}
	session.Stdin, session.Stdout, session.Stderr = io.MultiReader(input...), stdout, stderr
	if n.target.Server.User == "root" {
		return session.Run(launcher)
	}
	return session.Run(sudo + launcher)
}

// newSession takes the first connection with room. With MaxSessions 1, sshd also refuses a session just after the end of another.
func (n Node) newSession(ctx context.Context) (*connection, *ssh.Session, error) {
	for target, renewed := n.target, false; ; {
		c, err := n.pool.acquire(ctx, target)
		if err != nil {
			return nil, nil, err
		}
		session, err := c.client.NewSession()
		if err == nil {
			c.served.Store(true)
			return c, session, nil
		}
		n.pool.release(c)
		switch stale := n.pool.dropIfStale(target, c, err); {
		case stale && renewed:
			return nil, nil, err
		case stale: // as after a reboot; no command has started on it
			renewed = true
		case n.pool.full(c) && target.ordinal+1 < maxConnections:
			target.ordinal, renewed = target.ordinal+1, false
		default:
			return nil, nil, &hosts.Problem{Reason: hostsv1.LoginFailedReason, Message: fmt.Sprintf("%s accepts the login, but no session", target.Server),
				Remedy: "raise MaxSessions in its sshd_config"}
		}
	}
}

// colourCodes includes the reset of tput. Messages quote all other control characters.
var colourCodes = regexp.MustCompile(`\x1b(\[[0-?]*[@-~]|\(B)`)

var sudoComplaint = regexp.MustCompile(`(?m)^sudo(-rs)?: .*`)

// notLaunched explains why the login or sudo did not start the launcher.
func (n Node) notLaunched(output string) *hosts.Problem {
	server := n.target.Server
	problem := &hosts.Problem{Reason: hostsv1.SudoFailedReason}
	says := func(phrases ...string) bool {
		return slices.ContainsFunc(phrases, func(phrase string) bool { return strings.Contains(output, phrase) })
	}
	switch {
	case says("password is required", "authentication is required", "sudoers file", "is not allowed to", "may not run", "I'm afraid I can't do that"):
		problem.Message = fmt.Sprintf("sudo wants a password from %s on %s, or refuses this user", server.User, server)
		problem.Remedy = fmt.Sprintf("add the line \"%s ALL=(ALL) NOPASSWD: ALL\" with visudo", server.User)
	case says("must have a tty"): // login scripts complain about terminals too
		problem.Message = fmt.Sprintf("sudo wants a terminal on %s", server)
		problem.Remedy = fmt.Sprintf("add the line \"Defaults:%s !requiretty\" with visudo", server.User)
	case says("/usr/bin/sudo"):
		problem.Message, problem.Remedy = fmt.Sprintf("%s has no /usr/bin/sudo", server), "install sudo, or log in as root"
	case sudoComplaint.MatchString(output): // in another language, or of another version
		all := sudoComplaint.FindAllString(output, -1)
		problem.Message = fmt.Sprintf("sudo fails for %s on %s: %.200q", server.User, server, all[len(all)-1])
		problem.Remedy = fmt.Sprintf("make \"sudo -n true\" work, usually by adding the line \"%s ALL=(ALL) NOPASSWD: ALL\" with visudo", server.User)
	default:
		lines := strings.Split(strings.TrimSpace(output), "\n")
		problem.Reason, problem.Remedy = hostsv1.LoginFailedReason, "check the user's shell, and command= in authorized_keys"
		problem.Message = fmt.Sprintf("%s runs no commands for %s: %.200q", server, server.User, lines[0])
	}
	return problem
}

// limitedBuffer drops the bytes beyond maxOutput.
type limitedBuffer struct{ data []byte }

func (b *limitedBuffer) Write(data []byte) (int, error) {
	b.data = append(b.data, data[:min(len(data), maxOutput-len(b.data))]...)
	return len(data), nil
}
