// SPDX-License-Identifier: Apache-2.0

// Package changes plans a change of a management cluster, and applies exactly the planned writes. A change is a manifest, an edit of a
// cluster, or a new cluster of a class.
package changes

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/extensions"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/system/foreign"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

// Index knows the objects of each cluster. Its methods return false while they cannot answer.
type Index interface {
	Tree(cluster client.ObjectKey) (clustertree.Tree, bool)
	Names(cluster client.ObjectKey, kind schema.GroupKind) ([]string, bool)
}

// Planner plans changes of one management cluster.
type Planner struct {
	Client client.Client
	// Namespace is for objects without one.
	Namespace   string
	Controllers func() []forecast.Controller
	Charts      forecast.ChartTools
	// Connect connects to workload clusters until the context ends; may be nil.
	Connect func(context.Context, client.Reader) engine.Workloads
	// Extensions calls the hooks without effects; may be nil.
	Extensions extensions.Transport
	// Index saves a plan for one cluster from listing its namespace. Only PlanEdit requires it.
	Index Index
	// CheckImages adds the images and bundles that new machines would wait for.
	CheckImages func(context.Context, *forecast.Forecast)
	Now         func() time.Time
	// FieldManager and ForceConflicts are as for kubectl apply --server-side.
	FieldManager   string
	ForceConflicts bool
	// TakeFromCommands allows files to change the fields that commands have set, and PruneFields to remove them.
	TakeFromCommands, PruneFields bool
	// Narrow leaves the other clusters of a namespace out of a plan that affects only one.
	Narrow bool
	// Details, ShowValues and Timeout are as in forecast.ForecastOptions.
	Details, ShowValues bool
	Timeout             time.Duration

	// only is the one Cluster that a change can affect; empty if unknown.
	only client.ObjectKey
	// keepRevision is true if that Cluster has a revision of its class.
	keepRevision bool
	// withoutWarnings is true if the caller shows UpgradeWarnings itself.
	withoutWarnings bool
	// ofTool is true for the commit of a GitOps tool, which also has deletions.
	ofTool    bool
	deletions []forecast.Deletion
}

// Validate returns a proposal without a simulation. It depends only on the written objects.
func (p Planner) Validate(ctx context.Context, writes []Write) (*Proposal, error) {
	isNamespace := func(w Write) bool {
		return w.Object.GroupVersionKind().GroupKind() == schema.GroupKind{Kind: "Namespace"}
	}
	first := slices.DeleteFunc(slices.Clone(writes), func(w Write) bool { return !isNamespace(w) })
	proposal := &Proposal{planner: p, writes: append(first, slices.DeleteFunc(slices.Clone(writes), isNamespace)...), basis: &basis{}}
	predicted, newNamespaces := &proposal.Forecast, map[string]bool{}
	for i := range proposal.writes {
		var warnings []string
		w := &proposal.writes[i]
		w.inNewNamespace = newNamespaces[cmp.Or(w.Object.GetNamespace(), p.Namespace)]
		result, err := p.DryRun(operations.CollectWarnings(ctx, &warnings), w)
		if err != nil {
			return nil, err
		}
		// A change may be needed to end the deletion. Without one, the user expects the object to stay.
		if w.before != nil && w.before.GetDeletionTimestamp() != nil && !forecast.Diff(result.Before, result.After).Any() {
			return nil, fmt.Errorf("%s is being deleted, which no apply stops; wait until it is gone and apply it again, or leave it out", w)
		}
		warnings = slices.DeleteFunc(warnings, func(text string) bool { return foreign.AdmissionPolicy(text) == keys.Policy }) // the forecast has them all
		if isNamespace(*w) && w.before == nil {
			newNamespaces[w.Object.GetName()] = true
		}
		// Files with a manager of their own describe only a part of an object.
		if len(w.kept) > 0 && p.FieldManager == DefaultManager {
			predicted.Warnings = append(predicted.Warnings, fmt.Sprintf("%s keeps fields that a command has set and the file lacks: %s. "+
				"To remove them, add --prune-fields.", w, plan.JoinFirst(w.kept, 5, ", ")))
		}
		proposal.results, predicted.Notes = append(proposal.results, result), append(predicted.Notes, w.notes(result, warnings, p.ofTool)...)
	}
	return proposal, nil
}

