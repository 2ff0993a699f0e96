// SPDX-License-Identifier: Apache-2.0

package webui

import (
	"encoding/json"
	"net/http"
	"reflect"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/operations/inspection/fleet"
)

// Update is one line of a watch. The first has all items of the view, and later ones the changed items, with null for removed ones.
type Update struct {
	Session Session                    `json:"session"`
	Status  fleet.Status               `json:"status"`
	Items   map[string]json.RawMessage `json:"items"`
}

const (
	minUpdateInterval = 100 * time.Millisecond
	// heartbeat is the longest silence, so that the page notices a tunnel that has stopped.
	heartbeat = 2 * time.Second
)

func (s *Server) watch(w http.ResponseWriter, r *http.Request) {
	switch query := r.URL.Query(); r.PathValue("view") {
	case "clusters":
		stream(s, w, r, s.Fleet.Summaries)
	case "classes":
		stream(s, w, r, s.Fleet.Classes)
	case "offered-classes":
		stream(s, w, r, s.Fleet.OfferedClasses)
	case "settings":
		stream(s, w, r, s.Fleet.Settings)
	case "charts":
		stream(s, w, r, s.Fleet.Charts)
	case "hosts":
		stream(s, w, r, s.Fleet.Hosts)
	case "cluster":
		read := s.Fleet.ClusterReader(r.Context(), client.ObjectKey{Namespace: query.Get("namespace"), Name: query.Get("name")}, query.Get("why"))
		stream(s, w, r, func() map[string]*fleet.Cluster { return map[string]*fleet.Cluster{"cluster": read()} })
	case "status":
		stream(s, w, r, func() map[string]any { return nil })
	default:
		http.NotFound(w, r)
	}
}

func stream[T any](s *Server, w http.ResponseWriter, r *http.Request, read func() map[string]T) {
	w.Header().Set("Content-Type", "application/x-ndjson")
	var sent map[string]T
	var sentStatus fleet.Status
	var sentAt time.Time
	for r.Context().Err() == nil {
		began, changed, status := time.Now(), s.Fleet.Changed(), s.Fleet.Status()
		items := read()
		update := Update{s.Session, status, difference(sent, items)}
		// A large view must leave the processors to the controllers.
		pause := min(max(minUpdateInterval, 3*time.Since(began)), heartbeat/4)
		if len(update.Items) > 0 || !reflect.DeepEqual(status, sentStatus) || time.Since(sentAt) >= heartbeat {
			if json.NewEncoder(w).Encode(update) != nil || http.NewResponseController(w).Flush() != nil {
				return
			}
			sent, sentStatus, sentAt = items, status, time.Now()
		}
		time.Sleep(pause)
		select {
		case <-r.Context().Done():
		case <-changed:
		case <-time.After(heartbeat - time.Since(sentAt)):
		}
	}
}

func difference[T any](before, after map[string]T) map[string]json.RawMessage {
	items := map[string]json.RawMessage{}
	for key := range before {
		if _, exists := after[key]; !exists {
			items[key] = nil
		}
	}
	for key, item := range after {
		if !reflect.DeepEqual(before[key], item) {
			items[key], _ = json.Marshal(item) // descriptions are plain data
		}
	}
	return items
}
