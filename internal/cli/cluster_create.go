// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/deploy/network"
	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/clusters/machineimage"
	"github.com/slipway-project/slipway/internal/operations/clusters/submit"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/internal/system/shell"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

const (
	defaultWaitTimeout = 10 * time.Minute
)

type createFlags struct {
	target  targetFlags
	request creation.Request
	wait    time.Duration
	dryRun  bool
	output  format
	from    buildFlags

	registries registriesFlag
	// replicasGiven is true if the user passed a number of machines.
	replicasGiven bool
	// podsGiven and servicesGiven are true if the user passed these ranges.
	podsGiven, servicesGiven bool
	class                    classFlags
	flavor                   string
	// onServer is true for --dry-run=server.
	onServer bool
	// isNew is true if the Cluster was missing when the command began.
	isNew bool
	// nodeImages are the images of the cluster's containers.
	nodeImages []string
}

func (flags *createFlags) options() submit.Options {
	return submit.Options{
		IsNew: flags.isNew, ReplicasGiven: flags.replicasGiven, PodsGiven: flags.podsGiven, ServicesGiven: flags.servicesGiven,
		Registries: flags.registries.Registries,
	}
}

func (t *tool) createCommand() *cobra.Command {
	command := commandGroup("create", "Create a cluster from flags, or objects from YAML files",
		"  slipway create cluster demo --workers 2 --wait", t.createClusterCommand())
	t.addCreateFiles(command)
	return command
}

const createClusterHelp = `Create a cluster from flags. The command writes a Cluster, a DockerCluster, a KubeadmControlPlane, a
MachineDeployment, their templates, and a ClusterResourceSet for the Pod network if the namespace has none.
The controllers then create the machines; --wait shows their progress.

For a cluster that you want to keep, prefer a file (see slipway apply --help): spec.topology of its Cluster
has the class, the version, the numbers of machines and variables such as endpoint, and its ClusterSettings
have the add-ons, the network and the registries. The flags for these become annotations, which override
ClusterSettings until slipway settings convert moves them there.

The cluster repairs itself. A MachineHealthCheck replaces a machine if its node is not Ready for ten minutes
or its container was deleted, provided that the other machines are healthy. A single control-plane machine is
never replaced that way, because it has the only copy of the data. Your own MachineHealthChecks take
precedence. Control-plane machines are also replaced 30 days before their certificates expire.

A cluster that is created without workers runs Pods on its control plane until you add workers.

With --provider memory there are no containers. The process of the controllers serves the API and etcd
of the cluster, but runs no pods. Such a cluster is ready within seconds. When the process restarts, it
restores the machines, but not the objects that you created in the cluster.

With --provider hosts, the machines run on servers that you have added with slipway host add. The command
first checks the endpoint and the number of free Hosts. --endpoint is the address of the API: a free address
of the hosts' network, which the control planes share as a virtual IP; the address of your own load balancer,
with --load-balancer; or a DNS name, for example for rented servers. A single control plane needs no
--endpoint, but it then uses the address of its Host, and can neither grow nor be replaced.

On hosts, an unhealthy machine is replaced after twenty minutes. If its host is off, the replacement waits for
a free Host. Certificates are renewed in place.

--provider also takes an installed provider, such as aws; slipway provider list shows them. The objects then
come from the cluster template of the provider's release; --flavor selects another template. Variables come
from flags and --set, else from the environment, else from clusterctl.yaml. --kubernetes-version has no
default, because the provider needs a machine image for it. You must install a Pod network yourself. If the
template has no MachineHealthChecks, Slipway adds some, which replace a machine whose node is deleted or has
not reported for twenty minutes. Secrets are never printed.

Containers and hosts get enforced NetworkPolicies, a default StorageClass, metrics-server and MetalLB; on hosts,
MetalLB needs --load-balancer-addresses. With --network none, --wait returns when all nodes have joined.

Missing images or bundles are built first, which takes minutes the first time, also without --wait.

Run the command again to resume. It does not change an existing cluster; to change the number of
machines, use slipway scale cluster, and for other changes slipway apply.`