// Plan validates the writes on the management cluster with dry runs, and simulates the controllers from that state. The
// forecast begins with the given notes.
func (p Planner) Plan(ctx context.Context, writes []Write, notes ...string) (*Proposal, error) {
	proposal, err := p.Validate(ctx, writes)
	if err != nil {
		return nil, err
	}
	notes = append(notes, proposal.Forecast.Notes...)
	namespaces := map[string]bool{}
	p.Charts.Route = p.Route
	reader := &planReader{Reader: p.Client, namespaces: namespaces}
	proposal.basis = newBasis(reader, p.only, p.Index)
	question := forecast.ForecastOptions{
		Source: forecast.Source{Reader: proposal.basis, Extensions: p.Extensions}, Scheme: p.Client.Scheme(), Controllers: p.Controllers(), Start: p.Now(),
		Details: p.Details, Timeout: p.Timeout, KeepRevisions: p.keepRevision, ShowValues: p.ShowValues, DryRuns: proposal.results, Charts: p.Charts,
		Deletions: p.deletions,
	}
	for _, deletion := range p.deletions {
		namespaces[deletion.Namespace()] = true
	}
	for _, result := range proposal.results {
		namespaces[result.After.GetNamespace()] = true
	}
	hazards := append(proposal.Forecast.Warnings, p.missingSecrets(ctx, proposal.results)...)
	if !p.withoutWarnings {
		hazards = append(hazards, p.UpgradeWarnings(ctx, upgradeTargets(question.DryRuns))...)
	}
	if proposal.fileUsers, err = usersOfFiles(ctx, p.Client, proposal.results); err != nil {
		return nil, err
	}
	classes, err := forecast.AffectedClasses(ctx, reader, question.DryRuns, p.deletions...)
	if err != nil {
		return nil, err
	}
	if _, rebased := forecast.Rebases(question.DryRuns); len(classes)+len(rebased) > 0 {
		proposal.basis.ofClasses, proposal.basis.classes = true, classes
		effects, err := forecast.ForecastClasses(ctx, question, classes)
		for _, effect := range effects.Effects {
			proposal.basis.users = append(proposal.basis.users, effect.Cluster)
		}
		if reader.limited && len(classes) > 0 {
			notes = append(notes, "You may not list all namespaces, so this plan has only the Clusters in the namespaces of the files.")
		}
		proposal.Forecast = effects.Whole()
		proposal.Forecast.Notes, proposal.Forecast.Warnings = append(notes, proposal.Forecast.Notes...), append(hazards, proposal.Forecast.Warnings...)
		return proposal, err
	}
	if p.Narrow {
		p = p.narrowed(ctx, proposal)
		proposal.basis.only, question.KeepRevisions = p.only, p.keepRevision
	}
	connected, done := context.WithCancel(ctx)
	defer done()
	if question.Source.Workloads, err = p.ConnectWorkloads(connected, namespaces); err != nil {
		return nil, err
	}
	if proposal.Forecast, err = forecast.RunForecast(ctx, question); err != nil {
		return nil, err
	}
	proposal.Forecast.Notes, proposal.Forecast.Warnings = append(notes, proposal.Forecast.Notes...), append(hazards, proposal.Forecast.Warnings...)
	p.loosenBasis(proposal)
	p.CheckImages(ctx, &proposal.Forecast)
	return proposal, nil
}

// loosenBasis forgets the objects whose changes need not outdate a plan.
func (p Planner) loosenBasis(proposal *Proposal) {
	// Other clusters claim and release Hosts all the time.
	if !slices.ContainsFunc(proposal.Forecast.Hosts, func(host forecast.Host) bool { return host.Object.GetKind() == hostsv1.HostMachineKind }) {
		maps.DeleteFunc(proposal.basis.lists, func(key listKey, _ map[string]version) bool { return key.kind.Kind == hostsv1.HostKind+"List" })
	}
	// New templates, classes and Secrets replace no machine, so a busy namespace must not keep a user from adding them.
	if p.Narrow && len(proposal.Clusters()) == 0 && !slices.ContainsFunc(proposal.results, mayAffectOthers) {
		clear(proposal.basis.lists)
	}
	// A freeze is most urgent while Machines come and go.
	if !slices.ContainsFunc(proposal.results, func(r forecast.DryRunResult) bool { return !r.IsPolicy() }) {
		maps.DeleteFunc(proposal.basis.lists, func(key listKey, _ map[string]version) bool { return key.kind.Group != windows.PolicyKind.Group })
	}
}

func (w Write) notes(result forecast.DryRunResult, warnings []string, ofTool bool) (notes []string) {
	after := result.After
	if len(warnings) > 0 {
		notes = append(notes, fmt.Sprintf("The management cluster warns of %s %s: %s.",
			after.GetKind(), after.GetName(), phrase.OneLine(plan.RedactText(strings.Join(warnings, ". "), after))))
	}
	if w.baseUnread {
		notes = append(notes, fmt.Sprintf("%s has another API version in the base, so this plan lacks the removal of its fields.", w))
	}
	if !ofTool && w.edited == nil && result.Before != nil && operations.AppliedClientSide(result.Before.GetManagedFields()) {
		notes = append(notes, fmt.Sprintf("%s %s/%s was last applied without --server-side. The next kubectl apply, with or without it, "+
			"also removes fields that are missing in %s. The plan does not show this.", after.GetKind(), after.GetNamespace(), after.GetName(), w.Position))
	}
	return notes
}
