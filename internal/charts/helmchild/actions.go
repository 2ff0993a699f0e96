// SPDX-License-Identifier: Apache-2.0

package helmchild

import (
	"cmp"
	"sync"

	"helm.sh/helm/v4/pkg/action"
	"k8s.io/utils/ptr"

	"github.com/slipway-project/slipway/internal/charts/runner"
)

// change runs the operations that write.
func (o *operation) change() error {
	if err := o.connect(); err != nil {
		return err
	}
	held, err := takeLock(o.clients, o.Target)
	if err != nil {
		return err
	}
	o.lock.Store(held)
	go held.keep()
	if err := o.settle(); err != nil {
		return err
	}
	switch o.Operation {
	case runner.Apply:
		err = o.apply()
	case runner.Uninstall:
		err = o.uninstall()
	}
	if err != nil {
		// Helm leaves a rollback or a removal unfinished if a hook fails. The next operation settles too.
		_ = o.settle()
	}
	return err
}

func (o *operation) apply() error {
	if err := o.load(); err != nil {
		return err
	}
	if o.unchanged() {
		return o.takeOver()
	}
	o.objects.rendered = sync.OnceValue(o.prepareCRDs) // a chart that does not render must change no CRD
	deployed, failed := o.current()
	for _, revision := range failed {
		o.objects.attempts = append(o.objects.attempts, revision.Manifest)
	}
	if deployed != nil {
		_, err := o.upgrade().Run(o.Name, o.chart, o.values)
		return err
	}
	installed, err := o.install().Run(o.chart, o.values)
	if err != nil {
		return err
	}
	// Helm only logs a failure of its last write, which would leave the release pending.
	return o.config.Releases.Update(installed)
}

// install also repeats a failed installation, whose hooks an upgrade would skip. It ignores that atomic asks for a removal
// after a failure: volumes may have data by then.
func (o *operation) install() *action.Install {
	a, options := action.NewInstall(o.config), o.Options
	a.ReleaseName, a.Namespace, a.Labels = o.Name, o.Namespace, map[string]string{digestLabel: o.shortDigest()}
	a.Replace, a.ServerSideApply, a.CreateNamespace = true, false, ptr.Deref(options.Install.CreateNamespace, true)
	a.Timeout, a.WaitStrategy, a.WaitForJobs = o.Timeout(), o.waitStrategy(options.Wait || options.Atomic), options.WaitForJobs
	a.DisableHooks, a.DisableOpenAPIValidation = options.DisableHooks, options.DisableOpenAPIValidation
	a.SubNotes, a.TakeOwnership = options.SubNotes, options.TakeOwnership
	// Helm's IncludeCRDs puts them into the first manifest only, so that the first upgrade would delete them.
	a.SkipCRDs = options.SkipCRDs && !options.Install.IncludeCRDs
	return a
}

func (o *operation) upgrade() *action.Upgrade {
	a, options := action.NewUpgrade(o.config), o.Options
	a.Namespace, a.Labels = o.Namespace, map[string]string{digestLabel: o.shortDigest()}
	a.ServerSideApply, a.ForceReplace, a.MaxHistory = "false", options.Upgrade.Force, o.maxHistory()
	a.Timeout, a.WaitStrategy, a.WaitForJobs = o.Timeout(), o.waitStrategy(options.Wait || options.Atomic), options.WaitForJobs
	a.DisableHooks, a.DisableOpenAPIValidation = options.DisableHooks, options.DisableOpenAPIValidation
	a.SubNotes, a.TakeOwnership = options.SubNotes, options.TakeOwnership
	a.RollbackOnFailure, a.CleanupOnFail = options.Atomic, options.Upgrade.CleanupOnFail
	// Without a reset, Helm keeps all old values when the last one is removed.
	a.ResetValues, a.ReuseValues, a.ResetThenReuseValues = !o.reusesValues(), options.Upgrade.ReuseValues, options.Upgrade.ResetThenReuseValues
	return a
}

func (o *operation) reusesValues() bool {
	options := o.Options.Upgrade
	return !options.ResetValues && (options.ReuseValues || options.ResetThenReuseValues)
}

// maxHistory is never unlimited, because each repeated failure adds a revision.
func (o *operation) maxHistory() int {
	return cmp.Or(max(int(ptr.Deref(o.Options.Upgrade.MaxHistory, 0)), 0), 10)
}
