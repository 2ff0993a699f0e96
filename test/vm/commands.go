// SPDX-License-Identifier: Apache-2.0

package vm

import (
	"net"
	"strings"
	"time"

	"golang.org/x/crypto/ssh"
)

const (
	// loginTimeout limits the handshake: qemu accepts connections also while nothing listens in the machine.
	loginTimeout = time.Minute
	// commandTimeout limits each command.
	commandTimeout = 30 * time.Minute
	// retryInterval leaves the machine's processors to the work that a test waits for.
	retryInterval = 10 * time.Second
)

// Run returns the output of a shell command of root, and fails the test if the command fails.
func (m *Machine) Run(command string) string {
	m.t.Helper()
	return m.WaitFor(0, command)
}

// WaitFor is Run for a command that may fail until a timeout expires.
func (m *Machine) WaitFor(timeout time.Duration, command string) string {
	m.t.Helper()
	for began := time.Now(); ; time.Sleep(retryInterval) {
		output, err := m.Try(command)
		if err != nil && time.Since(began) < timeout && m.runs() {
			continue
		}
		m.t.Logf("# %s (%s)\n%s", command, time.Since(began).Round(time.Second), output)
		m.check(err)
		return output
	}
}

// Try returns the output of a shell command of root, which includes its standard error.
func (m *Machine) Try(command string) (string, error) { return m.tryWithin(commandTimeout, command) }

func (m *Machine) tryWithin(limit time.Duration, command string) (string, error) {
	if err := m.connect(); err != nil {
		return "", err
	}
	client := m.client
	timeout := time.AfterFunc(limit, func() { _ = client.Close() })
	defer timeout.Stop()
	session, err := client.NewSession()
	if err != nil {
		m.disconnect()
		return "", err
	}
	defer session.Close()
	output, err := session.CombinedOutput(command)
	return strings.TrimSpace(string(output)), err
}

// connect logs in unless it has done so: a login takes seconds under emulation.
func (m *Machine) connect() error {
	if m.client != nil {
		return nil
	}
	connection, err := net.DialTimeout("tcp", m.Address, retryInterval)
	if err != nil {
		return err
	}
	timeout := time.AfterFunc(loginTimeout, func() { _ = connection.Close() })
	defer timeout.Stop()
	secured, channels, requests, err := ssh.NewClientConn(connection, m.Address, &ssh.ClientConfig{
		User: "root", Auth: []ssh.AuthMethod{ssh.PublicKeys(m.key)}, HostKeyCallback: ssh.FixedHostKey(m.HostKey),
	})
	if err != nil {
		return err
	}
	m.client = ssh.NewClient(secured, channels, requests)
	return nil
}

func (m *Machine) disconnect() {
	if m.client != nil {
		_ = m.client.Close()
		m.client = nil
	}
}