func (t *tool) createClusterCommand() *cobra.Command {
	var flags createFlags
	command := &cobra.Command{
		Use:   "cluster NAME",
		Short: "Create a cluster of containers, on your own hosts, in memory, or with an installed provider",
		Long:  createClusterHelp,
		Example: `  # one control-plane machine and two workers; return when all nodes are Ready
  slipway create cluster demo --workers 2 --wait

  # try a cluster without a container engine
  slipway create cluster tryout --provider memory --wait

  # high availability (HA): three control planes on your own hosts, with a virtual IP
  slipway create cluster prod --provider hosts --endpoint 10.0.0.100 --control-planes 3 --wait

  # a cluster on AWS, after slipway provider install aws; an error names all missing variables
  slipway create cluster cloud --provider aws --kubernetes-version v1.36.8 --workers 2 --set AWS_REGION=eu-west-1

  # a cluster of a ClusterClass, with values for its variables
  slipway create cluster demo --class small --set cpu=4 --label env=prod --wait

  # only print the objects
  slipway create cluster demo --kubernetes-version ` + operations.DefaultVersion + ` --dry-run -o yaml`,
		Args: oneName("cluster"),
		RunE: func(command *cobra.Command, arguments []string) error {
			flags.request.Name, flags.request.Namespace = arguments[0], flags.target.offlineNamespace()
			changed := command.Flags().Changed
			flags.replicasGiven = changed("control-plane-machine-count") || changed("worker-machine-count")
			flags.podsGiven, flags.servicesGiven = changed("pod-cidr"), changed("service-cidr")
			flags.onServer = isServerDryRun(command)
			switch {
			case flags.request.UsesTemplate() && flags.class.class == "":
				return t.createClusterFromTemplate(command, flags)
			case changed("flavor"):
				return operations.UsageErrorf("--flavor selects a template of an installed provider; add one, such as --provider aws, and omit --class")
			case flags.class.isUsed():
				return t.createClusterOfClass(command, flags)
			}
			return t.createCluster(command.Context(), flags)
		},
		ValidArgsFunction: cobra.NoFileCompletions,
	}
	flags.addFlags(command)
	t.completeTemplates(command, &flags)
	return command
}

func (flags *createFlags) addFlags(command *cobra.Command) {
	flags.target.addFlags(command)
	flags.output.addFlag(command)
	flags.from.addFlags(command)
	f := command.Flags()
	addVersionFlag(command, &flags.request.Version)
	f.IntVar(&flags.request.ControlPlanes, "control-plane-machine-count", 1, "number of control-plane machines: 1, 3, 5 or 7; also written --control-planes")
	f.IntVar(&flags.request.Workers, "worker-machine-count", 0, "number of worker machines")
	f.StringArrayVar(&flags.request.Labels, "label", nil, "label of the Cluster, such as env=prod; may be repeated")
	f.StringVar(&flags.request.PodCIDR, "pod-cidr", creation.DefaultPodCIDR, "pod network")
	f.StringVar(&flags.request.ServiceCIDR, "service-cidr", creation.DefaultServiceCIDR, "service network")
	f.StringVar(&flags.request.Provider, "provider", creation.ProviderDocker, "infrastructure: docker, hosts, memory, or an installed provider, such as aws")
	f.StringVar(&flags.flavor, "flavor", "", "for an installed provider: variant of its template, such as machinepool")
	f.StringVar(&flags.request.Endpoint, "endpoint", "", "for hosts: ADDRESS[:PORT] of the API servers, a free IPv4 address of the hosts' network or a DNS name")
	f.BoolVar(&flags.request.LoadBalancer, "load-balancer", false, "for hosts: --endpoint is your load balancer, in front of port 6443 of the control planes")
	f.StringArrayVar(&flags.request.CertNames, "cert-name", nil, "another DNS name or IP address for the API's certificate; may be repeated")
	f.StringVar(&flags.request.Site, "site", "", "for hosts: use the Hosts of this site")
	f.StringVar(&flags.request.HostSelector, "host-selector", "", "for hosts: use only Hosts with these labels, such as rack=a")
	f.StringVar(&flags.request.Image, "image", "", "node image (default: slipway/node:<version>)")
	f.StringVar(&flags.request.Network, "network", creation.NetworkDefault, "pod network (CNI): default, or none to install your own")
	f.StringVar(&flags.request.Addons, "addons", "", "some of storage,load-balancer,metrics, or none (default: all that need no further flag)")
	f.StringVar(&flags.request.Addresses, "load-balancer-addresses", "", addressesHelp)
	f.BoolVar(&flags.request.HealthChecks, "health-checks", true, "replace unhealthy machines automatically")
	f.BoolVar(&flags.dryRun, "dry-run", false, "print the objects without writing them; with --dry-run=server, the management cluster validates them")
	addWaitFlag(command, &flags.wait, 0, defaultWaitTimeout, "wait until all nodes are Ready")
	f.Var(&flags.registries, "registries", "mirrors, CA certificates and credentials of registries, as for slipway registries set")
	flags.class.addFlags(command)
	f.Lookup("set").Usage = "value of a variable of the class or of the provider's template, such as cpu=4 or limits.pods=200; may be repeated"
	workers := f.Lookup("workers")
	workers.Value = workersValue{workers.Value, f}
	workers.Usage = "`number` of worker machines, such as 2; with --class also by their class, such as small=3,large=1"
}

