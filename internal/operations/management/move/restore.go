// SPDX-License-Identifier: Apache-2.0

package move

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/recovery/clusterkeys"
)

// RestoreOptions select a part of a backup.
type RestoreOptions struct {
	// Target has no cache.
	Target client.Client
	// Objects, SavedBy and Taken are the content, the id of the management cluster and the time of the backup.
	Objects []*unstructured.Unstructured
	SavedBy string
	Taken   time.Time
	// Cluster may be empty. Names are KIND/NAME.
	Namespace, Cluster string
	Names              []string
	Overwrite          bool
	Keys               clusterkeys.Inspector
}

// Action is the fate of one object in a restore.
type Action string

// The actions. Keep and Omit write nothing.
const (
	Create    Action = "create"
	Overwrite Action = "overwrite"
	// Recreate replaces an object that is being deleted with a copy of itself.
	Recreate Action = "recreate"
	Keep     Action = "keep"
	Omit     Action = "omit"
)

// Change is a line in the plan of a restore.
type Change struct {
	Object string `json:"object"`
	Action Action `json:"action"`
	Note   string `json:"note,omitempty"`
	// saved is the object in the backup, wanted the one to write, and current the one in the target, or nil.
	saved, wanted, current *object
}

func (c Change) writes() bool { return c.Action != Keep && c.Action != Omit }

// Restoration is the plan that brings a part of a backup into a running management cluster (docs/adr/0117-parts-of-backups.md).
// Unlike an Import, it deletes no earlier copies, because the rest of a cluster may be there. So it can be planned again after an interruption.
type Restoration struct {
	Changes []Change
	// Paused are the Clusters that stay paused, because the restored objects may be outdated.
	Paused []Ref
	// Warnings are the known differences between a whole cluster and its machines.
	Warnings []string

	options RestoreOptions
	m       *mover
	seen    map[*object]bool
	// whole are the units whose Cluster is gone. They return with their Machines.
	whole       map[*unit]bool
	comparisons map[key]*clusterkeys.Comparison
}

// PlanRestore changes nothing. It returns an error if the target would refuse one of the writes.
func PlanRestore(ctx context.Context, options RestoreOptions) (*Restoration, error) {
	m, err := newMover(ctx, Options{Target: options.Target})
	if err != nil {
		return nil, err
	}
	m.source = newGraph(m.Kinds, slices.DeleteFunc(slices.Clone(options.Objects), func(o *object) bool { return !m.takes(o) }))
	r := &Restoration{options: options, m: m, seen: map[*object]bool{}, whole: map[*unit]bool{}, comparisons: map[key]*clusterkeys.Comparison{}}
	names := options.Names
	if options.Cluster != "" {
		names = append([]string{clusterKind.GroupKind().String() + "/" + options.Cluster}, names...)
	}
	selected := make([]*object, len(names))
	for i, name := range names {
		if selected[i], err = r.find(name); err != nil {
			return nil, err
		}
	}
	if m.target, err = load(ctx, m.Target, m.Kinds, ""); err != nil {
		return nil, err
	}
	for i, o := range selected {
		current := m.target.byKey[keyOf(o)]
		if is(o, clusterKind) && (i == 0 && options.Cluster != "" || current == nil || isRestoring(current)) {
			err = r.addCluster(ctx, o)
		} else {
			err = r.add(ctx, o, byName)
		}
		if err != nil {
			return nil, err
		}
	}
	r.findPaused()
	return r, r.try(ctx)
}

// takes reports whether an object of a data directory is of a kind that moves. It includes the kinds of providers that the target lacks,
// so that their clusters are refused.
func (m *mover) takes(o *object) bool {
	kind := keyOf(o).GroupKind
	known := slices.ContainsFunc(m.Kinds, func(other Kind) bool { return other.GroupKind() == kind })
	return known || isData(o) || strings.HasSuffix(kind.Group, clusterKind.Group) && kind.Group != clusterctlGroup
}

// find returns the object of the backup for KIND[.GROUP]/NAME.
func (r *Restoration) find(name string) (*object, error) {
	word, name, _ := strings.Cut(name, "/")
	word, group, _ := strings.Cut(strings.ToLower(word), ".")
	var found []*object
	var elsewhere []string
	for _, o := range r.m.source.objects {
		if o.GetName() != name {
			continue
		}
		plural, singular := meta.UnsafeGuessKindToResource(o.GroupVersionKind())
		switch {
		case word != plural.Resource && word != singular.Resource, group != "" && group != plural.Group:
		case o.GetNamespace() == "" || o.GetNamespace() == r.options.Namespace:
			found = append(found, o)
		default:
			elsewhere = append(elsewhere, o.GetNamespace())
		}
	}
	switch {
	case len(found) == 1:
		return found[0], nil
	case len(found) > 1:
		return nil, fmt.Errorf("several groups have a %s %s; name one, as in %s.%s/%[2]s", word, name, word, keyOf(found[0]).Group)
	case len(elsewhere) > 0:
		return nil, fmt.Errorf("the backup has %s %s only in namespace %s; choose that with -n", word, name, strings.Join(elsewhere, ", "))
	}
	return nil, fmt.Errorf("the backup has no %s %s in namespace %s; check the kind and the name, or use another backup", word, name, r.options.Namespace)
}

