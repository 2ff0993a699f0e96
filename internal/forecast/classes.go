// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"context"
	"fmt"
	"maps"
	"runtime/debug"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/waves"
	"github.com/slipway-project/slipway/internal/model/settings"
	"github.com/slipway-project/slipway/internal/model/topology"
)

// ClusterEffect is the effect of a changed ClusterClass on one of its Clusters.
type ClusterEffect struct {
	// Cluster is "namespace/name".
	Cluster string `json:"cluster"`
	// ControlPlaneMachines and Workers are the numbers of machines that would be replaced.
	ControlPlaneMachines int32 `json:"replacedControlPlaneMachines"`
	Workers              int32 `json:"replacedWorkers"`
	// Machines are their names.
	Machines []string `json:"replacedMachines,omitempty"`
	// rollingOut are the objects that would replace them.
	rollingOut []types.UID
	// lacksValue is true if a changed object has the text of a variable without a value.
	lacksValue bool
	// Ways cover the groups of machines with a strategy for updates in place.
	Ways []Way `json:"ways,omitempty"`
	// Changes are the changed fields of the Cluster's objects.
	Changes []string `json:"changes,omitempty"`
	// Refused explains why the Cluster cannot follow the class.
	Refused string `json:"refused,omitempty"`
	// Postponed describes an upgrade that further changes wait for. The other fields do not include these changes.
	Postponed string `json:"postponed,omitempty"`
}

// ClassForecast describes the effects of changed classes or templates on all Clusters of the classes.
type ClassForecast struct {
	Changes []Change        `json:"changes"`
	Effects []ClusterEffect `json:"clusters"`
	// Mistakes are defects in the changed classes themselves.
	Mistakes []string `json:"mistakes,omitempty"`
	// Rollouts are the waves of the classes that limit how many Clusters change at the same time.
	Rollouts []ClassRollout `json:"rollouts,omitempty"`
	// Notes and Warnings belong into the Forecast.
	Notes    []string `json:"-"`
	Warnings []string `json:"-"`
	// Held are the Clusters whose rollout would wait for consent to the loss of volumes, or for a window that never opens.
	Held []string `json:"-"`
	// details adds the names of Machines to the text.
	details bool
	// rest has the losses, and the effects on settings and Helm charts.
	rest Forecast
}

// topologyController is the name of the controller that applies classes.
const topologyController = "topology"

// AffectedClasses returns the existing classes that dry runs change, directly or by a template. Unchanged objects count only if
// all are unchanged and none is deleted, because files often contain a class beside the Cluster that they change.
func AffectedClasses(ctx context.Context, reader client.Reader, dryRuns []DryRunResult, deletions ...Deletion) ([]types.NamespacedName, error) {
	classes := &clusterv1.ClusterClassList{}
	if err := reader.List(ctx, classes); err != nil {
		return nil, fmt.Errorf("list ClusterClasses: %w", err)
	}
	if changed := slices.DeleteFunc(slices.Clone(dryRuns), isUnchanged); len(changed)+len(deletions) > 0 {
		dryRuns = changed
	}
	var affected []types.NamespacedName
	for i := range classes.Items {
		class := &classes.Items[i]
		if slices.ContainsFunc(dryRuns, func(run DryRunResult) bool { return changesClass(class, run.After) }) {
			affected = append(affected, client.ObjectKeyFromObject(class))
		}
	}
	return affected, nil
}

func isUnchanged(run DryRunResult) bool {
	return run.Before != nil && len(Diff(run.Before, run.After).Fields) == 0
}

func changesClass(class *clusterv1.ClusterClass, object *unstructured.Unstructured) bool {
	kind := object.GroupVersionKind().GroupKind()
	if object.GetNamespace() != class.Namespace {
		return false
	}
	if kind == clusterv1.GroupVersion.WithKind(clusterv1.ClusterClassKind).GroupKind() {
		return object.GetName() == class.Name
	}
	return slices.ContainsFunc(topology.TemplatesOf(class), func(used topology.UsedTemplate) bool {
		ref := topology.ContractRef(used.Ref)
		return ref.GroupKind() == kind && ref.Name == object.GetName()
	})
}

