// SPDX-License-Identifier: Apache-2.0

package store

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"testing/iotest"
	"time"

	"filippo.io/age"
	"github.com/minio/minio-go/v7"
	"k8s.io/apimachinery/pkg/types"

	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	"github.com/slipway-project/slipway/internal/management/backup"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
	"github.com/slipway-project/slipway/test/s3server"
)

var (
	demo       = types.NamespacedName{Namespace: "team", Name: "demo"}
	testKey, _ = age.GenerateX25519Identity()
)

func saveAt(t *testing.T, s *Store, hour int, from io.Reader) (snapshots.Info, error) {
	return s.Save(t.Context(), demo, snapshots.Info{Time: time.Date(2026, 1, 1, hour, 0, 0, 0, time.UTC)}, from, backup.Recipients{testKey.Recipient()})
}

func save(t *testing.T, s *Store, hour int) snapshots.Info {
	t.Helper()
	info, err := saveAt(t, s, hour, bytes.NewReader(withChecksum(newDatabase(t, 200, 1000))))
	must(t, err)
	return info
}

func wantError(t *testing.T, err error, words string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), words) {
		t.Errorf("got error %v, want one with %q", err, words)
	}
}

func wantContent(t *testing.T, s *Store, listed, files int) {
	t.Helper()
	list, err := s.List(t.Context(), demo)
	must(t, err)
	if _, names, _ := s.names(t.Context(), demo); len(list) != listed || len(names) != files {
		t.Errorf("%d snapshots in the files %v, want %d in %d", len(list), names, listed, files)
	}
}

func testRoundTrip(t *testing.T, s *Store) {
	wantContent(t, s, 0, 0)
	older, plain := save(t, s, 1), withChecksum(newDatabase(t, 6, 1<<20))
	newer, err := saveAt(t, s, 2, bytes.NewReader(plain))
	must(t, err)
	list, err := s.List(t.Context(), demo)
	if err != nil || len(list) != 2 || list[0].Name != newer.Name || list[0].Revision != 6 || list[0].Size != int64(len(plain)) {
		t.Fatalf("list: %+v, %v", list, err)
	}
	fileKey, err := age.DecryptHeader(list[0].Header, testKey)
	must(t, err)
	var read, stored bytes.Buffer
	must(t, s.Read(t.Context(), demo, newer.Name, &read, age.NewInjectedFileKeyIdentity(fileKey)))
	must(t, s.files.get(t.Context(), "team/demo/"+newer.Name+dataSuffix, &stored))
	if !bytes.Equal(read.Bytes(), plain) || bytes.Contains(stored.Bytes(), []byte("password")) {
		t.Error("the snapshot has changed, or is not encrypted")
	}
	wantError(t, s.Verify(t.Context(), demo, older.Name, age.NewInjectedFileKeyIdentity(fileKey)), "the key does not open")
	wantError(t, s.Read(t.Context(), demo, older.Name, io.Discard), "is encrypted")
	must(t, s.Verify(t.Context(), demo, older.Name))
	must(t, s.Remove(t.Context(), demo, older.Name))
	wantError(t, s.Verify(t.Context(), demo, older.Name), "has no snapshot")
	wantContent(t, s, 1, 2)
}

func TestFolder(t *testing.T) { testRoundTrip(t, Folder(t.TempDir())) }

func openBucket(t *testing.T, server s3server.Server) *Store {
	s, err := Bucket(etcdv1.S3Store{Endpoint: server.Endpoint, Bucket: server.Bucket, Prefix: "/a b/"},
		map[string][]byte{AccessKeyEntry: []byte(server.AccessKey + "\r\n"), SecretKeyEntry: []byte(server.SecretKey)})
	must(t, err)
	return s
}

