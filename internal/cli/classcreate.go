// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clustertree"
	"github.com/slipway-project/slipway/internal/operations/creation"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// createClusterOfClass creates a Cluster that refers to a ClusterClass. The class is evaluated first, so that wrong values are
// refused before anything is written.
func (t *tool) createClusterOfClass(command *cobra.Command, flags createFlags) error {
	ctx := command.Context()
	if flags.class.class == "" {
		return operations.UsageErrorf("--set, --workers and --pools need a class: add --class NAME")
	}
	for _, name := range []string{"provider", "image", "endpoint", "load-balancer", "host-selector"} {
		if command.Flags().Changed(name) {
			return operations.UsageErrorf("--%s: the ClusterClass decides on it; omit the flag", name)
		}
	}
	if flags.request.Workers > 0 && len(flags.class.workers)+len(flags.class.pools) > 0 {
		return operations.UsageErrorf("--worker-machine-count: --workers and --pools state all workers; add the number there, such as --workers CLASS=%d", flags.request.Workers)
	}
	spec, err := flags.request.Validate()
	if err != nil {
		return err
	}
	m, err := t.connect(ctx, flags.target)
	if err != nil {
		return err
	}
	class, err := t.findClass(ctx, m, flags.class, spec.Namespace)
	if err != nil {
		return err
	}
	if flags.isNew, err = t.beginCluster(ctx, m, spec); err != nil {
		return err
	}
	cluster, err := clusterOfClass(&spec, class, flags)
	if err != nil {
		return err
	}
	objects, err := m.computeObjects(ctx, class, cluster)
	if err != nil {
		return err
	}
	_, spec.InMemory, _ = unstructured.NestedMap(objects.Infrastructure.Object, "spec", "backend", "inMemory")
	if !spec.InMemory {
		cluster.Labels = map[string]string{creation.NetworkLabel: creation.NetworkDefault}
		if objects.Infrastructure.GroupVersionKind() == clustertree.HostClusterKind {
			spec.Hosts = &hostsv1.HostClusterSpec{} // the class has the settings
			err = t.prepareClassHosts(ctx, m, flags, spec, cluster, objects)
		} else {
			err = t.buildClassImages(ctx, m, flags, objects, spec.Version)
		}
		if err != nil {
			return err
		}
	}
	return t.applyClusterOfClass(ctx, m, spec, cluster, flags)
}

// prepareClassHosts is prepareHosts for a Cluster of a class, whose ranges it sets.
func (t *tool) prepareClassHosts(ctx context.Context, m *managementCluster, flags createFlags, spec creation.Spec, cluster *clusterv1.Cluster,
	objects topology.Objects,
) error {
	if err := m.checkEnabled(ctx, flags.target, PartHosts); err != nil {
		return err
	}
	all, err := m.chooseRanges(ctx, &spec, flags)
	if err != nil {
		return err
	}
	cluster.Spec.ClusterNetwork = creation.ClusterManifest(spec).Spec.ClusterNetwork
	return t.prepareHosts(ctx, m, flags, cluster, spec.Version, all, objects, func() error {
		return m.dryRunCreate(ctx, spec, []*unstructured.Unstructured{plan.Intent(clustertree.ClusterKind, cluster)})
	})
}

func clusterOfClass(spec *creation.Spec, class *clusterv1.ClusterClass, flags createFlags) (*clusterv1.Cluster, error) {
	values := flags.class.values
	if _, isVariable := creation.SchemaAt(class, []string{creation.ReplicasValue}); !isVariable {
		values = slices.DeleteFunc(slices.Clone(values), func(one string) bool {
			number, found := strings.CutPrefix(one, creation.ReplicasValue+"=")
			if count, err := strconv.ParseInt(number, 10, 32); found && err == nil && count >= 0 {
				spec.Workers = int32(count)
				return true
			}
			return false
		})
	}
	variables, err := creation.VariableValues(class, values)
	if err != nil {
		return nil, err
	}
	cluster := creation.ClusterManifest(*spec)
	cluster.Labels = nil
	cluster.Spec.InfrastructureRef, cluster.Spec.ControlPlaneRef = clusterv1.ContractVersionedObjectReference{}, clusterv1.ContractVersionedObjectReference{}
	cluster.Spec.Topology = clusterv1.Topology{
		ClassRef: clusterv1.ClusterClassRef{Name: class.Name}, Version: spec.Version, Variables: variables,
		ControlPlane: clusterv1.ControlPlaneTopology{Replicas: &spec.ControlPlanes},
	}
	if class.Namespace != cluster.Namespace {
		cluster.Spec.Topology.ClassRef.Namespace = class.Namespace
	}
	cluster.Spec.Topology.Workers, err = workersOfClass(spec, class, flags.class)
	return cluster, err
}

