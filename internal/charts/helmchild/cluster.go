// SPDX-License-Identifier: Apache-2.0

package helmchild

import (
	"errors"
	"io"
	"net/http"
	"net/url"

	"helm.sh/helm/v4/pkg/action"
	"helm.sh/helm/v4/pkg/kube"
	"helm.sh/helm/v4/pkg/storage"
	"helm.sh/helm/v4/pkg/storage/driver"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/discovery/cached/memory"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/restmapper"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"github.com/slipway-project/slipway/internal/engine/workload"
)

// connect gives Helm the workload cluster. Helm's own settings would read files and fall back to a Pod's service account.
func (o *operation) connect() error {
	config, err := workload.RESTConfig(o.Kubeconfig)
	if err != nil {
		return err
	}
	if o.Proxy != "" {
		proxy, err := url.Parse(o.Proxy)
		if err != nil {
			return errors.New("the address of the proxy is invalid")
		}
		config.Proxy = http.ProxyURL(proxy)
	}
	config.QPS, config.Burst, config.WarningHandler = 100, 300, rest.NoWarnings{}
	if o.clients, err = kubernetes.NewForConfig(config); err != nil {
		return err
	}
	kinds := memory.NewMemCacheClient(o.clients.Discovery())
	mapper := restmapper.NewDeferredDiscoveryRESTMapper(kinds)
	access := cluster{config, o.Namespace, kinds, mapper}
	// With the same name as the command, a person's helm meets no conflicts.
	kube.ManagedFieldsManager = "helm"
	o.objects = &objects{Client: kube.New(access), mapper: mapper, spare: o.spare, adopt: o.adopt, rendered: func() error { return nil }}
	o.config = action.NewConfiguration()
	o.config.RESTClientGetter, o.config.KubeClient = access, o.objects
	o.config.HookOutputFunc = func(_, _, _ string) io.Writer { return io.Discard }
	o.config.Releases = storage.Init(revisions{driver.NewSecrets(markedSecrets{o.secrets(), o}), o})
	o.config.Releases.MaxHistory = o.maxHistory()
	return nil
}

type cluster struct {
	config    *rest.Config
	namespace string
	kinds     discovery.CachedDiscoveryInterface
	mapper    meta.RESTMapper
}

func (c cluster) ToRESTConfig() (*rest.Config, error) { return rest.CopyConfig(c.config), nil }

func (c cluster) ToDiscoveryClient() (discovery.CachedDiscoveryInterface, error) { return c.kinds, nil }

func (c cluster) ToRESTMapper() (meta.RESTMapper, error) { return c.mapper, nil }

// ToRawKubeConfigLoader provides only the default namespace.
func (c cluster) ToRawKubeConfigLoader() clientcmd.ClientConfig {
	return clientcmd.NewDefaultClientConfig(clientcmdapi.Config{}, &clientcmd.ConfigOverrides{Context: clientcmdapi.Context{Namespace: c.namespace}})
}