func TestSeaweedFS(t *testing.T) {
	server := s3server.Start(t)
	s := openBucket(t, server)
	client := s.files.(s3Bucket).client
	for _, cluster := range []string{"demo", "demo2"} {
		_, err := client.NewMultipartUpload(t.Context(), server.Bucket, "a b/team/"+cluster+"/20250101-000000-aaaa.db.age", minio.PutObjectOptions{})
		must(t, err)
	}
	testRoundTrip(t, s)
	left, err := client.ListMultipartUploads(t.Context(), server.Bucket, "", "", "", "", 10)
	if err != nil || len(left.Uploads) != 1 || !strings.Contains(left.Uploads[0].Key, "demo2") {
		t.Errorf("only the interrupted upload of the other cluster should remain: %+v, %v", left.Uploads, err)
	}
	server.SecretKey = "wrong"
	_, err = openBucket(t, server).List(t.Context(), demo)
	wantError(t, err, "check the credentials")
}

func TestFailingServers(t *testing.T) {
	for words, handler := range map[string]http.HandlerFunc{
		"it is full":        func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "private", http.StatusInsufficientStorage) },
		"answers 418":       func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "private", http.StatusTeapot) },
		"not one of S3":     func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "<private", http.StatusOK) },
		"made no progress":  func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() },
		"it is unreachable": nil,
	} {
		server := httptest.NewServer(handler)
		s := openBucket(t, s3server.Server{Endpoint: server.URL, Bucket: "snapshots", AccessKey: "a", SecretKey: "b"})
		if handler == nil {
			server.Close()
		} else if words == "made no progress" {
			s.patience = 50 * time.Millisecond
		}
		_, saveErr := saveAt(t, s, 1, strings.NewReader(""))
		for _, err := range []error{saveErr, s.Verify(t.Context(), demo, "20250101-000000-aaaa")} {
			if wantError(t, err, words); strings.Contains(err.Error(), "private") {
				t.Errorf("the server's text is quoted: %v", err)
			}
		}
		server.Close()
	}
}

func TestNoCredentialsFromEnvironment(t *testing.T) {
	t.Setenv(AccessKeyEntry, "a")
	t.Setenv(SecretKeyEntry, "b")
	_, err := Bucket(etcdv1.S3Store{}, nil)
	wantError(t, err, "needs credentials")
}

// faulty changes the content that is written to files with a suffix.
type faulty struct {
	files
	suffix string
	rest   io.Reader
}

func (f faulty) put(ctx context.Context, path string, from io.Reader, size int64) error {
	if strings.HasSuffix(path, f.suffix) {
		from = io.MultiReader(io.LimitReader(from, 300), f.rest)
	}
	return f.files.put(ctx, path, from, size)
}

func TestFailedSaveLeavesNothing(t *testing.T) {
	s, plain := Folder(t.TempDir()), withChecksum(newDatabase(t, 9, 9))
	good := save(t, s, 1)
	for _, suffix := range []string{dataSuffix, infoSuffix} {
		for words, rest := range map[string]io.Reader{"it is full": iotest.ErrReader(syscall.ENOSPC), "is damaged": strings.NewReader("")} {
			_, err := saveAt(t, &Store{files: faulty{s.files, suffix, rest}, patience: time.Minute}, 2, bytes.NewReader(plain))
			wantError(t, err, words)
		}
	}
	for words, from := range map[string]io.Reader{
		"it is incomplete": strings.NewReader(""), "checksum differs": bytes.NewReader(plain[:4096]), "etcd: timeout": iotest.ErrReader(iotest.ErrTimeout),
	} {
		_, err := saveAt(t, s, 2, from)
		wantError(t, err, words)
	}
	wantContent(t, s, 1, 2)
	must(t, s.Verify(t.Context(), demo, good.Name, testKey))
	silent, _ := io.Pipe()
	defer silent.Close()
	s.patience = 20 * time.Millisecond
	_, _, err := s.spool(t.Context(), silent)
	wantError(t, err, "etcd made no progress")
}

type killingReader struct{}

func (killingReader) Read([]byte) (int, error) {
	_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
	select {}
}

