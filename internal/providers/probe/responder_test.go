// SPDX-License-Identifier: Apache-2.0

package probe

import (
	"context"
	"encoding/json"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
)

// The responder waits for its right, checks a limited number of questions once, and deletes the ConfigMap of a killed command.
func TestResponderAndLeftover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var allowed atomic.Bool
		var checks atomic.Int32
		c := fake.NewClientBuilder().WithInterceptorFuncs(interceptor.Funcs{
			Watch: func(ctx context.Context, c client.WithWatch, list client.ObjectList, options ...client.ListOption) (watch.Interface, error) {
				if !allowed.Load() {
					return nil, apierrors.NewForbidden(corev1.Resource("configmaps"), Name, errors.New("no role"))
				}
				return c.Watch(ctx, list, options...)
			},
		}).Build()
		responder := &Responder{Client: c, Check: func(context.Context, Question) error {
			checks.Add(1)
			return nil
		}}
		go func() {
			if err := responder.Start(t.Context()); err != nil {
				t.Error(err)
			}
		}()
		time.Sleep(time.Minute)
		allowed.Store(true)
		time.Sleep(time.Minute)

		questions, err := json.Marshal(make([]Question, MaxQuestions+1))
		if err != nil {
			t.Fatal(err)
		}
		asked := NewConfigMap()
		asked.UID, asked.Data = "first", map[string]string{QuestionsKey: string(questions)}
		if err := c.Create(t.Context(), asked); err != nil {
			t.Fatal(err)
		}
		time.Sleep(lifetime / 2)
		if err := c.Get(t.Context(), client.ObjectKeyFromObject(asked), asked); err != nil {
			t.Fatal(err)
		}
		if _, ok := asked.Data[AnswerKey(MaxQuestions-1)]; !ok || checks.Load() != MaxQuestions {
			t.Errorf("got %d checks and %d keys", checks.Load(), len(asked.Data))
		}
		time.Sleep(lifetime)
		if err := c.Get(t.Context(), client.ObjectKeyFromObject(asked), asked); !apierrors.IsNotFound(err) {
			t.Errorf("the leftover exists: %v", err)
		}
	})
}
