// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/waves"
	"github.com/slipway-project/slipway/internal/model/settings"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
)

// The names of the controllers for ClusterSettings and for the settings of one Cluster.
const settingsController, clusterSettingsController = "clustersettings", "cluster-settings"

// namesShown limits the Clusters in a line about a fleet.
const namesShown = 4

func (s *Simulator) allSettings() (all []configv1.ClusterSettings) {
	for _, object := range apistore.TypedObjects[configv1.ClusterSettings](s.Store, settings.Kind) {
		all = append(all, *object)
	}
	return all
}

// ignoreSettings is for a user who may not list them. Their absence would look like a deletion; the records still have their effect.
func (s *Simulator) ignoreSettings() {
	s.settingsHidden = true
	s.steppers = slices.DeleteFunc(s.steppers, func(stepper *engine.Stepper) bool { return stepper.Name() == settingsController })
}

// byCluster joins the Clusters that have the same text.
type byCluster struct {
	texts    []string
	clusters map[string][]string
}

func (b *byCluster) add(cluster *clusterv1.Cluster, texts ...string) {
	if b.clusters == nil {
		b.clusters = map[string][]string{}
	}
	for _, text := range texts {
		if b.clusters[text] == nil {
			b.texts = append(b.texts, text)
		}
		b.clusters[text] = append(b.clusters[text], cluster.Namespace+"/"+cluster.Name)
	}
}

func (b *byCluster) lines() (lines []string) {
	for _, text := range b.texts {
		lines = append(lines, fmt.Sprintf("Cluster %s: %s", plan.JoinFirst(b.clusters[text], namesShown, ", "), text))
	}
	return lines
}

// addSettingChanges runs before the controllers. It includes the Clusters of later waves, which the forecast may not reach.
func (s *Simulator) addSettingChanges(ctx context.Context, f *Forecast, options ForecastOptions) {
	all, changes := s.allSettings(), byCluster{}
	for _, cluster := range s.clusterObjects() {
		wanted, err := settings.Resolve(all, cluster)
		if err != nil || s.settingsHidden || settings.IsNew(cluster) || cluster.DeletionTimestamp != nil {
			continue
		}
		fields := settings.Changes(cluster, wanted)
		if len(fields) == 0 {
			continue
		}
		s.changedSettings = append(s.changedSettings, client.ObjectKeyFromObject(cluster).String())
		before, after := settings.InEffect(cluster, settings.Recorded(cluster)), settings.InEffect(cluster, wanted)
		for _, field := range fields {
			changes.add(cluster, fmt.Sprintf("%s: %s -> %s", field, cmp.Or(before[field].Value, effective.Default(field), "unset"),
				settings.Describe(field, after[field])))
		}
		f.Losses = append(f.Losses, SettingLosses(ctx, func() engine.Workloads { return options.Source.Workloads }, cluster, wanted.On(cluster))...)
	}
	f.Settings = changes.lines()
}

// markChangedSettings keeps a forecast of classes from saying that nothing changes for such a Cluster.
func (s *Simulator) markChangedSettings(effects []ClusterEffect) {
	for i := range effects {
		if slices.Contains(s.changedSettings, effects[i].Cluster) {
			effects[i].Changes = append(slices.Clip(effects[i].Changes), "its settings, as listed below")
		}
	}
}

// addSettingRemarks runs after the controllers. It names the values of the files that the Clusters do not follow.
func (s *Simulator) addSettingRemarks(f *Forecast, dryRuns []DryRunResult) {
	written := s.pruned.names.Clone()
	for _, run := range dryRuns {
		written.Insert(displayName(run.After.GetKind(), client.ObjectKeyFromObject(run.After)))
	}
	all, owners, remarks := s.allSettings(), s.settingOwners(), byCluster{}
	for _, cluster := range s.clusterObjects() {
		if s.settingsHidden || len(all) == 0 && !settings.HasRecord(cluster) {
			continue
		}
		key := client.ObjectKeyFromObject(cluster)
		for _, remark := range settings.Remarks(all, cluster, owners[key]) {
			object := displayName(settings.Kind.Kind, client.ObjectKey{Namespace: key.Namespace, Name: remark.Object})
			if remark.State != settings.Pending && written.HasAny(object, displayName(clusterv1.ClusterKind, key)) {
				remarks.add(cluster, remark.Text)
			}
		}
	}
	f.Settings = append(f.Settings, remarks.lines()...)
	for i := range all {
		if name := displayName(settings.Kind.Kind, client.ObjectKeyFromObject(&all[i])); written.Has(name) {
			if warning := s.selectionWarning(&all[i]); warning != "" {
				f.Warnings = append(f.Warnings, name+": "+warning)
			}
		}
	}
}

