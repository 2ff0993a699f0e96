// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"time"

	certutil "k8s.io/client-go/util/cert"
)

const (
	// The pause doubles between the first two limits while the kubelet lacks its certificate.
	certificateRetryMin, certificateRetryMax = 250 * time.Millisecond, 15 * time.Second
	certificateInterval                      = time.Minute
)

// errOwnCertificate is the state of kubelets that this program leaves alone.
var errOwnCertificate = errors.New("the kubelet does not use kubelet.crt and kubelet.key, as with serverTLSBootstrap or tlsCertFile; nothing to do")

// certificateKeeper replaces the kubelet's self-signed kubelet.crt with a certificate of the cluster's authority. The key stays, so one rename
// changes everything, and the kubelet has a usable pair at any time.
type certificateKeeper struct {
	node, dir, authorities string
	api                    *failover
	now                    func() time.Time
	restartKubelet         func() error

	// request is the name of the open CertificateSigningRequest, and requestedFor its address and key.
	request, requestedFor string
}

// runKubeletCertificate is the subcommand kubelet-certificate. It runs until ctx ends.
func runKubeletCertificate(ctx context.Context, args []string, getenv func(string) string, out io.Writer) error {
	k := &certificateKeeper{now: time.Now, restartKubelet: func() error { return terminateKubelet("/proc") }}
	f := flag.NewFlagSet("slipway-network kubelet-certificate", flag.ContinueOnError)
	f.SetOutput(out)
	f.StringVar(&k.node, "node-name", getenv("NODE_NAME"), "name of this node's Node object (default: $NODE_NAME)")
	f.StringVar(&k.dir, "cert-dir", "/var/lib/kubelet/pki", "the kubelet's directory of certificates")
	f.StringVar(&k.authorities, "authorities", "/etc/authorities/ca.crt", "file with the cluster's certificate authorities")
	kubeconfig := f.String("kubelet-kubeconfig", "/etc/kubernetes/kubelet.conf", "kubeconfig with the address of the API server")
	if err := f.Parse(args); err != nil {
		return err
	}
	if k.node == "" || f.NArg() > 0 {
		return errors.New("kubelet-certificate needs NODE_NAME or --node-name, and takes no arguments")
	}
	servers, err := apiServers(*kubeconfig, getenv)
	if err != nil {
		return err
	}
	log := slog.New(slog.NewTextHandler(out, nil))
	k.api = &failover{servers: servers, log: log}
	for last, retry := "", certificateRetryMin; ctx.Err() == nil; {
		state, pause := "the kubelet serves a certificate of the cluster's CA", certificateInterval
		err := k.reconcile(ctx)
		if err != nil {
			state = err.Error()
		}
		if state != last {
			log.Info(state)
		}
		last = state
		if err == nil || errors.Is(err, errOwnCertificate) {
			retry = certificateRetryMin
		} else {
			pause, retry = retry, min(2*retry, certificateRetryMax)
		}
		select {
		case <-ctx.Done():
		case <-time.After(pause):
		}
	}
	return nil
}

// reconcile returns nil if the kubelet serves a good certificate. It reads all files again, because each of them rotates.
func (k *certificateKeeper) reconcile(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	path := filepath.Join(k.dir, "kubelet.crt")
	pair, err := tls.LoadX509KeyPair(path, filepath.Join(k.dir, "kubelet.key"))
	if errors.Is(err, fs.ErrNotExist) {
		return errOwnCertificate
	} else if err != nil {
		return fmt.Errorf("read %s and its key: %w", path, err)
	}
	roots, err := certutil.NewPool(k.authorities)
	if err != nil {
		return err
	}
	disconnect, err := k.connect(roots)
	if err != nil {
		return err
	}
	defer disconnect()
	address, err := k.kubeletAddress(ctx)
	if err != nil {
		return err
	}
	served, err := servedByKubelet(ctx, address, "")
	if err != nil {
		return err
	}
	current := pair.Leaf
	if !bytes.Equal(served.RawSubjectPublicKeyInfo, current.RawSubjectPublicKeyInfo) || !k.mayReplace(current) {
		return errOwnCertificate
	}
	halfLife := current.NotBefore.Add(current.NotAfter.Sub(current.NotBefore) / 2)
	if k.verify(current, roots, address.Addr()) != nil || k.now().After(halfLife) {
		if current, err = k.renew(ctx, pair, roots, address.Addr()); err != nil {
			return err
		}
	}
	if served.Equal(current) {
		return nil
	}
	return k.activate(ctx, address, current)
}

// mayReplace is false for a certificate that a user has put there. The kubelet names its own HOST@TIME, issued by HOST-ca@TIME.
func (k *certificateKeeper) mayReplace(certificate *x509.Certificate) bool {
	return strings.Contains(certificate.Issuer.CommonName, "-ca@") || certificate.Subject.CommonName == "system:node:"+k.node && len(certificate.DNSNames) == 0
}

func (k *certificateKeeper) verify(certificate *x509.Certificate, roots *x509.CertPool, address netip.Addr) error {
	_, err := certificate.Verify(x509.VerifyOptions{Roots: roots, DNSName: address.String(), CurrentTime: k.now()})
	return err
}

// renew installs the answer to the request, once there is one.
func (k *certificateKeeper) renew(ctx context.Context, pair tls.Certificate, roots *x509.CertPool, address netip.Addr) (*x509.Certificate, error) {
	issued, err := k.obtain(ctx, pair, address)
	if err != nil {
		return nil, err
	}
	chain, err := certutil.ParseCertsPEM(issued)
	if err == nil {
		err = k.verify(chain[0], roots, address)
	}
	if err == nil && !bytes.Equal(chain[0].RawSubjectPublicKeyInfo, pair.Leaf.RawSubjectPublicKeyInfo) {
		err = errors.New("it has another key")
	}
	if err != nil {
		return nil, fmt.Errorf("the certificate of CertificateSigningRequest %s is unusable: %w", k.request, err)
	}
	// The kubelet would not start with a file that a power failure has left empty.
	file, err := os.Create(filepath.Join(k.dir, ".kubelet.crt.new"))
	if err != nil {
		return nil, err
	}
	_, err = file.Write(issued)
	if err = errors.Join(err, file.Sync(), file.Close()); err == nil {
		err = os.Rename(file.Name(), filepath.Join(k.dir, "kubelet.crt"))
	}
	if err == nil {
		k.request = ""
	}
	return chain[0], err
}
