// SPDX-License-Identifier: Apache-2.0

package pki

import (
	"bytes"
	"fmt"
	"os"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/system/proxies"
)

// contextName is the name of the cluster, the user and the context.
const contextName = "slipway"

// WriteKubeconfig embeds the certificates, so that users can copy the file. It does not touch an
// unchanged file.
func WriteKubeconfig(home datadir.Dir, url string) error {
	config := newKubeconfig(url)
	// Without the namespace that the user has chosen, commands would silently act on default after a restart.
	if old, err := clientcmd.LoadFromFile(home.KubeconfigPath()); err == nil && old.Contexts[contextName] != nil {
		config.Contexts[contextName].Namespace = old.Contexts[contextName].Namespace
	}
	var err error
	cluster, user := config.Clusters[contextName], config.AuthInfos[contextName]
	if cluster.CertificateAuthorityData, err = os.ReadFile(home.CertificatePath(AuthorityFile)); err != nil {
		return fmt.Errorf("write kubeconfig: %w", err)
	}
	if user.ClientCertificateData, err = os.ReadFile(home.CertificatePath(AdminFile)); err != nil {
		return fmt.Errorf("write kubeconfig: %w", err)
	}
	if user.ClientKeyData, err = os.ReadFile(home.KeyPath(AdminFile)); err != nil {
		return fmt.Errorf("write kubeconfig: %w", err)
	}
	return writeIfChanged(home.KubeconfigPath(), config)
}

// WriteControllerManagerKubeconfig refers to the certificate files, because client-go reloads them
// after a change.
func WriteControllerManagerKubeconfig(home datadir.Dir, url string) error {
	config := newKubeconfig(url)
	config.Clusters[contextName].CertificateAuthority = AuthorityFile + ".crt"
	config.AuthInfos[contextName].ClientCertificate = ControllerManagerFile + ".crt"
	config.AuthInfos[contextName].ClientKey = ControllerManagerFile + ".key"
	return writeIfChanged(home.Path("pki", ControllerManagerFile+".kubeconfig"), config)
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
	return datadir.WriteFile(path, content, 0o600)
}

// RESTConfig refers to the certificate files, because client-go reloads them after a change. It
// disables the client's rate limit.
func RESTConfig(home datadir.Dir, url, certificate string) *rest.Config {
	return &rest.Config{
		Host: url,
		TLSClientConfig: rest.TLSClientConfig{
			CAFile:   home.CertificatePath(AuthorityFile),
			CertFile: home.CertificatePath(certificate),
			KeyFile:  home.KeyPath(certificate),
		},
		QPS:       -1,
		UserAgent: "slipway",
		Proxy:     proxies.ForServer(url),
	}
}
