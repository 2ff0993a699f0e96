// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/changes/gitops"
	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/internal/system/platform"
	"github.com/slipway-project/slipway/internal/system/proxies"
)

// answerTimeout bounds the first request to a management cluster.
const answerTimeout = 10 * time.Second

// targetFlags select the management cluster and the namespace.
type targetFlags struct {
	kubeconfig, context, namespace string
	allNamespaces                  bool
	// namespaceFlag is --namespace, to check if the user set it; nil if the command has no such flag.
	namespaceFlag *pflag.Flag
}

// addFlags adds all flags, for commands that work on namespaced objects.
func (f *targetFlags) addFlags(command *cobra.Command) {
	f.addClusterFlags(command)
	command.Flags().StringVarP(&f.namespace, "namespace", "n", metav1.NamespaceDefault, "namespace of the objects; that of the kubeconfig's context replaces the default")
	f.namespaceFlag = command.Flags().Lookup("namespace")
}

func (f *targetFlags) addClusterFlags(command *cobra.Command) {
	command.Flags().StringVar(&f.kubeconfig, "kubeconfig", "", "kubeconfig of the management cluster (default: $KUBECONFIG, else that of slipway up)")
	command.Flags().StringVar(&f.context, "context", "", "context of the kubeconfig to use")
	_ = command.MarkFlagFilename("kubeconfig")
}

// managementCluster is a connection to a management cluster that answered.
type managementCluster struct {
	config *rest.Config
	client client.Client
	// id is the UID of namespace kube-system; empty if the user may not read it.
	id string
	// origin names the source of the kubeconfig, for messages.
	origin string
	// namespace is that of the flag, else that of the context, else default.
	namespace string
	// searchesDefault is true if namespace comes from the context, and is not default.
	searchesDefault bool
	// ownNamespaces are as in loadedConfig.
	ownNamespaces []string
	// warn shows the warnings about fields of GitOps tools; nil for a cluster that the command only copies to.
	warn func(string)
}

// originVariable is the origin of the kubeconfigs that $KUBECONFIG names.
const originVariable = "$" + clientcmd.RecommendedConfigPathEnvVar

// originUp is the origin of the kubeconfig that slipway up writes.
const originUp = "slipway up"

// originTo is the origin of the kubeconfig of a move's target.
const originTo = "--to"

// originPivot is the origin of the kubeconfig of a pivot's target.
const originPivot = "the cluster to pivot into"

// choosingFlags returns the flags that choose another kubeconfig and context than the ones from an origin.
func choosingFlags(origin string) (fileFlag, contextFlag string) {
	if origin == originTo {
		return originTo, "--to-context"
	}
	return "--kubeconfig", "--context"
}

// kubeconfigSource is a list of kubeconfig files and their origin.
type kubeconfigSource struct {
	paths  []string
	origin string
	// explicit is true if the user passed --kubeconfig.
	explicit bool
}

// findKubeconfig returns the kubeconfig to use: the flag, else $KUBECONFIG, else the file that slipway up writes.
func findKubeconfig(flag, environment, home string) kubeconfigSource {
	if flag != "" {
		return kubeconfigSource{paths: []string{flag}, origin: "--kubeconfig", explicit: true}
	}
	var paths []string
	for _, path := range filepath.SplitList(environment) {
		if path != "" {
			paths = append(paths, path)
		}
	}
	if len(paths) > 0 {
		return kubeconfigSource{paths: paths, origin: originVariable}
	}
	return kubeconfigSource{paths: []string{filepath.Join(home, "kubeconfig")}, origin: originUp}
}

// loadedConfig is one context of a kubeconfig.
type loadedConfig struct {
	*rest.Config
	// namespace is that of the context, currentNamespace that of the current one; empty for none.
	namespace, currentNamespace string
	// ownNamespaces are the namespaces of all contexts with the same cluster and user.
	ownNamespaces []string
	// paths and contextName select the same context again.
	paths       []string
	contextName string
}

