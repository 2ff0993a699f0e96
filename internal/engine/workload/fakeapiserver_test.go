// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"crypto/tls"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
)

// fakeAPIServer implements the part of the Kubernetes API that connections use: /readyz, and list and watch of
// Nodes.
type fakeAPIServer struct {
	*httptest.Server

	mu           sync.Mutex
	version      int
	nodes        map[string]*corev1.Node
	watchers     map[chan metav1.WatchEvent]bool
	readyzStatus int           // status of /readyz unless 0
	cutMode      string        // "before" or "within": when to close the connection of requests other than Nodes and /readyz
	blockUntil   chan struct{} // if set, requests wait until it is closed

	probes atomic.Int32

	certificate *tls.Certificate // replaces httptest's certificate if set
}

func newFakeAPIServer(t *testing.T) *fakeAPIServer {
	t.Helper()
	return startFakeAPIServer(t, false)
}

// startFakeAPIServer supports HTTP/2, like real servers, or only HTTP/1.1.
func startFakeAPIServer(t *testing.T, http2 bool) *fakeAPIServer {
	t.Helper()
	s := &fakeAPIServer{nodes: map[string]*corev1.Node{}, watchers: map[chan metav1.WatchEvent]bool{}, version: 1}
	s.Server = httptest.NewUnstartedServer(http.HandlerFunc(s.serve))
	s.Config.ErrorLog = log.New(io.Discard, "", 0) // some handshakes fail on purpose
	s.TLS = &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.certificate == nil {
			return nil, nil
		}
		return &tls.Config{Certificates: []tls.Certificate{*s.certificate}}, nil
	}}
	s.EnableHTTP2 = http2
	s.StartTLS()
	t.Cleanup(func() {
		s.CloseClientConnections()
		s.Close()
	})
	return s
}

// kubeconfig returns a kubeconfig for this server, optionally with another CA.
func (s *fakeAPIServer) kubeconfig(t *testing.T, authority []byte) []byte {
	t.Helper()
	if authority == nil {
		authority = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw})
	}
	config := clientcmdapi.NewConfig()
	config.Clusters["c"] = &clientcmdapi.Cluster{Server: s.URL, CertificateAuthorityData: authority}
	config.AuthInfos["u"] = &clientcmdapi.AuthInfo{Token: "secret-token"}
	config.Contexts["x"] = &clientcmdapi.Context{Cluster: "c", AuthInfo: "u"}
	config.CurrentContext = "x"
	text, err := clientcmd.Write(*config)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func (s *fakeAPIServer) setReadyzStatus(status int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.readyzStatus = status
}

func (s *fakeAPIServer) setCutMode(cut string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cutMode = cut
}

func (s *fakeAPIServer) setBlockUntil(hang chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.blockUntil = hang
}

func (s *fakeAPIServer) setCertificate(certificate *tls.Certificate) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.certificate = certificate
}

func (s *fakeAPIServer) putNode(node *corev1.Node) {
	s.mu.Lock()
	defer s.mu.Unlock()
	kind := "ADDED"
	if _, there := s.nodes[node.Name]; there {
		kind = "MODIFIED"
	}
	s.recordChange(kind, node)
	s.nodes[node.Name] = node
}

func (s *fakeAPIServer) removeNode(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	node := s.nodes[name]
	delete(s.nodes, name)
	s.recordChange("DELETED", node)
}

func (s *fakeAPIServer) recordChange(kind string, node *corev1.Node) {
	s.version++
	node.TypeMeta = metav1.TypeMeta{APIVersion: "v1", Kind: "Node"}
	node.ResourceVersion = strconv.Itoa(s.version)
	raw, err := json.Marshal(node)
	if err != nil {
		panic(err)
	}
	for watcher := range s.watchers {
		event := metav1.WatchEvent{Type: kind}
		event.Object.Raw = raw
		watcher <- event
	}
}

func (s *fakeAPIServer) serve(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	hang, down, cut := s.blockUntil, s.readyzStatus, s.cutMode
	s.mu.Unlock()
	if hang != nil {
		select {
		case <-hang:
		case <-r.Context().Done():
			return
		}
	}
	if r.Header.Get("Authorization") != "Bearer secret-token" {
		http.Error(w, "invalid token", http.StatusUnauthorized)
		return
	}
	switch {
	case r.URL.Path == "/readyz" && down != 0:
		http.Error(w, "not ready", down)
	case r.URL.Path == "/readyz":
		s.probes.Add(1)
		fmt.Fprint(w, "ok")
	case r.URL.Path == "/api/v1/nodes" && r.URL.Query().Get("watch") != "":
		s.watch(w, r)
	case r.URL.Path == "/api/v1/nodes":
		s.list(w)
	case cut != "":
		cutConnection(w, cut == "within")
	default:
		http.NotFound(w, r)
	}
}

func (s *fakeAPIServer) list(w http.ResponseWriter) {
	s.mu.Lock()
	defer s.mu.Unlock()
	list := corev1.NodeList{TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "NodeList"}}
	list.ResourceVersion = strconv.Itoa(s.version)
	for _, node := range s.nodes {
		list.Items = append(list.Items, *node)
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(list)
}

func (s *fakeAPIServer) watch(w http.ResponseWriter, r *http.Request) {
	if r.URL.Query().Get("sendInitialEvents") != "" {
		// Like servers without streaming lists; the client falls back to a list.
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusUnprocessableEntity)
		_ = json.NewEncoder(w).Encode(metav1.Status{TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "Status"}, Status: "Failure", Reason: metav1.StatusReasonInvalid, Code: 422})
		return
	}
	events := make(chan metav1.WatchEvent, 100)
	s.mu.Lock()
	s.watchers[events] = true
	// Changes between the list and this watch.
	since, _ := strconv.Atoi(r.URL.Query().Get("resourceVersion"))
	for _, node := range s.nodes {
		if version, _ := strconv.Atoi(node.ResourceVersion); version > since {
			event := metav1.WatchEvent{Type: "MODIFIED"}
			event.Object.Raw, _ = json.Marshal(node)
			events <- event
		}
	}
	s.mu.Unlock()
	defer func() {
		s.mu.Lock()
		delete(s.watchers, events)
		s.mu.Unlock()
	}()
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(http.StatusOK)
	w.(http.Flusher).Flush()
	for {
		select {
		case event := <-events:
			if err := json.NewEncoder(w).Encode(event); err != nil {
				return
			}
			w.(http.Flusher).Flush()
		case <-r.Context().Done():
			return
		}
	}
}

func newNode(name, providerID string) *corev1.Node {
	return &corev1.Node{
		ObjectMeta: metav1.ObjectMeta{Name: name, UID: types.UID("uid-" + name)},
		Spec:       corev1.NodeSpec{ProviderID: providerID},
		Status:     corev1.NodeStatus{Images: []corev1.ContainerImage{{Names: []string{"big"}}}},
	}
}
