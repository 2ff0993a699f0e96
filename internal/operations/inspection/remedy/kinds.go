// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"fmt"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/safety/waves"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

// forOwnKind is for the kinds that stand alone.
func (a Advisor) forOwnKind(cause diagnosis.Problem) []Suggestion {
	c, namespace := cause.Condition, operations.NamespaceFlag(cause.GetNamespace())
	_, isPaused := cause.GetAnnotations()[clusterv1.PausedAnnotation]
	_, namesCluster := cause.AwaitedCluster()
	switch {
	case cause.Kind == diagnosis.AddressClaimKind:
		return a.forAddressClaim(cause)
	case c.Type == clusterv1.PausedCondition:
		return a.forPause(cause)
	case c.Reason == clusterv1.PausedReason && isPaused:
		return Advisor{}.forPause(cause) // the pause of a Cluster is another one
	case c.Reason == diagnosis.NotReportedReason && !namesCluster, c.Reason == diagnosis.NotObservedReason:
		return []Suggestion{advice("if this lasts, check that the controllers run:"), run("slipway status")}
	case c.Reason == waves.ProvingReason:
		return a.forProving(cause)
	case c.Reason == waves.StoppedReason:
		return a.forStoppedWave(cause)
	case c.Reason == configv1.NoClustersReason:
		return []Suggestion{advice("compare the selection with the Clusters:"), run("kubectl get clusters --show-labels%s", namespace), a.edit(cause.Object)}
	}
	switch cause.Kind {
	case configv1.ClusterSettingsKind:
		return a.forSettings(cause)
	case clusterv1.ClusterClassKind:
		return a.forClass(cause)
	case maintenancev1.MaintenancePolicyKind:
		return a.forPatches(cause)
	case runtimev1.ExtensionConfigKind:
		return a.forExtension(cause)
	case storagev1.VolumeTaskKind:
		return forTask(cause)
	}
	return a.forClusterPolicy(cause)
}

func describe(cause diagnosis.Problem) Suggestion {
	return run("kubectl describe %s %s%s", kubectlResource(cause.Object), cause.GetName(), operations.NamespaceFlag(cause.GetNamespace()))
}

// whyAwaited is empty if the cause names no Cluster.
func whyAwaited(cause diagnosis.Problem) []Suggestion {
	if key, found := cause.AwaitedCluster(); found {
		return []Suggestion{run("slipway why cluster/%s%s", key.Name, operations.NamespaceFlag(key.Namespace))}
	}
	return nil
}

func (a Advisor) forProving(cause diagnosis.Problem) []Suggestion {
	return []Suggestion{advice("to stop the next wave, take the change back before that time:"), a.edit(cause.Object)}
}

func (a Advisor) forStoppedWave(cause diagnosis.Problem) []Suggestion {
	return []Suggestion{advice("if the change is sound, run the command in the root cause; otherwise correct it:"), a.edit(cause.Object)}
}

func (a Advisor) forClass(cause diagnosis.Problem) []Suggestion {
	overview := run("slipway describe class %s%s", cause.GetName(), operations.NamespaceFlag(cause.GetNamespace()))
	switch c := cause.Condition; {
	case c.Type == clusterv1.DeletingCondition:
		return []Suggestion{advice("delete its Clusters, or choose another class in their spec.topology.classRef; this lists them:"), overview}
	case c.Type == clusterv1.RefVersionsUpToDateCondition:
		return []Suggestion{advice("apply the missing templates, install their provider, or correct the references:"), a.edit(cause.Object)}
	case c.Reason == runtimev1.WaitingForExtensionReason:
		return []Suggestion{run("kubectl get extensionconfigs")}
	case c.Type == clusterv1.RollingOutCondition && c.Status == metav1.ConditionTrue:
		return append(whyAwaited(cause), overview)
	}
	return a.forWrongField(cause)
}

func (a Advisor) forPatches(cause diagnosis.Problem) []Suggestion {
	switch c := cause.Condition; {
	case c.Type == maintenancev1.ValidCondition:
		return a.forWrongField(cause)
	case cause.IsHeld():
		key, _ := cause.AwaitedCluster()
		return []Suggestion{
			advice("an override of the windows starts no patch version; change the policies that select Cluster " + key.Name + ", or upgrade it yourself:"),
			run("kubectl get maintenancepolicies%s", operations.NamespaceFlag(cause.GetNamespace())), a.edit(cause.Object),
		}
	case cause.NeedsAction && c.Reason != clusterv1.PausedReason:
		return []Suggestion{advice("follow the root cause; or take the version out of spec.patchVersions.versions:"), a.edit(cause.Object)}
	}
	return append(whyAwaited(cause), describe(cause))
}

// forExtension passes no namespace, which the kind lacks.
func (Advisor) forExtension(cause diagnosis.Problem) []Suggestion {
	if !cause.NeedsAction {
		return []Suggestion{run("kubectl describe extensionconfig %s", cause.GetName())}
	}
	return []Suggestion{
		advice("start or correct the extension, whose discovery is repeated; or correct its address, caBundle or namespaceSelector:"),
		run("kubectl edit extensionconfig %s", cause.GetName()),
	}
}

