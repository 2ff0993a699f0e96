// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
	"google.golang.org/protobuf/proto"

	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

// fields is a JSON object.
type fields = map[string]any

func encodeJSON(t *testing.T, value any) []byte {
	t.Helper()
	text, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// startHostileEngine serves a container engine that lists one container, volume and network, and refuses to remove them.
func startHostileEngine(t *testing.T) (host string) {
	labels := fields{containers.LabelCluster: "default/running-" + hostileText}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Api-Version", "1.44")
		w.Header().Set("Content-Type", "application/json")
		var answer any = fields{}
		switch last := path.Base(r.URL.Path); {
		case r.Method == http.MethodDelete:
			w.WriteHeader(http.StatusInternalServerError)
			answer = fields{"message": hostileText}
		case strings.HasSuffix(r.URL.Path, "/containers/json"):
			answer = []fields{{"Names": []string{"/container-" + hostileText}, "Labels": labels}}
		case last == "networks":
			answer = []fields{{"Name": "network-" + hostileText}}
		case last == "volumes" && strings.Contains(r.FormValue("filters"), containers.LabelManagementCluster+"=one"):
			answer = fields{"Volumes": []fields{{"Name": "volume-" + hostileText, "Labels": labels}}}
		case strings.HasSuffix(last, "-owner"):
			w.WriteHeader(http.StatusNotFound)
		}
		_ = json.NewEncoder(w).Encode(answer) // the client reports a broken answer
	}))
	t.Cleanup(server.Close)
	return "tcp://" + server.Listener.Addr().String()
}

// newHostileHome returns the data directory of a stopped management cluster. The API server allows no line breaks in names and kinds.
func newHostileHome(t *testing.T) string {
	home, engine := t.TempDir(), startHostileEngine(t)
	t.Setenv("DOCKER_HOST", engine)
	for name, content := range map[string][]byte{
		"settings.json":         encodeJSON(t, fields{"managementClusterID": "one"}),
		"container-engine.json": encodeJSON(t, fields{"managementCluster": "one", "engine": "Docker", "host": engine}),
		"backups.json":          encodeJSON(t, fields{"schedule": fields{"folder": "/backups-" + hostileText}}),
		"file-" + hostileText:   nil, "lock": nil, "encryption.yaml": nil, "etcd/member/snap/db": nil, "etcd/member/wal/0.wal": nil,
	} {
		file := filepath.Join(home, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, content, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	object := func(kind, name string, spec fields) []byte {
		metadata := fields{"namespace": "default", "name": name + hostileName, "annotations": fields{"slipway.dev/deletion-protection": "true"}}
		return encodeJSON(t, fields{"kind": kind, "metadata": metadata, "spec": spec})
	}
	writeEtcdDatabase(t, filepath.Join(home, "etcd/member/snap/db"), map[string][]byte{
		"cluster.x-k8s.io/clusters":        object("Cluster", "cluster-", fields{"infrastructureRef": fields{"kind": hostileName}}),
		"infrastructure.slipway.dev/hosts": object("Host", "host-", fields{"claim": fields{}}),
		"etcd.slipway.dev/etcdsnapshotpolicies": object("EtcdSnapshotPolicy", "policy-",
			fields{"store": fields{"folder": "/snapshots-" + hostileText}, "keySecret": fields{"name": "key-" + hostileText}}),
	})
	return home
}

func writeEtcdDatabase(t *testing.T, file string, byResource map[string][]byte) {
	database, err := bbolt.Open(file, 0o600, &bbolt.Options{NoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	err = database.Update(func(tx *bbolt.Tx) error {
		keys, err := tx.CreateBucket([]byte("key"))
		if err != nil {
			return err
		}
		var revision mvcc.Revision
		for resource, value := range byResource {
			revision.Main++
			pair, err := proto.Marshal(&mvccpb.KeyValue{Key: []byte("/registry/" + resource + "/default/one"), Value: value})
			if err := errors.Join(err, keys.Put(mvcc.RevToBytes(revision, mvcc.NewRevBytes()), pair)); err != nil {
				return err
			}
		}
		_, err = tx.CreateBucket([]byte("meta"))
		return err
	})
	if err := errors.Join(err, database.Close()); err != nil {
		t.Fatal(err)
	}
}

// The names come from the data directory and the container engine, not from an API server.
func TestResetEscapesHostileText(t *testing.T) {
	home := newHostileHome(t)
	listed := []string{"running-x", "container-x", "volume-x", "network-x", "file-x", "/backups-x"}
	refused := []string{"/snapshots-x", "key-x", "would orphan Cluster default/cluster-x", "Host default/host-x", "slipway delete cluster", "slipway host release"}
	for _, test := range []struct {
		flags string
		code  int
		want  []string
	}{
		{"--dry-run", 0, refused},
		{"--yes", exitFailed, refused},
		{"--yes --orphan", exitFailed, []string{"remove container container-x"}},
	} {
		tool, out, failures := newTool()
		arguments := append([]string{"reset", "--home", home}, strings.Fields(test.flags)...)
		code := tool.run(t.Context(), arguments)
		printed := out.String() + failures.String()
		if code != test.code {
			t.Errorf("%s: exit code %d, want %d:\n%s", test.flags, code, test.code, printed)
		}
		if !strings.HasPrefix(printed, "Deletion protection does not stop a reset: it removes the protected Cluster default/cluster-x") {
			t.Errorf("%s: the protection is not named first:\n%s", test.flags, printed)
		}
		checkPrinted(t, hostileState{name: "stopped"}, arguments, printed)
		for _, want := range append(test.want, listed...) {
			if !strings.Contains(printed, want) {
				t.Errorf("%s: %q is missing in:\n%s", test.flags, want, printed)
			}
		}
	}
}
