// SPDX-License-Identifier: Apache-2.0

package reachability

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/moby/moby/api/types/system"
	"github.com/moby/moby/client"
)

func TestCheck(t *testing.T) {
	release, err := os.ReadFile("/proc/sys/kernel/osrelease")
	if err != nil {
		t.Fatal(err)
	}
	own := strings.TrimSpace(string(release))
	const shared, hidden = "127.0.0.0/8", "203.0.113.8/29"
	for name, c := range map[string]struct {
		system, kernel, subnet, routed string
		refused, warned                bool
	}{
		"local engine":                  {system: "Debian GNU/Linux 12", kernel: own, subnet: hidden},
		"desktop beside a local engine": {system: "Docker Desktop", kernel: "6.10.14-linuxkit", subnet: shared, refused: true},
		"desktop from WSL":              {system: "Docker Desktop", kernel: own, subnet: hidden, refused: true},
		"overlapping subnet":            {system: "Rancher Desktop WSL Distribution", kernel: own, subnet: "127.0.0.0/16", refused: true},
		"inside the desktop":            {system: "Docker Desktop", kernel: own, subnet: shared},
		"own routes":                    {system: "Docker Desktop", kernel: own, subnet: hidden, routed: "true"},
		"remote engine":                 {system: "fedora", kernel: "other", subnet: hidden, warned: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv(Variable, c.routed)
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				w.Header().Set("Api-Version", "1.47")
				fmt.Fprintf(w, `[{"IPAM": {"Config": [{"Subnet": %q}]}}]`, c.subnet)
			}))
			defer server.Close()
			api, err := client.New(client.WithHost("tcp://" + server.Listener.Addr().String()))
			if err != nil {
				t.Fatal(err)
			}
			defer api.Close()
			warning, err := Check(t.Context(), api, system.Info{OperatingSystem: c.system, KernelVersion: c.kernel})
			if errors.Is(err, ErrUnreachable) != c.refused || (warning != "") != c.warned {
				t.Errorf("warning %q, error %v", warning, err)
			}
		})
	}
}
