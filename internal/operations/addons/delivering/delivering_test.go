// SPDX-License-Identifier: Apache-2.0

package delivering

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	apiruntime "k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons/delivery"
	"github.com/slipway-project/slipway/internal/model/addons/registries"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/access"
	dockerops "github.com/slipway-project/slipway/internal/providers/docker/operations"
	"github.com/slipway-project/slipway/internal/providers/hosts/remote"
	"github.com/slipway-project/slipway/internal/providers/imagestore"
	"github.com/slipway-project/slipway/internal/providers/nodedelivery"
	"github.com/slipway-project/slipway/test/testimages"
)

// fixture is a Cluster in a management cluster without controllers. Its machines are containers by their names, or else off.
type fixture struct {
	*testing.T
	Loader
	notes      string
	nodes      map[string]string
	ssh        remote.Node
	bootstraps int
}

func newFixture(t *testing.T) *fixture {
	known, f := apiruntime.NewScheme(), &fixture{T: t, nodes: map[string]string{}}
	f.must(errors.Join(corev1.AddToScheme(known), clusterv1.AddToScheme(known), infrav1.AddToScheme(known)))
	cluster := &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "demo", UID: "1"}}
	f.Loader = Loader{
		Client: fake.NewClientBuilder().WithScheme(known).WithObjects(cluster).Build(), Cluster: cluster, Store: imagestore.Store(t.TempDir()), Machines: f,
		Step: func(string) {}, Note: func(format string, values ...any) { f.notes += fmt.Sprintf(format, values...) },
	}
	f.addMachine("a")
	return f
}

func (f *fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *fixture) fails(err error, want string) {
	f.Helper()
	if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), testimages.Secret) {
		f.Fatalf("got %v; want %q, and no password", err, want)
	}
}

func (f *fixture) addMachine(name string) *clusterv1.Machine {
	meta := metav1.ObjectMeta{Namespace: "team", Name: name, Labels: map[string]string{clusterv1.ClusterNameLabel: "demo"}}
	machine := &clusterv1.Machine{ObjectMeta: meta}
	machine.Spec.ClusterName, machine.Spec.InfrastructureRef.Kind = "demo", "DockerMachine"
	machine.Status.Initialization.InfrastructureProvisioned, machine.Status.NodeInfo = new(true), &corev1.NodeSystemInfo{Architecture: runtime.GOARCH}
	meta.OwnerReferences = []metav1.OwnerReference{*plan.OwnerReference(clusterv1.GroupVersion.WithKind("Machine"), machine, true)}
	f.must(errors.Join(f.Client.Create(f.Context(), machine), f.Client.Create(f.Context(), &infrav1.DockerMachine{ObjectMeta: meta})))
	return machine
}

func (f *fixture) listed() []delivery.Image {
	f.must(f.Client.Get(f.Context(), client.ObjectKeyFromObject(f.Cluster), f.Cluster))
	all, err := delivery.ImagesOf(f.Cluster)
	f.must(err)
	return all.Items
}

func (f *fixture) load(images ...testimages.Image) error {
	defer f.listed()
	_, err := f.Load(f.Context(), Load{Sources: []string{testimages.File(f.T, testimages.Archive(images...))}})
	return err
}

func (f *fixture) set(text string) {
	f.Helper()
	settings, err := ReadRegistries(testimages.File(f.T, text))
	f.must(err)
	f.must(settings.Set(f.Context(), f.Client, f.Cluster, time.Now()))
}

func (f *fixture) operator() nodedelivery.Operator {
	return nodedelivery.Operator{Objects: f.Client, Machines: f, Store: f.Store}
}

// Operate is the provider's operator.
func (f *fixture) Operate(context.Context, plan.Operation) error {
	f.bootstraps++
	return nil
}

func (f *fixture) bootstrap(machine string) error {
	start := dockerops.StartBootstrap{Ref: plan.Ref{Namespace: "team", Name: machine}}
	return nodedelivery.BeforeBootstrap{Provider: f, Delivery: f.operator(), Cache: f.Client}.Operate(f.Context(), start)
}

func (f *fixture) expectStored(images int) {
	f.Helper()
	if found, _ := filepath.Glob(string(f.Store) + "/*/*"); len(found) != 3*images {
		f.Fatalf("the store has %d files; want 3 for each of %d images", len(found), images)
	}
}

var app = testimages.Image{Name: "app:1", Content: "first"}