// workersOfClass returns one group for each class in the flags, and sets the total number of workers in spec.
func workersOfClass(spec *creation.Spec, class *clusterv1.ClusterClass, flags classFlags) (clusterv1.WorkersTopology, error) {
	var workers clusterv1.WorkersTopology
	switch deployments, pools := topology.WorkerClasses(class); {
	case spec.Workers == 0 || len(flags.workers)+len(flags.pools) > 0:
	case len(deployments) == 1:
		flags.workers = map[string]int{deployments[0]: int(spec.Workers)}
	case len(deployments) > 1:
		return workers, operations.UsageErrorf("ClusterClass %s has several classes of workers; choose with: --workers %s=1", class.Name, strings.Join(deployments, "=1,"))
	case len(pools) == 1:
		flags.pools = map[string]int{pools[0]: int(spec.Workers)}
	case len(pools) > 1:
		return workers, operations.UsageErrorf("ClusterClass %s has several classes of pools; choose with: --pools %s=1", class.Name, strings.Join(pools, "=1,"))
	default:
		return workers, operations.UsageErrorf("ClusterClass %s describes no workers; set --worker-machine-count 0", class.Name)
	}
	spec.Workers = 0
	for _, counts := range []map[string]int{flags.workers, flags.pools} {
		for _, name := range slices.Sorted(maps.Keys(counts)) {
			if counts[name] < 0 || counts[name] > maxGroupMachines {
				return workers, operations.UsageErrorf("%s=%d: set a number of machines from 0 to %d", name, counts[name], maxGroupMachines)
			}
			spec.Workers += int32(counts[name])
		}
	}
	for _, name := range slices.Sorted(maps.Keys(flags.workers)) {
		workers.MachineDeployments = append(workers.MachineDeployments, clusterv1.MachineDeploymentTopology{Class: name, Name: groupName(name), Replicas: new(int32(flags.workers[name]))})
	}
	for _, name := range slices.Sorted(maps.Keys(flags.pools)) {
		workers.MachinePools = append(workers.MachinePools, clusterv1.MachinePoolTopology{Class: name, Name: groupName(name), Replicas: new(int32(flags.pools[name]))})
	}
	return workers, nil
}

// maxGroupMachines is the limit of the API for a group of workers in a topology.
const maxGroupMachines = 10000

// groupName returns a valid name for the workers of a class, whose name can have other characters.
func groupName(class string) string {
	name := strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= '0' && r <= '9' {
			return r
		}
		return '-'
	}, strings.ToLower(class))
	if name = strings.Trim(name[:min(len(name), 40)], "-"); name == "" {
		return "workers"
	}
	return name
}

// computeObjects returns the objects that the controllers will create for a new Cluster.
func (m *managementCluster) computeObjects(ctx context.Context, class *clusterv1.ClusterClass, cluster *clusterv1.Cluster) (topology.Objects, error) {
	templates, err := m.readTemplates(ctx, class)
	if err != nil {
		return topology.Objects{}, err
	}
	upgrade, err := topology.NextVersions(cluster, class, topology.Existing{})
	if err != nil {
		return topology.Objects{}, err
	}
	return topology.Compute(topology.Input{Cluster: cluster, Class: class, Templates: templates, Versions: upgrade.Versions, Cancel: ctx.Done()})
}

// buildClassImages builds the missing images of the machines.
func (t *tool) buildClassImages(ctx context.Context, m *managementCluster, flags createFlags, objects topology.Objects, version string) error {
	names := []string{containers.DefaultLoadBalancerImage}
	templates := []*unstructured.Unstructured{objects.ControlPlaneMachines}
	for _, workers := range objects.Workers {
		templates = append(templates, workers.Infrastructure)
	}
	for _, template := range templates {
		if template == nil {
			continue
		}
		path := []string{"spec", "template", "spec", "customImage"}
		switch template.GetKind() {
		case "DevMachineTemplate":
			path = []string{"spec", "template", "spec", "backend", "docker", "customImage"}
		case "DevMachinePool":
			path = []string{"spec", "backend", "docker", "customImage"}
		case "DockerMachinePool":
			path = []string{"spec", "template", "customImage"}
		case "DockerMachineTemplate":
		default:
			return nil // machines of another provider
		}
		image, _, _ := unstructured.NestedString(template.Object, path...)
		if image == "" {
			image = containers.NodeImage(version)
		}
		if !slices.Contains(names, image) {
			names = append(names, image)
		}
	}
	missing, err := imageCheck{names: names, from: flags.from, local: m.isLocal(), dryRun: flags.dryRun}.findBuilds(ctx, m.containerEngine(flags.target), t.printNote)
	if err != nil || len(missing) == 0 || flags.dryRun {
		return err
	}
	return t.buildImages(ctx, m, flags.target, flags.from, missing, newProgress(t.err, t.now))
}

func (t *tool) applyClusterOfClass(ctx context.Context, m *managementCluster, spec creation.Spec, cluster *clusterv1.Cluster, flags createFlags) error {
	objects := []*unstructured.Unstructured{plan.Intent(clustertree.ClusterKind, cluster)}
	if !spec.InMemory {
		needed, err := m.needsResourceSet(ctx, spec)
		if err != nil {
			return err
		}
		if needed {
			objects = append(objects, plan.Intent(clustertree.ClusterResourceSetKind, creation.ResourceSetManifest(spec)))
		}
	}
	if flags.dryRun {
		return printObjects(t.out, flags.output, objects)
	}
	applied, created, err := m.createObjects(ctx, spec, flags, func() ([]*unstructured.Unstructured, error) { return objects, m.dryRunCreate(ctx, spec, objects) })
	if err != nil {
		return err
	}
	if flags.output != formatTable {
		if err := printObjects(t.out, flags.output, applied); err != nil {
			return err
		}
	}
	p := newProgress(t.err, t.now)
	p.println("Cluster %s/%s of class %s %s: %s, %s, Kubernetes %s.", spec.Namespace, spec.Name, cluster.Spec.Topology.ClassRef.Name, createdText(created),
		phrase.Plural(int(spec.ControlPlanes), "control-plane machine"), phrase.Plural(int(spec.Workers), "worker"), spec.Version)
	if flags.wait == 0 {
		p.println("See its progress with: slipway describe cluster %s%s --watch", shell.Quote(spec.Name), operations.NamespaceFlag(spec.Namespace))
		return nil
	}
	if err := t.waitForCluster(ctx, m, client.ObjectKey{Namespace: spec.Namespace, Name: spec.Name}, flags.wait, p, spec.InfrastructureRef()); err != nil {
		return err
	}
	if flags.output == formatTable {
		t.printClusterNextSteps(spec)
	}
	return nil
}
