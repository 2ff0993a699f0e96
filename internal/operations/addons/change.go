// SPDX-License-Identifier: Apache-2.0

package addons

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/machines/features"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/settings"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

// None is the empty list of add-ons.
const None = "none"

// ParseNames reads a list with commas, and returns it in the order of known.
func ParseNames(text string, known []string) ([]string, error) {
	names := strings.Split(strings.ReplaceAll(text, " ", ""), ",")
	for _, name := range names {
		if !slices.Contains(known, name) {
			return nil, operations.UsageErrorf("%q is not an add-on; use %s", name, strings.Join(known, ", "))
		}
	}
	return slices.DeleteFunc(slices.Clone(known), func(name string) bool { return !slices.Contains(names, name) }), nil
}

// Defaults returns the add-ons that need no further input.
func Defaults(hasAddresses bool) []string {
	return slices.DeleteFunc(slices.Clone(addons.Optional), func(name string) bool { return name == addons.LoadBalancer && !hasAddresses })
}

// ErrNoAddresses refuses a load balancer on hosts.
var ErrNoAddresses = operations.UsageErrorf("%s",
	"the add-on load-balancer needs free addresses of the hosts' network; add them, such as --load-balancer-addresses 10.0.0.200-10.0.0.220, "+
		"or use the nodes' own with "+effective.NodeAddresses+": true in ClusterSettings")

// Change is a request of slipway addons.
type Change struct {
	Enable bool
	// Names are empty for the defaults, which never include network policies.
	Names     []string
	Addresses string
}

// Apply returns a copy of the Cluster with the new annotations.
func (c Change) Apply(tree clustertree.Tree) (*clusterv1.Cluster, error) {
	cluster, names := tree.Cluster.DeepCopy(), c.Names
	if err := c.check(tree); err != nil {
		return nil, fmt.Errorf("cannot change the add-ons of Cluster %s: %w", cluster.Name, err)
	}
	set := func(key, value string) { metav1.SetMetaDataAnnotation(&cluster.ObjectMeta, key, value) }
	if c.Addresses != "" {
		set(addons.AddressesAnnotation, c.Addresses)
	}
	hasAddresses := !onHosts(cluster) || addons.Addresses(cluster) != "" || addons.OnNodeAddresses(cluster)
	if len(names) == 0 {
		names = Defaults(hasAddresses)
	}
	switch named := slices.Contains(names, addons.LoadBalancer); {
	case named && !c.Enable:
		delete(cluster.Annotations, addons.AddressesAnnotation)
		delete(cluster.Annotations, addons.SubnetAnnotation)
	case named && !hasAddresses:
		return nil, ErrNoAddresses
	case !named && c.Addresses != "":
		return nil, operations.UsageErrorf("--load-balancer-addresses is for the add-on load-balancer; name it too")
	}
	var selected []string
	for _, name := range addons.Optional {
		if named := slices.Contains(names, name); named && c.Enable || !named && addons.Selected(cluster, name) {
			selected = append(selected, name)
		}
	}
	// A value that the files give needs no annotation, which would override their later edits.
	fromFiles := settings.Recorded(cluster)
	choose := func(key, value string) {
		if recorded := fromFiles[keys.Annotation(key).Field]; recorded.Text == value && (recorded.Object() != "" || builtin.IsCurrent(cluster)) {
			delete(cluster.Annotations, key)
		} else {
			set(key, value)
		}
	}
	// With None, the controller still removes objects that a restore brings back.
	choose(addons.SelectionAnnotation, cmp.Or(strings.Join(selected, ","), None))
	// Also the value "false" says that the agents have the tunnel, unlike the agents of an older cluster.
	if slices.Contains(names, addons.Policies) && (c.Enable || addons.Selected(cluster, addons.Policies)) {
		choose(addons.PoliciesAnnotation, fmt.Sprint(c.Enable))
	}
	return cluster, nil
}

func onHosts(cluster *clusterv1.Cluster) bool {
	return cluster.Spec.InfrastructureRef.Kind == hostsv1.HostClusterKind
}

func (c Change) check(tree clustertree.Tree) error {
	cluster := tree.Cluster
	switch paused, why := lifecycle.Paused(cluster, cluster); {
	case cluster.DeletionTimestamp != nil:
		return errors.New("it is being deleted")
	case paused:
		return errors.New(why)
	case slices.Contains(c.Names, addons.Encryption) && c.Enable != addons.Selected(cluster, addons.Encryption):
		return fmt.Errorf("only ClusterSettings switch encryption; set %s: %t there", effective.Encrypt, c.Enable)
	case !c.Enable:
	case features.OfOtherProvider(cluster.Spec.InfrastructureRef.Kind):
		return addons.FeatureOf(c.Names...).CheckCluster(cluster)
	case !slices.ContainsFunc(tree.Machines, func(m clusterv1.Machine) bool { return addons.RunsPods(m.Spec.ProviderID) }):
		return errors.New("none of its machines runs Pods; wait for the first one, unless the cluster is in memory")
	}
	return nil
}

