// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"sync"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	"github.com/slipway-project/slipway/internal/cli"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

// engineRecordName is the name of the ConfigMap and of the role for it.
const engineRecordName = roleName + "-engine"

// engineRecord stores the container engine in a ConfigMap. Without the right to use it, as with the roles of earlier versions,
// the controllers run without a record.
type engineRecord struct {
	client client.Client // without a cache: a process must see the record before it sees the other one's objects
	log    logr.Logger
	warn   sync.Once
}

// newEngineRecord returns nil for processes with a data directory, which keep the record there, and for dry runs.
func newEngineRecord(mgr manager.Manager, options cli.ControllerOptions) (containers.SharedRecord, error) {
	if options.EngineRecord != "" || options.DryRun {
		return nil, nil
	}
	uncached, err := client.New(mgr.GetConfig(), client.Options{Scheme: mgr.GetScheme()})
	if err != nil {
		return nil, fmt.Errorf("connect for the record of the container engine: %w", err)
	}
	return &engineRecord{client: uncached, log: options.Log.WithName("docker")}, nil
}

func (*engineRecord) String() string {
	return "ConfigMap " + metav1.NamespaceSystem + "/" + engineRecordName
}

func newRecordObject() *corev1.ConfigMap {
	return &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: metav1.NamespaceSystem, Name: engineRecordName}}
}

func engineFrom(object *corev1.ConfigMap) containers.Engine {
	return containers.Engine{ID: object.Data["id"], Name: object.Data["engine"], Host: object.Data["address"], Network: object.Data["network"]}
}

func setEngine(object *corev1.ConfigMap, engine containers.Engine) {
	object.Data = map[string]string{"id": engine.ID, "engine": engine.Name, "address": engine.Host}
	if engine.Network != "" {
		object.Data["network"] = engine.Network
	}
}

func (r *engineRecord) Read(ctx context.Context) (containers.Engine, error) {
	object := newRecordObject()
	err := r.client.Get(ctx, client.ObjectKeyFromObject(object), object)
	return engineFrom(object), r.ignoreForbidden(client.IgnoreNotFound(err))
}

func (r *engineRecord) Create(ctx context.Context, engine containers.Engine) (containers.Engine, error) {
	// Nearly all calls find the record.
	if found, err := r.Read(ctx); err != nil || found.ID != "" {
		return found, err
	}
	object := newRecordObject()
	setEngine(object, engine)
	err := r.client.Create(ctx, object)
	if apierrors.IsAlreadyExists(err) { // another process was faster
		return r.Read(ctx)
	}
	return engine, r.ignoreForbidden(err)
}

func (r *engineRecord) Replace(ctx context.Context, id string, engine containers.Engine) error {
	object := newRecordObject()
	if err := r.client.Get(ctx, client.ObjectKeyFromObject(object), object); err != nil {
		return r.ignoreForbidden(client.IgnoreNotFound(err))
	}
	if object.Data["id"] != id {
		return nil
	}
	setEngine(object, engine)
	err := r.client.Update(ctx, object)
	if apierrors.IsConflict(err) { // another process was faster; the next comparison reads its record
		return nil
	}
	return r.ignoreForbidden(client.IgnoreNotFound(err))
}

func (r *engineRecord) Delete(ctx context.Context) error {
	return r.ignoreForbidden(client.IgnoreNotFound(r.client.Delete(ctx, newRecordObject())))
}

func (r *engineRecord) ignoreForbidden(err error) error {
	if !apierrors.IsForbidden(err) {
		return err
	}
	r.warn.Do(func() {
		r.log.Info("cannot record the container engine, so another engine could be mistaken for it; install the roles of this version", "cause", err.Error())
	})
	return nil
}