func TestKilledWhileWriting(t *testing.T) {
	const variable = "SLIPWAY_TEST_KILLED_SAVE"
	if suffix, dir, found := strings.Cut(os.Getenv(variable), ":"); found {
		save(t, &Store{files: faulty{folder{path: dir}, suffix, killingReader{}}, patience: time.Minute}, 2)
		return
	}
	for suffix, files := range map[string]int{dataSuffix: 3, infoSuffix: 4} {
		dir, temporary := t.TempDir(), t.TempDir()
		save(t, Folder(dir), 1)
		child := exec.Command(os.Args[0], "-test.run=^TestKilledWhileWriting$")
		child.Env = append(os.Environ(), variable+"="+suffix+":"+dir, "TMPDIR="+temporary)
		wantError(t, child.Run(), "killed")
		wantContent(t, Folder(dir), 1, files)
		if plain, _ := filepath.Glob(filepath.Join(temporary, "slipway-*")); len(plain) > 0 {
			t.Errorf("plain data remains in %v", plain)
		}
		save(t, Folder(dir), 5)
		wantContent(t, Folder(dir), 2, 4)
	}
}

func TestDamagedFiles(t *testing.T) {
	for i, damage := range []func([]byte) []byte{
		func(b []byte) []byte { return b[:len(b)-1] }, func([]byte) []byte { return nil }, func(b []byte) []byte { return append(b, 0) },
		func(b []byte) []byte { clear(b[len(b)/2:][:8]); return b },
	} {
		for suffix, listed := range map[string]int{dataSuffix: 2, infoSuffix: 1} {
			t.Run(strconv.Itoa(i)+suffix, func(t *testing.T) {
				dir := t.TempDir()
				s := Folder(dir)
				save(t, s, 1)
				name := save(t, s, 2).Name
				path := filepath.Join(dir, demo.String(), name+suffix)
				content, err := os.ReadFile(path)
				must(t, err)
				must(t, os.WriteFile(path, damage(content), 0o600))
				wantError(t, s.Verify(t.Context(), demo, name), "is damaged")
				wantError(t, s.Read(t.Context(), demo, name, io.Discard, testKey), "is damaged")
				wantContent(t, s, listed, 4)
			})
		}
	}
}

// A restore gets its key from the header in the description.
func TestDamagedHeaderInDescription(t *testing.T) {
	s := Folder(t.TempDir())
	info := save(t, s, 1)
	info.Header[50]++
	must(t, s.putInfo(t.Context(), "team/demo/", info))
	wantError(t, s.Verify(t.Context(), demo, info.Name), "its header differs")
	wantError(t, s.Verify(t.Context(), demo, info.Name, testKey), "its header differs")
}

func TestPolicyIsConfined(t *testing.T) {
	dir := t.TempDir()
	name := save(t, Folder(dir), 1).Name
	verify := func(folder, namespace, cluster, name string) error {
		policy := &etcdv1.EtcdSnapshotPolicy{Spec: etcdv1.EtcdSnapshotPolicySpec{Store: etcdv1.Store{Folder: folder}}}
		policy.Namespace = namespace
		s, err := Open(t.Context(), nil, policy)
		must(t, err)
		of, cluster, _ := strings.Cut(cluster, "/")
		return s.Verify(t.Context(), types.NamespacedName{Namespace: of, Name: cluster}, name)
	}
	wantError(t, verify(dir, "team", "team/demo", name), Marker)
	must(t, os.WriteFile(filepath.Join(dir, Marker), nil, 0o600))
	must(t, verify(dir, "team", "team/demo", name))
	wantError(t, verify(dir+"/team", "demo", "demo/x", name), Marker)
	wantError(t, verify(dir, "other", "team/demo", name), "has no access")
	wantError(t, verify(dir, "other", "other/../team/demo", name), "is not the namespace and name")
	wantError(t, verify(dir, "other", "other/x", "../../team/demo/"+name), "has no snapshot")
	second := t.TempDir()
	must(t, os.WriteFile(filepath.Join(second, Marker), nil, 0o600))
	must(t, os.Symlink(dir+"/team", second+"/other"))
	wantError(t, verify(second, "other", "other/demo", name), "escapes")
}
