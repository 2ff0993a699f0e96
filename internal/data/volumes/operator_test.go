// SPDX-License-Identifier: Apache-2.0

package volumes

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/data/store"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/nodeagent/commands"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/nodeimage"
	"github.com/slipway-project/slipway/internal/providers/access"
)

// TestMain is the real agent for the machines of these tests, which are folders.
func TestMain(m *testing.M) {
	if len(os.Args) == 2 && os.Args[1] == "volume" {
		commands.Main()
	}
	os.Exit(m.Run())
}

const oldFolder, newFolder = protocol.VolumeFolder + "/pvc-old", protocol.VolumeFolder + "/pvc-new"

var demo = types.NamespacedName{Namespace: "team", Name: "demo"}

type world struct {
	*testing.T
	root     string
	objects  client.Client
	operator *Operator
	key      *corev1.Secret
	record   volumetasks.Record
	// verifyAll is for the next job.
	verifyAll bool
	unready   bool
}

func (w *world) must(errs ...error) {
	w.Helper()
	if err := errors.Join(errs...); err != nil {
		w.Fatal(err)
	}
}

func (w *world) Connect(_ context.Context, machine *clusterv1.Machine) (access.Node, error) {
	return access.Node{Address: "127.0.0.1", Stream: func(_ context.Context, _ []string, stdin io.Reader, stdout io.Writer) ([]byte, int, error) {
		agent := exec.Command(os.Args[0], "volume")
		agent.Env, agent.Stdout = []string{"SLIPWAY_ROOT=" + w.root + machine.Name}, stdout
		input, _ := agent.StdinPipe()
		go func() {
			_, _ = io.Copy(input, stdin)
			_ = input.Close()
		}()
		return nil, 0, agent.Run()
	}}, nil
}

func newWorld(t *testing.T) *world {
	named := func(name string) metav1.ObjectMeta { return metav1.ObjectMeta{Namespace: demo.Namespace, Name: name} }
	w, scheme := &world{T: t, root: t.TempDir() + "/"}, runtime.NewScheme()
	w.key = &corev1.Secret{ObjectMeta: named("demo-volume-key"), Data: map[string][]byte{"password": []byte("secret\r\n")}}
	w.must(corev1.AddToScheme(scheme), clusterv1.AddToScheme(scheme), storagev1.AddToScheme(scheme))
	w.objects = fake.NewClientBuilder().WithScheme(scheme).WithObjects(w.key, &clusterv1.Cluster{ObjectMeta: named("demo")},
		&clusterv1.Machine{ObjectMeta: named("a"), Spec: clusterv1.MachineSpec{ClusterName: "demo"}},
		&clusterv1.Machine{ObjectMeta: named("b"), Spec: clusterv1.MachineSpec{ClusterName: "demo"}},
		&storagev1.VolumePolicy{ObjectMeta: named("all"),
			Spec: storagev1.VolumePolicySpec{Backups: &storagev1.Backups{Store: etcdv1.Store{Folder: w.root + "store"}}}},
	).Build()
	for _, name := range []string{"store/" + store.Marker, "a" + protocol.Program, "b" + protocol.Program, "a" + oldFolder + "/rows"} {
		w.write(name, "1")
	}
	w.operator = (&Operator{Objects: w.objects, Machines: w, FindRestic: nodeimage.FindRestic}).Start(t.Context())
	volume := volumetasks.Volume{Folder: newFolder}
	volume.Old.Spec.ClaimRef, volume.Old.Spec.Local = &corev1.ObjectReference{Namespace: "shop", Name: "data"}, &corev1.LocalVolumeSource{Path: oldFolder}
	w.record.Volumes, w.record.Source.Machine, w.record.Target.Machine = []volumetasks.Volume{volume}, "a", "b"
	return w
}

func (w *world) write(name, content string) {
	w.must(os.MkdirAll(filepath.Dir(w.root+name), 0o700), os.WriteFile(w.root+name, []byte(content), 0o600))
}

