// SPDX-License-Identifier: Apache-2.0

package volumes

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/data/store"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/nodeimage"
	"github.com/slipway-project/slipway/test/s3server"
)

const repositoryFolder = "store/team/demo/volumes/shop/data/"

func newBackupWorld(t *testing.T) *world {
	if os.Getenv("SLIPWAY_TEST_NETNS") == "" {
		t.Skip("it needs root for mounts; set SLIPWAY_TEST_NETNS=1")
	}
	t.Parallel()
	w := newWorld(t)
	w.setBackups(func(b *storagev1.Backups) { b.Retention.Newest = 10 })
	return w
}

func (w *world) setBackups(change func(*storagev1.Backups)) {
	policy := &storagev1.VolumePolicy{}
	w.must(w.objects.Get(w.Context(), client.ObjectKey{Namespace: demo.Namespace, Name: "all"}, policy))
	change(policy.Spec.Backups)
	w.must(w.objects.Update(w.Context(), policy))
}

func (w *world) writeRandom(name string, size int) string {
	content := make([]byte, size)
	_, _ = rand.Read(content)
	w.write("a"+oldFolder+"/"+name, string(content))
	return string(content)
}

// save returns the ID of a listed backup.
func (w *world) save(at time.Time) string {
	w.Helper()
	w.record.Saved = at
	w.record.Volumes[0].Backup = w.run(storagev1.Backup, volumetasks.LastPass, "").Backups[0]
	w.run(storagev1.Backup, volumetasks.Publish, "")
	return w.record.Volumes[0].Backup
}

func (w *world) listed() (ids []string) {
	_, list, err := Find(w.Context(), w.objects, demo, "")
	w.must(err)
	for _, b := range list {
		ids = append(ids, b.ID)
	}
	return ids
}

func (w *world) restoreBackup(id string) {
	w.Helper()
	w.record.From.ID, w.record.Volumes[0].Backup = id, id
	w.run(storagev1.Restore, volumetasks.FirstPass, "")
}

// restic runs the program as a user does, on the folder of the store.
func (w *world) restic(args ...string) {
	w.Helper()
	program, err := nodeimage.FindRestic(w.Context(), runtime.GOARCH, nil)
	w.must(err)
	command := exec.Command(program, append([]string{"--no-cache", "--repo", w.root + repositoryFolder}, args...)...)
	command.Env = []string{"RESTIC_PASSWORD=secret"}
	if output, err := command.CombinedOutput(); err != nil {
		w.Fatalf("restic %s: %v\n%s", args, err, output)
	}
}

// flakyProxy fails the first requests of each kind: by a reset, by 503, and in the middle of the answer.
type flakyProxy struct {
	next http.Handler
	mu   sync.Mutex
	seen map[string]int
	// refuses is the status of all answers, unless it is 0.
	refuses int
}

func (p *flakyProxy) reset(refuses int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.seen, p.refuses = map[string]int{}, refuses
}

func (p *flakyProxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	kind := r.Method + regexp.MustCompile(`/[0-9a-f]{2,}\b`).ReplaceAllString(r.URL.Path, "")
	p.mu.Lock()
	p.seen[kind]++
	count, refuses := p.seen[kind], p.refuses
	p.mu.Unlock()
	switch {
	case refuses != 0:
		w.WriteHeader(refuses)
	case count == 1:
		if connection, _, err := http.NewResponseController(w).Hijack(); err == nil {
			_ = errors.Join(connection.(*net.TCPConn).SetLinger(0), connection.Close())
		}
	case count <= 4: // more than the library's own tries
		w.WriteHeader(http.StatusServiceUnavailable)
	case count <= 6 && r.Method == http.MethodGet:
		answer := httptest.NewRecorder()
		p.next.ServeHTTP(answer, r)
		maps.Copy(w.Header(), answer.Header())
		w.WriteHeader(answer.Code)
		_, _ = w.Write(answer.Body.Bytes()[:answer.Body.Len()/2])
		_ = http.NewResponseController(w).Flush()
		panic(http.ErrAbortHandler)
	default:
		p.next.ServeHTTP(w, r)
	}
}