// workersValue passes a plain number to --worker-machine-count.
type workersValue struct {
	pflag.Value
	flags *pflag.FlagSet
}

func (v workersValue) Set(text string) error {
	if strings.Contains(text, "=") {
		return v.Value.Set(text)
	}
	if v.flags.Set("worker-machine-count", text) != nil {
		return errors.New("write a number, or CLASS=NUMBER with --class")
	}
	return nil
}

func (t *tool) createCluster(ctx context.Context, flags createFlags) error {
	spec, err := flags.request.Validate()
	if err == nil {
		err = spec.CheckAddons()
	}
	if err != nil {
		return err
	}
	if flags.dryRun && !flags.onServer {
		spec.WithResourceSet = spec.HasDefaultNetwork()
		if err := t.printManifests(spec, flags, creation.Manifests(spec)); err != nil {
			return err
		}
		if spec.Hosts != nil { // without a management cluster, the architectures of the Hosts are unknown
			t.noteEndpoint(*spec.Hosts)
			t.noteOutdatedBundles(bundleNeed{from: flags.from, versions: []string{spec.Version}, architectures: bundles.Architectures, dryRun: true})
		} else if !spec.InMemory {
			t.noteImages(ctx, flags.target, spec, flags.from)
		}
		return nil
	}
	m, err := t.connect(ctx, flags.target)
	if err != nil {
		return err
	}
	if err := m.checkInstalled(); err != nil {
		return err
	}
	if flags.isNew, err = t.beginCluster(ctx, m, spec); err != nil {
		return err
	}
	if err := m.checkEnabled(ctx, flags.target, cmp.Or(flags.request.Provider, PartDocker)); err != nil {
		return err
	}
	if spec.Hosts != nil {
		return t.createClusterOnHosts(ctx, m, spec, flags)
	}
	if spec.InMemory || flags.dryRun {
		return t.applyCluster(ctx, m, spec, flags)
	}
	flags.nodeImages = []string{spec.NodeImage()}
	images := imageCheck{
		names: []string{containers.DefaultLoadBalancerImage, spec.NodeImage()}, from: flags.from, local: m.isLocal(),
	}
	// Only node images of slipway contain the pod network's image.
	if _, ours := machineimage.FindBuild(spec.NodeImage()); !ours && images.local {
		images.names = append(images.names, network.Image())
	}
	missing, err := images.findBuilds(ctx, m.containerEngine(flags.target), t.printNote)
	if err != nil {
		return err
	}
	if len(missing) > 0 {
		// A build takes minutes, so the objects are checked before it, and again after it.
		if _, err := submit.CheckedManifests(ctx, m.client, &spec); err != nil {
			return err
		}
		if err := t.buildImages(ctx, m, flags.target, flags.from, missing, newProgress(t.err, t.now)); err != nil {
			return err
		}
	}
	return t.applyCluster(ctx, m, spec, flags)
}

// beginCluster checks the namespace of a cluster, and reports whether its name is free.
func (t *tool) beginCluster(ctx context.Context, m *managementCluster, spec creation.Spec) (isNew bool, err error) {
	key := client.ObjectKey{Namespace: spec.Namespace, Name: spec.Name}
	if err = m.client.Get(ctx, key, &clusterv1.Cluster{}); client.IgnoreNotFound(err) != nil {
		return false, fmt.Errorf("read Cluster %s: %w", key, err)
	}
	t.warnOfNamesake(ctx, m, clustertree.ClusterKind, spec.Name)
	return err != nil, creation.CheckNamespace(ctx, m.client, spec.Namespace)
}

