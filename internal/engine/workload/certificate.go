// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"context"
	"crypto/tls"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/engine"
)

// apiServerPort is kubeadm's default port of API servers.
const apiServerPort = 6443

// CertificateExpiry returns when the serving certificate of the API server on a Node expires. It connects to
// that server's Pod and does not verify the certificate, so expired ones are reported too. Errors without a
// connection are as for Reader.
func (c *Connections) CertificateExpiry(ctx context.Context, cluster engine.Key, node string) (time.Time, error) {
	link, err := c.connection(cluster).currentLink()
	if err != nil {
		return time.Time{}, err
	}
	pod, port := "kube-apiserver-"+node, apiServerPort
	expiry, err := func() (time.Time, error) {
		ctx, cancel := context.WithTimeout(ctx, c.timing.etcdViewTimeout)
		defer cancel()
		running := &corev1.Pod{}
		if err := link.client.Get(ctx, client.ObjectKey{Namespace: metav1.NamespaceSystem, Name: pod}, running); err != nil {
			return time.Time{}, err
		}
		port = securePort(running)
		conn, err := link.dialPod(ctx, pod, port)
		if err != nil {
			return time.Time{}, err
		}
		// Only the expiration date is read, so no trust is needed.
		secured, err := tlsHandshake(ctx, conn, &tls.Config{InsecureSkipVerify: true})
		if err != nil {
			return time.Time{}, err
		}
		defer func() { _ = secured.Close() }()
		return secured.ConnectionState().PeerCertificates[0].NotAfter, nil
	}()
	if err != nil {
		return time.Time{}, fmt.Errorf("certificate of the API server on Node %s of Cluster %s: %s", node, cluster, portErrorMessage(err, node, pod, port))
	}
	return expiry, nil
}

// securePort returns the port of the API server in a Pod.
func securePort(pod *corev1.Pod) int {
	for _, container := range pod.Spec.Containers {
		for _, argument := range slices.Concat(container.Command, container.Args) {
			if value, ok := strings.CutPrefix(argument, "--secure-port="); ok {
				if port, err := strconv.Atoi(value); err == nil && port > 0 {
					return port
				}
			}
		}
	}
	return apiServerPort
}