func TestStoreFollowsTheCluster(t *testing.T) {
	f := newFixture(t)
	f.must(f.load(app, testimages.Image{Name: "other"}))
	f.must(f.load(testimages.Image{Name: app.Name, Content: "second"}))
	if !strings.Contains(f.notes, "other:latest from its registry") || !strings.Contains(f.notes, "app:1 has new content") {
		t.Errorf("the notes are %q", f.notes)
	}
	foreign := testimages.Image{Name: "foreign:1", Architecture: map[string]string{"amd64": "arm64", "arm64": "amd64"}[runtime.GOARCH]}
	f.fails(f.load(testimages.Image{Name: "good:1", Content: "good"}, foreign), "--platform linux/"+runtime.GOARCH)
	f.expectStored(2)
	f.must(imagestore.Write(io.Discard, f.listed()[0], f.Store.For(client.ObjectKeyFromObject(f.Cluster)).Copy))
	f.fails(imagestore.Write(io.Discard, f.listed()[0], f.Store.For(client.ObjectKey{Namespace: "others", Name: "demo"}).Copy), "no such file")
	f.fails(f.Forget(t.Context(), []string{"other", "good:1"}), "slipway image list --cluster demo -n team")
	f.must(f.Forget(t.Context(), []string{"other"}))

	hold, err := f.Store.Hold()
	f.must(errors.Join(err, f.Client.Delete(t.Context(), f.Cluster), f.Store.Sweep(t.Context(), f.Client)))
	f.expectStored(1)
	f.must(errors.Join(hold.Close(), f.Store.Sweep(t.Context(), f.Client)))
	f.expectStored(0)
}

func TestNothingIsListedWithoutACopy(t *testing.T) {
	f := newFixture(t)
	f.Store = ""
	if f.fails(f.load(app), "to no machine (it is off)"); len(f.listed()) > 0 {
		t.Error("the Cluster lists the image")
	}
	f.Machines = slowNodes{architecture: "other"}
	f.fails(f.load(app), "no machine of their architecture")
}

// slowNodes have no images, and their imports do not end.
type slowNodes struct{ architecture string }

func (s slowNodes) Connect(context.Context, *clusterv1.Machine) (access.Node, error) {
	return access.Node{Stream: func(ctx context.Context, _ []string, stdin io.Reader, stdout io.Writer) ([]byte, int, error) {
		if stdin != nil {
			<-ctx.Done()
			return nil, 0, errors.New("it does not answer")
		}
		_, err := fmt.Fprintln(stdout, s.architecture)
		return nil, 0, err
	}}, nil
}

func TestSlowTransferIsNamed(t *testing.T) {
	f := newFixture(t)
	f.must(f.load(app))
	operator := f.operator()
	operator.Machines = slowNodes{runtime.GOARCH}
	ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
	defer cancel()
	f.fails(operator.Operate(ctx, delivery.Deliver{Machine: plan.Ref{Namespace: "team", Name: "a"}}), "app:1 has not arrived")
}

func TestOnlyRegistriesStopABootstrap(t *testing.T) {
	f := newFixture(t)
	f.must(errors.Join(f.load(app), f.bootstrap("a")))
	f.set("mirrors: {a.test: }")
	if f.fails(f.bootstrap("a"), "it is off"); f.bootstraps != 1 {
		t.Errorf("%d bootstraps began", f.bootstraps)
	}
}

func TestWaitNeedsPresentReceipts(t *testing.T) {
	f := newFixture(t)
	answer := func(receipt delivery.Receipt, annotations ...string) error {
		machine := &clusterv1.Machine{}
		f.must(f.Client.Get(t.Context(), client.ObjectKey{Namespace: "team", Name: "a"}, machine))
		machine.Annotations = map[string]string{delivery.ReceiptAnnotation: records.Encode(receipt)}
		for _, key := range annotations {
			machine.Annotations[key] = ""
		}
		f.must(f.Client.Update(t.Context(), machine))
		_, err := Wait(t.Context(), f.Client, client.ObjectKeyFromObject(f.Cluster), time.Millisecond, func(Progress) {})
		return err
	}
	f.must(f.load(app))
	request := delivery.Request(f.Cluster, "")
	f.fails(answer(delivery.Receipt{Request: request, Reason: delivery.NodeNotReachedReason, Message: "off"}), "Machine a: off")
	f.must(answer(delivery.Receipt{Request: request}))
	f.must(f.load(app))
	f.fails(answer(delivery.Receipt{Request: request}), "no result from Machine a")
	f.fails(answer(delivery.Receipt{Request: delivery.Busy}), "an update in place")
	f.fails(answer(delivery.Receipt{Request: request}, clusterv1.PausedAnnotation), "Machine a follows after its pause")
}

func TestCreationChangesNoExistingSettings(t *testing.T) {
	f, settings := newFixture(t), Registries("one")
	prepare := func(r Registries, name string) error {
		manifest := &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: name}}
		err := r.PrepareCreation(t.Context(), f.Client, manifest)
		if err == nil && manifest.Annotations[registries.Annotation] != name+"-registries" {
			t.Errorf("with %q, Cluster %s names no Secret", r, name)
		}
		return err
	}
	f.fails(prepare(settings, "demo"), "slipway registries set")
	f.must(settings.Set(t.Context(), f.Client, f.Cluster, time.Now()))
	f.must(errors.Join(prepare(settings, "new"), prepare(settings, "demo"), prepare(nil, "demo")))
	f.fails(prepare(Registries("two"), "demo"), "slipway registries set")
	f.must(f.Client.Create(t.Context(), &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "new-registries"}}))
	f.fails(prepare(settings, "new"), "does not belong")
}
