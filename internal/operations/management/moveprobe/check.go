// SPDX-License-Identifier: Apache-2.0

package moveprobe

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/model/bootstrap/hardening"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/management/move"
	"github.com/slipway-project/slipway/internal/providers/probe"
)

const (
	pollInterval = 200 * time.Millisecond
	// answerTimeout is the wait for the controllers, and turnTimeout the wait for another command's ConfigMap to disappear.
	answerTimeout = 30 * time.Second
	turnTimeout   = 15 * time.Second
	deleteTimeout = 5 * time.Second
)

// Check returns the reason for each cluster that the target's controllers cannot take over. It returns an error if they do not
// answer, also without clusters.
func Check(ctx context.Context, target client.Client, clusters []move.Destination) (map[types.NamespacedName]error, error) {
	problems := map[types.NamespacedName]error{}
	for {
		questions := make([]probe.Question, min(len(clusters), probe.MaxQuestions))
		for i := range questions {
			questions[i] = questionFor(clusters[i])
		}
		answers, err := ask(ctx, target, questions)
		if err != nil {
			return nil, fmt.Errorf("ask the target's controllers: %w", err)
		}
		for i, question := range questions {
			key := types.NamespacedName{Namespace: question.Namespace, Name: question.Name}
			switch problem, answered := answers[probe.AnswerKey(i)]; {
			case !answered:
				problems[key] = fmt.Errorf("no controllers of the target answer for namespace %s; add it to their --namespaces, and give them rights in it", key.Namespace)
			case problem != "":
				problems[key] = errors.New(problem)
			case clusters[i].Volumes && answers[probe.SafeDefaultsKey] == "": // the guard is as old as the safe defaults
				problems[key] = errors.New("the target's controllers are too old to guard its local volumes; update Slipway there")
			case clusters[i].SafeDefaults && answers[probe.SafeDefaultsKey] == "":
				problems[key] = errors.New("the target's controllers are too old for its safe defaults; update Slipway there, or " + hardening.LeaveAdvice)
			}
		}
		clusters = clusters[len(questions):]
		if len(clusters) == 0 {
			return problems, nil
		}
	}
}

// ask returns the data of the ConfigMap when all answers are there, or when the time is over and a process has answered.
func ask(ctx context.Context, target client.Client, questions []probe.Question) (map[string]string, error) {
	uid, err := create(ctx, target, questions)
	if err != nil {
		return nil, err
	}
	defer func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), deleteTimeout)
		defer cancel()
		_ = target.Delete(ctx, newConfigMap(), client.Preconditions{UID: &uid}) // the controllers or the next move delete a leftover
	}()
	var data map[string]string
	var answered bool
	err = operations.Wait{Limit: answerTimeout, Interval: pollInterval, Late: func(string) error {
		if answered {
			return nil
		}
		return fmt.Errorf("no answer within %s; check that they run, without --dry-run, and that they and their roles are of this version of Slipway "+
			"(slipway up and slipway controllers --install update the roles)", answerTimeout)
	}}.Until(ctx, func(ctx context.Context) (string, error) {
		current, err := read(ctx, target)
		if err != nil {
			return "", err
		}
		if current.GetUID() != uid {
			return "", fmt.Errorf("ConfigMap %s was deleted, probably by another move to this target; run the command again", probe.Name)
		}
		data, _, _ = unstructured.NestedStringMap(current.Object, "data")
		_, answered = data[probe.AnsweredKey]
		if answered && hasAllAnswers(data, len(questions)) {
			return "", nil
		}
		return "answers are missing", nil
	})
	return data, err
}

func hasAllAnswers(data map[string]string, count int) bool {
	for i := range count {
		if _, ok := data[probe.AnswerKey(i)]; !ok {
			return false
		}
	}
	return true
}

// create waits for the end of another command's questions. It replaces a ConfigMap that stays, because its command was killed.
func create(ctx context.Context, target client.Client, questions []probe.Question) (types.UID, error) {
	text, err := json.Marshal(questions)
	if err != nil {
		return "", fmt.Errorf("encode the questions: %w", err)
	}
	var own, other types.UID
	var since time.Time
	err = operations.Wait{Limit: operations.Forever, Interval: pollInterval}.Until(ctx, func(ctx context.Context) (string, error) {
		asked := newConfigMap()
		asked.Object["data"] = map[string]any{probe.QuestionsKey: string(text)}
		if err := target.Create(ctx, asked); err == nil {
			own = asked.GetUID()
			return "", nil
		} else if !apierrors.IsAlreadyExists(err) {
			return "", fmt.Errorf("create ConfigMap %s in %s: %w", probe.Name, metav1.NamespaceSystem, err)
		}
		current, err := read(ctx, target)
		switch {
		case err != nil:
			return "", err
		case since.IsZero() || current.GetUID() != other:
			other, since = current.GetUID(), time.Now()
		case time.Since(since) > turnTimeout+answerTimeout:
			return "", fmt.Errorf("ConfigMap %s in %s stays after its deletion; remove its finalizers", probe.Name, metav1.NamespaceSystem)
		case time.Since(since) > turnTimeout:
			if err := target.Delete(ctx, current, client.Preconditions{UID: &other}); client.IgnoreNotFound(err) != nil && !apierrors.IsConflict(err) {
				return "", fmt.Errorf("delete ConfigMap %s of an earlier move: %w", probe.Name, err)
			}
		}
		return "another command is asking", nil
	})
	return own, err
}

// read returns the ConfigMap; without a UID if it does not exist.
func read(ctx context.Context, target client.Client) (*unstructured.Unstructured, error) {
	current := newConfigMap()
	if err := target.Get(ctx, client.ObjectKeyFromObject(current), current); client.IgnoreNotFound(err) != nil {
		return nil, fmt.Errorf("read ConfigMap %s: %w", probe.Name, err)
	}
	return current, nil
}

// newConfigMap is unstructured, like all objects of a move, so that the client needs no scheme.
func newConfigMap() *unstructured.Unstructured {
	return &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "v1", "kind": "ConfigMap", "metadata": map[string]any{"namespace": metav1.NamespaceSystem, "name": probe.Name},
	}}
}
