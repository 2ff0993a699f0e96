// SPDX-License-Identifier: Apache-2.0

package moveprobe

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/uuid"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/slipway-project/slipway/internal/operations/management/move"
	"github.com/slipway-project/slipway/internal/providers/probe"
)

// startTarget starts a responder for each list of namespaces. They refuse clusters with the name "far".
func startTarget(t *testing.T, processes ...[]string) client.Client {
	t.Helper()
	target := fake.NewClientBuilder().WithInterceptorFuncs(interceptor.Funcs{
		Create: func(ctx context.Context, c client.WithWatch, object client.Object, options ...client.CreateOption) error {
			object.SetUID(uuid.NewUUID())
			return c.Create(ctx, object, options...)
		},
	}).Build()
	for _, namespaces := range processes {
		responder := &probe.Responder{Client: target, Namespaces: namespaces, Check: func(_ context.Context, question probe.Question) error {
			time.Sleep(time.Second)
			if question.Name == "far" {
				return errors.New("no route")
			}
			return nil
		}}
		go func() { _ = responder.Start(t.Context()) }()
	}
	synctest.Wait()
	return target
}

func destination(namespace, name string) move.Destination {
	cluster := &unstructured.Unstructured{}
	cluster.SetNamespace(namespace)
	cluster.SetName(name)
	return move.Destination{Cluster: cluster}
}

// expectProblems runs Check; want has a part of each problem by NAMESPACE/NAME.
func expectProblems(t *testing.T, target client.Client, want map[string]string, clusters ...move.Destination) {
	t.Helper()
	problems, err := Check(t.Context(), target, clusters)
	if err != nil || len(problems) != len(want) {
		t.Errorf("got %v and error %v, want %v", problems, err, want)
	}
	for key, problem := range problems {
		if part, ok := want[key.String()]; !ok || !strings.Contains(problem.Error(), part) {
			t.Errorf("%s: got %v, want %q", key, problem, part)
		}
	}
}

func expectNoConfigMap(t *testing.T, target client.Client) {
	t.Helper()
	if left, err := read(t.Context(), target); err != nil || left.GetUID() != "" {
		t.Errorf("got %v and error %v, want no ConfigMap", left, err)
	}
}

func TestMoreClustersThanOneConfigMapTakes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		target := startTarget(t, nil, nil) // as with --share
		var clusters []move.Destination
		for i := range probe.MaxQuestions + 1 {
			clusters = append(clusters, destination("a", fmt.Sprint("near-", i)))
		}
		expectProblems(t, target, map[string]string{"a/far": "no route"}, append(clusters, destination("a", "far"))...)
		expectProblems(t, target, nil)
		expectNoConfigMap(t, target)
	})
}

func TestProcessesForSomeNamespaces(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		expectProblems(t, startTarget(t, []string{"a"}, []string{"b"}), map[string]string{"b/far": "no route", "c/near": "answer for namespace c"},
			destination("a", "near"), destination("b", "far"), destination("c", "near"))
	})
}

func TestNoControllers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		target := startTarget(t)
		if _, err := Check(t.Context(), target, nil); err == nil || !strings.Contains(err.Error(), "no answer within 30s; check that they run") {
			t.Errorf("got error %v", err)
		}
		expectNoConfigMap(t, target)
	})
}

// Neither the answers to a killed command nor the answers to a concurrent one are mistaken for a command's own.
func TestOtherCommands(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		target := startTarget(t, nil)
		if _, err := create(t.Context(), target, []probe.Question{{Namespace: "a", Name: "near"}}); err != nil {
			t.Fatal(err)
		}
		expectProblems(t, target, map[string]string{"a/far": "no route"}, destination("a", "far"))
		var commands sync.WaitGroup
		commands.Go(func() { expectProblems(t, target, map[string]string{"a/far": "no route"}, destination("a", "far")) })
		commands.Go(func() { expectProblems(t, target, nil, destination("a", "near")) })
		commands.Wait()
		expectNoConfigMap(t, target)
	})
}

func TestSafeDefaultsNeedControllersThatAddThem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		target, safe := startTarget(t, nil), destination("a", "safe")
		safe.SafeDefaults = true
		expectProblems(t, target, nil, safe)
		expectProblems(t, earlierTarget{target}, map[string]string{"a/safe": "update Slipway there"}, destination("a", "plain"), safe)
	})
}

func TestVolumesNeedControllersThatGuardThem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		target, held := startTarget(t, nil), destination("a", "held")
		held.Volumes = true
		expectProblems(t, target, nil, held)
		expectProblems(t, earlierTarget{target}, map[string]string{"a/held": "local volumes"}, held)
	})
}

// earlierTarget answers like a version without the safe defaults.
type earlierTarget struct{ client.Client }

func (e earlierTarget) Get(ctx context.Context, key client.ObjectKey, object client.Object, options ...client.GetOption) error {
	err := e.Client.Get(ctx, key, object, options...)
	unstructured.RemoveNestedField(object.(*unstructured.Unstructured).Object, "data", probe.SafeDefaultsKey)
	return err
}