func (s *Simulator) settingOwners() map[client.ObjectKey][]settings.Owner {
	owners := map[client.ObjectKey][]settings.Owner{}
	add := func(cluster string, owner settings.Owner) {
		key := client.ObjectKey{Namespace: owner.GetNamespace(), Name: cluster}
		owners[key] = append(owners[key], owner)
	}
	kind := controlplanev1.GroupVersion.WithKind(controlplanev1.KubeadmControlPlaneKind)
	for _, one := range apistore.TypedObjects[controlplanev1.KubeadmControlPlane](s.Store, kind) {
		add(one.Labels[clusterv1.ClusterNameLabel], settings.Owner{Object: one, Kind: kind.Kind, Conditions: one.Status.Conditions})
	}
	for _, one := range apistore.TypedObjects[clusterv1.MachineDeployment](s.Store, clusterv1.GroupVersion.WithKind(clusterv1.MachineDeploymentKind)) {
		add(one.Spec.ClusterName, settings.Owner{Object: one, Kind: clusterv1.MachineDeploymentKind})
	}
	return owners
}

// selectionWarning finds a mistyped name or label, and a clusterName that Kustomize has not renamed with its Cluster.
func (s *Simulator) selectionWarning(object *configv1.ClusterSettings) string {
	limits, selects, canary, renamed := settings.LimitsOf(object.Spec.Rollout, 1), false, false, ""
	for _, cluster := range s.clusterObjects() {
		if settings.Selects(object, cluster) {
			selects, canary = true, canary || limits.First == nil || limits.First.Matches(labels.Set(cluster.Labels))
		} else if mayBeRenamed(cluster, object) && (renamed == "" || cluster.Name == object.Name) {
			renamed = cluster.Name
		}
	}
	switch {
	case !selects && renamed != "":
		return fmt.Sprintf("it selects no Cluster; did you mean clusterName: %s? Kustomize's namePrefix and nameSuffix do not change that field", renamed)
	case !selects:
		return "it selects no Cluster; compare clusterName, className and clusterSelector with the Clusters of its namespace"
	case !canary:
		return waves.NoCanary(limits)
	}
	return ""
}

// mayBeRenamed reports whether the name of a Cluster is the clusterName of the settings with a prefix or a suffix.
func mayBeRenamed(cluster *clusterv1.Cluster, object *configv1.ClusterSettings) bool {
	name := object.Spec.ClusterName
	if name == "" || name == cluster.Name || cluster.Namespace != object.Namespace {
		return false
	}
	return strings.HasPrefix(cluster.Name, name) || strings.HasSuffix(cluster.Name, name)
}

// settleSettings is for a forecast of classes, in which no controller runs by itself. It assumes that all waves of settings succeed, and
// creates the built-in classes.
func (s *Simulator) settleSettings(ctx context.Context, f *ClassForecast) error {
	index := slices.IndexFunc(s.steppers, func(stepper *engine.Stepper) bool { return stepper.Name() == clusterSettingsController })
	if index < 0 {
		return nil
	}
	all := s.allSettings()
	for _, cluster := range s.clusterObjects() {
		key := client.ObjectKeyFromObject(cluster)
		if len(all) == 0 && builtin.ClassOf(cluster) == "" {
			continue
		}
		outcome, err := s.reconcileUntilIdle(ctx, s.steppers[index], key)
		if err != nil {
			return err
		}
		if outcome.Kind == plan.Blocked {
			if warning := fmt.Sprintf("Cluster %s: %s", key, outcome.Message); !slices.Contains(f.Warnings, warning) {
				f.Warnings, f.Held = append(f.Warnings, warning), append(f.Held, key.String())
			}
			continue
		}
		if wanted, _ := settings.Resolve(all, cluster); len(settings.Changes(cluster, wanted)) > 0 && !s.settingsHidden && !isPaused(cluster, cluster) {
			changed := s.Store.Find(clusterv1.GroupVersion.WithKind(clusterv1.ClusterKind).GroupKind(), key).DeepCopy()
			topology.Annotate(changed, keys.AppliedAnnotation, wanted.Encode())
			s.Store.Load(changed)
			if _, err := s.reconcileUntilIdle(ctx, s.steppers[index], key); err != nil {
				return err
			}
		}
	}
	return nil
}

func (f Forecast) settingsText() string {
	if len(f.Settings) == 0 {
		return ""
	}
	return "\nSettings:\n  " + strings.Join(f.Settings, "\n  ") + "\n"
}