// ForecastClasses returns the effects of changed classes, without the steps of each Cluster, so that it takes seconds for
// hundreds of Clusters.
func ForecastClasses(ctx context.Context, options ForecastOptions, classes []types.NamespacedName) (ClassForecast, error) {
	clusters, err := ClustersOfClasses(ctx, options.Source.Reader, classes)
	if err != nil {
		return ClassForecast{}, err
	}
	targets, changed := changedTopologies(options.DryRuns)
	return ForecastTopologies(ctx, options, sortedUnion(classes, targets), sortedUnion(clusters, changed))
}

// ForecastTopologies returns the effects of dry runs on some Clusters of some classes.
func ForecastTopologies(ctx context.Context, options ForecastOptions, classes, clusters []types.NamespacedName) (ClassForecast, error) {
	defer debug.SetGCPercent(debug.SetGCPercent(forecastGCPercent))
	forecast := ClassForecast{Changes: []Change{}, Effects: []ClusterEffect{}, Mistakes: classMistakes(options.DryRuns), details: options.Details}
	visible := visibilityFor(ctx, options)
	for _, dryRun := range options.DryRuns {
		forecast.Changes = append(forecast.Changes, visible.diff(dryRun.Before, dryRun.After))
	}
	options.Source.Namespaces = options.namespacesWith(slices.Concat(classes, clusters))
	simulator, err := newForClasses(ctx, options)
	if err != nil {
		return forecast, err
	}
	simulator.visible = visible
	var copied CopyResult
	simulator.copyFileSecrets(ctx, options.Source, options.DryRuns, &copied)
	protected, had, index := simulator.protections(), simulator.assets(), simulator.protectionIndex(nil)
	var newClusters []*unstructured.Unstructured // they belong to no wave
	for _, dryRun := range options.DryRuns {
		if dryRun.Before == nil && dryRun.After.GetKind() == clusterv1.ClusterKind {
			newClusters = append(newClusters, dryRun.After)
		} else {
			simulator.Store.AcceptDryRun(dryRun.After)
		}
	}
	if err := simulator.prune(ctx, options.Deletions, index); err != nil {
		return forecast, err
	}
	clusters = simulator.finishDeletions(clusters)
	simulator.addEndedProtections(&forecast.rest, protected)
	simulator.addSettingChanges(ctx, &forecast.rest, options)
	if err := simulator.settleSettings(ctx, &forecast); err != nil {
		return forecast, err
	}
	policies, err := simulator.removePolicies(ctx)
	if err != nil {
		return forecast, err
	}
	if forecast.Rollouts, err = simulator.forecastRollouts(ctx, classes); err != nil {
		return forecast, err
	}
	for _, cluster := range newClusters {
		simulator.Store.AcceptDryRun(cluster)
	}
	if len(newClusters) > 0 { // they may name a built-in class
		err = simulator.settleSettings(ctx, &forecast)
	}
	if err != nil {
		return forecast, err
	}
	simulator.removeWaves(classes)
	simulator.validateClassWrites()
	if forecast.Effects, err = simulator.classEffects(ctx, clusters, options.inFull); err != nil {
		return forecast, err
	}
	simulator.markChangedSettings(forecast.Effects)
	simulator.nameReplacedMachines(forecast.Effects)
	simulator.addVolumes(&forecast)
	simulator.addWindows(&forecast, policies)
	forecast.warnOfMissingValues()
	forecast.Notes = append(copied.Notes, simulator.extensionNotes(options.DryRuns)...)
	forecast.finishRollouts()
	forecast.Warnings = append(forecast.Warnings, simulator.flagWarnings(options.DryRuns, clusters)...)
	forecast.Warnings = simulator.withCanaryWarnings(forecast.Warnings, options.DryRuns)
	err = simulator.addRest(ctx, &forecast, options, had, clusters)
	return forecast, err
}

