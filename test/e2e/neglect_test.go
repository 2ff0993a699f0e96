// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"strings"
	"testing"
	"time"

	"github.com/slipway-project/slipway/test/long"
)

// TestNeglectedCluster follows slipway why through a disk that is missing after a boot, and through certificates that have expired while the
// controllers were off.
func TestNeglectedCluster(t *testing.T) {
	long.Case(t)
	m := startManagementCluster(t)
	m.mustSlipway("create", "cluster", "demo", "--control-plane-machine-count", "3", "--worker-machine-count", "0", "--wait=9m")
	w := m.waitForCluster(keyOf("demo"), 3, 0)
	w.startNotes(t, notesManifest)
	why := func(t *testing.T, limit time.Duration, want string) (text string) {
		t.Helper()
		began := time.Now()
		eventually(t, limit, "slipway why says: "+want, func() string {
			if text = m.slipway("why", "cluster/demo").stdout; strings.Contains(text, want) {
				return ""
			}
			time.Sleep(time.Second)
			return text
		})
		logf(t, "after %s:\n%s", time.Since(began).Round(time.Second), text)
		return text
	}
	m.stage("disk", func(t *testing.T) {
		node, _ := w.placeOf(t, "notes")
		m.must(second(w.exec(t, node, "mv /var/lib/slipway-volumes /var/lib/unmounted")))
		w.reboot(t, node)
		why(t, time.Minute, "lacks the folders of default/index, default/notes")
		m.must(second(w.exec(t, node, "mv -T /var/lib/unmounted /var/lib/slipway-volumes")))
		why(t, 3*time.Minute, "Cluster/demo is ready")
	})
	m.stage("certificates", func(t *testing.T) {
		nodes, machine := w.nodes(t), w.machineNames(t, true)[0]
		m.mustSlipway("down")
		for _, node := range nodes {
			w.expireCertificates(t, node.Name)
		}
		for _, node := range nodes {
			w.reboot(t, node.Name)
		}
		m.mustSlipway("up", "--detach", "--kubernetes-version", version)
		if text := why(t, 3*time.Minute, "its certificates have expired"); !strings.Contains(text, "slipway repair machine ") ||
			strings.Contains(text, "$ slipway recover") {
			t.Error("the advice lacks the repair, or leads to a restore")
		}
		began := time.Now()
		logf(t, "%s after %s", m.mustSlipway("repair", "machine", machine), time.Since(began).Round(time.Second))
		why(t, 3*time.Minute, "Cluster/demo is ready")
	})
	m.mustSlipway("delete", "cluster", "demo", "--wait=5m")
}

func second(_ string, err error) error { return err }

func (w *workloadCluster) reboot(t *testing.T, node string) {
	if got := w.management.run(nil, "", "docker", "restart", "--time=5", node); got.exitCode != 0 {
		t.Fatal(got)
	}
}

// expireCertificates gives a control plane and its kubelet certificates that last a second.
func (w *workloadCluster) expireCertificates(t *testing.T, node string) {
	const kubelet = "/var/lib/kubelet/pki/kubelet-client-current.pem"
	read := func(files string) tls.Certificate {
		text, err := w.exec(t, node, "cat "+files)
		w.management.must(err)
		pair, err := tls.X509KeyPair([]byte(text), []byte(text))
		w.management.must(err)
		return pair
	}
	own, authority := read(kubelet), read("/etc/kubernetes/pki/ca.crt /etc/kubernetes/pki/ca.key")
	own.Leaf.NotAfter = time.Now()
	signed, err := x509.CreateCertificate(rand.Reader, own.Leaf, authority.Leaf, own.Leaf.PublicKey, authority.PrivateKey)
	w.management.must(err)
	w.management.must(second(w.exec(t, node, `set -e; key=$(sed -n '/BEGIN.*PRIVATE/,$p' `+kubelet+`)
printf '%s\n' '`+strings.TrimSpace(string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: signed})))+`' "$key" >`+kubelet+`
printf 'apiVersion: kubeadm.k8s.io/v1beta4\nkind: ClusterConfiguration\nkubernetesVersion: %s\ncertificateValidityPeriod: 1s\n' \
	"$(kubeadm version -o short)" >/tmp/short
kubeadm certs renew all --config /tmp/short`)))
}
