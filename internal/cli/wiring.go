// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"net"
	"time"

	"github.com/go-logr/logr"
	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/management/standalone/backups"
	"github.com/slipway-project/slipway/internal/management/webhook"
	"github.com/slipway-project/slipway/internal/model/machines/nodeimages"
	"github.com/slipway-project/slipway/internal/operations/inspection/findings"
)

// Wiring holds the functions that the binary provides. Package cli imports no controller.
type Wiring struct {
	// RunControllers runs every controller until the context ends.
	RunControllers func(context.Context, ControllerOptions) error
	// InstalledObjects returns the objects that a management cluster needs: CRDs first, then RBAC.
	InstalledObjects func(Installation) ([]client.Object, error)
	// SharingObjects returns the additional objects for controllers with --share.
	SharingObjects func() []client.Object
	// SimulatedControllers returns the controllers that slipway plan can run. Controllers of providers are missing,
	// because they change real infrastructure.
	SimulatedControllers func() []forecast.Controller
	// Charts forecasts Helm charts, and reads their releases.
	Charts forecast.ChartTools
	// ConnectWorkloads connects to workload clusters, whose kubeconfigs it reads, until the context ends.
	ConnectWorkloads func(context.Context, client.Reader) engine.Workloads
	// WorkloadConfig parses the kubeconfig of a workload cluster, and refuses one that names files or programs.
	WorkloadConfig func(kubeconfig []byte) (*rest.Config, error)
	// Version is the version of this build.
	Version string
}

// Installation selects the objects of a management cluster.
type Installation struct {
	// Namespaces are the ones in which the controllers get rights; empty for all.
	Namespaces []string
	// Disabled providers get no CRDs. Without the core controllers, the policies for their kinds are left out too.
	Disabled Disabled
	// Conversion is the endpoint that converts v1beta1; nil to install v1beta2 only.
	Conversion *webhook.Endpoint
}

// ControllerOptions configure the controllers.
type ControllerOptions struct {
	// Config connects to the management cluster.
	Config *rest.Config
	// SecretMetadata may watch Secrets, which Config may not. It is nil unless the process has such credentials anyway.
	SecretMetadata *rest.Config
	// ManagementID distinguishes management clusters on the same container engine. It is the UID of namespace
	// kube-system.
	ManagementID string
	// EngineRecord is the file that records the container engine of this management cluster; empty to record nothing.
	EngineRecord string
	// CrashRecord is the file by which the next process finds objects that crash the controllers; empty for none.
	CrashRecord string
	// ImageStore is the folder with the images of slipway image load; empty to copy them between nodes only.
	ImageStore string
	// Backups is nil unless the process also runs the management cluster.
	Backups *backups.Collector
	// Claims and Place distinguish copies of a data directory; see containers.Options.
	Claims []string
	Place  string
	// Namespace limits the controllers to one namespace; empty for all. Processes for different namespaces can run at the
	// same time.
	Namespace string
	// Namespaces limits the controllers to several namespaces; empty for all. Like processes for all namespaces, only one
	// such process works at a time.
	Namespaces []string
	// CheckRights reports missing rights before the start. Namespaces without them are left out.
	CheckRights bool
	// LeaderElection is required if another process may run the same controllers.
	LeaderElection bool
	// Share distributes the clusters among several processes, instead of leader election.
	Share bool
	// DryRun logs planned writes without executing them.
	DryRun bool
	// DefaultNetwork maintains the ConfigMap default-network in each namespace with Clusters.
	DefaultNetwork bool
	// BuildCommand returns the command for a missing bundle or node image; nil to build none.
	BuildCommand func(nodeimages.Need) string
	// InMemory serves clusters in this process's memory (DevCluster). Each listens on an address of the host's loopback
	// network.
	InMemory bool
	// Disabled providers run no controllers.
	Disabled Disabled
	// ConversionListener receives the webhook requests that the API server sends to ConversionURL, or else to the Service; may
	// be nil.
	ConversionListener net.Listener
	ConversionURL      string
	// RunawayLimit multiplies the limits on replacements; 0 disables them.
	RunawayLimit float64
	// MetricsAddress and HealthAddress serve metrics and health checks; "0" disables them.
	MetricsAddress, HealthAddress string
	// ProfilerAddress serves net/http/pprof; empty disables it. Clients can slow the process down.
	ProfilerAddress string
	// Ready is called once when all controllers run; may be nil.
	Ready func()
	Log   logr.Logger
	// Terminal gets the few sentences for a user who does not see the Log; may be nil.
	Terminal func(string)
}

// Say prints a sentence for the user, or else logs it.
func (o ControllerOptions) Say(text string) {
	if o.Terminal == nil {
		o.Log.Info(text)
		return
	}
	o.Terminal(text)
}

// Collectors returns the metrics that repeat the answers of slipway why and slipway status.
func (o ControllerOptions) Collectors(cached findings.Lister, owns func(namespace, cluster string) bool) []prometheus.Collector {
	all := []prometheus.Collector{&findings.Collector{List: cached, Owns: owns, Now: time.Now}}
	if o.Backups != nil {
		all = append(all, o.Backups)
	}
	return all
}
