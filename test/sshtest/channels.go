// SPDX-License-Identifier: Apache-2.0

package sshtest

import (
	"cmp"
	"io"
	"net"
	"os/exec"
	"strconv"
	"strings"
	"sync/atomic"

	"golang.org/x/crypto/ssh"
)

func (s *Server) serve(c net.Conn, config *ssh.ServerConfig) {
	s.Open.Add(1)
	defer s.Open.Add(-1)
	_, channels, requests, err := ssh.NewServerConn(c, config)
	if err != nil {
		return
	}
	s.Logins.Add(1)
	go ssh.DiscardRequests(requests)
	var sessions atomic.Int32
	for channel := range channels {
		switch {
		case channel.ChannelType() != "session":
			go s.forward(channel)
		case s.MaxSessions != nil && sessions.Load() >= *s.MaxSessions:
			_ = channel.Reject(ssh.ConnectionFailed, "open failed")
		default:
			sessions.Add(1)
			go func() {
				defer sessions.Add(-1)
				s.session(channel)
			}()
		}
	}
}

func (s *Server) session(offered ssh.NewChannel) {
	channel, requests, err := offered.Accept()
	if err != nil {
		return
	}
	defer channel.Close()
	for request := range requests {
		var payload struct{ Command string }
		ok := request.Type == "exec" && ssh.Unmarshal(request.Payload, &payload) == nil
		if _ = request.Reply(ok, nil); !ok {
			continue
		}
		go ssh.DiscardRequests(requests)
		if code := s.run(payload.Command, channel); code >= 0 {
			_, _ = channel.SendRequest("exit-status", false, ssh.Marshal(struct{ Code uint32 }{uint32(code)}))
		}
		return
	}
}

// run returns -1 after a signal.
func (s *Server) run(line string, channel ssh.Channel) (exitCode int) {
	s.mu.Lock()
	s.commands = append(s.commands, line)
	s.mu.Unlock()
	_, _ = io.WriteString(io.MultiWriter(channel, channel.Stderr()), s.Noise)
	line, sudo := strings.CutPrefix(line, "/usr/bin/sudo -n ")
	if sudo && s.SudoError != "" {
		_, _ = io.WriteString(channel.Stderr(), s.SudoError+"\n")
		return 1
	}
	command := exec.Command(cmp.Or(s.Shell, "/bin/sh"), "-c", line)
	command.Env, command.Stdout, command.Stderr = s.Env, channel, channel.Stderr()
	// With a pipe, a command that reads no input ends without waiting for it.
	stdin, err := command.StdinPipe()
	if err != nil || command.Start() != nil {
		return 127
	}
	go func() {
		_, _ = io.Copy(stdin, channel)
		_ = stdin.Close()
	}()
	_ = command.Wait()
	return command.ProcessState.ExitCode()
}

func (s *Server) forward(offered ssh.NewChannel) {
	var target struct {
		Host       string
		Port       uint32
		Origin     string
		OriginPort uint32
	}
	if s.NoForwarding || ssh.Unmarshal(offered.ExtraData(), &target) != nil || !net.ParseIP(target.Host).IsLoopback() {
		_ = offered.Reject(ssh.Prohibited, "forwarding is not allowed")
		return
	}
	next, err := net.Dial("tcp", net.JoinHostPort(target.Host, strconv.Itoa(int(target.Port))))
	if err != nil {
		_ = offered.Reject(ssh.ConnectionFailed, "Connection refused")
		return
	}
	channel, requests, err := offered.Accept()
	if err != nil {
		_ = next.Close()
		return
	}
	go ssh.DiscardRequests(requests)
	go func() {
		_, _ = io.Copy(next, channel)
		_ = next.Close()
	}()
	_, _ = io.Copy(channel, next)
	_ = channel.Close()
}