func (w *world) expect(name, want string) {
	w.Helper()
	if got, err := os.ReadFile(w.root + name); string(got) != want {
		w.Errorf("%s has %q (%v); want %q", name, got, err, want)
	}
}

func (w *world) run(action storagev1.Action, verb volumetasks.Verb, problem string) volumetasks.Result {
	w.Helper()
	ctx, ended := context.WithCancel(w.Context())
	owner, spec := plan.Ref{Namespace: demo.Namespace}, storagev1.VolumeTaskSpec{ClusterName: demo.Name, Claim: "shop/data", Action: action}
	spec.Backup.VerifyAll, w.verifyAll = w.verifyAll, false
	run := volumetasks.Run{Owner: owner, Verb: verb, Spec: spec, Record: w.record, Scheduled: true, Machines: []string{"b"}, Unready: w.unready}
	w.must(w.operator.Operate(ctx, run))
	w.operator.Watch(ctx, "", func(types.NamespacedName) { ended() })
	job := w.operator.Job(owner)
	if (job.Err == "") != (problem == "") || !strings.Contains(job.Err, problem) || job.Warning != "" {
		w.Fatalf("%s, %s: got %q %q; want %q", action, verb, job.Err, job.Warning, problem)
	}
	return job.Result
}

func TestLateJobsChangeNoCompleteCopy(t *testing.T) {
	w := newWorld(t)
	w.run(storagev1.Move, volumetasks.FirstPass, "")
	w.expect("b"+newFolder+"/rows", "")
	w.write("a"+oldFolder+"/rows", "2")
	w.run(storagev1.Move, volumetasks.LastPass, "")
	w.write("a"+oldFolder+"/rows", "3")
	w.run(storagev1.Move, volumetasks.LastPass, "")
	w.run(storagev1.Move, volumetasks.FirstPass, "exists already")
	w.run(storagev1.Move, volumetasks.RemoveOld, "")
	w.expect("a"+oldFolder+"/rows", "")
	w.expect("b"+newFolder+"/rows", "2")
	w.record.Volumes[0].Folder += "2"
	w.run(storagev1.Move, volumetasks.FirstPass, "Machine a: the folder")
	w.record.Volumes[0].Folder += "/.."
	w.run(storagev1.Move, volumetasks.RemoveNew, "is no folder of")
}

