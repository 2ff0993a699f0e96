// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"context"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/system/proxies"
)

// RESTConfig returns the client configuration for a kubeconfig, after validating it. It refuses kubeconfigs
// that name files or programs: kubeconfigs come from Secrets, and this process would read those files and run
// those programs with its own rights. Clients use the proxy in proxy-url, else the proxies that package proxies selects.
func RESTConfig(kubeconfig []byte) (*rest.Config, error) {
	if _, err := credentials.ParseKubeconfig(kubeconfig); err != nil {
		return nil, err
	}
	parsed, err := clientcmd.Load(kubeconfig)
	if err != nil {
		return nil, fmt.Errorf("parse kubeconfig: %w", err)
	}
	user := parsed.AuthInfos[parsed.Contexts[parsed.CurrentContext].AuthInfo]
	if user.Exec != nil || user.AuthProvider != nil {
		return nil, errors.New("parse kubeconfig: its user authenticates by running a program; supply one with a client certificate or a token")
	}
	if proxy := parsed.Clusters[parsed.Contexts[parsed.CurrentContext].Cluster].ProxyURL; proxy != "" {
		if _, err := proxies.Parse(proxy); err != nil {
			return nil, fmt.Errorf("parse kubeconfig: proxy-url of its cluster is %w", err)
		}
	}
	config, err := clientcmd.RESTConfigFromKubeConfig(kubeconfig)
	if err != nil {
		return nil, fmt.Errorf("parse kubeconfig: %w", err)
	}
	if config.Proxy == nil {
		config.Proxy = proxies.ForServer(config.Host)
	}
	return config, nil
}

// readKubeconfig reads the kubeconfig of a cluster. Errors name the Secret and the key.
func readKubeconfig(ctx context.Context, reader client.Reader, cluster engine.Key) ([]byte, error) {
	name := client.ObjectKey{Namespace: cluster.Namespace, Name: credentials.KubeconfigSecretName(cluster.Name)}
	secret := &corev1.Secret{}
	if err := reader.Get(ctx, name, secret); err != nil {
		if apierrors.IsNotFound(err) {
			return nil, fmt.Errorf("Secret %s does not exist; the control plane's controller creates it if the Cluster has an endpoint, or you create it", name)
		}
		return nil, fmt.Errorf("read Secret %s: %w", name, stableError(err))
	}
	text := secret.Data[credentials.KubeconfigKey]
	if len(text) == 0 {
		return nil, fmt.Errorf("Secret %s: key %s is missing or empty; it must contain a kubeconfig", name, credentials.KubeconfigKey)
	}
	return text, nil
}

// restConfigFor is RESTConfig with the cluster's Secret in errors.
func restConfigFor(cluster engine.Key, text []byte) (*rest.Config, error) {
	config, err := RESTConfig(text)
	if err != nil {
		return nil, fmt.Errorf("Secret %s/%s, key %s: %w", cluster.Namespace, credentials.KubeconfigSecretName(cluster.Name), credentials.KubeconfigKey, err)
	}
	return config, nil
}