// isRestoring reports whether a restore of a whole cluster was interrupted. After a resume, its Machines may have been replaced.
func isRestoring(cluster *object) bool {
	return hasAnnotation(cluster, lifecycle.RestoringAnnotation) && wasPaused(cluster)
}

func (r *Restoration) taken() string { return r.options.Taken.UTC().Format(time.RFC3339) }

// addCluster adds all objects of a cluster that is gone, and the lost ones of a cluster that exists.
func (r *Restoration) addCluster(ctx context.Context, root *object) error {
	u, current := r.m.source.unitOf[root], r.m.target.byKey[keyOf(root)]
	r.whole[u] = current == nil || isRestoring(current)
	if err := cmp.Or(r.checkCluster(ctx, root, current), u.tangled); err != nil {
		return err
	}
	for _, o := range u.members {
		if err := r.add(ctx, o, asMember); err != nil {
			return err
		}
	}
	for _, o := range u.shared {
		// The rest follows the references of the objects that return.
		lost := slices.ContainsFunc(r.referrersInTarget(o), func(user *object) bool { return r.m.target.unitOf[user] == r.m.target.unitOf[current] })
		if selectsClusters(o) || current != nil && lost || r.whole[u] && isData(o) && r.m.source.clusterOf(o) == root {
			if err := r.add(ctx, o, asNeeded); err != nil {
				return err
			}
		}
	}
	return nil
}

func (r *Restoration) checkCluster(ctx context.Context, root, current *object) error {
	whole := r.whole[r.m.source.unitOf[root]]
	switch {
	case whole && root.GetDeletionTimestamp() != nil:
		return fmt.Errorf("%s was being deleted at the time of the backup; use an earlier one", refTo(root))
	case whole && restore.InProgress(typed[clusterv1.Cluster](root)):
		return fmt.Errorf("the backup is from the middle of a restore of the etcd of %s, which would run again; use an earlier or a later one", refTo(root))
	case current == nil:
		return Whereabouts(ctx, r.m.Target, client.ObjectKeyFromObject(root))
	case whole && current.GetDeletionTimestamp() == nil && current.GetAnnotations()[lifecycle.RestoringAnnotation] != r.taken():
		return fmt.Errorf("an interrupted restore has created a part of %s; repeat it with the backup of %s",
			refTo(root), current.GetAnnotations()[lifecycle.RestoringAnnotation])
	}
	return checkSameCluster(root, current)
}

// checkSameCluster refuses a Cluster of the target that must not get the objects of the saved one.
func checkSameCluster(root, current *object) error {
	if err := checkSettled(current); err != nil || lifecycle.FirstUID(current) == lifecycle.FirstUID(root) {
		return err
	}
	return fmt.Errorf("the backup has another cluster with the name %s than the one that exists; use a later backup, or delete that Cluster first",
		root.GetName())
}

func checkSettled(cluster *object) error {
	switch {
	case cluster.GetDeletionTimestamp() != nil:
		return fmt.Errorf("%s is being deleted; repeat the command when it is gone", refTo(cluster))
	case markOf(cluster).Phase != "":
		return fmt.Errorf("%s is in a move; %s", refTo(cluster), operations.ResumeCommand(typed[clusterv1.Cluster](cluster)))
	}
	return nil
}

// findPaused finds the Clusters whose controllers would act on a restored spec.
func (r *Restoration) findPaused() {
	paused := map[*object]bool{}
	for u, whole := range r.whole {
		paused[u.root] = whole
	}
	for _, change := range r.Changes {
		if u := r.m.source.unitOf[change.saved]; change.writes() && !isData(change.saved) && u != nil && is(u.root, clusterKind) {
			paused[u.root] = true
		}
	}
	for root, pauses := range paused {
		if pauses {
			r.Paused = append(r.Paused, refTo(root))
		}
	}
	slices.SortFunc(r.Paused, compareRefs)
}

// Writes counts the objects that the restore writes.
func (r *Restoration) Writes() (count int) {
	for _, change := range r.Changes {
		if change.writes() {
			count++
		}
	}
	return count
}

// Report names the paused Clusters, for the comparison with their machines.
func (r *Restoration) Report() (report Report) {
	for _, root := range r.Paused {
		report.Results = append(report.Results, Result{Root: root, State: Moved})
	}
	return report
}