func (s kubeconfigSource) loadConfig(contextName string) (loadedConfig, error) {
	var none loadedConfig
	where := strings.Join(s.paths, string(filepath.ListSeparator))
	fileFlag, contextFlag := choosingFlags(s.origin)
	existing := 0
	for _, path := range s.paths {
		if _, err := os.Stat(path); err == nil {
			existing++
		} else if !errors.Is(err, fs.ErrNotExist) {
			return none, fmt.Errorf("kubeconfig %s (from %s) cannot be read: %s", path, s.origin, operations.InnermostText(err))
		}
	}
	if existing == 0 {
		if !platform.IsLinux() {
			return none, fmt.Errorf("kubeconfig %s does not exist; copy the kubeconfig of a management cluster there, or pass it with %s; "+
				"slipway access grant creates one on the Linux machine of slipway up", where, fileFlag)
		}
		if s.origin == originUp {
			return none, fmt.Errorf("no management cluster has been started yet (%s does not exist); start one with: slipway up", where)
		}
		advice := "correct " + s.origin
		if s.origin == originVariable {
			advice += ", or unset it to use the management cluster of slipway up"
		}
		return none, fmt.Errorf("kubeconfig %s (from %s) does not exist; %s", where, s.origin, advice)
	}
	rules := &clientcmd.ClientConfigLoadingRules{Precedence: s.paths, WarnIfAllMissing: false}
	if s.explicit {
		rules = &clientcmd.ClientConfigLoadingRules{ExplicitPath: s.paths[0]}
	}
	raw, err := rules.Load()
	if err != nil {
		return none, fmt.Errorf("kubeconfig %s (from %s) is invalid: %s; correct the file, or choose another one with %s",
			where, s.origin, parseErrorText(err), fileFlag)
	}
	if contextName != "" && raw.Contexts[contextName] == nil {
		var have []string
		for name := range raw.Contexts {
			have = append(have, name)
		}
		return none, fmt.Errorf("kubeconfig %s has no context %q; use one of: %s", where, contextName, sortedList(have))
	}
	if len(raw.Clusters) == 0 {
		return none, fmt.Errorf("kubeconfig %s (from %s) has no cluster; correct the file, or choose another one with %s", where, s.origin, fileFlag)
	}
	// Other clusters of the file may have values that only other programs accept.
	if selected := raw.Contexts[cmp.Or(contextName, raw.CurrentContext)]; selected != nil {
		if cluster := raw.Clusters[selected.Cluster]; cluster != nil && cluster.ProxyURL != "" {
			if _, err := proxies.Parse(cluster.ProxyURL); err != nil {
				return none, fmt.Errorf("kubeconfig %s (from %s) cannot be used: proxy-url of cluster %q is %w", where, s.origin, selected.Cluster, err)
			}
		}
	}
	config, err := clientcmd.NewNonInteractiveClientConfig(*raw, contextName, &clientcmd.ConfigOverrides{}, nil).ClientConfig()
	if err != nil {
		return none, fmt.Errorf("kubeconfig %s (from %s) cannot be used: %s; correct the file, choose a context with %s, or another file with %s",
			where, s.origin, phrase.OneLine(err.Error()), contextFlag, fileFlag)
	}
	// The API server has its own priority and fairness; a client-side limit only adds delay.
	config.QPS = -1
	config.WarningHandlerWithContext = operations.ServerWarnings{}
	config.UserAgent = "slipway"
	namespaceOf := func(name string) string { return ptr.Deref(raw.Contexts[name], clientcmdapi.Context{}).Namespace }
	loaded := loadedConfig{Config: config, namespace: namespaceOf(cmp.Or(contextName, raw.CurrentContext)), currentNamespace: namespaceOf(raw.CurrentContext)}
	loaded.paths, loaded.contextName = s.paths, cmp.Or(contextName, raw.CurrentContext)
	selected := raw.Contexts[loaded.contextName]
	for _, other := range raw.Contexts {
		if selected != nil && other.Cluster == selected.Cluster && other.AuthInfo == selected.AuthInfo && other.Namespace != "" {
			loaded.ownNamespaces = append(loaded.ownNamespaces, other.Namespace)
		}
	}
	return loaded, nil
}

// parseErrorText returns the parser's message without the file name, which the caller adds.
func parseErrorText(err error) string {
	text := phrase.OneLine(err.Error())
	if _, problem, found := strings.Cut(text, `": `); found {
		return problem
	}
	return text
}

func (f targetFlags) loadKubeconfig() (loaded loadedConfig, origin string, err error) {
	home, err := datadir.DefaultHome()
	if err != nil {
		return loaded, "", err
	}
	found := findKubeconfig(f.kubeconfig, os.Getenv(clientcmd.RecommendedConfigPathEnvVar), home)
	loaded, err = found.loadConfig(f.context)
	return loaded, found.origin, err
}

// connect finds the management cluster and checks that it answers.
func (t *tool) connect(ctx context.Context, flags targetFlags) (*managementCluster, error) {
	loaded, origin, err := flags.loadKubeconfig()
	if err != nil {
		return nil, err
	}
	m, err := connectTo(ctx, loaded.Config, origin)
	if err != nil {
		return nil, err
	}
	m.warn = func(warning string) { t.warnf("%s", warning) }
	m.client = m.withWarnings(m.client)
	m.namespace, m.ownNamespaces = flags.selectNamespace(loaded.namespace), loaded.ownNamespaces
	m.searchesDefault = flags.followsContext() && m.namespace != metav1.NamespaceDefault
	// Users run suggested commands with --context or without it.
	isOther := func(namespace string) bool { return namespace != "" && namespace != metav1.NamespaceDefault }
	operations.ContextHasNamespace.Store(isOther(loaded.namespace) || isOther(loaded.currentNamespace))
	return m, nil
}

