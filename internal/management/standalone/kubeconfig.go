// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"bytes"
	"fmt"
	"os"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"github.com/slipway-project/slipway/internal/system/proxies"
)

// contextName is the name of the cluster, the user and the context.
const contextName = "slipway"

// writeKubeconfig embeds the certificates, so that users can copy the file. It does not touch an
// unchanged file.
func writeKubeconfig(home dataDir, url string) error {
	config := newKubeconfig(url)
	// Without the namespace that the user has chosen, commands would silently act on default after a restart.
	if old, err := clientcmd.LoadFromFile(home.kubeconfigPath()); err == nil && old.Contexts[contextName] != nil {
		config.Contexts[contextName].Namespace = old.Contexts[contextName].Namespace
	}
	var err error
	cluster, user := config.Clusters[contextName], config.AuthInfos[contextName]
	if cluster.CertificateAuthorityData, err = os.ReadFile(home.certificatePath(authorityFile)); err != nil {
		return fmt.Errorf("write kubeconfig: %w", err)
	}
	if user.ClientCertificateData, err = os.ReadFile(home.certificatePath(adminFile)); err != nil {
		return fmt.Errorf("write kubeconfig: %w", err)
	}
	if user.ClientKeyData, err = os.ReadFile(home.keyPath(adminFile)); err != nil {
		return fmt.Errorf("write kubeconfig: %w", err)
	}
	return writeIfChanged(home.kubeconfigPath(), config)
}

// writeControllerManagerKubeconfig refers to the certificate files, because client-go reloads them
// after a change.
func writeControllerManagerKubeconfig(home dataDir, url string) error {
	config := newKubeconfig(url)
	config.Clusters[contextName].CertificateAuthority = authorityFile + ".crt"
	config.AuthInfos[contextName].ClientCertificate = controllerManagerFile + ".crt"
	config.AuthInfos[contextName].ClientKey = controllerManagerFile + ".key"
	return writeIfChanged(home.path("pki", controllerManagerFile+".kubeconfig"), config)
}

func newKubeconfig(url string) *clientcmdapi.Config {
	config := clientcmdapi.NewConfig()
	config.Clusters[contextName] = &clientcmdapi.Cluster{Server: url}
	config.AuthInfos[contextName] = &clientcmdapi.AuthInfo{}
	config.Contexts[contextName] = &clientcmdapi.Context{Cluster: contextName, AuthInfo: contextName}
	config.CurrentContext = contextName
	return config
}

func writeIfChanged(path string, config *clientcmdapi.Config) error {
	content, err := clientcmd.Write(*config)
	if err != nil {
		return fmt.Errorf("encode kubeconfig: %w", err)
	}
	if old, err := os.ReadFile(path); err == nil && bytes.Equal(old, content) {
		return os.Chmod(path, 0o600)
	}
	return writeFile(path, content, 0o600)
}

// restConfig refers to the certificate files, because client-go reloads them after a change. It
// disables the client's rate limit.
func restConfig(home dataDir, url, certificate string) *rest.Config {
	return &rest.Config{
		Host: url,
		TLSClientConfig: rest.TLSClientConfig{
			CAFile:   home.certificatePath(authorityFile),
			CertFile: home.certificatePath(certificate),
			KeyFile:  home.keyPath(certificate),
		},
		QPS:       -1,
		UserAgent: "slipway",
		Proxy:     proxies.ForServer(url),
	}
}
