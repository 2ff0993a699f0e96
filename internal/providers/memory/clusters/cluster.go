// SPDX-License-Identifier: Apache-2.0

package clusters

import (
	"cmp"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/slipway-project/slipway/internal/inmemory/etcdmodel"
	"github.com/slipway-project/slipway/internal/model/credentials"
)

// cluster is an open cluster. Lock mu before the lock of its objects.
type cluster struct {
	Cluster
	server   *Server
	listener net.Listener
	objects  *objectStore

	mu      sync.Mutex
	members etcdmodel.Cluster
	// hosts are by machine name.
	hosts map[string]*host
	// initialized is set after kubeadm init. externalEtcd means that the cluster has no members of its
	// own.
	initialized, externalEtcd bool
	clusterCA, etcdCA         credentials.Pair
	certificate               *tls.Certificate
	certificateRenewal        time.Time
	conns                     []*apiConn
	closed                    bool
}

var (
	errNotInitialized = errors.New("the control plane has not been initialized")
	// errNoQuorum explains why a cluster's API does not answer.
	errNoQuorum    = errors.New("etcd has no quorum: too many control-plane machines are stopped")
	errNoAPIServer = errors.New("no API server is running")
)

// checkReady returns why the API does not answer.
func (c *cluster) checkReady() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.checkReadyLocked()
}

func (c *cluster) checkReadyLocked() error {
	serving := false
	for _, h := range c.hosts {
		serving = serving || c.runsAPIServer(h)
	}
	switch {
	case !c.initialized:
		return errNotInitialized
	case !serving:
		return errNoAPIServer
	case !c.externalEtcd && !c.members.HasQuorum():
		return errNoQuorum
	}
	return nil
}

// runsAPIServer reports whether an API server and its etcd member run on a host.
func (c *cluster) runsAPIServer(h *host) bool {
	if h.stopped || h.readySince[APIServer].IsZero() {
		return false
	}
	member, _ := c.members.FindByName(h.node)
	return c.externalEtcd || member.Running
}

// acceptsConnections reports whether an API server is running, even if it can only return errors.
func (c *cluster) acceptsConnections() bool {
	err := c.checkReady()
	return err == nil || errors.Is(err, errNoQuorum)
}

func (c *cluster) isMemberRunning(node string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	member, _ := c.members.FindByName(node)
	return member.Running
}

// hostOfNode returns nil if no host has that Node.
func (c *cluster) hostOfNode(node string) *host {
	for _, h := range c.hosts {
		if h.node == node && node != "" {
			return h
		}
	}
	return nil
}

// kubernetesVersion returns the lowest version of the control plane, since a load balancer may choose
// any API server.
func (c *cluster) kubernetesVersion() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lowestVersion()
}

func (c *cluster) lowestVersion() string {
	lowest := ""
	for _, h := range c.hosts {
		if h.controlPlane && (lowest == "" || isOlder(h.Version, lowest)) {
			lowest = h.Version
		}
	}
	return cmp.Or(lowest, "v1.0.0")
}

// afterWrite runs the cluster's own controllers after a client's write.
func (c *cluster) afterWrite(r request) {
	id, isToken := strings.CutPrefix(r.key.Name, "bootstrap-token-")
	if r.kind == secrets && isToken && r.key.Namespace == metav1.NamespaceSystem {
		// Concurrent updates of the ConfigMap would lose a signature, and a joining machine would wait
		// for it.
		c.mu.Lock()
		defer c.mu.Unlock()
		_ = c.signClusterInfo(id, r.now)
	}
}

// signClusterInfo simulates the bootstrap signer: joining machines trust the cluster-info ConfigMap
// because of the signature with their token.
func (c *cluster) signClusterInfo(id string, now time.Time) error {
	information, exists := read[corev1.ConfigMap](c.objects, configMaps, types.NamespacedName{Namespace: metav1.NamespacePublic, Name: clusterInfoName})
	if !exists {
		return nil
	}
	name, signature := "jws-kubeconfig-"+id, ""
	if secret, exists := read[corev1.Secret](c.objects, secrets, types.NamespacedName{Namespace: metav1.NamespaceSystem, Name: "bootstrap-token-" + id}); exists {
		signature = credentials.Token{ID: id, Secret: string(secret.Data["token-secret"])}.Sign(information.Data["kubeconfig"])
	}
	if information.Data[name] == signature {
		return nil
	}
	information.Data[name] = signature
	if signature == "" {
		delete(information.Data, name)
	}
	information.TypeMeta = typeMeta(configMaps)
	return c.objects.putInternal(now, information)
}

// serveOpenAPI returns just enough for kubectl to leave the validation of fields to the server.
func (c *cluster) serveOpenAPI(w http.ResponseWriter, rest []string) {
	if len(rest) == 0 || rest[0] != "v3" {
		respondError(w, pathNotFound())
		return
	}
	path := func(k *kind) string {
		if k.Group == "" {
			return "api/" + k.Version
		}
		return "apis/" + k.GroupVersion().String()
	}
	if len(rest) == 1 {
		paths := map[string]any{}
		for _, k := range c.objects.kinds() {
			paths[path(k)] = map[string]string{"serverRelativeURL": "/openapi/v3/" + path(k)}
		}
		respondJSON(w, 200, map[string]any{"paths": paths})
		return
	}
	paths := map[string]any{}
	for _, k := range c.objects.kinds() {
		if path(k) != strings.Join(rest[1:], "/") {
			continue
		}
		paths["/"+path(k)+"/"+k.resource+"/{name}"] = map[string]any{"patch": map[string]any{
			"parameters":                      []any{map[string]any{"name": "fieldValidation", "in": "query", "schema": map[string]any{"type": "string"}}},
			"responses":                       map[string]any{},
			"x-kubernetes-group-version-kind": map[string]string{"group": k.Group, "version": k.Version, "kind": k.Kind},
		}}
	}
	respondJSON(w, 200, map[string]any{"openapi": "3.0.0", "info": map[string]string{"title": "Kubernetes", "version": c.kubernetesVersion()}, "paths": paths})
}
