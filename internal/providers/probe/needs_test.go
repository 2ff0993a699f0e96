// SPDX-License-Identifier: Apache-2.0

package probe

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/types"

	"github.com/slipway-project/slipway/internal/providers/probe/needs"
)

func TestNeeds(t *testing.T) {
	t.Setenv("SLIPWAY_CACHE", t.TempDir())
	up, down := httptest.NewServer(http.NotFoundHandler()), httptest.NewServer(http.NotFoundHandler())
	defer up.Close()
	down.Close()
	open, closed, folder := up.Listener.Addr().String(), down.Listener.Addr().String(), t.TempDir()
	checker := Checker{CountSnapshots: func(_ context.Context, folder string, _ types.NamespacedName) (int, error) {
		files, err := os.ReadDir(folder)
		return len(files), err
	}}
	for want, question := range map[string]Question{
		"<nil>":                         {Listener: closed, Needs: &needs.Needs{Folder: folder, BucketServer: up.URL, SSHServers: []string{open}}},
		"import it paused":              {Listener: open},
		"cannot use the store":          {Needs: &needs.Needs{Folder: folder + "/missing"}},
		"lacks the cluster's snapshots": {Needs: &needs.Needs{Folder: folder, HasSnapshots: true}},
		"do not reach " + down.URL:      {Needs: &needs.Needs{BucketServer: down.URL}},
		"one of its hosts":              {Needs: &needs.Needs{SSHServers: []string{open, closed}}},
		"v1.37.3 --architecture arm64":  {Needs: &needs.Needs{Bundles: []needs.Bundle{{Version: "v1.37.3", Architecture: "arm64"}}}},
	} {
		if err := checker.Check(t.Context(), question); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
