// SPDX-License-Identifier: Apache-2.0

package failover

import (
	"cmp"
	"errors"
	"fmt"
	"log"
	"net"
	"strings"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/kubeapi"
	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/update"
)

const (
	kubeletUnit = "kubelet.service"

	// The files are in memory, so a full disk does not stop a failover, and a reboot ends it.
	prefix     = "/run/systemd/system/" + kubeletUnit + ".d/zz-slipway-failover"
	dropIn     = prefix + ".conf"
	peerConfig = prefix + ".kubeconfig"
	// serverFile has the peer that the running kubelet uses, or undecided until its restart. It is missing for the local server.
	serverFile = prefix + ".server"
	undecided  = "undecided"

	// leaveAfter outlasts the restart of an API server. A Node is Unknown 40 to 50 seconds after the failure.
	leaveAfter = 15 * time.Second
	// startTime is the further time for an API server after a boot or a planned stop.
	startTime = 45 * time.Second
	// returnAfter keeps a server that crashes repeatedly from restarting the kubelet each time.
	returnAfter = 30 * time.Second
)

// kubelet chooses the API server of the kubelet.
type kubelet struct {
	own, admin kubeapi.Client
	// served is the last time at which the server in use was ready, and localFailed the last at which the local one was not.
	served, localFailed time.Time
}

func newKubelet(now time.Time) *kubelet {
	return &kubelet{served: now.Add(startTime), localFailed: now}
}

func (k *kubelet) step(n *node.Node) error {
	if err := k.own.Load(n.Tree, kubeapi.KubeletConfig); err != nil {
		return err
	}
	if update.Runs(n) {
		// The update restarts the kubelet itself, perhaps in a version that the peer does not support.
		k.served = n.Now()
		if n.Has(dropIn) {
			k.configure(n, "")
		}
		return n.Err
	}
	used, localReady := n.Get(serverFile), checkServer(k.own) == nil
	if !localReady {
		k.localFailed = n.Now()
	}
	peerReady := used != "" && used != undecided && checkServer(k.own.At(used)) == nil
	if peerReady || localReady && used == "" {
		k.served = n.Now()
	}
	switch failed := used == undecided || n.Now().Sub(k.served) >= leaveAfter; {
	case used != "" && localReady && (failed || n.Now().Sub(k.localFailed) >= returnAfter):
		k.switchTo(n, "")
	case localReady || peerReady:
	case n.Has(node.EndedManifest) && !n.Has(node.Manifest(node.Manifests, node.APIServer)): // a deletion, or maintenance
		k.served = n.Now().Add(startTime)
	case failed:
		peer, err := k.findPeer(n)
		if err != nil {
			return fmt.Errorf("the kubelet's API server is not ready, and no other can replace it: %w", err)
		}
		k.switchTo(n, peer)
	}
	return n.Err
}

// switchTo leaves a kubelet alone that a restore or a reboot has stopped. Containers continue during the restart.
func (k *kubelet) switchTo(n *node.Node, peer string) {
	if update.Runs(n) || n.Systemctl("show", "--property=ActiveState", "--value", kubeletUnit) != "active" && peer != "" {
		return
	}
	log.Printf("restarting the kubelet with the API server %s", cmp.Or(peer, "of this machine"))
	k.configure(n, peer)
	n.Systemctl("try-restart", kubeletUnit)
	k.served = n.Now()
	if peer == "" {
		n.Remove(peerConfig, serverFile)
	} else {
		n.Store(serverFile, peer)
	}
}

// configure overrides a variable of kubeadm's drop-in.
func (k *kubelet) configure(n *node.Node, peer string) {
	n.Store(serverFile, undecided)
	if peer == "" {
		n.Remove(dropIn)
	} else {
		n.Store(peerConfig, strings.ReplaceAll(n.Get(kubeapi.KubeletConfig), k.own.Server, peer))
		n.Do(func() error {
			return n.Tree.Write(dropIn, "[Service]\nEnvironment=KUBELET_KUBECONFIG_ARGS=--kubeconfig="+peerConfig+"\n")
		})
	}
	n.Systemctl("daemon-reload")
}

// findPeer returns one server, because the endpoint may lead to an older one during an upgrade, or to one with other authorities.
func (k *kubelet) findPeer(n *node.Node) (string, error) {
	if err := k.admin.Load(n.Tree, kubeapi.AdminConfig); err != nil {
		return "", err
	}
	var slice struct {
		Endpoints []struct{ Addresses [1]string }
		Ports     [1]struct{ Port int }
	}
	if err := k.admin.Get("/apis/discovery.k8s.io/v1/namespaces/default/endpointslices/kubernetes", &slice); err != nil {
		return "", err
	}
	var minor int
	if _, err := fmt.Sscanf(n.Run("kubelet", "--version"), "Kubernetes v1.%d", &minor); err != nil {
		return "", fmt.Errorf("read the kubelet's version: %w", cmp.Or(n.Err, err))
	}
	var problems error
	for _, endpoint := range slice.Endpoints {
		if server := "https://" + net.JoinHostPort(endpoint.Addresses[0], fmt.Sprint(slice.Ports[0].Port)); server != k.own.Server {
			err := checkPeer(k.own.At(server), minor)
			if err == nil {
				return server, nil
			}
			problems = errors.Join(problems, err)
		}
	}
	return "", cmp.Or(problems, errors.New("the Service kubernetes lists none"))
}

func checkPeer(peer kubeapi.Client, kubeletMinor int) error {
	var version struct{ GitVersion string }
	if err := peer.Get("/version", &version); err != nil {
		return err
	}
	var minor int
	if _, err := fmt.Sscanf(version.GitVersion, "v1.%d", &minor); err != nil || minor < kubeletMinor {
		return fmt.Errorf("%s runs %q, which is older than the kubelet", peer.Server, version.GitVersion)
	}
	return checkServer(peer)
}

// checkServer also asks for the Node. An etcd member that has lost its data can run as an empty cluster, and the returning host of a
// deleted Machine must not register again.
func checkServer(server kubeapi.Client) error {
	if err := server.Get("/readyz", nil); err != nil {
		return err
	}
	return server.Get("/api/v1/nodes/"+strings.TrimPrefix(server.User, "system:node:"), nil)
}