func TestJobsOutlastPassingFailures(t *testing.T) {
	w := newBackupWorld(t)
	server := s3server.Start(t)
	target, err := url.Parse(server.Endpoint)
	next := httputil.NewSingleHostReverseProxy(target)
	next.ErrorLog = log.New(io.Discard, "", 0)
	flaky := &flakyProxy{next: next, seen: map[string]int{}}
	proxy := httptest.NewServer(flaky)
	defer proxy.Close()
	w.must(err, w.objects.Create(t.Context(), &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Namespace: demo.Namespace, Name: "s3"},
		Data:       map[string][]byte{store.AccessKeyEntry: []byte(server.AccessKey), store.SecretKeyEntry: []byte(server.SecretKey)},
	}))
	w.setBackups(func(b *storagev1.Backups) {
		b.Store = etcdv1.Store{S3: &etcdv1.S3Store{
			Endpoint: proxy.URL, Bucket: server.Bucket, Region: "us-east-1", CredentialsSecret: etcdv1.SecretReference{Name: "s3"},
		}}
	})
	content := w.writeRandom("large", 12<<20)
	id := w.save(time.Now())
	flaky.reset(0)
	w.restoreBackup(id)
	if got, err := os.ReadFile(w.root + "b" + newFolder + "/large"); !bytes.Equal(got, []byte(content)) {
		t.Errorf("the restored file differs: %v", err)
	}
	flaky.reset(http.StatusForbidden)
	w.run(storagev1.Backup, volumetasks.LastPass, "check the credentials")
	flaky.reset(http.StatusServiceUnavailable)
	w.run(storagev1.Backup, volumetasks.Prepare, "for 10s, ")
}

func TestListsFollowRestic(t *testing.T) {
	w, began := newBackupWorld(t), time.Now()
	forgotten := w.save(began.Add(-time.Hour))
	w.writeRandom("lost", 1<<20)
	damaged := w.save(began)
	w.restic("forget", forgotten)
	if got := w.listed(); !slices.Equal(got, []string{damaged}) {
		t.Errorf("after forget, the list has %q", got)
	}

	packs, _ := filepath.Glob(w.root + repositoryFolder + "data/*/*")
	for _, pack := range packs {
		if info, _ := os.Stat(pack); info.Size() > 1<<20 {
			w.must(os.Remove(pack))
		}
	}
	w.restic("repair", "index")
	w.restic("repair", "snapshots", "--forget")
	_, list, err := Find(t.Context(), w.objects, demo, "shop/data")
	if len(list) != 1 || list[0].ID == damaged || !list[0].Repaired || !list[0].Time.Equal(began) {
		t.Fatalf("after a repair, the list has %+v: %v", list, err)
	}
	w.restoreBackup(list[0].ID)
	w.expect("b"+newFolder+"/rows", "1")

	w.run(storagev1.Prune, volumetasks.Prune, "")
	if files, _ := filepath.Glob(w.root + "store/team/demo/volume-backups/shop/data/*"); len(files) != 1 || filepath.Base(files[0]) != list[0].ID+".json" {
		t.Errorf("after a prune, the descriptions are %q", files)
	}
	w.setBackups(func(b *storagev1.Backups) { b.Retention.Newest = 1 })
	later := w.save(began.Add(time.Hour))
	if files, _ := filepath.Glob(w.root + repositoryFolder + "snapshots/*"); len(files) != 1 || filepath.Base(files[0]) != later {
		t.Errorf("the repaired snapshot has not expired: %q", files)
	}
}

func TestPruneOfAFullStore(t *testing.T) {
	w, began := newBackupWorld(t), time.Now()
	w.must(unix.Mount("store", w.root+"store", "tmpfs", 0, "size=16m"))
	t.Cleanup(func() { _ = unix.Unmount(w.root+"store", unix.MNT_DETACH) })
	w.write("store/"+store.Marker, "")
	w.writeRandom("large", 4<<20)
	w.save(began)
	w.write("a"+oldFolder+"/rows", "2")
	content := w.writeRandom("large", 4<<20)
	kept := w.save(began.Add(time.Hour))
	w.writeRandom("large", 9<<20)
	w.run(storagev1.Backup, volumetasks.LastPass, "run: slipway volume prune --cluster demo -n team")
	w.run(storagev1.Prune, volumetasks.Prune, "") // it removes the remains of that backup

	// Not even a new index has room.
	w.restic("forget", w.listed()[1])
	_ = os.WriteFile(w.root+"store/other", make([]byte, 16<<20), 0o600)
	if figures := strings.Join(w.run(storagev1.Prune, volumetasks.Prune, "").Figures, ", "); !strings.Contains(figures, "1 kept, 4.0 MiB freed") {
		t.Errorf("the prune reports %q", figures)
	}
	w.restic("check", "--read-data")
	w.restoreBackup(kept)
	w.expect("b"+newFolder+"/large", content)

	w.writeRandom("large", 1<<20)
	w.setBackups(func(b *storagev1.Backups) { b.Retention.Newest = 2 })
	last := w.save(began.Add(2 * time.Hour))
	w.setBackups(func(b *storagev1.Backups) { b.Retention.Newest = 1 })
	if figures := w.run(storagev1.Prune, volumetasks.Prune, "").Figures; figures[0] != "1 backup removed" || !slices.Equal(w.listed(), []string{last}) {
		t.Errorf("the lower retention reports %q, and leaves %q", figures, w.listed())
	}
}