// applyCluster writes the objects of a cluster and waits for it if requested.
func (t *tool) applyCluster(ctx context.Context, m *managementCluster, spec creation.Spec, flags createFlags) error {
	if flags.dryRun {
		objects, err := submit.CheckedManifests(ctx, m.client, &spec)
		if err != nil {
			return err
		}
		return t.printManifests(spec, flags, objects)
	}
	applied, created, err := submit.Create(ctx, m.client, spec, flags.options(), func() ([]*unstructured.Unstructured, error) {
		return submit.CheckedManifests(ctx, m.client, &spec)
	})
	if err != nil {
		return err
	}
	kept := submit.KeptReplicasNotes(spec, applied)
	spec.ControlPlanes = submit.ReplicasOf(applied, clustertree.KubeadmControlPlaneKind)
	spec.Workers = submit.ReplicasOf(applied, clustertree.MachineDeploymentKind)
	if flags.output != formatTable {
		if err := printObjects(t.out, flags.output, applied); err != nil {
			return err
		}
	}
	p := newProgress(t.err, t.now)
	p.println("Cluster %s/%s %s: %s, %s, Kubernetes %s.", spec.Namespace, spec.Name, createdText(created),
		phrase.Plural(int(spec.ControlPlanes), "control-plane machine"), phrase.Plural(int(spec.Workers), "worker"), spec.Version)
	for _, note := range creation.PodNotes(spec, applied[0]) {
		p.println("%s", note)
	}
	if flags.replicasGiven {
		for _, note := range kept {
			p.println("%s", note)
		}
	}
	return t.finishCluster(ctx, m, spec, flags, p)
}

// finishCluster provides the images of the add-ons, and waits for the cluster if requested.
func (t *tool) finishCluster(ctx context.Context, m *managementCluster, spec creation.Spec, flags createFlags, p *progress) error {
	key := client.ObjectKey{Namespace: spec.Namespace, Name: spec.Name}
	err := t.completeNodeImages(ctx, m, addonsFlags{target: flags.target, from: flags.from}, key, flags.nodeImages)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err != nil {
		t.printNote("the cluster starts without add-ons and enforces no NetworkPolicies: %s\nTo try again, repeat the command.", err)
	}
	return t.awaitCluster(ctx, m, spec, flags, p, spec.InfrastructureRef())
}

// awaitCluster waits for a cluster if requested, and names the next steps.
func (t *tool) awaitCluster(ctx context.Context, m *managementCluster, spec creation.Spec, flags createFlags, p *progress,
	references ...clusterv1.ContractVersionedObjectReference,
) error {
	if flags.wait == 0 {
		p.println("See its progress with: slipway describe cluster %s%s --watch", shell.Quote(spec.Name), operations.NamespaceFlag(spec.Namespace))
		return nil
	}
	if err := t.waitForCluster(ctx, m, client.ObjectKey{Namespace: spec.Namespace, Name: spec.Name}, flags.wait, p, references...); err != nil {
		return err
	}
	if flags.output == formatTable {
		t.printClusterNextSteps(spec)
	}
	return nil
}

func createdText(created bool) string {
	if created {
		return "created"
	}
	return "already exists"
}

func (t *tool) printClusterNextSteps(spec creation.Spec) {
	namespace := operations.NamespaceFlag(spec.Namespace)
	fmt.Fprintf(t.out, `
Try next:
  slipway get kubeconfig %[1]s%[2]s --output-file %[1]s.kubeconfig
  kubectl --kubeconfig %[1]s.kubeconfig get nodes
  slipway describe cluster %[1]s%[2]s
`, shell.Quote(spec.Name), namespace)
}

// printObjects prints objects as JSON, or else as YAML.
func printObjects(out io.Writer, output format, objects []*unstructured.Unstructured) error {
	if output == formatJSON {
		list := map[string]any{"apiVersion": "v1", "kind": "List", "items": objects}
		return output.print(out, list)
	}
	var text bytes.Buffer
	for i, object := range objects {
		document, err := terminal.YAML(object.Object)
		if err != nil {
			return fmt.Errorf("encode %s %s: %w", object.GetKind(), object.GetName(), err)
		}
		if i > 0 {
			text.WriteString("---\n")
		}
		text.Write(document)
	}
	_, err := terminal.Unwrap(out).Write(text.Bytes())
	return err
}
