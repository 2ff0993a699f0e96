// SPDX-License-Identifier: Apache-2.0

package reset

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.uber.org/zap"
	"google.golang.org/protobuf/proto"
)

// directory is the data directory of a stopped management cluster, on a machine without a container engine.
type directory struct {
	*testing.T
	home     string
	revision int64
}

func newDirectory(t *testing.T, objects ...*mvccpb.KeyValue) *directory {
	t.Setenv("DOCKER_HOST", "unix://"+filepath.Join(t.TempDir(), "none.sock"))
	d := &directory{T: t, home: t.TempDir()}
	d.write("settings.json", `{"managementClusterID": "one"}`)
	for _, name := range []string{"lock", "encryption.yaml", "etcd/member/snap/db", "etcd/member/wal/0.wal"} {
		d.write(name, "")
	}
	d.store("", objects...)
	return d
}

func (d *directory) must(err error) {
	d.Helper()
	if err != nil {
		d.Fatal(err)
	}
}

func (d *directory) write(name, content string) {
	file := filepath.Join(d.home, name)
	d.must(errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(content), 0o600)))
}

// tombstone ends the revision of a deletion.
const tombstone = "t"

func (d *directory) store(mark string, objects ...*mvccpb.KeyValue) {
	database, err := bbolt.Open(filepath.Join(d.home, "etcd/member/snap/db"), 0o600, &bbolt.Options{NoSync: true})
	d.must(err)
	d.must(errors.Join(database.Update(func(tx *bbolt.Tx) error {
		keys, err := tx.CreateBucketIfNotExists([]byte("key"))
		d.must(err)
		for _, pair := range objects {
			d.revision++
			encoded, err := proto.Marshal(pair)
			d.must(errors.Join(err, keys.Put(append(mvcc.RevToBytes(mvcc.Revision{Main: d.revision}, mvcc.NewRevBytes()), mark...), encoded)))
		}
		_, err = tx.CreateBucketIfNotExists([]byte("meta"))
		return err
	}), database.Close()))
}

// logOnly writes an object as etcd has it after a kill before the next commit of its database.
func (d *directory) logOnly(pair *mvccpb.KeyValue) {
	folder := filepath.Join(d.home, "etcd/member/wal")
	d.must(os.RemoveAll(folder))
	wal.SegmentSizeBytes = 1 << 16
	log, err := wal.Create(zap.NewNop(), folder, nil)
	d.must(err)
	put := &etcdserverpb.RequestOp{Request: &etcdserverpb.RequestOp_RequestPut{RequestPut: &etcdserverpb.PutRequest{Key: pair.Key, Value: pair.Value}}}
	entry := wal.MustUnmarshalEntry(nil)
	entry.Index = new(uint64(1))
	entry.Data, err = proto.Marshal(&etcdserverpb.InternalRaftRequest{Txn: &etcdserverpb.TxnRequest{Success: list(put)}})
	d.must(errors.Join(err, log.Save(wal.MustUnmarshalState(nil), list(entry)), log.Close()))
}

func list[T any](items ...T) []T { return items }

func stored(kind, name, annotations, spec string) *mvccpb.KeyValue {
	resource := map[string]string{
		"Cluster": "cluster.x-k8s.io/clusters", "Machine": "cluster.x-k8s.io/machines", "MachinePool": "cluster.x-k8s.io/machinepools",
		"Host": "infrastructure.slipway.dev/hosts", "EtcdSnapshotPolicy": "etcd.slipway.dev/etcdsnapshotpolicies",
	}[kind]
	return &mvccpb.KeyValue{
		Key:   []byte(path.Join("/registry", resource, "team", name)),
		Value: fmt.Appendf(nil, `{"kind": %q, "metadata": {"namespace": "team", "name": %q, "annotations": {%s}}, "spec": {%s}}`, kind, name, annotations, spec),
	}
}

func on(kind string) string { return fmt.Sprintf(`"infrastructureRef": {"kind": %q}`, kind) }

func cluster(name, kind string) *mvccpb.KeyValue { return stored("Cluster", name, "", on(kind)) }

func (d *directory) inspect() *Plan {
	d.Helper()
	plan, err := Inspect(d.Context(), Options{Home: d.home})
	d.must(err)
	return plan
}

func (d *directory) reset(orphan bool) error {
	plan, err := Inspect(d.Context(), Options{Home: d.home, Orphan: orphan})
	if err != nil {
		return err
	}
	return plan.Apply(d.Context(), func(string) {})
}

func (d *directory) checksums() (all string) {
	d.must(filepath.WalkDir(d.home, func(file string, _ fs.DirEntry, err error) error {
		content, _ := os.ReadFile(file) // a folder has none
		all += fmt.Sprintf("%s %x\n", file, sha256.Sum256(content))
		return err
	}))
	return all
}

func (d *directory) expectRefusal(orphan bool, text string) {
	d.Helper()
	before := d.checksums()
	if err := d.reset(orphan); err == nil || !strings.Contains(err.Error(), text) {
		d.Fatalf("got %v, want an error with %q", err, text)
	}
	if after := d.checksums(); after != before {
		d.Errorf("the refusal changed\n%sto\n%s", before, after)
	}
}

func (d *directory) expectRemoval(orphan bool) {
	d.Helper()
	d.must(d.reset(orphan))
	if _, err := os.Stat(d.home); err == nil {
		d.Errorf("left:\n%s", d.checksums())
	}
}

// engine is a container engine with one volume of the management cluster.
type engine struct {
	*httptest.Server
	removed, stuck, otherOwner atomic.Bool
}

func (d *directory) recordEngine() *engine {
	e := &engine{}
	e.Server = httptest.NewServer(e)
	d.Cleanup(e.Close)
	d.write("container-engine.json", fmt.Sprintf(`{"managementCluster": "one", "host": "tcp://%s", "engine": "Docker"}`, e.Listener.Addr()))
	return e
}

func (e *engine) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	w.Header().Set("Api-Version", "1.44")
	answer := "{}"
	switch last := path.Base(request.URL.Path); {
	case request.Method == http.MethodDelete:
		e.removed.Store(!e.stuck.Load())
	case last == "json" || last == "networks":
		answer = "[]"
	case last == "volumes" && strings.Contains(request.FormValue("filters"), "management-cluster=one") && !e.removed.Load():
		answer = `{"Volumes": [{"Name": "var"}]}`
	case strings.HasSuffix(last, "-owner") && e.otherOwner.Load():
		answer = `{"Labels": {"slipway.dev/owner-of": "one", "slipway.dev/claim": "other"}}`
	case strings.HasSuffix(last, "-owner"):
		w.WriteHeader(http.StatusNotFound)
	}
	_, _ = w.Write([]byte(answer))
}
