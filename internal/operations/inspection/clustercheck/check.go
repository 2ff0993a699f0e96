// SPDX-License-Identifier: Apache-2.0

// Package clustercheck proves that a workload cluster works, by using it: it runs Pods in a namespace of its own, and removes them again.
package clustercheck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	utilrand "k8s.io/apimachinery/pkg/util/rand"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/credentials/kubeletserving"
	"github.com/slipway-project/slipway/internal/model/machines/features"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/settings"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/system/shell"
)

const (
	// baseTimeout leaves time for the cleanup within a minute.
	baseTimeout, timeoutPerNode = 45 * time.Second, 100 * time.Millisecond
	requestTimeout              = 15 * time.Second
	// maxCalls limits the requests for single Pods that run at the same time.
	maxCalls = 48
)

// optional has the add-on of each check that runs only on request.
var optional = map[string]string{"policy": addons.Policies, "volume": addons.Storage, "load-balancer": addons.LoadBalancer, "metrics": addons.Metrics}

var errNoResult = errors.New("no result in time")

// Options are the choices of the user.
type Options struct {
	// Image has busybox; empty for the image on the nodes.
	Image string
	// Timeout does not include the cleanup; 0 chooses it by the number of nodes.
	Timeout time.Duration
	// Also names optional checks that run although the Cluster does not select their add-on.
	Also []string
}

// Validate returns a usage error.
func (o Options) Validate() error {
	for _, name := range o.Also {
		if optional[name] == "" {
			return operations.UsageErrorf("--also: %q is not one of %s", name, strings.Join(slices.Sorted(maps.Keys(optional)), ", "))
		}
	}
	if o.Timeout < 0 || o.Timeout > time.Hour {
		return operations.UsageErrorf("--timeout must be between 0 and 1h: %s", o.Timeout)
	}
	return nil
}

// run is one check of a cluster.
type run struct {
	Options
	cluster  *clusterv1.Cluster
	machines []clusterv1.Machine
	rules    kubeletserving.Rules
	api      kubernetes.Interface
	config   *rest.Config

	namespace string
	calls     chan struct{}
	watched   toolscache.Store
	service   *corev1.Service
	// nodes are Ready, and pods run on them.
	nodes []string
	pods  []*corev1.Pod
}

// Run checks a cluster, and cleans up also after the context has ended. configFor must refuse kubeconfigs that name files or programs.
// An error means that nothing was checked.
func Run(ctx context.Context, management client.Reader, cluster *clusterv1.Cluster, configFor func([]byte) (*rest.Config, error), o Options) (Report, error) {
	var list clusterv1.MachineList
	if err := management.List(ctx, &list, client.InNamespace(cluster.Namespace), client.MatchingLabels{clusterv1.ClusterNameLabel: cluster.Name}); err != nil {
		return Report{}, fmt.Errorf("list Machines: %w", err)
	}
	if slices.ContainsFunc(list.Items, func(m clusterv1.Machine) bool { return m.Spec.ProviderID != "" && !addons.RunsPods(m.Spec.ProviderID) }) {
		return Report{}, fmt.Errorf("Cluster %s is in memory and runs no Pods, so it cannot be checked; see its state with: %s",
			cluster.Name, shell.Command("slipway describe cluster %s%s", cluster.Name, operations.NamespaceFlag(cluster.Namespace)))
	}
	controlPlane := &controlplanev1.KubeadmControlPlane{}
	if ref := cluster.Spec.ControlPlaneRef; ref.Kind == "KubeadmControlPlane" {
		if err := management.Get(ctx, client.ObjectKey{Namespace: cluster.Namespace, Name: ref.Name}, controlPlane); client.IgnoreNotFound(err) != nil {
			return Report{}, fmt.Errorf("read KubeadmControlPlane %s: %w", ref.Name, err)
		}
	}
	kubeconfig, err := operations.ReadKubeconfig(ctx, management, cluster)
	if err != nil {
		return Report{}, err
	}
	config, err := configFor(kubeconfig)
	if err != nil {
		return Report{}, err
	}
	config.QPS, config.WarningHandler = -1, rest.NoWarnings{} // a queue in the client would delay the heartbeat
	api, err := kubernetes.NewForConfig(config)
	if err != nil {
		return Report{}, err
	}
	r := &run{Options: o, cluster: cluster, machines: list.Items, api: api, config: config}
	r.rules = kubeletserving.NewRules(cluster, controlPlane, list.Items)
	return r.report(ctx), nil
}

func (r *run) report(ctx context.Context) Report {
	began, report := time.Now(), Report{Namespace: r.cluster.Namespace, Cluster: r.cluster.Name}
	report.Checks = []Result{r.one(ctx, "nodes", r.checkNodes)}
	if len(r.nodes) > 0 {
		r.Timeout = cmp.Or(r.Timeout, baseTimeout+time.Duration(len(r.nodes))*timeoutPerNode)
		r.namespace, r.calls = name+"-"+utilrand.String(8), make(chan struct{}, maxCalls)
		abandoned := make(chan []string, 1)
		go func() { abandoned <- r.findAbandoned(ctx) }()
		report.Checks = append(report.Checks, r.useCluster(ctx)...)
		if addons.Selected(r.cluster, addons.Encryption) && addons.Encrypts(r.cluster) {
			report.Checks = append(report.Checks, r.one(ctx, addons.Encryption, r.checkEncryption))
		}
		report.Checks = append(report.Checks, r.one(ctx, "kubelet-certificates", r.checkCertificates),
			r.one(context.WithoutCancel(ctx), "cleanup", func(ctx context.Context) Result { return r.cleanUp(ctx, <-abandoned) }))
	}
	report.Passed, report.Seconds = ctx.Err() == nil && len(report.Named(Failed)) == 0, time.Since(began).Round(time.Second).Seconds()
	return report
}