// addRest adds the effects beyond machines: losses, settings, deletions and charts.
func (s *Simulator) addRest(
	ctx context.Context, forecast *ClassForecast, options ForecastOptions, had map[types.NamespacedName]*assets, clusters []types.NamespacedName,
) error {
	forecast.rest.Losses = append(s.workerLosses(s.machineObjects()), forecast.rest.Losses...)
	forecast.rest.addSettings(ctx, options)
	s.addShrinkage(&forecast.rest, had, options.DryRuns, forecast.Effects)
	s.addSettingRemarks(&forecast.rest, options.DryRuns)
	if err := s.addDeletions(ctx, &forecast.rest, options.Source); err != nil {
		return err
	}
	forecast.Changes = append(forecast.Changes, forecast.rest.Changes...)
	return s.forecastCharts(ctx, options, clusters, &forecast.rest)
}

// finishRollouts ends each rollout at the first Cluster that refuses the change, and collects their warnings.
func (f *ClassForecast) finishRollouts() {
	for i := range f.Rollouts {
		f.Rollouts[i].stopAtRefusal(f.Effects)
		if warning := f.Rollouts[i].Warning; warning != "" {
			f.Warnings = append(f.Warnings, warning)
		}
	}
}

// namespacesWith returns the namespaces of some objects, of the applied settings, of other changes that can cause losses, and of the deletions.
func (o ForecastOptions) namespacesWith(objects []types.NamespacedName) []string {
	namespaces := map[string]bool{}
	for _, key := range objects {
		namespaces[key.Namespace] = true
	}
	for _, dryRun := range o.DryRuns {
		group := dryRun.After.GroupVersionKind().Group
		isOurs := strings.HasSuffix(group, clusterGroup) || strings.HasSuffix(group, ".slipway.dev")
		if dryRun.After.GetKind() == settings.Kind.Kind || isOurs && dryRun.Before != nil && !isUnchanged(dryRun) {
			namespaces[dryRun.After.GetNamespace()] = true
		}
	}
	for _, deletion := range o.Deletions {
		namespaces[deletion.Namespace()] = true
	}
	delete(namespaces, "")
	return slices.Sorted(maps.Keys(namespaces))
}

// newForClasses returns a simulator with a copy of the management cluster.
func newForClasses(ctx context.Context, options ForecastOptions) (*Simulator, error) {
	crds, err := ReadCRDs(ctx, options.Source.Reader, options.prunedKinds())
	if err == nil {
		err = useNamedVersions(ctx, options, crds)
	}
	if err != nil {
		return nil, err
	}
	simulator, err := New(Options{Scheme: options.Scheme, CRDs: crds, Start: options.Start, Controllers: options.Controllers})
	if err != nil {
		return nil, err
	}
	if err := simulator.copyForClasses(ctx, options.Source); err != nil {
		return nil, fmt.Errorf("copy the management cluster: %w", err)
	}
	return simulator, nil
}

func (s *Simulator) forecastRollouts(ctx context.Context, classes []types.NamespacedName) (rollouts []ClassRollout, _ error) {
	for _, class := range classes {
		rollout, err := s.forecastRollout(ctx, class)
		if err != nil {
			return nil, err
		}
		if rollout != nil {
			rollouts = append(rollouts, *rollout)
		}
	}
	return rollouts, nil
}

// Whole returns the forecast that contains this one.
func (f *ClassForecast) Whole() Forecast {
	whole := f.rest
	whole.Changes, whole.Classes = f.Changes, f
	whole.Notes, whole.Warnings = slices.Concat(f.Notes, whole.Notes), slices.Concat(f.Warnings, whole.Warnings)
	return whole
}

// missingValue is the text that Go templates write for an unknown variable.
const missingValue = "<no value>"

func (f *ClassForecast) warnOfMissingValues() {
	if at := slices.IndexFunc(f.Effects, func(effect ClusterEffect) bool { return effect.lacksValue }); at >= 0 {
		f.Warnings = append(f.Warnings, fmt.Sprintf("Objects of Cluster %s would contain %q. Check the names of the variables in the patches of its class.",
			f.Effects[at].Cluster, missingValue))
	}
}