// withWarnings is for every client with which a command writes.
func (m *managementCluster) withWarnings(c client.Client) client.Client {
	if m.warn == nil {
		return c
	}
	return gitops.WithWarnings(c, m.warn)
}

// connectTo checks that the cluster answers, and reads its id.
func connectTo(ctx context.Context, config *rest.Config, origin string) (*managementCluster, error) {
	known, err := newScheme()
	if err != nil {
		return nil, err
	}
	if config.Proxy == nil {
		config.Proxy = proxies.ForServer(config.Host)
	}
	asking, done := context.WithTimeout(ctx, answerTimeout)
	defer done()
	c, err := client.New(config, client.Options{Scheme: known})
	if err != nil {
		return nil, fmt.Errorf("the kubeconfig (from %s) cannot be used: %s", origin, phrase.OneLine(operations.InnermostText(err)))
	}
	system, untrusted := &corev1.Namespace{}, (*tls.CertificateVerificationError)(nil)
	err = c.Get(asking, client.ObjectKey{Name: "kube-system"}, system)
	switch {
	case err == nil:
		return &managementCluster{config: config, client: c, id: string(system.UID), origin: origin}, nil
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case apierrors.IsForbidden(err):
		// Users with rights in one namespace only do not need the id.
		return &managementCluster{config: config, client: c, origin: origin}, nil
	case apierrors.IsUnauthorized(err):
		return nil, fmt.Errorf("%s rejects the credentials of the kubeconfig (from %s); use a current one", config.Host, origin)
	case apierrors.ReasonForError(err) != "":
		return nil, fmt.Errorf("read namespace kube-system of %s: %w", config.Host, err)
	case errors.As(err, &untrusted):
		return nil, fmt.Errorf("the certificate of %s is not trusted by the kubeconfig (from %s): %s; use a current kubeconfig", config.Host, origin, phrase.OneLine(operations.InnermostText(err)))
	case errors.Is(asking.Err(), context.DeadlineExceeded):
		return nil, unreachableError(config.Host, origin, fmt.Sprintf("no answer within %s", answerTimeout))
	default:
		return nil, unreachableError(config.Host, origin, phrase.OneLine(operations.InnermostText(err)))
	}
}

func unreachableError(host, origin, cause string) error {
	if origin == originPivot {
		return fmt.Errorf("%s does not answer at %s (%s); wait until it is ready, and run the command on a machine that reaches it", origin, host, cause)
	}
	if !platform.IsLinux() {
		return fmt.Errorf("no management cluster answers at %s (%s; the address is from %s); check that it runs, and that this machine reaches that address",
			host, cause, origin)
	}
	if origin == originUp {
		return fmt.Errorf("no management cluster answers at %s (%s); start one with: slipway up", host, cause)
	}
	return fmt.Errorf("no management cluster answers at %s (%s; the address is from %s); start one with slipway up, or correct %s", host, cause, origin, origin)
}

// newScheme registers the kinds that the command line reads and writes.
func newScheme() (*runtime.Scheme, error) {
	known := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{
		helmv1.AddToScheme,
		scheme.AddToScheme, clusterv1.AddToScheme, bootstrapv1.AddToScheme, controlplanev1.AddToScheme, addonsv1.AddToScheme, infrav1.AddToScheme,
		hostsv1.AddToScheme, etcdv1.AddToScheme,
		maintenancev1.AddToScheme, configv1.AddToScheme, storagev1.AddToScheme,
	} {
		if err := add(known); err != nil {
			return nil, fmt.Errorf("make scheme: %w", err)
		}
	}
	return known, nil
}

// checkInstalled returns an error if the cluster does not serve Slipway's kinds.
func (m *managementCluster) checkInstalled() error {
	_, err := m.client.RESTMapper().RESTMapping(clusterv1.GroupVersion.WithKind("Cluster").GroupKind(), clusterv1.GroupVersion.Version)
	if meta.IsNoMatchError(err) {
		fileFlag, _ := choosingFlags(m.origin)
		return fmt.Errorf("the cluster at %s (from %s) is not a management cluster: it does not serve Clusters; choose another kubeconfig with %s, "+
			"or install Slipway with: slipway controllers --install", m.config.Host, m.origin, fileFlag)
	}
	if err != nil {
		return fmt.Errorf("discover the kinds of %s: %w", m.config.Host, err)
	}
	return nil
}
