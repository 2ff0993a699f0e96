// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"context"
	"io"
	"net"
	"net/http"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	appsclient "k8s.io/client-go/kubernetes/typed/apps/v1"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	discoveryclient "k8s.io/client-go/kubernetes/typed/discovery/v1"
	"k8s.io/client-go/rest"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/model/addons"
)

const (
	// networkHealthPort is the port of the readiness probe in deploy/network.
	networkHealthPort    = 10283
	networkHealthTimeout = 4 * time.Second
)

// addonReader does not use the link's rate limit, which drains and repairs need. followAddons paces it.
type addonReader struct {
	link      *link
	apps      *appsclient.AppsV1Client
	core      *coreclient.CoreV1Client
	discovery *discoveryclient.DiscoveryV1Client
}

func newAddonReader(l *link) (r addonReader, err error) {
	config := rest.CopyConfig(l.config)
	r.link, config.RateLimiter, config.QPS = l, nil, -1
	if r.apps, err = appsclient.NewForConfigAndClient(config, l.httpClient); err == nil {
		r.core, err = coreclient.NewForConfigAndClient(config, l.httpClient)
	}
	if err == nil {
		r.discovery, err = discoveryclient.NewForConfigAndClient(config, l.httpClient)
	}
	return r, err
}

func (r addonReader) read(ctx context.Context, timeout time.Duration) (view addons.View, _ error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for _, workload := range addons.Workloads {
		switch addon, err := r.readOne(ctx, workload); {
		case err == nil:
			view.Addons = append(view.Addons, addon)
		case apierrors.IsForbidden(err) && !slices.Contains(addons.Names, workload.Name): // the rights may end at kube-system
		case !apierrors.IsNotFound(err):
			return addons.View{}, err
		case workload.Name == addons.Network:
			_, err := r.core.ServiceAccounts(workload.Namespace).Get(ctx, workload.Name, metav1.GetOptions{})
			view.NetworkDeleted = err == nil
		}
	}
	view.Read = true
	return view, r.readDNS(ctx, &view)
}

var dnsEndpoints = metav1.ListOptions{LabelSelector: discoveryv1.LabelServiceName + "=" + addons.DNSService}

// readDNS needs no further rights: without them, only the Deployment counts.
func (r addonReader) readDNS(ctx context.Context, view *addons.View) error {
	list, err := r.discovery.EndpointSlices(metav1.NamespaceSystem).List(ctx, dnsEndpoints)
	if apierrors.IsForbidden(err) || apierrors.IsNotFound(err) {
		return nil
	} else if err != nil {
		return err
	}
	var endpoints []discoveryv1.Endpoint
	for _, slice := range list.Items {
		endpoints = append(endpoints, slice.Endpoints...)
	}
	if len(endpoints) > 0 {
		view.DNSServed = slices.ContainsFunc(endpoints, func(e discoveryv1.Endpoint) bool { return ptr.Deref(e.Conditions.Ready, true) })
		return nil
	}
	switch service, err := r.core.Services(metav1.NamespaceSystem).Get(ctx, addons.DNSService, metav1.GetOptions{}); {
	case apierrors.IsNotFound(err):
		view.DNSAbsence = addons.Deleted
	case apierrors.IsForbidden(err):
	case err != nil:
		return err
	case len(service.Spec.Selector) != 1 || service.Spec.Selector["k8s-app"] != addons.DNSService:
		view.DNSAbsence = addons.OfNoPod
	}
	return nil
}

func (r addonReader) readOne(ctx context.Context, workload addons.Workload) (addons.Addon, error) {
	if !workload.DaemonSet {
		deployment, err := r.apps.Deployments(workload.Namespace).Get(ctx, workload.Name, metav1.GetOptions{})
		if err != nil {
			return addons.Addon{}, err
		}
		return r.withTrouble(ctx, addons.OfDeployment(deployment), deployment.Spec.Selector)
	}
	set, err := r.apps.DaemonSets(workload.Namespace).Get(ctx, workload.Name, metav1.GetOptions{})
	if err != nil {
		return addons.Addon{}, err
	}
	addon, err := r.withTrouble(ctx, addons.OfDaemonSet(set), set.Spec.Selector)
	if err == nil && addon.Trouble.Pod == "" && set.Status.CurrentNumberScheduled < addon.Desired {
		addon.Trouble.Cause = r.currentWarning(ctx, set)
	}
	return addon, err
}