// ClustersOfClasses returns the Clusters that use some classes.
func ClustersOfClasses(ctx context.Context, reader client.Reader, classes []types.NamespacedName) ([]types.NamespacedName, error) {
	list := &clusterv1.ClusterList{}
	if err := reader.List(ctx, list); err != nil {
		return nil, fmt.Errorf("list Clusters: %w", err)
	}
	var found []types.NamespacedName
	for i := range list.Items {
		if cluster := &list.Items[i]; cluster.Spec.Topology.IsDefined() && slices.Contains(classes, topology.ClassOf(cluster)) {
			found = append(found, client.ObjectKeyFromObject(cluster))
		}
	}
	slices.SortFunc(found, func(a, b types.NamespacedName) int { return strings.Compare(a.String(), b.String()) })
	return found, nil
}

// removeWaves removes the limits of classes, so that all Clusters get the changed class at once.
func (s *Simulator) removeWaves(classes []types.NamespacedName) {
	kind := clusterv1.GroupVersion.WithKind(clusterv1.ClusterClassKind).GroupKind()
	for _, key := range classes {
		if class := s.Store.Find(kind, key); class != nil {
			changed := class.DeepCopy()
			annotations := changed.GetAnnotations()
			delete(annotations, waves.MaxChangingAnnotation)
			delete(annotations, waves.FirstAnnotation)
			delete(annotations, waves.MinHealthyAnnotation)
			changed.SetAnnotations(annotations)
			s.Store.Load(changed)
		}
	}
}

// classEffect lets only the topology controller act, and compares the objects of the Cluster.
func (s *Simulator) classEffect(ctx context.Context, cluster types.NamespacedName) (ClusterEffect, error) {
	const maxSteps = 20 // the controller calls and records hooks, stores defaults, sets references and applies objects in separate steps
	effect := ClusterEffect{Cluster: cluster.String()}
	index := slices.IndexFunc(s.steppers, func(stepper *engine.Stepper) bool { return stepper.Name() == topologyController })
	if index < 0 {
		return effect, fmt.Errorf("this build has no controller %s", topologyController)
	}
	for range maxSteps {
		existing := map[plan.Ref]*unstructured.Unstructured{}
		next, err := s.steppers[index].Plan(ctx, cluster)
		if err != nil {
			return effect, err
		}
		switch {
		case next.Outcome.Reason == configv1.WaitingForSettingsReason:
			s.now = s.now.Add(settings.CommitTime)
			continue
		case next.Outcome.Kind == plan.Blocked, next.Outcome.Reason == runtimev1.ExtensionFailedReason:
			effect.Refused = next.Outcome.Message
		case len(next.Violations) > 0:
			effect.Refused = strings.Join(next.Violations, "; ")
		case next.Outcome.Reason == clusterv1.PausedReason:
			effect.Refused = next.Outcome.Message + ": resume it to see the effects"
		}
		if effect.Refused != "" {
			return effect, nil
		}
		for _, action := range next.Planned {
			ref := action.Target()
			existing[ref] = s.Store.Find(ref.GroupKind(), client.ObjectKey{Namespace: ref.Namespace, Name: ref.Name})
		}
		if len(next.Planned) == 0 {
			if next.Outcome.Reason == clusterv1.ClusterUpgradingReason || next.Outcome.Reason == runtimev1.LifecycleHookBlockingReason {
				effect.Postponed = next.Outcome.Message
			}
			return effect, nil
		}
		result, err := s.steppers[index].Reconcile(ctx, cluster)
		if err != nil {
			return effect, err
		}
		if result.Failure != nil {
			effect.Refused = result.Failure.Message
			return effect, nil
		}
		for _, action := range next.Planned {
			ref := action.Target()
			if after := s.Store.Find(ref.GroupKind(), client.ObjectKey{Namespace: ref.Namespace, Name: ref.Name}); after != nil {
				s.addEffect(ctx, &effect, existing[ref], after)
			}
		}
		s.addPoolMachines(&effect, existing)
		effect.Changes = append(effect.Changes, deletions(next.Planned)...)
	}
	return effect, nil
}

