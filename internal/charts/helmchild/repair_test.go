// SPDX-License-Identifier: Apache-2.0

package helmchild

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"testing"
	"time"

	releasecommon "helm.sh/helm/v4/pkg/release/common"
	releasev1 "helm.sh/helm/v4/pkg/release/v1"
	"helm.sh/helm/v4/pkg/storage"
	"helm.sh/helm/v4/pkg/storage/driver"
	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	"sigs.k8s.io/controller-runtime/pkg/client"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons/helm"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/testcharts"
)

const dataHooks = `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data, annotations: {helm.sh/hook: pre-install}}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: Secret
metadata: {name: password, annotations: {helm.sh/hook: pre-install}}
stringData: {password: {{ randAlpha 8 | quote }} }
`

func (f *fixture) awaitJobOtherThan(old types.UID) (job *unstructured.Unstructured) {
	f.Helper()
	eventually.True(f, "the hook has a new Job", func() bool {
		job = f.get("Job", "web-hold")
		return job.GetUID() != "" && job.GetUID() != old
	})
	return job
}

func (f *fixture) lease() *coordinationv1.Lease {
	return &coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Namespace: metav1.NamespaceSystem, Name: lockName(f.request.Target)}}
}

// killDuringHook returns the UID of the leftover Job.
func (f *fixture) killDuringHook(meanwhile func()) types.UID {
	f.Helper()
	request, err := json.Marshal(f.request)
	f.must(err)
	parent := exec.CommandContext(f.Context(), os.Args[0])
	parent.Env, parent.Stdout = []string{parentVariable + "=" + string(request)}, os.Stderr
	f.must(parent.Start())
	job := f.awaitJobOtherThan("")
	meanwhile()
	f.must(parent.Process.Kill())
	_ = parent.Wait()
	eventually.True(f, "the child has ended", func() bool {
		lease := f.lease()
		err := f.client.Get(f.Context(), client.ObjectKeyFromObject(lease), lease)
		return apierrors.IsNotFound(err) || err == nil && time.Since(lease.Spec.RenewTime.Time) > lockDuration
	})
	return job.GetUID()
}

func TestKilledInstallation(t *testing.T) {
	f := newFixture(t)
	chart := withoutCRD(testcharts.Sample("1.0.0"))
	chart["templates/data.yaml"] = dataHooks
	f.request.Source.Archive, f.request.Values = chart.Archive(), "hold: true"
	leftover := f.killDuringHook(func() { f.apply("1 pending-install mark ReleaseBusy") })
	data := func() string { return fmt.Sprint(f.get("PersistentVolumeClaim", "data"), f.get("Secret", "password")) }
	before := data()

	done := make(chan string, 1)
	go func() {
		state, err := f.runner.Apply(t.Context(), f.request)
		done <- fmt.Sprintln(state.Revision, state.Status, err)
	}()
	const complete = `{"status": {"startTime": "2026-01-01T00:00:00Z", "completionTime": "2026-01-01T00:00:00Z",
"conditions": [{"type": "SuccessCriteriaMet", "status": "True"}, {"type": "Complete", "status": "True"}]}}`
	f.must(f.client.Status().Patch(t.Context(), f.awaitJobOtherThan(leftover), client.RawPatch(types.MergePatchType, []byte(complete))))
	if got := <-done; got != "2 deployed <nil>\n" || data() != before {
		t.Errorf("got %sdata before: %s\nafter: %s", got, before, data())
	}
}

func TestKilledUpgrade(t *testing.T) {
	f := newFixture(t)
	source := helm.Source{Archive: withoutCRD(testcharts.Sample("1.0.0")).Archive()}
	f.request.Source = source
	f.apply("1 deployed mark")
	first := f.get("ConfigMap", "web").GetUID()
	f.request.Values = "hold: true"
	f.killDuringHook(func() {
		_, err := f.runner.Render(t.Context(), f.request)
		f.must(err)
	})
	// A child that is killed too leaves its Lease.
	expired := f.lease()
	expired.Spec.RenewTime = &metav1.MicroTime{Time: time.Now().Add(-lockDuration)}
	f.must(client.IgnoreAlreadyExists(f.client.Create(t.Context(), expired)))
	f.request.Source = helm.Source{RepoURL: testcharts.Serve(t, testcharts.Options{}).URL + "/gone"}
	f.apply("2 failed ChartUnavailable")
	f.request.Source, f.request.Values = source, ""
	f.apply("3 deployed mark")
	if f.get("ConfigMap", "web").GetUID() != first {
		t.Error("the repair has replaced an object")
	}
}

func TestUnfinishedWorkOfOthers(t *testing.T) {
	f := newFixture(t)
	f.request.Source.Archive, f.request.Options.DisableHooks = withoutCRD(testcharts.Sample("1.0.0")).Archive(), true
	f.apply("1 deployed mark")
	store := storage.Init(driver.NewSecrets(kubernetes.NewForConfigOrDie(server.Get(t).Config()).CoreV1().Secrets(f.request.Namespace)))
	set := func(info releasev1.Info) {
		last, err := store.Last("web")
		f.must(err)
		last.(*releasev1.Release).Info = &info
		f.must(store.Update(last))
	}
	old := time.Now().Add(-foreignPatience)
	set(releasev1.Info{Status: releasecommon.StatusUninstalling, LastDeployed: old, Deleted: time.Now()})
	f.apply("1 uninstalling ReleaseBusy")
	set(releasev1.Info{Status: releasecommon.StatusUninstalling, LastDeployed: old, Deleted: old})
	f.apply("2 deployed mark")
	set(releasev1.Info{Status: releasecommon.StatusPendingRollback, LastDeployed: old})
	f.request.Options.Uninstall = &addonsv1.HelmUninstallOptions{KeepHistory: true}
	f.must(f.runner.Uninstall(t.Context(), f.request))
	f.expectData("ConfigMap", "web", "<nil>")
	f.apply("3 deployed mark")
}

func TestLostLeaseEndsTheChild(t *testing.T) {
	f := newFixture(t)
	f.request.Source.Archive, f.request.Values = withoutCRD(testcharts.Sample("1.0.0")).Archive(), "hold: true"
	done := make(chan error, 1)
	go func() {
		_, err := f.runner.Apply(t.Context(), f.request)
		done <- err
	}()
	f.awaitJobOtherThan("")
	f.must(f.client.Delete(t.Context(), f.lease()))
	f.must(f.client.Create(t.Context(), f.lease()))
	eventually.True(t, "the child has ended", func() bool { return len(done) > 0 })
	if err := <-done; err == nil {
		t.Error("the installation has succeeded")
	}
}
