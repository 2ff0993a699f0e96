// SPDX-License-Identifier: Apache-2.0

package access

import (
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strconv"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
)

// ErrLoopback means that an address leads to the machine of its user, which for a Pod is not the management cluster.
var ErrLoopback = errors.New("the autoscaler runs in the workload cluster, from which it cannot reach the management cluster at a loopback address")

// AutoscalerServer returns the way to the API server of an administrator's connection. given is as in ServerURL, and may be a loopback
// address. listen is the address of slipway up; nil for another management cluster.
func AutoscalerServer(config *rest.Config, given string, listen net.IP) (*clientcmdapi.Cluster, error) {
	config = rest.CopyConfig(config)
	own, err := url.Parse(config.Host)
	if err = cmp.Or(err, rest.LoadTLSFiles(config)); err != nil {
		return nil, err
	}
	if config.Insecure || own.Scheme != "https" {
		return nil, errors.New("your kubeconfig does not verify the management cluster, so the autoscaler could not either; use one with its certificate authority")
	}
	// The certificate has the name that the administrator verifies, which the given address may lack.
	server := &clientcmdapi.Cluster{Server: config.Host, TLSServerName: cmp.Or(config.ServerName, own.Hostname()), CertificateAuthorityData: config.CAData}
	if listen != nil {
		server.TLSServerName = serverName
	}
	if given != "" || listen != nil {
		port, _ := strconv.Atoi(cmp.Or(own.Port(), "443")) // Parse has checked it
		if server.Server, err = ServerURL(given, listen, port); err != nil {
			return nil, err
		}
	}
	if given == "" && IsLoopback(server.Server) {
		return nil, ErrLoopback
	}
	return server, nil
}

// IsLoopback reports whether a URL leads to the machine of its user.
func IsLoopback(server string) bool {
	address, err := url.Parse(server)
	return err == nil && (address.Hostname() == "localhost" || net.ParseIP(address.Hostname()).IsLoopback())
}

// valuesFormat is for the chart cluster-autoscaler 9.59.0. The autoscaler reads its kubeconfig only at its start.
const valuesFormat = `# Values for the chart cluster-autoscaler of https://kubernetes.github.io/autoscaler. They contain a credential: keep them out of Git.
# Set image.tag to a release for the cluster's minor version of Kubernetes, v1.34.0 or newer.
fullnameOverride: cluster-autoscaler
cloudProvider: clusterapi
clusterAPIMode: incluster-kubeconfig
clusterAPICloudConfigPath: /etc/kubernetes/management/kubeconfig
autoDiscovery:
  namespace: %q
  clusterName: %q
# It must also run while there are no workers.
tolerations:
- {key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule}
affinity:
  nodeAffinity:
    preferredDuringSchedulingIgnoredDuringExecution:
    - weight: 100
      preference:
        matchExpressions:
        - {key: node-role.kubernetes.io/control-plane, operator: Exists}
# A new kubeconfig restarts the Pod.
podAnnotations:
  checksum/kubeconfig: "%x"
extraVolumeSecrets:
  management:
    name: cluster-autoscaler-management
    mountPath: /etc/kubernetes/management
extraObjects:
- apiVersion: v1
  kind: Secret
  metadata:
    name: cluster-autoscaler-management
    namespace: "{{ .Release.Namespace }}"
  data:
    kubeconfig: %s
`

// Files returns the kubeconfig of an autoscaler, and the values for its chart, which contain it.
func (a Autoscaler) Files(server *clientcmdapi.Cluster, token string) (kubeconfig, values []byte, err error) {
	name := autoscalerAccountPrefix + a.Cluster.Name
	config := clientcmdapi.NewConfig()
	config.Clusters[name], config.AuthInfos[name] = server, &clientcmdapi.AuthInfo{Token: token}
	config.Contexts[name], config.CurrentContext = &clientcmdapi.Context{Cluster: name, AuthInfo: name, Namespace: a.Cluster.Namespace}, name
	if kubeconfig, err = clientcmd.Write(*config); err != nil {
		return nil, nil, err
	}
	encoded := base64.StdEncoding.EncodeToString(kubeconfig)
	return kubeconfig, fmt.Appendf(nil, valuesFormat, a.Cluster.Namespace, a.Cluster.Name, sha256.Sum256(kubeconfig), encoded), nil
}
