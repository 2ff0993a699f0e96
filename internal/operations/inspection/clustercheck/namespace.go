// SPDX-License-Identifier: Apache-2.0

package clustercheck

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/types"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

const (
	// name starts the name of the namespace, and is that of the claim. The guard of volumes ignores such a claim.
	name = volumes.CheckClaim
	// heartbeatLabel marks a namespace of `slipway check cluster`. Its value changes while the command runs.
	heartbeatLabel = "slipway.dev/check"
	// missedHeartbeats make a run count as killed.
	missedHeartbeats, heartbeat = 8, 2 * time.Second
)

// create repeats a request unless the server refuses the object.
func create[T any](ctx context.Context, send func(context.Context, T, metav1.CreateOptions) (T, error), object T) error {
	var refusal error
	err := retry(ctx, func() error {
		_, err := send(ctx, object, metav1.CreateOptions{})
		if apierrors.IsForbidden(err) || apierrors.IsInvalid(err) || apierrors.IsBadRequest(err) {
			refusal, err = err, nil
		}
		return client.IgnoreAlreadyExists(err)
	})
	return cmp.Or(refusal, err)
}

// prepare creates the namespace. The heartbeat and the watch of its Pods end with the context.
func (r *run) prepare(ctx context.Context) (err error) {
	core := r.api.CoreV1()
	namespace := metav1.ObjectMeta{Name: r.namespace, Labels: map[string]string{heartbeatLabel: "0", "pod-security.kubernetes.io/enforce": "restricted"}}
	// An interrupted request could take effect after the cleanup.
	steady, cancel := context.WithTimeout(context.WithoutCancel(ctx), requestTimeout)
	defer cancel()
	if err := create(steady, core.Namespaces().Create, &corev1.Namespace{ObjectMeta: namespace}); err != nil {
		return err
	}
	go func() {
		for beat := 1; ctx.Err() == nil; beat++ {
			operations.Sleep(ctx, heartbeat)
			patch := fmt.Appendf(nil, `{"metadata":{"labels":{%q:"%d"}}}`, heartbeatLabel, beat)
			_, _ = core.Namespaces().Patch(ctx, r.namespace, types.MergePatchType, patch, metav1.PatchOptions{}) // the next one follows
		}
	}()
	var informer toolscache.Controller
	r.watched, informer = toolscache.NewInformerWithOptions(toolscache.InformerOptions{
		ListerWatcher: toolscache.NewListWatchFromClient(core.RESTClient(), "pods", r.namespace, fields.Everything()),
		ObjectType:    &corev1.Pod{}, Handler: toolscache.ResourceEventHandlerFuncs{},
	})
	go informer.RunWithContext(ctx)
	// Pods are refused until the account exists.
	err = cmp.Or(create(ctx, core.ServiceAccounts(r.namespace).Create, &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Name: "default"}}),
		create(ctx, core.Services(r.namespace).Create, newService(name, corev1.ServiceTypeClusterIP)))
	if err == nil {
		r.service, err = core.Services(r.namespace).Get(ctx, name, metav1.GetOptions{})
	}
	return err
}

// findAbandoned returns the namespaces of killed runs. It compares two reads, because the clocks of two users may differ.
func (r *run) findAbandoned(ctx context.Context) (abandoned []string) {
	read := func() map[string]string {
		ctx, cancel := context.WithTimeout(ctx, requestTimeout)
		defer cancel()
		list, err := r.api.CoreV1().Namespaces().List(ctx, metav1.ListOptions{LabelSelector: heartbeatLabel})
		if err != nil {
			return nil // a later run finds them
		}
		beats := map[string]string{}
		for _, namespace := range list.Items {
			if namespace.Name != r.namespace && strings.HasPrefix(namespace.Name, name+"-") {
				beats[namespace.Name] = namespace.Labels[heartbeatLabel]
			}
		}
		return beats
	}
	silent := read()
	for i := 0; i < missedHeartbeats && len(silent) > 0; i++ {
		operations.Sleep(ctx, heartbeat)
		now := read()
		maps.DeleteFunc(silent, func(namespace, beat string) bool { return beat == "" || now[namespace] != beat })
	}
	return slices.Sorted(maps.Keys(silent))
}

func (r *run) cleanUp(ctx context.Context, abandoned []string) Result {
	ctx, cancel := context.WithTimeout(ctx, max(r.Timeout, baseTimeout))
	defer cancel()
	if err := retry(ctx, func() error {
		err := r.remove(ctx, r.namespace)
		for _, namespace := range abandoned {
			err = cmp.Or(err, r.remove(ctx, namespace))
		}
		return err
	}); err != nil {
		return failed(err, "The API, kube-controller-manager or the provisioner does not work. The next check continues the deletion.")
	}
	if len(abandoned) > 0 {
		return passed("nothing is left, also of %s", phrase.Plural(len(abandoned), "earlier run"))
	}
	return passed("nothing is left")
}

// remove takes the next step, and returns nil when a namespace and its volume do not exist.
func (r *run) remove(ctx context.Context, namespace string) error {
	core := r.api.CoreV1()
	current, err := core.Namespaces().Get(ctx, namespace, metav1.GetOptions{})
	volumeErr := r.volumesRemoved(ctx, namespace)
	switch {
	case apierrors.IsNotFound(err):
		return volumeErr
	case err != nil:
	case current.DeletionTimestamp == nil:
		// The controller of namespaces would start after five seconds, and wait for the Pods of a node that is down.
		err = cmp.Or(core.Pods(namespace).DeleteCollection(ctx, *metav1.NewDeleteOptions(0), metav1.ListOptions{}),
			core.PersistentVolumeClaims(namespace).DeleteCollection(ctx, metav1.DeleteOptions{}, metav1.ListOptions{}),
			core.Namespaces().Delete(ctx, namespace, metav1.DeleteOptions{}))
	case r.waitsOnlyForDiscovery(ctx, current):
		current.Spec.Finalizers = slices.DeleteFunc(current.Spec.Finalizers, func(f corev1.FinalizerName) bool { return f == corev1.FinalizerKubernetes })
		_, err = core.Namespaces().Finalize(ctx, current, metav1.UpdateOptions{})
	}
	if err != nil {
		return fmt.Errorf("namespace %s remains: %w", namespace, err)
	}
	return fmt.Errorf("namespace %s remains", namespace)
}

// waitsOnlyForDiscovery is true for an emptied namespace that Kubernetes keeps while an aggregated API is down. The check has no objects there.
func (r *run) waitsOnlyForDiscovery(ctx context.Context, namespace *corev1.Namespace) bool {
	open := slices.DeleteFunc(slices.Clone(namespace.Status.Conditions), func(c corev1.NamespaceCondition) bool { return c.Status == corev1.ConditionFalse })
	if len(open) != 1 || open[0].Type != corev1.NamespaceDeletionDiscoveryFailure {
		return false
	}
	// The conditions are the same while the controller waits for Pods and has deleted nothing else.
	_, err := r.api.CoreV1().ServiceAccounts(namespace.Name).Get(ctx, "default", metav1.GetOptions{})
	return apierrors.IsNotFound(err)
}