func (a Advisor) forClusterPolicy(cause diagnosis.Problem) []Suggestion {
	key, _ := cause.AwaitedCluster()
	namespace := operations.NamespaceFlag(cause.GetNamespace())
	switch cause.Condition.Reason {
	case diagnosis.SupersededReason:
		return []Suggestion{
			advice("make the change in the older policy, or take the Clusters out of its clusterSelector:"),
			run("kubectl get %s%s", kubectlResource(cause.Object), namespace),
		}
	case etcdv1.SnapshotsNotSupportedReason, volumetasks.UnknownTimeZoneReason:
		return []Suggestion{advice("make the change that the root cause names:"), a.edit(cause.Object)}
	case etcdv1.SnapshotFailedReason, etcdv1.SnapshotSavedReason:
		return append([]Suggestion{
			advice("correct the store, its Secret or the policy:"), a.edit(cause.Object),
			advice("then try at once:"), run("slipway snapshot create %s%s", key.Name, namespace), advice("or look for a cause in the cluster:"),
		}, whyAwaited(cause)...)
	case storagev1.VolumeBackupFailedReason, storagev1.VolumeTaskBlockedReason, storagev1.VolumeBackupOverdueReason:
		return append([]Suggestion{advice("list the tasks; slipway why explains each:"), run("kubectl get volumetasks%s", namespace)}, whyAwaited(cause)...)
	}
	return whyAwaited(cause)
}

func (Advisor) forSnapshots(cluster diagnosis.Problem) []Suggestion {
	return []Suggestion{
		advice("correct the store, its Secret or the EtcdSnapshotPolicy, and try at once:"),
		run("slipway snapshot create %s%s", cluster.GetName(), operations.NamespaceFlag(cluster.GetNamespace())),
	}
}

func forTask(cause diagnosis.Problem) []Suggestion {
	task := &storagev1.VolumeTask{}
	if runtime.DefaultUnstructuredConverter.FromUnstructured(cause.Content(), task) != nil {
		return []Suggestion{describe(cause)}
	}
	spec, namespace := task.Spec, operations.NamespaceFlag(task.Namespace)
	command := func(verb string) Suggestion {
		return Suggestion{Text: volumetasks.Command(verb, task.Namespace, spec.ClusterName, spec.Claim), Command: true}
	}
	switch c := cause.Condition; {
	case c.Type == storagev1.PodsStoppedCondition:
		inCluster, _, _ := strings.Cut(spec.Claim, "/")
		cluster := &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: task.Namespace, Name: spec.ClusterName}}
		pods := Advisor{Tree: clustertree.Tree{Cluster: cluster}}.runInWorkload("-n %s get pods,events", inCluster)
		return append([]Suggestion{advice("the task has ended; look for the cause at the Pods:")}, pods...)
	case c.Reason == storagev1.ClaimHasDataReason:
		return []Suggestion{advice("cancel the task; if the data may be lost, then repeat the restore with --overwrite:"), command("cancel")}
	case c.Reason == storagev1.VolumeTaskBlockedReason:
		return []Suggestion{advice("the task continues when the root cause is solved; or end it:"), command("cancel")}
	case c.Reason == storagev1.TaskFailedAfterSwitchReason:
		return []Suggestion{advice("the task has made a copy; see which copies are left:"), run("slipway volume list %s%s", spec.ClusterName, namespace)}
	case c.Reason == storagev1.TaskFailedReason && spec.Action == storagev1.Restore:
		return []Suggestion{
			advice("solve the root cause, and repeat the restore; these backups exist:"), run("slipway volume backups %s%s", spec.ClusterName, namespace),
		}
	case c.Reason == storagev1.TaskFailedReason:
		return []Suggestion{advice("solve the root cause, and start a new task, with the flags of this one:"), command(strings.ToLower(string(spec.Action)))}
	}
	return []Suggestion{run("kubectl get volumetask %s%s --watch", task.Name, namespace)}
}

func (Advisor) forAddressClaim(cause diagnosis.Problem) []Suggestion {
	pool, _, _ := unstructured.NestedStringMap(cause.Content(), "spec", "poolRef")
	resource := strings.TrimSuffix(strings.ToLower(pool["kind"])+"."+pool["apiGroup"], ".")
	return []Suggestion{
		advice("check that an IPAM provider runs, and that the pool exists and has a free address:"), run("slipway provider list"),
		run("kubectl describe %s %s%s", resource, pool["name"], operations.NamespaceFlag(cause.GetNamespace())),
	}
}

// kindNotes explain an object that is ready without having an effect, or with a flaw.
func kindNotes(start clustertree.Object) (notes []string) {
	field := func(name string) any {
		value, _, _ := unstructured.NestedFieldNoCopy(start.Content(), "status", name)
		return value
	}
	const selectsNone = "It selects no Cluster."
	switch ready := conditions.Find(start.Conditions, clusterv1.ReadyCondition); start.Kind {
	case storagev1.VolumePolicyKind, etcdv1.EtcdSnapshotPolicyKind:
		if ready != nil && ready.Status == metav1.ConditionTrue {
			return []string{ready.Message + "."}
		}
	case helmv1.HelmChartProxyKind:
		if ready != nil && field("matchingClusters") == nil {
			return []string{selectsNone}
		}
	case maintenancev1.MaintenancePolicyKind:
		if field("clusters") == int64(0) {
			return []string{selectsNone}
		}
	case storagev1.VolumeTaskKind:
		if warning := field("warning"); warning != nil {
			return []string{fmt.Sprint("Warning: ", warning)}
		}
	case clusterv1.ClusterClassKind:
		if c := conditions.Find(start.Conditions, clusterv1.RefVersionsUpToDateCondition); c != nil && c.Reason == clusterv1.RefVersionsNotUpToDateReason {
			return []string{"It works, but " + c.Message + "."}
		}
	}
	return nil
}
