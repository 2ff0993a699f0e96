// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"path/filepath"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
)

// clientTimeout bounds each request of newClient.
const clientTimeout = 15 * time.Second

// kubeconfig returns the path of the management cluster's kubeconfig.
func (b *benchmark) kubeconfig() string { return filepath.Join(b.home, "kubeconfig") }

// newClient connects to a management cluster or a workload cluster, without a rate limit.
func newClient(kubeconfig string) (client.Client, error) {
	config, types, err := loadConfig(kubeconfig)
	if err != nil {
		return nil, err
	}
	config.Timeout = clientTimeout
	return client.New(config, client.Options{Scheme: types})
}

// newCachedClient reads from watches until the context ends. Polls of the API server would take processor time from the machines that
// are being measured, which the baselines have for themselves.
func newCachedClient(ctx context.Context, kubeconfig string) (client.Client, error) {
	config, types, err := loadConfig(kubeconfig)
	if err != nil {
		return nil, err
	}
	objects, err := cache.New(config, cache.Options{Scheme: types})
	if err != nil {
		return nil, fmt.Errorf("create cache: %w", err)
	}
	go func() { _ = objects.Start(ctx) }() // it fails only when it is started twice
	if !objects.WaitForCacheSync(ctx) {
		return nil, ctx.Err()
	}
	return client.New(config, client.Options{Scheme: types, Cache: &client.CacheOptions{Reader: objects}})
}

// newWatchClient is newClient without a timeout, which would end watches.
func newWatchClient(kubeconfig string) (client.WithWatch, error) {
	config, types, err := loadConfig(kubeconfig)
	if err != nil {
		return nil, err
	}
	return client.NewWithWatch(config, client.Options{Scheme: types})
}

func loadConfig(kubeconfig string) (*rest.Config, *runtime.Scheme, error) {
	config, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
	if err != nil {
		return nil, nil, fmt.Errorf("read kubeconfig: %w", err)
	}
	config.QPS = -1
	types := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{
		scheme.AddToScheme, clusterv1.AddToScheme, controlplanev1.AddToScheme, addonsv1.AddToScheme, infrav1.AddToScheme, hostsv1.AddToScheme,
	} {
		if err := add(types); err != nil {
			return nil, nil, fmt.Errorf("create scheme: %w", err)
		}
	}
	return config, types, nil
}

// emptyControlPlane returns the KubeadmControlPlane of clusterName without fields, to read or patch it.
func emptyControlPlane() *controlplanev1.KubeadmControlPlane {
	controlPlane := &controlplanev1.KubeadmControlPlane{}
	controlPlane.Namespace, controlPlane.Name = metav1.NamespaceDefault, clusterName+"-control-plane"
	return controlPlane
}
