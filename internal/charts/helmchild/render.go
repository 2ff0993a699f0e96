// SPDX-License-Identifier: Apache-2.0

package helmchild

import (
	"cmp"
	"slices"
	"strings"

	"helm.sh/helm/v4/pkg/action"
	chartcommon "helm.sh/helm/v4/pkg/chart/common"
	"helm.sh/helm/v4/pkg/release"
	releasecommon "helm.sh/helm/v4/pkg/release/common"
	releasev1 "helm.sh/helm/v4/pkg/release/v1"
	"helm.sh/helm/v4/pkg/storage"
	"helm.sh/helm/v4/pkg/storage/driver"

	"github.com/slipway-project/slipway/internal/charts/runner"
	"github.com/slipway-project/slipway/internal/model/addons/helm"
)

func (o *operation) render() (result helm.Rendered, err error) {
	if len(o.Kubeconfig) == 0 {
		o.config = action.NewConfiguration()
	} else if err := o.connectReadOnly(); err != nil {
		return result, err
	}
	if o.Removal {
		if len(o.history) > 0 {
			err = o.predictClaims(o.history[0].Manifest, "", &result)
		}
		return result, err
	}
	if err := o.load(); err != nil {
		return result, err
	}
	result = helm.Rendered{Chart: o.Chart, Unchanged: o.unchanged()}
	deployed, _ := o.current()
	if deployed != nil {
		result.DeployedVersion = deployed.Chart.Metadata.Version
		if result.Deployed, err = o.hidden.inManifest(o.withHooks(deployed, false)); err != nil || result.Unchanged {
			result.Desired = result.Deployed
			return result, err
		}
	}
	desired, err := o.dryRun(deployed != nil)
	if err != nil {
		return result, err
	}
	result.Desired, err = o.hidden.inManifest(o.withHooks(desired.(*releasev1.Release), deployed == nil))
	if err == nil && o.objects != nil {
		err = o.predictEffects(deployed, desired.(*releasev1.Release), &result)
	}
	return result, err
}

// predictEffects adds the results that need the cluster.
func (o *operation) predictEffects(deployed, desired *releasev1.Release, result *helm.Rendered) (err error) {
	manifest := desired.Manifest
	if o.objects.outdated, err = o.changedCRDs(); err != nil {
		return err
	}
	for _, one := range o.objects.outdated {
		result.ChangedCRDs = append(result.ChangedCRDs, one.Name)
	}
	// A hook may upgrade the CRDs.
	hasJob := slices.ContainsFunc(desired.Hooks, func(hook *releasev1.Hook) bool {
		return hook.Kind == "Job" && slices.Contains(hook.Events, releasev1.HookPreUpgrade)
	})
	if len(result.ChangedCRDs) > 0 && !o.Options.Upgrade.CRDs && !hasJob {
		built, err := o.objects.buildKnown(manifest)
		if err = cmp.Or(err, o.objects.checkFields(built)); err != nil {
			return err
		}
	}
	switch {
	case deployed != nil:
		return o.predictClaims(deployed.Manifest, manifest, result)
	case o.Predecessor.Name != "":
		return o.checkSuccessor(o.withHooks(desired, true))
	}
	return nil
}

// withHooks puts the hooks of an installation or an upgrade before the manifest. Hooks with generateName cannot be compared.
func (o *operation) withHooks(revision *releasev1.Release, installs bool) string {
	var parts []string
	for _, hook := range revision.Hooks {
		if !o.Options.DisableHooks && hook.Name != "" && slices.ContainsFunc(hook.Events, dueEvents(installs)) {
			parts = append(parts, hook.Manifest)
		}
	}
	return strings.Join(append(parts, documents(revision.Manifest)...), "\n---\n")
}

// connectReadOnly gives Helm a settled copy of the history, because it refuses even a dry run for a pending release.
func (o *operation) connectReadOnly() error {
	if err := o.connect(); err != nil {
		return err
	}
	if err := o.readHistory(); err != nil {
		return err
	}
	o.objects.skipUnknown, o.objects.hides = true, o.isNoConflict
	o.config.Releases = storage.Init(driver.NewMemory())
	for _, revision := range o.history {
		if runner.Unfinished(revision.Info.Status.String()) {
			revision.Info.Status = releasecommon.StatusFailed
		}
		if err := o.config.Releases.Create(revision); err != nil {
			return err
		}
	}
	return nil
}

func (o *operation) dryRun(installed bool) (desired release.Releaser, err error) {
	if installed {
		upgrade := o.upgrade()
		upgrade.DryRunStrategy = action.DryRunServer
		return upgrade.Run(o.Name, o.chart, o.values)
	}
	install := o.install()
	install.DryRunStrategy = action.DryRunServer
	if len(o.Kubeconfig) == 0 {
		install.DryRunStrategy = action.DryRunClient
		if o.KubernetesVersion != "" {
			if install.KubeVersion, err = chartcommon.ParseKubeVersion(o.KubernetesVersion); err != nil {
				return nil, err
			}
		}
	}
	return install.Run(o.chart, o.values)
}
