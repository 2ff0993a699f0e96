// SPDX-License-Identifier: Apache-2.0

// Package webui is the server of slipway ui. It guards the access, and passes the results of packages fleet and changes to the
// browser. The source of the page is in web/.
package webui

import (
	"context"
	"embed"
	"encoding/json"
	"errors"
	"io/fs"
	"net"
	"net/http"
	"strings"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/manifest"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/access/kubeconfigs"
	"github.com/slipway-project/slipway/internal/operations/changes"
	"github.com/slipway-project/slipway/internal/operations/inspection/fleet"
)

// assets is the result of make page.
//
//go:embed assets
var assets embed.FS

// Session has the facts that stay the same while the server runs.
type Session struct {
	// Server is the address of the management cluster.
	Server string `json:"server"`
	// Namespaces are the watched ones; none for all. Namespace is the default for new objects.
	Namespaces  []string `json:"namespaces,omitempty"`
	Namespace   string   `json:"namespace"`
	AllowWrites bool     `json:"allowWrites"`
	// Versions are suggestions for Kubernetes versions, the newest first.
	Versions []string `json:"versions,omitempty"`
}

// Server serves the page for one user.
type Server struct {
	Session Session
	Fleet   *fleet.Fleet
	Planner changes.Planner
	// ShowLink gets the first link that opens the page, and the next one after each use.
	ShowLink func(link string)

	proposals proposals
}

// Serve serves until the context ends and the writes in progress are complete.
func (s *Server) Serve(ctx context.Context, listener net.Listener) error {
	server := &http.Server{
		Handler: s.handler(listener.Addr().String()), ReadHeaderTimeout: 10 * time.Second, BaseContext: func(net.Listener) context.Context { return ctx },
	}
	failed := make(chan error, 1)
	go func() { failed <- server.Serve(listener) }()
	select {
	case err := <-failed:
		return err
	case <-ctx.Done():
		s.proposals.applying.Lock()
		defer s.proposals.applying.Unlock()
		return server.Close()
	}
}

func (s *Server) handler(address string) http.Handler {
	api := http.NewServeMux()
	api.HandleFunc("GET /api/watch/{view}", s.watch)
	api.Handle("POST /api/plan", answer(s.plan))
	api.Handle("POST /api/apply", answer(s.apply))
	api.Handle("POST /api/kubeconfig", answer(s.kubeconfig))
	api.Handle("POST /api/document", answer(s.document))
	api.Handle("POST /api/logs", answer(s.logs))
	api.Handle("POST /api/volumes", answer(s.volumes))
	api.Handle("POST /api/volume-backups", answer(s.volumeBackups))
	api.Handle("POST /api/snapshots", answer(s.snapshots))
	api.Handle("POST /api/pause", answer(s.pause))
	api.Handle("POST /api/pause-warnings", answer(s.pauseWarnings))
	api.Handle("POST /api/deletion", answer(s.previewDeletion))
	api.Handle("POST /api/delete", answer(s.delete))
	files, _ := fs.Sub(assets, "assets") // the name is valid
	g := newGuard(address, s.ShowLink)
	all := http.NewServeMux()
	all.HandleFunc("GET /login", g.login)
	all.Handle("/api/", g.requireCookie(api))
	all.Handle("/", http.FileServerFS(files))
	return requireOwnOrigin(all)
}

var errReadOnly = errors.New("this page is read-only; to apply changes, start it with: slipway ui --allow-writes")

// answer serves a function from JSON to JSON. Errors are plain text.
func answer[In, Out any](handle func(context.Context, In) (Out, error)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var request In
		// A manifest grows by a third in JSON.
		if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, 2*manifest.MaxBytes)).Decode(&request); err != nil {
			http.Error(w, "the request is invalid: "+err.Error(), http.StatusBadRequest)
			return
		}
		switch result, err := handle(r.Context(), request); {
		case errors.Is(err, errReadOnly):
			http.Error(w, err.Error(), http.StatusForbidden)
		case errors.Is(err, changes.ErrOutdated):
			http.Error(w, err.Error(), http.StatusConflict)
		case err != nil:
			http.Error(w, formWords.Replace(operations.ErrorText(err)), http.StatusUnprocessableEntity)
		default:
			w.Header().Set("Content-Type", "application/json")
			_ = json.NewEncoder(w).Encode(result) // the browser has left
		}
	})
}

// formWords replaces flags in the messages of commands by the labels of the forms.
var formWords = strings.NewReplacer(
	"--set ", "Variable ", "--set: ", "", "--kubernetes-version:", "Version:", "--control-plane-machine-count:", "Control plane:", "--namespace:", "Namespace:",
	"add: --force-conflicts", `select "Take over fields of other owners"`,
)

func (s *Server) kubeconfig(ctx context.Context, key client.ObjectKey) (string, error) {
	cluster := &clusterv1.Cluster{}
	if err := s.Fleet.Client.Get(ctx, key, cluster); err != nil {
		return "", err
	}
	text, err := operations.ReadKubeconfig(ctx, s.Fleet.Client, cluster)
	if err != nil {
		return "", err
	}
	text, _ = kubeconfigs.WithServers(ctx, s.Fleet.Client, cluster, text)
	return string(text), nil
}
