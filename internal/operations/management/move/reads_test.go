// SPDX-License-Identifier: Apache-2.0

package move

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"github.com/google/go-cmp/cmp"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	ctrllog "sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/slipway-project/slipway/test/long"
	"github.com/slipway-project/slipway/test/servers"
)

// countingSide is a real API server without controllers. It counts the requests that read, and the objects in their answers.
type countingSide struct {
	client.WithWatch
	requests, objects atomic.Int64
}

var pausedStatus = mergePatch{"status": map[string]any{"conditions": []any{map[string]any{"type": "Paused", "status": "True"}}}}

func startCountingSide(t *testing.T) *countingSide {
	var crds []client.Object
	for _, kind := range fleetKinds[:2] {
		plural := strings.ToLower(kind.Kind) + "s"
		crds = append(crds, &apiextensionsv1.CustomResourceDefinition{
			TypeMeta:   metav1.TypeMeta{APIVersion: "apiextensions.k8s.io/v1", Kind: "CustomResourceDefinition"},
			ObjectMeta: metav1.ObjectMeta{Name: plural + "." + kind.Group},
			Spec: apiextensionsv1.CustomResourceDefinitionSpec{
				Group: kind.Group, Scope: apiextensionsv1.NamespaceScoped, Names: apiextensionsv1.CustomResourceDefinitionNames{Kind: kind.Kind, Plural: plural},
				Versions: []apiextensionsv1.CustomResourceDefinitionVersion{{
					Name: kind.Version, Served: true, Storage: true,
					Schema: &apiextensionsv1.CustomResourceValidation{OpenAPIV3Schema: &apiextensionsv1.JSONSchemaProps{Type: "object",
						XPreserveUnknownFields: new(true)}},
					Subresources: &apiextensionsv1.CustomResourceSubresources{Status: &apiextensionsv1.CustomResourceSubresourceStatus{}},
				}},
			},
		})
	}
	config := *servers.StartManagement(t, crds...).AdminConfig()
	config.QPS = -1
	c, err := client.NewWithWatch(&config, client.Options{})
	must(t, err)
	answer := func(ctx context.Context, c client.Client, _ string, o client.Object, _ client.Patch, options ...client.SubResourcePatchOption) error {
		return c.Status().Patch(ctx, o, pausedStatus, options...)
	}
	return &countingSide{WithWatch: interceptor.NewClient(c, interceptor.Funcs{SubResourcePatch: answer})}
}

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func (s *countingSide) Get(ctx context.Context, name client.ObjectKey, into client.Object, options ...client.GetOption) error {
	s.requests.Add(1)
	s.objects.Add(1)
	return s.WithWatch.Get(ctx, name, into, options...)
}

func (s *countingSide) List(ctx context.Context, into client.ObjectList, options ...client.ListOption) error {
	err := s.WithWatch.List(ctx, into, options...)
	s.requests.Add(1)
	s.objects.Add(int64(meta.LenList(into)))
	return err
}

func (s *countingSide) Watch(ctx context.Context, list client.ObjectList, options ...client.ListOption) (watch.Interface, error) {
	s.requests.Add(1)
	events, err := s.WithWatch.Watch(ctx, list, options...)
	if err != nil {
		return nil, err
	}
	return watch.Filter(events, func(event watch.Event) (watch.Event, bool) { s.objects.Add(1); return event, true }), nil
}

func ownedBy(owner *object) []metav1.OwnerReference {
	return []metav1.OwnerReference{{APIVersion: owner.GetAPIVersion(), Kind: owner.GetKind(), Name: owner.GetName(), UID: owner.GetUID()}}
}

func newSecret(namespace, name string) *object {
	secret := named(secretKind, namespace, name)
	secret.Object["stringData"] = map[string]any{"key": "value"}
	return secret
}

// createFleet gives each Cluster a Secret that only its owner connects.
func createFleet(t *testing.T, source, target *countingSide, size int) Options {
	ctx, namespace := t.Context(), servers.Namespace(t, source)
	for i := range size {
		cluster, secret := named(clusterKind, namespace, fmt.Sprintf("c%03d", i)), newSecret(namespace, fmt.Sprintf("s%03d", i))
		cluster.Object["spec"] = map[string]any{"paused": false} // an empty object has no field managers
		must(t, source.Create(ctx, cluster), source.Status().Patch(ctx, cluster, pausedStatus))
		secret.SetOwnerReferences(ownedBy(cluster))
		must(t, source.Create(ctx, secret))
	}
	return Options{
		Source: source, Target: target, WatchSource: source.Watch, WatchTarget: target.Watch, Selection: Selection{Namespace: namespace},
		Fence: &fleetSide{}, TargetFence: &fleetSide{}, Sleep: func(context.Context, time.Duration) error { return nil },
	}
}

func moveFleet(t *testing.T, options Options, size int) {
	report, err := Run(t.Context(), options)
	if err != nil || len(report.Results) != size {
		t.Fatalf("%d results, error %v", len(report.Results), err)
	}
	for _, result := range report.Results {
		if result.State != Moved {
			t.Fatalf("%+v", result)
		}
	}
}