// useCluster runs the checks that need the namespace, all at once.
func (r *run) useCluster(ctx context.Context) []Result {
	ctx, cancel := context.WithTimeout(ctx, r.Timeout)
	defer cancel()
	if err := r.prepare(ctx); err != nil {
		return []Result{r.one(ctx, "pods", func(context.Context) Result {
			return failed(err, "The API accepts no writes, or an admission policy or webhook refuses the check's objects.")
		})}
	}
	started := sync.OnceValue(func() Result { return r.startPods(ctx) })
	withPods := func(check func(context.Context) Result) func(context.Context) Result {
		return func(ctx context.Context) Result {
			started()
			if len(r.pods) < 2 {
				return Result{Status: Skipped, Message: "it needs two running Pods"}
			}
			return check(ctx)
		}
	}
	checks := []struct {
		name string
		run  func(context.Context) Result
	}{
		{"pods", func(context.Context) Result { return started() }}, {"logs", withPods(r.checkLogs)}, {"exec", withPods(r.checkExec)},
		{"network", withPods(r.checkNetwork)}, {"service", withPods(r.checkService)}, {"dns", withPods(r.checkDNS)}, {"policy", withPods(r.checkPolicy)},
		{"volume", r.checkVolume}, {"load-balancer", withPods(r.checkLoadBalancer)}, {"metrics", r.checkMetrics},
	}
	results := make([]Result, len(checks))
	var running sync.WaitGroup
	for i, check := range checks {
		running.Go(func() { results[i] = r.one(ctx, check.name, check.run) })
	}
	running.Wait()
	return results
}

// howToSelect continues a sentence that ends with "with". The command would override a file.
func (r *run) howToSelect(addon string) string {
	// A list replaces the one of the class or of other settings, so it needs the present add-ons too.
	list := slices.DeleteFunc(slices.Clone(addons.Optional), func(name string) bool { return name != addon && !addons.Selected(r.cluster, name) })
	field, value := effective.Addons, effective.Addons+": ["+strings.Join(list, ", ")+"] in "
	if addon == addons.Policies {
		field, value = effective.Policies, effective.Policies+": true in "
	}
	if place := settings.PlaceOf(nil, r.cluster, field); place != "" {
		return " " + value + place
	}
	return ": " + r.command("slipway addons enable %s%s") + " " + addon
}

// one runs a check unless its add-on is not selected.
func (r *run) one(ctx context.Context, name string, check func(context.Context) Result) Result {
	addon := optional[name]
	onRequest := addon != "" && !slices.Contains(r.Also, name)
	// Settings for a mixed fleet also select add-ons for clusters that cannot get them.
	if onRequest && features.OfOtherProvider(r.cluster.Spec.InfrastructureRef.Kind) && addons.ReportOf(r.cluster).Addons[addon].State != addons.Installed {
		return Result{Name: name, Status: Skipped, Message: "Slipway does not install " + addon + " with this provider", Advice: "Check your own with --also " + name}
	}
	if onRequest && !addons.Selected(r.cluster, addon) {
		advice := fmt.Sprintf("Check your own with --also %s, or get Slipway's with%s", name, r.howToSelect(addon))
		return Result{Name: name, Status: Skipped, Message: "the cluster does not select " + addon, Advice: advice}
	}
	result := check(ctx)
	if result.Status != Passed && errors.Is(ctx.Err(), context.Canceled) {
		result = Result{Status: Skipped, Message: "interrupted"}
	}
	result.Name = name
	return result
}

// command fills in the cluster's name and the flag for its namespace.
func (r *run) command(format string) string {
	return shell.Command(format, r.cluster.Name, operations.NamespaceFlag(r.cluster.Namespace))
}

func (r *run) seeWhy() string { return "See: " + r.command("slipway why cluster/%s%s") }

// retry repeats an attempt until it succeeds or the context ends. It returns the error of the last attempt that was not cut short.
func retry(ctx context.Context, attempt func() error) error {
	last := errNoResult
	if ctx.Err() != nil {
		return last
	}
	_ = operations.Wait{Limit: operations.Forever, Interval: time.Second}.Until(ctx, func(context.Context) (string, error) {
		err := attempt()
		if err == nil {
			last = nil
			return "", nil
		}
		// A connection notices the deadline a moment before the context does.
		if deadline, _ := ctx.Deadline(); ctx.Err() == nil && time.Now().Before(deadline) {
			last = err
		}
		return "the attempt has failed", nil
	})
	return last
}

// onEachPod repeats an attempt for each Pod until it succeeds.
func (r *run) onEachPod(ctx context.Context, attempt func(i int, pod *corev1.Pod) error) problems {
	errs, found := make([]error, len(r.pods)), problems{}
	var running sync.WaitGroup
	for i, pod := range r.pods {
		running.Go(func() {
			errs[i] = retry(ctx, func() error { return r.limited(func() error { return attempt(i, pod) }) })
		})
	}
	running.Wait()
	for i, err := range errs {
		if err != nil {
			found[r.pods[i].Spec.NodeName] = err
		}
	}
	return found
}

func (r *run) limited(call func() error) error {
	r.calls <- struct{}{}
	defer func() { <-r.calls }()
	return call()
}