func TestBackupsWithRestic(t *testing.T) {
	if os.Getenv("SLIPWAY_TEST_NETNS") == "" {
		t.Skip("it needs root for mounts; set SLIPWAY_TEST_NETNS=1")
	}
	w, large := newWorld(t), make([]byte, 1<<20)
	_, _ = rand.Read(large)
	w.write("a"+oldFolder+"/large", string(large))
	w.must(os.Symlink(w.root+"store", w.root+"a"+oldFolder+"/link"), os.Chown(w.root+"a"+oldFolder, 7, 8), os.Truncate(w.root+"a"+oldFolder+"/large", 64<<20),
		unix.Setxattr(w.root+"a"+oldFolder+"/rows", "user.a", []byte("kept"), 0))
	for i := range 2 {
		w.write("a"+oldFolder+"/rows", fmt.Sprint(i))
		saved := w.run(storagev1.Backup, volumetasks.LastPass, "")
		if published, _ := filepath.Glob(w.root + "store/team/demo/volumes/shop/data/snapshots/*"); len(published) != i || (saved.Sent < 1<<16) != (i > 0) {
			t.Errorf("backup %d has sent %d bytes, and before its check there are %q", i, saved.Sent, published)
		}
		w.record.Volumes[0].Backup = saved.Backups[0]
		w.run(storagev1.Backup, volumetasks.Publish, "")
	}
	if _, list, err := Find(t.Context(), w.objects, demo, ""); len(list) != 1 || list[0].ID != w.record.Volumes[0].Backup {
		t.Errorf("the retention has left %+v: %v", list, err)
	}
	w.run(storagev1.Restore, volumetasks.FirstPass, "")
	w.expect("b"+newFolder+"/rows", "1")
	var top, sparse unix.Stat_t
	_, linkErr := os.Readlink(w.root + "b" + newFolder + "/link")
	_, err := unix.Getxattr(w.root+"b"+newFolder+"/rows", "user.a", nil)
	if w.must(err, linkErr, unix.Stat(w.root+"b"+newFolder, &top), unix.Stat(w.root+"b"+newFolder+"/large", &sparse)); top.Uid != 7 || sparse.Blocks*512 > 16<<20 {
		t.Errorf("the folder belongs to %d, and the sparse file has %d blocks", top.Uid, sparse.Blocks)
	}

	packs, _ := filepath.Glob(w.root + "store/team/demo/volumes/shop/data/data/*/*")
	for _, pack := range packs {
		if content, _ := os.ReadFile(pack); len(content) > len(large) {
			content[1000]++
			w.must(os.WriteFile(pack, content, 0o600))
		}
	}
	w.verifyAll = true
	w.run(storagev1.Backup, volumetasks.Publish, "fails its check")
	w.expect("store/team/demo/volumes/shop/data/check-failed", "Slipway reads all data until a check succeeds.\n")
	w.run(storagev1.Backup, volumetasks.Publish, "fails its check")
	w.key.Data["password"] = []byte("other")
	w.must(w.objects.Update(t.Context(), w.key))
	w.run(storagev1.Backup, volumetasks.LastPass, "key does not open")
	w.must(os.Remove(w.root + "store/" + store.Marker))
	w.run(storagev1.Backup, volumetasks.LastPass, "it has no file "+store.Marker)
	w.must(w.objects.Delete(t.Context(), w.key))
	w.run(storagev1.Backup, volumetasks.Prepare, "Secret demo-volume-key with the key of the backups is missing")
}

// FuzzRequests sends any request of a machine in a backup. It must neither read another repository, nor change a file.
func FuzzRequests(f *testing.F) {
	id := fmt.Sprintf("%x", sha256.Sum256([]byte("own")))
	for _, method := range []string{http.MethodGet, http.MethodPost, http.MethodDelete} {
		for _, path := range []string{"config", "data/" + id, "snapshots/" + id, "../other/config", "../../../../other/volumes/shop/data/config", "keys/"} {
			f.Add(method, path, "bytes=1-")
		}
	}
	f.Fuzz(func(t *testing.T, method, path, part string) {
		const own = "team/demo/volumes/shop/data/"
		w, files := &world{T: t, root: t.TempDir() + "/"}, map[string]string{
			own + "config": "own", own + "snapshots/" + id: "own", own + "data/" + id[:2] + "/" + id: "own",
			"team/other/volumes/shop/data/config": "-foreign", "team/demo/volumes/shop/other/config": "-foreign",
		}
		for name, content := range files {
			w.write(name, content)
		}
		r, err := openRepository(store.Folder(w.root), demo, "shop/data")
		w.must(err)
		answer, request := httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, "/", strings.NewReader("new"))
		r.mayAdd, request.Method, request.URL.Path, request.Header["Range"] = true, method, path, []string{part}
		if _ = r.serve(answer, request); strings.Contains(answer.Body.String(), "foreign") {
			t.Error("the machine has read another repository")
		}
		for name, content := range files {
			w.expect(name, content)
		}
	})
}

func TestSilentMachineEndsItsJob(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		near, far := net.Pipe()
		go func() { _, _ = io.Copy(io.Discard, far) }()
		go func() {
			_, _ = io.WriteString(far, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\x00\x00\x00\x04\x00\x00\x00\x00\x00")
		}() // with empty settings
		began := time.Now()
		if serve(t.Context(), near, http.NotFoundHandler()); time.Since(began) != 40*time.Second {
			t.Errorf("the job has ended after %s", time.Since(began))
		}
	})
}