func TestReads(t *testing.T) {
	ctrllog.SetLogger(logr.Discard()) // without a logger, clients print a stack trace after 30 seconds
	source, target := startCountingSide(t), startCountingSide(t)
	t.Run("grow linearly", func(t *testing.T) {
		long.Case(t)
		count := func(size int) (requests, objects float64) {
			options := createFleet(t, source, target, size)
			moveFleet(t, options, size)
			requests, objects = float64(source.requests.Swap(0)+target.requests.Swap(0)), float64(source.objects.Swap(0)+target.objects.Swap(0))
			t.Logf("%d clusters: %.0f requests read %.0f objects", size, requests, objects)
			return requests / float64(size), objects / float64(size)
		}
		fewRequests, fewObjects := count(50)
		if requests, objects := count(150); requests > 1.2*fewRequests || objects > 1.2*fewObjects {
			t.Errorf("for each cluster, the requests grow from %.1f to %.1f, and the objects from %.1f to %.1f", fewRequests, requests, fewObjects, objects)
		}
	})
	t.Run("equal a list", func(t *testing.T) { testKeptList(t, source) })
	t.Run("find a late member", func(t *testing.T) { testLateMember(t, source, target) })
}

func createSecrets(t *testing.T, c client.Client, namespace string) (secrets []*object) {
	for i := range shortList + 1 {
		secrets = append(secrets, newSecret(namespace, fmt.Sprint("other-", i)))
		must(t, c.Create(t.Context(), secrets[i]))
	}
	return secrets
}

// testLateMember gives an old Secret to a Cluster whose copy has begun.
func testLateMember(t *testing.T, source, target *countingSide) {
	options := createFleet(t, source, target, fleetSize)
	late := createSecrets(t, source, options.Selection.Namespace)[0]
	owner, err := get(t.Context(), source, named(clusterKind, late.GetNamespace(), "c011"))
	must(t, err)
	options.Progress = func(line string) {
		if strings.HasPrefix(line, "copying 2") {
			late.SetOwnerReferences(ownedBy(owner))
			must(t, source.Update(t.Context(), late))
		}
	}
	moveFleet(t, options, fleetSize)
	_, err = get(t.Context(), target, late)
	must(t, err)
}

func testKeptList(t *testing.T, side *countingSide) {
	ctx, namespace := t.Context(), servers.Namespace(t, side)
	secrets, kept := createSecrets(t, side, namespace), map[scope]*listing{}
	sending := func(err error, events ...watch.Event) Watch {
		return func(context.Context, client.ObjectList, ...client.ListOption) (watch.Interface, error) {
			sent := make(chan watch.Event, len(events))
			for _, event := range events {
				sent <- event
			}
			close(sent)
			return watch.NewProxyWatcher(sent), err
		}
	}
	halfway := interceptor.NewClient(side, interceptor.Funcs{
		Patch: func(ctx context.Context, c client.WithWatch, o client.Object, patch client.Patch, options ...client.PatchOption) error {
			return errors.Join(c.Patch(ctx, o, patch, options...), errors.New("the answer is lost"))
		},
	})
	for i, test := range []struct {
		name   string
		client client.Client
		watch  Watch
		lists  bool
	}{
		{"at first", side, side.Watch, true},
		{"with a watch", side, side.Watch, false},
		{"without the right to watch", side, sending(errors.New("forbidden")), true},
		{"after a compaction", side, sending(nil, watch.Event{Type: watch.Error, Object: &metav1.Status{}}), true},
		{"with a watch that ends early", side, sending(nil, watch.Event{Type: watch.Modified, Object: secrets[1].DeepCopy()}), true},
		{"with an interrupted write", halfway, side.Watch, true},
		{"after that", side, side.Watch, false},
	} {
		secrets[1].SetLabels(map[string]string{"round": fmt.Sprint(i)})
		must(t, side.Update(ctx, secrets[1]), side.Delete(ctx, secrets[2+i]), side.Create(ctx, newSecret(namespace, fmt.Sprint("new-", i))))
		side.objects.Store(0)
		got, failed := reader{test.client, test.watch, kept}.load(ctx, nil, namespace, secrets)
		read := side.objects.Load()
		want, err := load(ctx, side, nil, namespace)
		must(t, failed, err)
		if diff := cmp.Diff(ofKind(want.objects, secretKind), ofKind(got.objects, secretKind)); diff != "" || read > shortList != test.lists {
			t.Errorf("%s: read %d objects; -list +kept:\n%s", test.name, read, diff)
		}
	}
	touched, err := get(ctx, side, secrets[0])
	must(t, err)
	touched.SetResourceVersion(secrets[0].GetResourceVersion())
	if diff := cmp.Diff(secrets[0], touched); diff != "" {
		t.Errorf("the readings have changed an object:\n%s", diff)
	}
}