func TestPruneRepacksInRounds(t *testing.T) {
	w := newBackupWorld(t)
	w.must(unix.Mount("store", w.root+"store", "tmpfs", 0, "size=120m"))
	t.Cleanup(func() { _ = unix.Unmount(w.root+"store", unix.MNT_DETACH) })
	w.write("store/"+store.Marker, "")
	for i := range 200 {
		w.writeRandom(fmt.Sprint(1000+i), 500<<10)
	}
	w.save(time.Now())
	for i := range 100 {
		w.must(os.Remove(fmt.Sprint(w.root, "a", oldFolder, "/", 1000+2*i)))
	}
	w.save(time.Now())
	w.setBackups(func(b *storagev1.Backups) { b.Retention.Newest = 1 })
	w.run(storagev1.Prune, volumetasks.Prune, "")
	r, err := openRepository(store.Folder(w.root+"store"), demo, "shop/data")
	if w.must(err); r.packs(t.Context()).bytes > 60<<20 {
		t.Errorf("the packs have %d bytes, for 49 MiB of files", r.packs(t.Context()).bytes)
	}
	w.restic("check", "--read-data")
}

func TestDrill(t *testing.T) {
	w := newBackupWorld(t)
	w.run(storagev1.Drill, volumetasks.Drill, "has no backup; make one with: slipway volume backup shop/data")
	for _, name := range []string{"same", "deep/same", "deep/gone"} {
		w.writeRandom(name, 300<<10)
	}
	w.must(os.Symlink("/etc/hostname", w.root+"a"+oldFolder+"/link"))
	w.save(time.Now())
	w.write("a"+oldFolder+"/rows", "2")
	w.write("a"+oldFolder+"/new", "")
	w.must(os.Remove(w.root + "a" + oldFolder + "/deep/gone"))
	w.write("a"+oldFolder+"-of-a-killed-drill.partial/data/rows", "1")
	figures := strings.Join(w.run(storagev1.Drill, volumetasks.Drill, "").Figures, ", ")
	if !strings.Contains(figures, "5 files with") || !strings.HasSuffix(figures, "3 equal to the volume's, 2 changed and 1 added since") {
		t.Errorf("the drill reports %q", figures)
	}

	// The backup now claims to be from after these changes.
	w.record.Saved = time.Now().Add(time.Hour)
	w.run(storagev1.Backup, volumetasks.Publish, "")
	w.run(storagev1.Drill, volumetasks.Drill, `has not changed since: "./new", of 2 in all`)
	if left, _ := filepath.Glob(w.root + "a" + oldFolder + "*"); len(left) != 1 {
		t.Errorf("the drills have left %q", left)
	}
	w.record.Volumes[0].Bytes = 1 << 60
	w.run(storagev1.Backup, volumetasks.Publish, "")
	w.run(storagev1.Drill, volumetasks.Drill, "Machine a has room for")
}

func TestSampleFollowsTime(t *testing.T) {
	for _, every := range []time.Duration{5 * time.Minute, time.Hour, 6 * time.Hour, 10 * 24 * time.Hour} {
		for _, packs := range []int{10, 70000} {
			read, began := 0, time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
			for at := began; at.Sub(began) < month; at = at.Add(every) {
				if percent := sample(packs, 30, at, at.Add(every)); percent > 0 {
					read += max(int(float64(packs)*percent/100), 1) // as restic does
				}
			}
			if want := packs * 30 / 100; read < want-1 || read > want+1 {
				t.Errorf("backups every %s read %d of %d packs in a month", every, read, packs)
			}
		}
	}
	now := time.Now()
	later := now.Add(month)
	if got := fmt.Sprint(sample(10, 0, now, later), sample(10, 30, later, now), sample(10, 3000, now, later), sample(0, 30, now, later)); got != "0 0 100 0" {
		t.Errorf("the limits are %s", got)
	}
}
