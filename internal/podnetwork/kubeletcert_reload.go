// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
)

// servedByKubelet returns the certificate for a client that sends this server name, or none.
func servedByKubelet(ctx context.Context, address netip.AddrPort, serverName string) (*x509.Certificate, error) {
	dialer := tls.Dialer{Config: &tls.Config{ServerName: serverName, InsecureSkipVerify: true}} // nothing is sent
	connection, err := dialer.DialContext(ctx, "tcp", address.String())
	if err != nil {
		return nil, fmt.Errorf("connect to the kubelet: %w", err)
	}
	defer connection.Close()
	return connection.(*tls.Conn).ConnectionState().PeerCertificates[0], nil
}

// activate returns nil if the kubelet serves the certificate. Before v1.36, a kubelet gives the reloaded file only to clients that send a
// server name. Only that difference causes a restart: it proves that the kubelet reads the file, so one restart is enough.
func (k *certificateKeeper) activate(ctx context.Context, address netip.AddrPort, certificate *x509.Certificate) error {
	byName, err := servedByKubelet(ctx, address, "kubelet")
	if err != nil {
		return err
	}
	if !byName.Equal(certificate) {
		return errors.New("the kubelet has not loaded the new kubelet.crt yet; without its feature gate ReloadKubeletServerCertificateFile, restart it")
	}
	if byAddress, err := servedByKubelet(ctx, address, ""); err != nil || byAddress.Equal(certificate) {
		return err
	}
	if err := k.restartKubelet(); err != nil {
		return fmt.Errorf("restart the kubelet: %w; run `systemctl restart kubelet` on the node", err)
	}
	return errors.New("restarting the kubelet, which serves its old certificate to clients that dial its address")
}

// terminateKubelet relies on the unit's Restart=always, as kubeadm does. Kubelets in containers have another parent than process 1.
func terminateKubelet(proc string) error {
	entries, err := os.ReadDir(proc)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		status, _ := os.ReadFile(filepath.Join(proc, entry.Name(), "status")) // the process may have ended
		pid, err := strconv.Atoi(entry.Name())
		if err == nil && strings.HasPrefix(string(status), "Name:\tkubelet\n") && strings.Contains(string(status), "\nPPid:\t1\nTracerPid:\t0\nUid:\t0\t") {
			return syscall.Kill(pid, syscall.SIGTERM)
		}
	}
	return errors.New("no child of process 1 is named kubelet")
}
