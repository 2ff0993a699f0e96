// SPDX-License-Identifier: Apache-2.0

package nodelogs

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/providers/access"
)

const (
	// maxRunning limits the requests of one namespace, so that its users cannot stop others.
	maxRunning = 16
	// A request that follows ends after a time or a size, because its client may be dead, and each answer stores the whole Secret again.
	followTime, followBytes = time.Minute, 32 << 10
	followInterval          = time.Second
	// lifetime is the time after which a request is the leftover of a command that was killed.
	lifetime = 3 * time.Minute
)

// Responder answers requests. Of several processes, the first one takes a request.
type Responder struct {
	// Client has no cache.
	Client client.WithWatch
	// Namespace is empty for all.
	Namespace string
	Machines  access.Provider
	// Kinds are the infrastructure machines of this process. Another one may serve the others.
	Kinds   []string
	Version string
	Log     logr.Logger

	mutex   sync.Mutex
	running map[string]int
}

// Start implements manager.Runnable. It never fails, because the controllers work without it.
func (r *Responder) Start(ctx context.Context) error {
	r.running = map[string]int{}
	wait.UntilWithContext(ctx, r.watch, 2*time.Second)
	return nil
}

// watch begins with the existing ConfigMaps.
func (r *Responder) watch(ctx context.Context) {
	events, err := r.Client.Watch(ctx, &corev1.ConfigMapList{}, client.InNamespace(r.Namespace), client.HasLabels{RequestLabel})
	if err != nil {
		r.Log.V(1).Info("cannot watch the requests of slipway logs; retrying", "cause", err.Error())
		return
	}
	defer events.Stop()
	defer context.AfterFunc(ctx, events.Stop)()
	for event := range events.ResultChan() {
		if announced, ok := event.Object.(*corev1.ConfigMap); ok && event.Type == watch.Added {
			go func() {
				key := client.ObjectKeyFromObject(announced)
				if err := r.serve(ctx, key); client.IgnoreNotFound(err) != nil && !apierrors.IsConflict(err) && ctx.Err() == nil {
					r.Log.Error(err, "cannot answer slipway logs", "secret", key)
				}
			}()
		}
	}
}

func (r *Responder) serve(ctx context.Context, key client.ObjectKey) error {
	secret, machine := &corev1.Secret{}, &clusterv1.Machine{}
	if err := r.Client.Get(ctx, key, secret); err != nil || secret.Type != RequestLabel {
		return err
	}
	uid := secret.UID
	time.AfterFunc(lifetime, func() {
		// The ConfigMap follows its owner. After a failure, the next watch finds it again.
		_ = r.Client.Delete(ctx, &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: key.Namespace, Name: key.Name}}, client.Preconditions{UID: &uid})
	})
	var request Request
	if _, taken := secret.Data[TakenKey]; taken || json.Unmarshal(secret.Data[RequestKey], &request) != nil {
		return nil
	}
	problem := cmp.Or(request.Validate(), r.Client.Get(ctx, client.ObjectKey{Namespace: key.Namespace, Name: request.Machine}, machine))
	if problem == nil && !slices.Contains(r.Kinds, machine.Spec.InfrastructureRef.Kind) {
		return nil
	}
	if err := r.add(ctx, secret, TakenKey, []byte(r.Version)); err != nil {
		return err
	}
	defer r.count(key.Namespace, -1)
	if r.count(key.Namespace, 1) > maxRunning {
		problem = fmt.Errorf("%d other requests for logs are running in this namespace; try again later", maxRunning)
	}
	var node access.Node
	if problem == nil {
		connecting, cancel := context.WithTimeout(ctx, readTimeout)
		defer cancel()
		node, problem = r.Machines.Connect(connecting, machine)
	}
	if problem != nil {
		return r.send(ctx, secret, 0, Answer{Problem: problem.Error()})
	}
	return r.answer(ctx, secret, node, request)
}

func (r *Responder) answer(ctx context.Context, secret *corev1.Secret, node access.Node, request Request) error {
	for index, size, began := 0, 0, time.Now(); ; {
		answer, before := read(ctx, node, request), size
		request.Advance(answer)
		for _, part := range answer.Parts {
			size += len(part.Text)
		}
		answer.More = request.Follow && answer.Problem == "" && size < followBytes && time.Since(began) < followTime
		if index == 0 || size > before || !answer.More {
			if err := r.send(ctx, secret, index, answer); err != nil || !answer.More {
				return err
			}
			index++
		}
		time.Sleep(followInterval)
		// The client deletes the Secret when it ends.
		if err := r.Client.Get(ctx, client.ObjectKeyFromObject(secret), secret); err != nil {
			return err
		}
	}
}

func (r *Responder) send(ctx context.Context, secret *corev1.Secret, index int, answer Answer) error {
	answer.Problem = fmt.Sprintf("%.2000s", Redact(answer.Problem))
	encoded, err := json.Marshal(answer)
	if err != nil {
		return err
	}
	return r.add(ctx, secret, AnswerKey(index), encoded)
}

// add fails if the Secret has changed since it was read.
func (r *Responder) add(ctx context.Context, secret *corev1.Secret, key string, value []byte) error {
	patch, err := json.Marshal(map[string]any{"metadata": map[string]string{"resourceVersion": secret.ResourceVersion}, "data": map[string][]byte{key: value}})
	if err != nil {
		return err
	}
	return r.Client.Patch(ctx, secret, client.RawPatch(types.MergePatchType, patch))
}

func (r *Responder) count(namespace string, change int) int {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.running[namespace] += change
	if r.running[namespace] == 0 {
		delete(r.running, namespace)
	}
	return r.running[namespace]
}
