// SPDX-License-Identifier: Apache-2.0

package probe

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/model/plan"
)

const (
	// watchPause is the time between two watches, and forbiddenPause the same without the right to watch.
	watchPause     = 2 * time.Second
	forbiddenPause = 15 * time.Second
	// lifetime is the age at which the ConfigMap is the leftover of a command that was killed.
	lifetime = 2 * time.Minute
)

// Responder answers the questions in the ConfigMap. It has its own watch, because the controllers' cache may be limited to
// other namespaces, and would not start without the right.
type Responder struct {
	Client client.WithWatch
	// Namespaces are the namespaces of this process; empty for all. Other processes may answer for the others.
	Namespaces []string
	// Check returns the reason why this process cannot take over a cluster.
	Check func(context.Context, Question) error
	Log   logr.Logger

	// uid is the last ConfigMap, and unwritten the patch with its answers until it is stored. Each question is checked once.
	uid       types.UID
	unwritten []byte
	expires   time.Time
}

// Start implements manager.Runnable. It never fails: the controllers work without it, as with the roles of earlier versions.
func (r *Responder) Start(ctx context.Context) error {
	for warned := false; ; {
		pause := watchPause
		if err := r.watch(ctx); apierrors.IsForbidden(err) {
			if !warned {
				r.Log.Info("cannot answer slipway move, so no cluster can move here; install the roles of this version", "cause", err.Error())
			}
			pause, warned = forbiddenPause, true
		} else if err != nil && ctx.Err() == nil {
			r.Log.V(1).Info("cannot answer slipway move; retrying", "cause", err.Error())
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(pause):
		}
	}
}

// watch answers until the watch ends or a request fails. The next watch begins with the existing ConfigMap.
func (r *Responder) watch(ctx context.Context) error {
	events, err := r.Client.Watch(ctx, &corev1.ConfigMapList{}, client.InNamespace(metav1.NamespaceSystem), client.MatchingFields{"metadata.name": Name})
	if err != nil {
		return fmt.Errorf("watch ConfigMap %s: %w", Name, err)
	}
	defer events.Stop()
	var expired <-chan time.Time
	for err == nil {
		select {
		case <-ctx.Done():
			return nil
		case <-expired:
			err = client.IgnoreNotFound(r.Client.Delete(ctx, NewConfigMap(), client.Preconditions{UID: new(r.uid)}))
		case event := <-events.ResultChan():
			asked, ok := event.Object.(*corev1.ConfigMap)
			if !ok {
				return nil // the server has ended the watch
			}
			expired = nil
			if event.Type != watch.Deleted {
				err = r.answer(ctx, asked)
				expired = time.After(time.Until(r.expires))
			}
		}
	}
	return fmt.Errorf("write ConfigMap %s: %w", Name, err)
}

func (r *Responder) answer(ctx context.Context, asked *corev1.ConfigMap) error {
	if asked.UID != r.uid {
		patch, err := json.Marshal(r.checkAll(ctx, asked))
		if err != nil {
			return fmt.Errorf("encode the answers: %w", err)
		}
		r.uid, r.unwritten, r.expires = asked.UID, patch, time.Now().Add(lifetime)
	}
	if r.unwritten == nil {
		return nil
	}
	// The server reports a failed test of the UID, and a ConfigMap without data, as invalid.
	err := r.Client.Patch(ctx, NewConfigMap(), client.RawPatch(types.JSONPatchType, r.unwritten))
	if client.IgnoreNotFound(err) != nil && !apierrors.IsInvalid(err) {
		return fmt.Errorf("add the answers: %w", err)
	}
	r.unwritten = nil
	return nil
}

// checkAll checks the clusters in parallel, and returns the patch with the answers.
func (r *Responder) checkAll(ctx context.Context, asked *corev1.ConfigMap) []plan.PatchOperation {
	patch := []plan.PatchOperation{{Op: "test", Path: "/metadata/uid", Value: asked.UID}}
	var questions []Question
	if err := json.Unmarshal([]byte(asked.Data[QuestionsKey]), &questions); err != nil {
		r.Log.Error(err, "cannot read the questions of slipway move", "configMap", Name)
		return patch
	}
	var mu sync.Mutex
	var checks sync.WaitGroup
	for i, question := range questions[:min(len(questions), MaxQuestions)] {
		if len(r.Namespaces) > 0 && !slices.Contains(r.Namespaces, question.Namespace) {
			continue
		}
		checks.Go(func() {
			problem := ""
			if err := r.Check(ctx, question); err != nil {
				problem = err.Error()
			}
			mu.Lock()
			defer mu.Unlock()
			patch = append(patch, plan.PatchOperation{Op: "add", Path: "/data/" + AnswerKey(i), Value: problem})
		})
	}
	checks.Wait()
	var unused []string
	for _, kind := range NewerKinds {
		list := &unstructured.UnstructuredList{}
		list.SetGroupVersionKind(kind.GroupVersion().WithKind(kind.Kind + "List"))
		if len(questions) == 0 && r.Client.List(ctx, list, client.Limit(1)) == nil && len(list.Items) == 0 {
			unused = append(unused, kind.Kind)
		}
	}
	if len(unused) > 0 {
		patch = append(patch, plan.PatchOperation{Op: "add", Path: "/data/" + UnusedKindsKey, Value: strings.Join(unused, ",")})
	}
	return append(patch, plan.PatchOperation{Op: "add", Path: "/data/" + SafeDefaultsKey, Value: "true"},
		plan.PatchOperation{Op: "add", Path: "/data/" + AnsweredKey, Value: "true"})
}
