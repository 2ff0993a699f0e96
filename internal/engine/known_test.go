// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/slipway-project/slipway/internal/model/plan"
)

var knownTestKey = Key{Namespace: "default", Name: "ca"}

// knownTest has one Secret, and a watch that advances only in catchUp.
type knownTest struct {
	*testing.T
	known     *KnownObjects
	own       client.Client
	foreign   client.WithWatch
	now       time.Time
	version   string
	requests  int
	meanwhile func()
}

func newKnownTest(t *testing.T, watched bool) *knownTest {
	k := &knownTest{T: t, foreign: fake.NewClientBuilder().Build(), now: time.Now(), meanwhile: func() {}}
	server := interceptor.NewClient(k.foreign, interceptor.Funcs{
		Get: func(ctx context.Context, c client.WithWatch, key Key, object client.Object, _ ...client.GetOption) error {
			k.requests++
			defer k.meanwhile()
			return c.Get(ctx, key, object)
		},
	})
	versions := func(context.Context, Key) (string, bool) { return k.version, watched }
	k.known = NewKnownObjects(server, versions, versions, func() time.Time { return k.now })
	k.own = k.known.Writer(server)
	return k
}

func secretWith(value string) *unstructured.Unstructured {
	return plan.Intent(corev1.SchemeGroupVersion.WithKind("Secret"), &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Namespace: knownTestKey.Namespace, Name: knownTestKey.Name}, Data: map[string][]byte{"k": []byte(value)},
	})
}

func (k *knownTest) must(err error) {
	k.Helper()
	if err != nil {
		k.Fatal(err)
	}
}

func (k *knownTest) apply(by client.Client, value string) {
	k.Helper()
	k.must(by.Apply(k.Context(), client.ApplyConfigurationFromUnstructured(secretWith(value)), client.FieldOwner("test"), client.ForceOwnership))
}

func (k *knownTest) catchUp() {
	k.version, _ = CachedVersions(k.foreign, "Secret")(k.Context(), knownTestKey)
}

// expect reads the Secret; an empty value means that it is missing.
func (k *knownTest) expect(from client.Reader, value string, requests int, options ...client.GetOption) {
	k.Helper()
	got := &corev1.Secret{}
	k.requests = 0
	k.must(client.IgnoreNotFound(from.Get(k.Context(), knownTestKey, got, options...)))
	if string(got.Data["k"]) != value || k.requests != requests {
		k.Errorf("read %.9q with %d requests, want %.9q with %d", got.Data["k"], k.requests, value, requests)
	}
	clear(got.Data) // it must be a copy
}

func (k *knownTest) expectInMemory(after time.Duration, objects int) {
	k.Helper()
	k.now = k.now.Add(after)
	if k.known.evict(k.Context()); len(k.known.objects) != objects || len(k.known.inFlight) > 0 {
		k.Errorf("%d objects and %d requests are in memory, want %d and 0", len(k.known.objects), len(k.known.inFlight), objects)
	}
}

func TestKnownSecretsWithoutWatch(t *testing.T) {
	k := newKnownTest(t, false)
	k.expect(k.known, "", 1, Watched())
	k.expect(k.known, "", 1, Watched())
	k.must(k.own.Create(t.Context(), secretWith("1")))
	k.expect(k.known, "1", 0)
	k.expect(k.known, "1", 1, Fresh())
	k.expect(k.known.Confirmed(), "1", 1)
	k.expect(k.known, "1", 1, Current())
	k.apply(k.foreign, "2")
	k.now = k.now.Add(unwatchedTTL)
	k.meanwhile = func() { k.apply(k.own, "3") }
	k.expect(k.known, "2", 1)
	k.expect(k.known, "3", 0)
	k.expectInMemory(unwatchedTTL, 0)
}

func TestKnownSecretsFollowWatch(t *testing.T) {
	k := newKnownTest(t, true)
	k.expect(k.known, "", 0, Watched())
	k.expect(k.known.Polled(), "", 0)
	k.expect(k.known.Confirmed(), "", 1)
	k.must(k.own.Create(t.Context(), secretWith("1")))
	k.expect(k.known, "1", 0, Watched())
	k.catchUp()
	k.apply(k.foreign, "2")
	k.catchUp()
	k.expect(k.known, "2", 1)
	k.expectInMemory(watchedTTL/2, 1)
	k.expect(k.known.Confirmed(), "2", 0)
	k.expectInMemory(watchedTTL/2, 0)
	k.expect(k.known, "2", 1)
	k.must(k.foreign.Delete(t.Context(), secretWith("")))
	k.catchUp()
	k.now = k.now.Add(watchDelay)
	k.expect(k.known, "", 1)
	k.apply(k.own, strings.Repeat("x", largeObject))
	k.catchUp()
	k.expectInMemory(unwatchedTTL, 0)
}

func TestKnownSecretsWithStuckWatch(t *testing.T) {
	k := newKnownTest(t, true)
	k.apply(k.foreign, "first")
	k.expect(k.known, "first", 1)
	k.expectInMemory(unwatchedTTL, 0)
	k.expect(k.known, "", 0, Watched())
	if err := k.own.Create(t.Context(), secretWith("second")); !apierrors.IsAlreadyExists(err) {
		t.Fatal(err)
	}
	k.expect(k.known, "first", 1, Watched())
	k.catchUp()
	k.must(k.own.Delete(t.Context(), secretWith("")))
	k.expect(k.known, "", 1, Watched())
	k.catchUp()
	k.expect(k.known, "", 0, Watched())
}

func TestKnownVersionsKeepNoContent(t *testing.T) {
	kept, _ := onlyVersion(&metav1.PartialObjectMetadata{ObjectMeta: metav1.ObjectMeta{
		ResourceVersion: "7", Annotations: map[string]string{corev1.LastAppliedConfigAnnotation: "password"},
	}})
	if object := kept.(metav1.Object); object.GetResourceVersion() != "7" || object.GetAnnotations() != nil {
		t.Errorf("the watch keeps %+v", object)
	}
}
