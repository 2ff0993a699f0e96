// SPDX-License-Identifier: Apache-2.0

// Package signer answers the requests for personal certificates. It runs beside the engine, because a request has no namespace and no
// desired state, and paused clusters need answers too.
package signer

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/go-logr/logr"
	certificatesv1 "k8s.io/api/certificates/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/model/credentials/personal"
)

const (
	// requestLifetime is the age at which a request is deleted. It leaves room for clocks that differ.
	requestLifetime = 5 * time.Minute
	// answerTimeout is shorter than the patience of clients, so that they get the cause.
	answerTimeout = 15 * time.Second
	// maxPerUser limits the concurrent answers to one user, who so cannot delay the others.
	maxPerUser = 8
)

// Signer answers requests. Of several processes, the first answer counts.
type Signer struct {
	// Client has no cache.
	Client client.WithWatch
	// Namespaces is empty for all. Other processes may serve the others.
	Namespaces []string
	// WorkloadConfig parses a kubeconfig of a Secret.
	WorkloadConfig func([]byte) (*rest.Config, error)
	// Route, if set, adds the proxy that a cluster needs.
	Route func(context.Context, client.ObjectKey, []byte) []byte
	Log   logr.Logger

	// taken has the UIDs of requests, and slots a semaphore for each user.
	taken, slots sync.Map
}

// Start implements manager.Runnable. It never fails, because the controllers work without it.
func (s *Signer) Start(ctx context.Context) error {
	var reported sync.Once
	wait.UntilWithContext(ctx, func(ctx context.Context) {
		if err := s.watch(ctx); apierrors.IsForbidden(err) {
			reported.Do(func() {
				s.Log.Info("no personal certificates until the controllers have the RBAC rules of this version", "cause", err.Error())
			})
			sleep(ctx, 10*time.Second)
		} else if err != nil {
			s.Log.V(1).Info("cannot watch the requests for personal certificates; retrying", "cause", err.Error())
		}
	}, 2*time.Second)
	return nil
}

func sleep(ctx context.Context, duration time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(duration):
	}
}

// watch begins with the existing requests.
func (s *Signer) watch(ctx context.Context) error {
	events, err := s.Client.Watch(ctx, &certificatesv1.CertificateSigningRequestList{}, client.MatchingFields{"spec.signerName": personal.SignerName})
	if err != nil {
		return err
	}
	defer events.Stop()
	defer context.AfterFunc(ctx, events.Stop)()
	for event := range events.ResultChan() {
		if object, ok := event.Object.(*certificatesv1.CertificateSigningRequest); ok && event.Type == watch.Added {
			go s.serve(ctx, object)
		}
	}
	return nil
}

// serve answers a request, and deletes it later. An old one, as from a backup, gets no answer. After a failure, the next watch finds it again.
func (s *Signer) serve(ctx context.Context, object *certificatesv1.CertificateSigningRequest) {
	if _, taken := s.taken.LoadOrStore(object.UID, nil); taken {
		return
	}
	defer s.taken.Delete(object.UID)
	living, cancel := context.WithDeadline(ctx, object.CreationTimestamp.Add(requestLifetime))
	defer cancel()
	for living.Err() == nil {
		err := s.answer(living, object.Name, object.Spec.Username)
		if client.IgnoreNotFound(err) == nil {
			break
		}
		if !apierrors.IsConflict(err) && living.Err() == nil {
			s.Log.Error(err, "cannot answer a request for a personal certificate; retrying", "request", object.Name)
		}
		sleep(living, 5*time.Second)
	}
	<-living.Done()
	err := s.Client.Delete(ctx, object, client.Preconditions{UID: &object.UID})
	if client.IgnoreNotFound(err) != nil && ctx.Err() == nil {
		s.Log.Error(err, "cannot delete a request for a personal certificate", "request", object.Name)
	}
}

func (s *Signer) answer(ctx context.Context, name, user string) error {
	stored, _ := s.slots.LoadOrStore(user, make(chan struct{}, maxPerUser))
	slots := stored.(chan struct{})
	slots <- struct{}{}
	defer func() { <-slots }()
	object := &certificatesv1.CertificateSigningRequest{}
	if err := s.Client.Get(ctx, client.ObjectKey{Name: name}, object); err != nil || len(object.Status.Certificate) > 0 || personal.Refusal(object) != nil {
		return err
	}
	request, key, problem := personal.Parse(object.Spec)
	if problem == nil && len(s.Namespaces) > 0 && !slices.Contains(s.Namespaces, request.Cluster.Namespace) {
		return nil
	}
	var endpoint personal.Endpoint
	if problem == nil {
		object.Status.Certificate, endpoint, problem = s.issue(ctx, object.Spec, request, key)
	}
	encoded, _ := json.Marshal(endpoint) // only texts
	result := certificatesv1.CertificateSigningRequestCondition{
		Type: personal.EndpointCondition, Status: corev1.ConditionTrue, Reason: "Issued", Message: string(encoded),
	}
	if problem != nil {
		result.Type, result.Reason, result.Message = certificatesv1.CertificateFailed, "NotIssued", fmt.Sprintf("%.1000s", problem)
	}
	object.Status.Conditions = append(object.Status.Conditions, result)
	return s.Client.Status().Update(ctx, object)
}