// Write changes the Cluster of a tree, and returns the result.
func (c Change) Write(ctx context.Context, api client.Client, tree clustertree.Tree) (*clusterv1.Cluster, error) {
	key := client.ObjectKeyFromObject(tree.Cluster)
	for attempt := 1; ; attempt++ {
		tree.Cluster = &clusterv1.Cluster{}
		if err := api.Get(ctx, key, tree.Cluster); err != nil {
			return nil, fmt.Errorf("read Cluster %s: %w", key, err)
		}
		changed, err := c.Apply(tree)
		if err == nil && c.Addresses != "" {
			changed.Annotations[addons.SubnetAnnotation], err = CheckAddresses(ctx, api, changed, changed.Spec.ControlPlaneEndpoint.Host, "")
		}
		if err == nil {
			err = api.Patch(ctx, changed, client.MergeFromWithOptions(tree.Cluster, client.MergeFromWithOptimisticLock{}), operations.FieldOwner)
		}
		if !apierrors.IsConflict(err) || attempt == operations.MaxWriteAttempts {
			return changed, err
		}
	}
}

// Unfinished explains a wait that has ended without a problem in the conditions.
func Unfinished(cluster *clusterv1.Cluster) error {
	if report := addons.ReportOf(cluster); len(report.In(addons.Lacking)) > 0 {
		return errors.New(report.Summary())
	} else if len(report.Addons) > 0 && report.Request == "" {
		return errors.New("no controller has reported on the add-ons; earlier versions of Slipway ignore them")
	}
	return nil
}

// Problems returns none until the controller has answered the settings, because the change may solve the earlier ones.
func Problems(tree clustertree.Tree) []diagnosis.Problem {
	if report := addons.ReportOf(tree.Cluster); len(report.Addons) > 0 && report.Request != addons.RequestOf(tree.Cluster) {
		return nil
	}
	return diagnosis.AddonProblems(tree)
}

// Steps are done when a change, which has resulted in the Cluster changed, has taken effect.
func (c Change) Steps(changed *clusterv1.Cluster, tree clustertree.Tree) []diagnosis.Step {
	report, objects := addons.ReportOf(tree.Cluster), diagnosis.Step{Title: "Objects"}
	objects.Done = slices.Equal(addons.Selection(tree.Cluster), addons.Selection(changed)) &&
		tree.Cluster.Annotations[addons.AddressesAnnotation] == changed.Annotations[addons.AddressesAnnotation]
	for _, name := range report.In(addons.Queued, addons.Changing, addons.Lacking) {
		if slices.Contains(c.Names, name) || len(c.Names) == 0 {
			entry := report.Addons[name]
			objects.Done, objects.Detail = false, name+": "+cmp.Or(entry.Detail, strings.ToLower(string(entry.State)))
		}
	}
	ready := conditions.Find(tree.Cluster.Status.Conditions, addons.ReadyCondition)
	if ready == nil || !c.Enable && !slices.Contains(c.Names, addons.Policies) {
		return []diagnosis.Step{objects}
	}
	if (ready.Reason == clusterv1.ReadyReason || ready.Reason == addons.LackingReason) && ready.Message != report.Summary() {
		return []diagnosis.Step{objects, {Title: "Add-ons", Detail: "not reported yet"}} // the condition is older than the report
	}
	return append([]diagnosis.Step{objects}, diagnosis.AddonSteps(tree)...)
}

// Verify returns an error if a finished change has not had the effect that the user relies on.
func (c Change) Verify(cluster *clusterv1.Cluster) error {
	if entry := addons.ReportOf(cluster).Addons[addons.Policies]; c.Enable && slices.Contains(c.Names, addons.Policies) && entry.State == addons.Aside {
		return fmt.Errorf("Slipway does not enforce NetworkPolicies: %s", entry.Detail)
	}
	if entry := addons.ReportOf(cluster).Addons[addons.Encryption]; c.Enable && slices.Contains(c.Names, addons.Encryption) && entry.State == addons.Aside {
		return fmt.Errorf("Slipway does not encrypt the traffic of Pods: %s", entry.Detail)
	}
	return nil
}

// Row is the state of one add-on.
type Row struct {
	Name string `json:"name"`
	addons.Entry
}

// Rows has all add-ons, selected or not, and the encryption of a Cluster that has it.
func Rows(cluster *clusterv1.Cluster) (rows []Row) {
	report := addons.ReportOf(cluster)
	for _, name := range addons.All {
		entry := cmp.Or(report.Addons[name], addons.Entry{State: "Off"})
		if name == addons.LoadBalancer && entry.State == addons.Installed {
			entry.Detail = addons.Addresses(cluster)
			if addons.OnNodeAddresses(cluster) {
				entry.Detail = strings.TrimSuffix("the addresses of the nodes; "+entry.Warning, "; ")
			}
		}
		rows = append(rows, Row{name, entry})
	}
	if entry, found := report.Addons[addons.Encryption]; found {
		rows = append(rows, Row{addons.Encryption, entry})
	}
	return rows
}
