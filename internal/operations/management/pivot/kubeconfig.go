// SPDX-License-Identifier: Apache-2.0

package pivot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/url"
	"os"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/access/kubeconfigs"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

// ErrNoKubeconfig means that neither the source nor the file has a kubeconfig of the cluster.
var ErrNoKubeconfig = errors.New("the cluster has no kubeconfig")

// TargetConfig finds the kubeconfig of the cluster. A repeated command may have only the file, because the move takes the Secret from the
// source. The text must be saved in the file, unless it is nil.
func TargetConfig(ctx context.Context, source client.Reader, key client.ObjectKey, file string) (*rest.Config, []byte, error) {
	saved, err := os.ReadFile(file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, nil, fmt.Errorf("--output-file: %w", err)
	}
	secret := &corev1.Secret{}
	err = source.Get(ctx, client.ObjectKey{Namespace: key.Namespace, Name: credentials.KubeconfigSecretName(key.Name)}, secret)
	if client.IgnoreNotFound(err) != nil {
		return nil, nil, fmt.Errorf("read the kubeconfig of Cluster %s: %w", key, err)
	}
	text, fromSecret := secret.Data[credentials.KubeconfigKey], err == nil
	if !fromSecret {
		text = saved
		if len(saved) == 0 {
			return nil, nil, ErrNoKubeconfig
		}
	}
	if cluster := (&clusterv1.Cluster{}); fromSecret && source.Get(ctx, key, cluster) == nil {
		text, _ = kubeconfigs.WithServers(ctx, source, cluster, text)
	}
	config, err := inlineConfig(text)
	if err != nil {
		return nil, nil, fmt.Errorf("the kubeconfig of Cluster %s cannot be used: %s", key, phrase.OneLine(err.Error()))
	}
	if old, err := inlineConfig(saved); len(saved) > 0 && (err != nil || endpointOf(old) != endpointOf(config)) {
		return nil, nil, fmt.Errorf("%s exists and is not a kubeconfig of Cluster %s; remove it, or choose another file with --output-file", file, key)
	}
	if !fromSecret {
		text = nil
	}
	return config, text, nil
}

// endpointOf is the same for all control planes behind a name.
func endpointOf(config *rest.Config) string {
	server, err := url.Parse(config.Host)
	if err != nil {
		return config.Host
	}
	return net.JoinHostPort(cmp.Or(config.ServerName, server.Hostname()), server.Port()) + server.Path
}

// inlineConfig refuses a kubeconfig that names files or programs, because other users may write its Secret.
func inlineConfig(text []byte) (*rest.Config, error) {
	if _, err := credentials.ParseKubeconfig(text); err != nil {
		return nil, err
	}
	config, err := clientcmd.RESTConfigFromKubeConfig(text)
	if err != nil {
		return nil, err
	}
	if config.ExecProvider != nil || config.AuthProvider != nil {
		return nil, errors.New("its user authenticates by running a program")
	}
	config.QPS, config.UserAgent, config.WarningHandlerWithContext = -1, "slipway", operations.ServerWarnings{}
	return config, nil
}
