// SPDX-License-Identifier: Apache-2.0

// Package machinelogs asks the controllers for the logs of a machine. Package nodelogs answers.
package machinelogs

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/rand"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines/features"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/providers/nodelogs"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// ErrNoAnswer reports that no process has taken a request.
var ErrNoAnswer = errors.New("the controllers do not answer; check that they run with the machine's provider, and are as new as this program")

const (
	takeTimeout = 15 * time.Second
	// answerTimeout is longer than a request that follows a silent log.
	answerTimeout = 2 * time.Minute
)

// Options select logs.
type Options struct {
	Sources []string
	Tail    int
	Follow  bool
}

// Validate returns a usage error.
func (o Options) Validate() error {
	if err := o.request("").Validate(); err != nil {
		return operations.UsageErrorf("%s", err)
	}
	return nil
}

func (o Options) request(machine string) nodelogs.Request {
	return nodelogs.Request{Machine: machine, Sources: o.Sources, Tail: o.Tail, Follow: o.Follow}
}

// Log has lines of one log.
type Log struct {
	Source string `json:"source"`
	Text   string `json:"text"`
	// Cut is true if earlier lines did not fit into the answer.
	Cut bool `json:"cut"`
	// Controllers is the version of the process that has read it.
	Controllers string `json:"-"`
}

// SourcesOf returns the logs of a Machine, or the reason why it has none.
func SourcesOf(ctx context.Context, c client.Reader, machine *clusterv1.Machine) ([]string, error) {
	ref := machine.Spec.InfrastructureRef
	switch contract.RefFrom(ref).GroupKind() {
	case clustertree.HostMachineKind.GroupKind():
		return []string{nodelogs.Bootstrap, nodelogs.Kubelet, nodelogs.Containerd, nodelogs.Agent}, nil
	case clustertree.DockerMachineKind.GroupKind():
		return nodelogs.Sources, nil
	case clustertree.DevMachineKind.GroupKind():
		dev := &infrav1.DevMachine{}
		if c.Get(ctx, client.ObjectKey{Namespace: machine.Namespace, Name: ref.Name}, dev) == nil && dev.Spec.Backend.InMemory != nil {
			return nil, errors.New("machines in memory run no bootstrap and no kubelet")
		}
		return nodelogs.Sources, nil
	}
	return nil, cmp.Or(features.Logs.Check(ref.Kind), fmt.Errorf("no built-in provider serves the group %q", ref.APIGroup))
}

// Read shows each log once, also an empty one, and with Follow its new lines until the context ends. It can show logs and then fail.
func Read(ctx context.Context, c client.Client, key client.ObjectKey, options Options, show func(Log) error) error {
	machine := &clusterv1.Machine{}
	if err := cmp.Or(options.Validate(), c.Get(ctx, key, machine)); err != nil {
		return err
	}
	_, err := SourcesOf(ctx, c, machine)
	for request := options.request(key.Name); err == nil; {
		if err = ask(ctx, c, key.Namespace, &request, show); err == nil && !options.Follow {
			return nil
		}
	}
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case apierrors.IsForbidden(err):
		return fmt.Errorf("logs can contain secrets, so they need the rights to create, get and delete Secrets and to create ConfigMaps in namespace %s: %w",
			key.Namespace, err)
	}
	return fmt.Errorf("cannot read the logs of Machine %s: %w; for its state, run: slipway why %s%s",
		key.Name, err, shell.Quote("machine/"+key.Name), operations.NamespaceFlag(key.Namespace))
}

// ask sends one request. Its objects belong to no cluster, so a move leaves them alone.
func ask(ctx context.Context, c client.Client, namespace string, request *nodelogs.Request, show func(Log) error) error {
	encoded, err := json.Marshal(request)
	if err != nil {
		return err
	}
	meta := metav1.ObjectMeta{Namespace: namespace, Name: "slipway-logs-" + rand.String(12), Labels: map[string]string{nodelogs.RequestLabel: "true"}}
	secret := &corev1.Secret{ObjectMeta: *meta.DeepCopy(), Type: nodelogs.RequestLabel, Data: map[string][]byte{nodelogs.RequestKey: encoded}}
	defer func() {
		cleaning, cancel := context.WithTimeout(context.WithoutCancel(ctx), 3*time.Second)
		defer cancel()
		_ = c.Delete(cleaning, &corev1.Secret{ObjectMeta: meta}) // the controllers remove leftovers
	}()
	if err := c.Create(ctx, secret); err != nil {
		return err
	}
	meta.OwnerReferences = []metav1.OwnerReference{{APIVersion: "v1", Kind: "Secret", Name: meta.Name, UID: secret.UID}}
	if err := c.Create(ctx, &corev1.ConfigMap{ObjectMeta: meta}); err != nil {
		return err
	}
	for index := 0; ; index++ {
		answer, err := await(ctx, c, secret, index)
		if err != nil {
			return err
		}
		for _, part := range answer.Parts {
			if _, shown := request.Cursors[part.Source]; shown && len(part.Text) == 0 {
				continue
			}
			if err := show(Log{part.Source, string(part.Text), part.Cut, string(secret.Data[nodelogs.TakenKey])}); err != nil {
				return err
			}
		}
		if answer.Problem != "" {
			return errors.New(answer.Problem)
		}
		request.Advance(answer)
		if !answer.More {
			return nil
		}
	}
}

func await(ctx context.Context, c client.Reader, secret *corev1.Secret, index int) (answer nodelogs.Answer, err error) {
	began, key := time.Now(), nodelogs.AnswerKey(index)
	late := func(string) error { return errors.New("the controllers have stopped answering; try again") }
	err = operations.Wait{Limit: answerTimeout, Late: late}.Until(ctx, func(ctx context.Context) (string, error) {
		if secret.Data[key] == nil { // one read may bring several answers
			if err := c.Get(ctx, client.ObjectKeyFromObject(secret), secret); err != nil {
				return "", err
			}
		}
		switch _, taken := secret.Data[nodelogs.TakenKey]; {
		case secret.Data[key] != nil:
			return "", json.Unmarshal(secret.Data[key], &answer)
		case !taken && time.Since(began) > takeTimeout:
			return "", ErrNoAnswer
		}
		return "no answer", nil
	})
	return answer, err
}