// newObjectPrefix begins the change for an object that replaces none.
const newObjectPrefix = "new "

// addEffect adds the changes of one object. A new template is compared with the one that it replaces.
func (s *Simulator) addEffect(ctx context.Context, effect *ClusterEffect, before, after *unstructured.Unstructured) {
	effect.lacksValue = effect.lacksValue || strings.Contains(fmt.Sprint(after.Object["spec"]), missingValue)
	kind := after.GroupVersionKind().GroupKind()
	if before == nil {
		if previous := after.GetAnnotations()[topology.ReplacesAnnotation]; previous != "" {
			before = s.Store.Find(kind, client.ObjectKey{Namespace: after.GetNamespace(), Name: previous})
		}
	}
	if before == nil {
		effect.Changes = append(effect.Changes, newObjectPrefix+after.GetKind())
		return
	}
	var fields []string
	for _, change := range s.visible.diff(before, after).Fields {
		if !isBookkeeping(change.Path) {
			fields = append(fields, after.GetKind()+" "+change.String())
		}
	}
	effect.Changes = append(effect.Changes, fields...)
	replaces := func(changed bool) bool {
		return releasesRollout(before, after) || changed && !s.chooseWay(ctx, effect, before, after)
	}
	switch {
	case kind == schema.GroupKind{Group: clusterGroup, Kind: clusterv1.MachineDeploymentKind}:
		old, changed := &clusterv1.MachineDeployment{}, &clusterv1.MachineDeployment{}
		if fromUnstructured(before, old) && fromUnstructured(after, changed) && replaces(!machines.EqualTemplates(old.Spec.Template, changed.Spec.Template)) {
			effect.Workers += ptr.Deref(old.Status.Replicas, 0)
			effect.rollingOut = append(effect.rollingOut, before.GetUID())
		}
	case strings.HasPrefix(kind.Group, "controlplane.") && replaces(replacesControlPlane(before, after)):
		object := contract.Object{Unstructured: before, Contract: contract.V1Beta2}
		effect.ControlPlaneMachines += ptr.Deref(object.Replicas().Current, 0)
		effect.rollingOut = append(effect.rollingOut, before.GetUID())
	}
}

// isBookkeeping reports whether the controllers choose the value of a field, not the author of the class.
func isBookkeeping(path string) bool {
	if strings.Contains(path, "metadata.labels") || strings.Contains(path, "metadata.annotations") || strings.HasPrefix(path, "spec.selector.") {
		return strings.Contains(path, "slipway.dev/") && !strings.Contains(path, inplace.StrategyAnnotation) || strings.Contains(path, clusterGroup+"/")
	}
	return strings.HasPrefix(path, "metadata.") || strings.HasSuffix(path, "Ref.name")
}

func fromUnstructured(object *unstructured.Unstructured, into any) bool {
	return runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, into) == nil
}

// replacesControlPlane reports whether a control plane replaces its machines because of a change. Numbers, metadata and
// settings for new or deleted machines change in place.
func replacesControlPlane(before, after *unstructured.Unstructured) bool {
	inPlace := []string{"metadata.", "spec.replicas", "spec.rollout", "spec.remediation", "spec.machineNaming", "spec.machineTemplate.metadata"}
	if topology.SameKubeadmConfig(before, after, "spec", "kubeadmConfigSpec") {
		inPlace = append(inPlace, "spec.kubeadmConfigSpec")
	}
	for _, field := range machines.InPlaceFields("/spec/machineTemplate/spec") {
		inPlace = append(inPlace, strings.ReplaceAll(field[1:], "/", "."))
	}
	return slices.ContainsFunc(Diff(before, after).Fields, func(change FieldChange) bool {
		return !slices.ContainsFunc(inPlace, func(prefix string) bool { return strings.HasPrefix(change.Path, prefix) })
	})
}
