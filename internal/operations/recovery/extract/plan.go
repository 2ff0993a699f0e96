// SPDX-License-Identifier: Apache-2.0

package extract

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/model/safety/precedence"
	volumeops "github.com/slipway-project/slipway/internal/operations/volumes"
	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// state compares an object in the snapshot with the cluster.
type state string

const (
	missing  state = "missing"
	same     state = "same"
	differs  state = "differs"
	unserved state = "kind not served"
)

// parallel is the number of requests at a time.
const parallel = 8

// Target is the running cluster.
type Target struct {
	Workload client.Client
	Tasks    volumeops.Tasks
	// Overwrite replaces the objects that differ, and the data of claims that were created again since the snapshot.
	Overwrite bool
}

// Plan has the action for each object.
type Plan struct {
	*Found
	Target
	// notes are sentences without their period.
	notes []string
	// transfers are the restores of volume backups.
	transfers []transfer
	// newer are the claims that only their backups know.
	newer []*object
}

// NewPlan reads the cluster, and changes nothing.
func NewPlan(ctx context.Context, found *Found, target Target) (*Plan, error) {
	// A restore of etcd would undo the writes, and a move holds the tasks for the volumes.
	if answer, cause := precedence.Running(target.Tasks.Cluster).Decide(precedence.VolumeTask); answer >= precedence.Waits {
		return nil, fmt.Errorf("%s of Cluster %s is in progress; repeat the command when that has ended. Nothing was changed", cause, target.Tasks.Cluster.Name)
	}
	p := &Plan{Found: found, Target: target}
	// Kinds and namespaces that do not exist need no request for each of their objects.
	absent, defined := map[string]bool{}, map[string]bool{}
	for _, o := range p.inStage(containers) {
		if err := p.compare(ctx, o); err != nil {
			return nil, err
		}
		absent[o.Name] = absent[o.Name] || o.state == missing && o.Resource == namespaces
		defined[o.Name] = defined[o.Name] || o.state == missing && o.Resource != namespaces
	}
	served := map[string]bool{}
	group, groupCtx := errgroup.WithContext(ctx)
	group.SetLimit(parallel)
	for _, o := range p.objects {
		if _, known := served[o.kind.String()]; !known {
			_, err := p.Workload.RESTMapper().RESTMapping(o.kind.GroupKind(), o.kind.Version)
			if err != nil && !meta.IsNoMatchError(err) {
				return nil, fmt.Errorf("read the kinds of the cluster: %w", err)
			}
			served[o.kind.String()] = err == nil
		}
		switch {
		case o.stage == containers:
		case !served[o.kind.String()] && !defined[o.Resource]:
			o.state = unserved
		case absent[o.Namespace] || defined[o.Resource]:
			o.state = missing
		default:
			group.Go(func() error { return p.compare(groupCtx, o) })
		}
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	return p, p.planClaims(ctx)
}

func (p *Plan) inStage(wanted stage) []*object {
	return p.where(func(o *object) bool { return o.stage == wanted })
}

func (p *Plan) where(wanted func(*object) bool) []*object {
	return slices.DeleteFunc(slices.Clone(p.objects), func(o *object) bool { return !wanted(o) })
}

func (p *Plan) compare(ctx context.Context, o *object) error {
	live, err := getLive(ctx, p.Workload, o.kind, o.Namespace, o.Name)
	switch {
	case err != nil:
		return fmt.Errorf("read %s in the cluster: %w", o, err)
	case live == nil || isBlankAccount(live):
		o.state = missing
		return nil
	case live.GetDeletionTimestamp() != nil:
		return fmt.Errorf("%s is still being deleted; repeat the command when it is gone. Nothing was changed", o)
	}
	saved, err := p.Object(ctx, o.Entry)
	if err != nil {
		return err
	}
	o.state, o.ours = differs, isUnfinished(live)
	o.otherSecret = o.Resource == "secrets" && !equality.Semantic.DeepEqual(manifestOf(saved).Object["data"], manifestOf(live).Object["data"])
	// The spec of a claim or a volume cannot change, and their data has a plan of its own.
	if o.implied || o.Resource == claims || o.Resource == volumes || p.isSame(ctx, saved, live) {
		o.state = same
	}
	return nil
}

// isSame lets the API server add its defaults before it reports a difference, because the stored form of an object lacks some.
func (p *Plan) isSame(ctx context.Context, saved, live *unstructured.Unstructured) bool {
	if equality.Semantic.DeepEqual(essence(saved), essence(live)) {
		return true
	}
	update := updateOf(live, manifestOf(saved))
	return p.Workload.Update(ctx, update, client.DryRunAll, fieldManager) == nil && equality.Semantic.DeepEqual(essence(update), essence(live))
}

// writes reports whether the restore creates or changes an object, or its data.
func (p *Plan) writes(o *object) bool {
	return o.state == missing || o.state == differs && p.Overwrite || o.claim != nil && o.claim.backup != nil
}

// HasWork is also true if an interrupted run has left some.
func (p *Plan) HasWork() bool {
	return p.newerRestores() > 0 || slices.ContainsFunc(p.objects, func(o *object) bool { return p.writes(o) || o.ours })
}

// Rows returns a table of the objects in their order.
func (p *Plan) Rows() [][]string {
	rows := [][]string{{"OBJECT", "NOW", "ACTION"}}
	for _, o := range p.withNewer() {
		action := "keep"
		switch {
		case o.implied && o.state == same:
			continue
		case o.state == unserved:
			action = "NOT RESTORED"
		case o.claim != nil && o.claim.action != "":
			action = o.claim.action
		case o.state == missing:
			action = "create"
		case p.writes(o):
			action = "OVERWRITE"
		}
		rows = append(rows, []string{o.String(), string(o.state), action})
	}
	return rows
}

// Notes returns sentences without their period about all that the table does not show.
func (p *Plan) Notes() (notes []string) {
	counts := map[string]map[string]int{}
	for _, o := range p.leftOut {
		if counts[o.leftOut] == nil {
			counts[o.leftOut] = map[string]int{}
		}
		counts[o.leftOut][o.kind.Kind]++
	}
	for _, reason := range slices.Sorted(maps.Keys(counts)) {
		var kinds []string
		for _, kind := range slices.Sorted(maps.Keys(counts[reason])) {
			kinds = append(kinds, fmt.Sprintf("%s (%d)", kind, counts[reason][kind]))
		}
		notes = append(notes, "Left out, "+reason+": "+strings.Join(kinds, ", "))
	}
	switch changed := p.where(func(o *object) bool { return o.state == differs }); {
	case len(changed) > 0 && !p.Overwrite:
		notes = append(notes, "Without --overwrite, the cluster keeps its own version of "+phrase.Plural(len(changed), "object"))
	case slices.ContainsFunc(changed, func(o *object) bool { return o.Resource == "secrets" || o.Resource == "configmaps" }):
		notes = append(notes, "Running Pods keep the variables that they have read from a Secret or ConfigMap, until you restart them")
	case !p.HasWork() && len(p.Shortfalls()) == 0:
		notes = append(notes, "The cluster has all that this snapshot has. For an earlier state, name an older snapshot with --from")
	}
	return append(notes, p.notes...)
}

// Shortfalls names the selected objects and data that do not return.
func (p *Plan) Shortfalls() (problems []error) {
	kinds := map[string]bool{}
	for _, o := range p.withNewer() {
		switch {
		case o.state == unserved && !kinds[o.Resource]:
			kinds[o.Resource] = true
			problems = append(problems, fmt.Errorf("the cluster does not serve %s of %s, such as %s. If its CRD is gone, add the argument %s",
				o.kind.Kind, o.kind.GroupVersion(), o, shell.Quote("customresourcedefinition/"+o.Resource)))
		case o.state == differs && (o.named || o.otherSecret) && !p.Overwrite:
			problems = append(problems, fmt.Errorf("%s exists with other content; replace it with --overwrite, or see the snapshot's with -o yaml", o))
		case o.claim != nil && o.claim.shortfall != nil:
			problems = append(problems, o.claim.shortfall)
		}
	}
	return problems
}

// Question asks for the consent to the plan.
func (p *Plan) Question() string {
	count := p.newerRestores() + len(p.where(func(o *object) bool { return p.writes(o) || o.ours }))
	question := "Restore " + phrase.Plural(count, "object") + " in Cluster " + p.Tasks.Cluster.Name
	if slices.ContainsFunc(p.transfers, func(t transfer) bool { return t.options.Overwrite }) {
		question += ", and give up the present data of the claims with OVERWRITE"
	}
	return question + "?"
}
