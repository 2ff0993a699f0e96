// SPDX-License-Identifier: Apache-2.0

package kubeconfigs

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	execv1 "k8s.io/client-go/pkg/apis/clientauthentication/v1"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"github.com/slipway-project/slipway/internal/model/credentials/personal"
	"github.com/slipway-project/slipway/internal/operations"
)

// Profile is the input of the plug-in, as a personal kubeconfig records it.
type Profile struct {
	personal.Request
	// Files and Context select the management cluster, whatever $KUBECONFIG and the current context are later.
	Files   []string
	Context string
}

// NewProfile makes the paths absolute. replaced is a file that the personal kubeconfig will replace; it may be empty.
func NewProfile(request personal.Request, paths []string, contextName, replaced string) (Profile, error) {
	p := Profile{Request: request, Context: contextName}
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() && path != os.DevNull {
			return p, fmt.Errorf("renewals read the kubeconfig of the management cluster again; save %s as a file", path)
		}
		if sameFile(path, replaced) {
			if config, err := clientcmd.LoadFromFile(path); err != nil || config.Contexts[contextName] != nil {
				return p, operations.UsageErrorf("renewals need %s, the kubeconfig of the management cluster; choose another --output-file, or add --merge", path)
			}
		}
		absolute, err := filepath.Abs(path)
		if err != nil {
			return p, err
		}
		p.Files = append(p.Files, absolute)
	}
	return p, nil
}

// Variant ends the names in the kubeconfig, so that they differ from the administrator's.
func (p Profile) Variant() string { return cmp.Or(string(p.Role), "personal") }

func (p Profile) arguments() []string {
	arguments := []string{
		"access", "credential", p.Cluster.Name, "--namespace=" + p.Cluster.Namespace, "--context=" + p.Context, "--expires=" + p.Lifetime.String(),
	}
	if p.Role != "" {
		arguments = append(arguments, "--role="+string(p.Role))
	}
	return arguments
}

// Kubeconfig returns a kubeconfig that has no credentials, and runs the plug-in.
func (p Profile) Kubeconfig(endpoint personal.Endpoint) ([]byte, error) {
	name, config := p.Cluster.Name+"-"+p.Variant(), clientcmdapi.NewConfig()
	config.Clusters[name] = &clientcmdapi.Cluster{Server: endpoint.Server, TLSServerName: endpoint.TLSServerName, CertificateAuthorityData: endpoint.Authorities}
	config.AuthInfos[name] = &clientcmdapi.AuthInfo{Exec: &clientcmdapi.ExecConfig{
		APIVersion: execv1.SchemeGroupVersion.String(), Command: program(), Args: p.arguments(), ProvideClusterInfo: true,
		Env: []clientcmdapi.ExecEnvVar{{Name: clientcmd.RecommendedConfigPathEnvVar, Value: strings.Join(p.Files, string(filepath.ListSeparator))}},
		// The management cluster's own plug-in may ask for a password.
		InteractiveMode: clientcmdapi.IfAvailableExecInteractiveMode,
	}}
	config.Contexts[name], config.CurrentContext = &clientcmdapi.Context{Cluster: name, AuthInfo: name}, name
	return clientcmd.Write(*config)
}

// program is absolute, because graphical clients have another $PATH. A link in $PATH is preferred, because it outlasts updates.
func program() string {
	self, _ := os.Executable()
	if found, err := exec.LookPath("slipway"); err == nil && sameFile(found, self) {
		return found
	}
	return cmp.Or(self, "slipway")
}

func sameFile(a, b string) bool {
	first, errFirst := os.Stat(a)
	second, errSecond := os.Stat(b)
	return errFirst == nil && errSecond == nil && os.SameFile(first, second)
}
