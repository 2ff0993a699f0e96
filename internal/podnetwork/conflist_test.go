// SPDX-License-Identifier: Apache-2.0

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestConflist(t *testing.T) {
	got, err := conflist(prefixes("10.244.1.0/24", "fd10:0:0:1::/64"), 1450, "")
	if err != nil {
		t.Fatal(err)
	}
	want := `{
  "cniVersion": "1.0.0",
  "name": "slipway",
  "plugins": [
    {
      "type": "ptp",
      "ipMasq": false,
      "mtu": 1450,
      "ipam": {
        "type": "host-local",
        "dataDir": "/run/cni-ipam-state",
        "routes": [
          {
            "dst": "0.0.0.0/0"
          },
          {
            "dst": "::/0"
          }
        ],
        "ranges": [
          [
            {
              "subnet": "10.244.1.0/24"
            }
          ],
          [
            {
              "subnet": "fd10:0:0:1::/64"
            }
          ]
        ]
      }
    },
    {
      "type": "portmap",
      "capabilities": {
        "portMappings": true
      }
    }
  ]
}
`
	if diff := cmp.Diff(want, string(got)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestWriteConflist(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, conflistName)
	// An incomplete file of a killed agent has no effect.
	if err := os.WriteFile(filepath.Join(dir, "."+conflistName+".new"), []byte("half of a longer tex"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		content string
		written bool
	}{{"a", true}, {"a", false}, {"b", true}} {
		written, err := writeConflist(dir, []byte(step.content))
		if err != nil || written != step.written {
			t.Errorf("write %q: got %v, %v; want %v", step.content, written, err, step.written)
		}
		if b, _ := os.ReadFile(path); string(b) != step.content {
			t.Errorf("file contains %q; want %q", b, step.content)
		}
	}
	if entries, _ := os.ReadDir(dir); len(entries) != 1 {
		t.Errorf("got %d files; want 1", len(entries))
	}
	if _, err := writeConflist(filepath.Join(dir, "absent"), []byte("a")); err == nil || !strings.Contains(err.Error(), "write CNI configuration") {
		t.Errorf("missing directory: got %v", err)
	}
}