func (r addonReader) withTrouble(ctx context.Context, addon addons.Addon, selector *metav1.LabelSelector) (addons.Addon, error) {
	if addon.Complete() || addon.Trouble.Cause != "" {
		return addon, nil
	}
	options := metav1.ListOptions{LabelSelector: metav1.FormatLabelSelector(selector), ResourceVersion: "0"}
	pods, err := r.core.Pods(addons.WorkloadOf(addon.Name).Namespace).List(ctx, options)
	if err != nil {
		return addon, err
	}
	addon.Trouble = addons.Worst(pods.Items, func(name string) *corev1.Node {
		node := &corev1.Node{}
		if r.link.nodes.Get(ctx, client.ObjectKey{Name: name}, node) != nil {
			return nil
		}
		return node
	})
	trouble := &addon.Trouble
	switch at := slices.IndexFunc(pods.Items, func(pod corev1.Pod) bool { return pod.Name == trouble.Pod }); {
	case at < 0 || trouble.NodeSilent || pods.Items[at].DeletionTimestamp != nil:
	case trouble.Cause == "" && time.Since(trouble.Since) >= addons.QuietPeriod/2:
		trouble.Cause = r.currentWarning(ctx, &pods.Items[at])
		trouble.Fault = addons.KubeletFault(trouble.Pod, trouble.Cause)
	case trouble.Fault == addons.Unready && addon.Name == addons.Network && !slices.ContainsFunc(pods.Items[at].Status.ContainerStatuses, justStarted):
		*trouble = r.withAnswer(ctx, *trouble)
	}
	return addon, nil
}

func justStarted(container corev1.ContainerStatus) bool {
	return container.State.Running != nil && time.Since(container.State.Running.StartedAt.Time) < addons.QuietPeriod/2
}

// currentWarning returns the last event of an object if it is a warning. Only events report a sandbox, a volume or a DaemonSet's Pod
// that cannot be created.
func (r addonReader) currentWarning(ctx context.Context, object metav1.Object) string {
	events, err := r.core.Events(object.GetNamespace()).List(ctx, metav1.ListOptions{FieldSelector: "involvedObject.uid=" + string(object.GetUID())})
	if err != nil || len(events.Items) == 0 {
		return ""
	}
	slices.Reverse(events.Items) // their names order the events of one second
	last := slices.MaxFunc(events.Items, func(a, b corev1.Event) int { return a.LastTimestamp.Compare(b.LastTimestamp.Time) })
	if last.Type != corev1.EventTypeWarning {
		return ""
	}
	return addons.Excerpt(last.Message)
}

// withAnswer adds the answer to the readiness probe, of which the kubelet reports only the status code. It is never stored, so
// a dead agent has no report.
func (r addonReader) withAnswer(ctx context.Context, trouble addons.Trouble) addons.Trouble {
	ctx, cancel := context.WithTimeout(ctx, networkHealthTimeout)
	defer cancel()
	response, err := httpGet(ctx, r.link.podTransport(ctx, trouble.Pod, networkHealthPort), "http://localhost/readyz")
	if err != nil {
		return trouble
	}
	defer response.Body.Close()
	text, err := io.ReadAll(io.LimitReader(response.Body, 1<<10))
	switch answer := addons.Excerpt(string(text)); {
	case response.StatusCode == http.StatusOK: // the kubelet has yet to notice
		trouble.Fault, trouble.Cause = "", ""
	case err == nil && response.StatusCode == http.StatusServiceUnavailable && answer != "":
		return trouble.WithAnswer(answer)
	}
	return trouble
}

// podTransport sends each request to a port of a Pod in kube-system, whatever its URL names.
func (l *link) podTransport(ctx context.Context, pod string, port int) *http.Transport {
	return &http.Transport{DisableKeepAlives: true, DialContext: func(context.Context, string, string) (net.Conn, error) { return l.dialPod(ctx, pod, port) }}
}

// httpGet follows no redirect.
func httpGet(ctx context.Context, transport http.RoundTripper, url string) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	return transport.RoundTrip(request)
}
