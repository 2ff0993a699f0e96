// SPDX-License-Identifier: Apache-2.0

package update

import (
	"bytes"
	"crypto/tls"
	"encoding/pem"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
)

const (
	certificateList    = attempt + "/certificates"
	servingCertificate = "/apiserver.crt"
)

func (u *update) saveCertificates() {
	if u.Certificates == "" {
		return
	}
	paths := u.Tree.Glob("/etc/kubernetes/[acs]*.conf")
	for _, pattern := range []string{"/apiserver*", "/front-proxy-client.*", "/etcd/[hps]*"} {
		paths = append(paths, u.Tree.Glob(u.Certificates+pattern)...)
	}
	paths = slices.DeleteFunc(paths, func(path string) bool { return !u.Is(path, 0) })
	u.Store(certificateList, strings.Join(paths, "\n"))
	for _, path := range paths {
		u.save(path)
	}
}

// renewCertificates does as kubeadm upgrade: they would expire on a machine that is never replaced.
func (u *update) renewCertificates() {
	if u.starts > 1 { // kubeadm may have been killed between a key and its certificate
		u.restore(without(u.Lines(certificateList), u.Owned)...)
	}
	if u.Names { // kubeadm keeps a certificate that exists
		u.Remove(u.Certificates+servingCertificate, u.Certificates+"/apiserver.key")
		u.runKubeadm("init phase certs apiserver")
	}
	u.runKubeadm("certs renew all")
	u.syncFiles(u.Lines(certificateList))
}

// checkServedCertificate asks the port, because a patch of the manifest can make the API server read another file.
func (u *update) checkServedCertificate() {
	if !u.Names {
		return
	}
	u.report("checking the certificate of " + node.APIServer)
	path, pod := u.Certificates+servingCertificate, u.Pod(node.Manifest(node.Manifests, node.APIServer))
	address := pod.Metadata.Annotations[endpointAnnotation]
	if probe := pod.Main().HealthProbe(); probe.HTTP.Port != "" {
		_, address, _ = strings.Cut(probe.Server(), "://")
	}
	issued, _ := pem.Decode([]byte(u.Get(path)))
	for deadline := u.Now().Add(time.Minute); u.OK(); u.Sleep(time.Second) {
		switch served, err := servedCertificate(address); {
		case err == nil && issued != nil && bytes.Equal(served, issued.Bytes):
			return
		case err == nil:
			u.blame(node.APIServer+" serves another certificate than "+path+"; check its flags tls-cert-file and tls-sni-cert-key", "")
		case u.Now().After(deadline):
			u.blame(node.APIServer+" shows no certificate", err.Error())
		}
	}
}

// servedCertificate needs no authority: the caller compares the bytes.
func servedCertificate(address string) ([]byte, error) {
	conn, err := tls.DialWithDialer(&net.Dialer{Timeout: 10 * time.Second}, "tcp", address, &tls.Config{InsecureSkipVerify: true})
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	return conn.ConnectionState().PeerCertificates[0].Raw, nil
}
