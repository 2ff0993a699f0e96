// SPDX-License-Identifier: Apache-2.0

package extract

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"filippo.io/age"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/data/etcd/contents"
	"github.com/slipway-project/slipway/internal/data/store"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
)

// Source is the snapshots of one cluster, with their keys.
type Source struct {
	Store   *store.Store
	Cluster types.NamespacedName
	// UID is the Cluster's first one; empty if it is unknown.
	UID types.UID
	// Name is that of one snapshot; empty for the newest one that fits.
	Name    string
	Keys    []age.Identity
	Ciphers contents.Ciphers
	// Reading gets each snapshot before it is read, and Skipped a sentence without its period for each that does not fit.
	Reading func(snapshots.Info)
	Skipped func(string)
}

// AddKeysOf adds the keys with which a Cluster's API server encrypts. An object that needs another one names it.
func (s *Source) AddKeysOf(ctx context.Context, c client.Reader, cluster *clusterv1.Cluster) error {
	controlPlane := &controlplanev1.KubeadmControlPlane{}
	if ref := cluster.Spec.ControlPlaneRef; ref.Kind == controlplanev1.KubeadmControlPlaneKind {
		if err := c.Get(ctx, client.ObjectKey{Namespace: cluster.Namespace, Name: ref.Name}, controlPlane); client.IgnoreNotFound(err) != nil {
			return err
		}
	}
	configs, err := snapshots.EncryptionConfigs(cluster.Name, controlPlane.Spec.KubeadmConfigSpec, store.SecretsOf(ctx, c, cluster))
	for _, config := range configs {
		_ = s.Ciphers.Add(config)
	}
	return err
}

// candidates returns the snapshots to try, newest first.
func (s Source) candidates(ctx context.Context) ([]snapshots.Info, error) {
	list, damaged, err := s.Store.Survey(ctx, s.Cluster)
	if err != nil {
		return nil, err
	}
	if s.Name != "" {
		if at := slices.IndexFunc(list, func(info snapshots.Info) bool { return info.Name == s.Name }); at >= 0 {
			return list[at : at+1], nil
		}
		return nil, errors.Join(append(damaged, fmt.Errorf("%s has no intact snapshot %.80q of cluster %s; slipway snapshot list shows the names",
			s.Store, s.Name, s.Cluster))...)
	}
	if len(list) == 0 {
		return nil, errors.Join(append(damaged, fmt.Errorf("%s has no snapshots of cluster %s; check the name and the namespace", s.Store, s.Cluster))...)
	}
	for _, problem := range damaged {
		s.Skipped(problem.Error())
	}
	// Other tools move a Cluster without its UID.
	owner := list[0].ClusterUID
	if slices.ContainsFunc(list, func(info snapshots.Info) bool { return info.ClusterUID == s.UID }) {
		owner = s.UID
	}
	return slices.DeleteFunc(list, func(info snapshots.Info) bool { return info.ClusterUID != owner }), nil
}

func (s Source) open(ctx context.Context, info snapshots.Info) (*contents.Snapshot, error) {
	s.Reading(info)
	return contents.Open(ctx, s.Store, s.Cluster, info, s.Keys, s.Ciphers)
}

// Namespace is a line of a snapshot's table of contents. The objects outside of namespaces have one without a name.
type Namespace struct {
	Name    string `json:"name"`
	Objects int    `json:"objects"`
	Claims  int    `json:"claims"`
}

// List counts the objects in each namespace of a snapshot, without the Events.
func (s Source) List(ctx context.Context) (snapshots.Info, []Namespace, error) {
	list, err := s.candidates(ctx)
	if err != nil {
		return snapshots.Info{}, nil, err
	}
	snapshot, err := s.open(ctx, list[0])
	if err != nil {
		return list[0], nil, err
	}
	defer snapshot.Close()
	all := map[string]Namespace{}
	err = snapshot.Each(ctx, func(key contents.Key) bool { return key.Resource != events }, func(entry contents.Entry) error {
		name := entry.Namespace
		if entry.Resource == namespaces {
			name = entry.Name
		}
		counts := Namespace{name, all[name].Objects + 1, all[name].Claims}
		if entry.Resource == claims {
			counts.Claims++
		}
		all[name] = counts
		return nil
	})
	return list[0], slices.SortedFunc(maps.Values(all), func(a, b Namespace) int { return cmp.Compare(a.Name, b.Name) }), err
}

// Found is the selected objects of one snapshot.
type Found struct {
	*contents.Snapshot
	// objects are in the order of a restore.
	objects, leftOut []*object
	// volumes has all PersistentVolumes by their name.
	volumes map[string]contents.Entry
}

// Find reads the newest snapshot that has all that is selected, because the schedule may have saved others since the deletion. The caller closes the result.
func (s Source) Find(ctx context.Context, selectors []Selector) (*Found, error) {
	list, err := s.candidates(ctx)
	if err != nil {
		return nil, err
	}
	var first string
	for _, info := range list {
		snapshot, err := s.open(ctx, info)
		if err != nil {
			return nil, err
		}
		found := &Found{Snapshot: snapshot, volumes: map[string]contents.Entry{}}
		lack, err := found.read(ctx, selectors, s.Name != "")
		if err == nil && lack == "" {
			return found, nil
		}
		snapshot.Close()
		if err != nil {
			return nil, err
		}
		first = cmp.Or(first, "snapshot "+info.Name+" "+lack)
		if len(list) > 1 {
			s.Skipped("Snapshot " + info.Name + " " + lack)
		}
	}
	if len(list) > 1 {
		first += ", and no older one fits"
	}
	return nil, errors.New(first + "; without arguments this command lists the namespaces, and with a namespace and --dry-run its objects")
}

// read returns why the snapshot does not fit, as words that follow its name.
func (f *Found) read(ctx context.Context, selectors []Selector, chosen bool) (lack string, _ error) {
	matched := make([]bool, len(selectors))
	wanted := func(key contents.Key) bool {
		return key.Resource == volumes || key.Resource != events && slices.ContainsFunc(selectors, func(s Selector) bool {
			return s.mayMatch(key) || key.Resource == namespaces && key.Name == s.namespace
		})
	}
	err := f.Each(ctx, wanted, func(entry contents.Entry) error {
		if entry.Resource == volumes {
			f.volumes[entry.Name] = entry
		}
		o, selected := readObject(ctx, f.Snapshot, entry), false
		for i, s := range selectors {
			if s.matches(o) {
				selected, matched[i], o.named = true, true, o.named || s.namesOne()
			}
		}
		o.implied = !selected && entry.Resource == namespaces
		switch essential := o.named || entry.Resource == namespaces; {
		case !selected && !o.implied:
		case o.deleting && essential && !chosen:
			lack = fmt.Sprintf("was saved while %s was being deleted", o)
		case o.unfinished && !chosen:
			lack = fmt.Sprintf("was saved while %s was being restored", o)
		case o.leftOut == "" || essential:
			f.objects = append(f.objects, o)
		default:
			f.leftOut = append(f.leftOut, o)
		}
		return nil
	})
	if at := slices.Index(matched, false); at >= 0 {
		lack = "lacks " + selectors[at].String()
	}
	slices.SortFunc(f.objects, compareObjects)
	if err == nil && lack == "" {
		err = f.unreadable()
	}
	return lack, err
}

// unreadable refuses a part of the selection, because an application that lacks its Secrets may replace them.
func (f *Found) unreadable() error {
	failed := slices.DeleteFunc(slices.Clone(f.objects), func(o *object) bool { return o.problem == nil })
	if len(failed) == 0 {
		return nil
	}
	what := failed[0].String()
	if len(failed) > 1 {
		what += fmt.Sprintf(" and %d more", len(failed)-1)
	}
	return fmt.Errorf("cannot read %s in snapshot %s: %w. Nothing was changed", what, f.Name, failed[0].problem)
}

// Manifests visits the objects as kubectl can create them, and reports whether a claim was among them.
func (f *Found) Manifests(ctx context.Context, visit func(*unstructured.Unstructured) error) (hasClaims bool, _ error) {
	for _, o := range f.objects {
		if o.implied {
			continue
		}
		saved, err := f.Object(ctx, o.Entry)
		if err != nil {
			return false, err
		}
		manifest := manifestOf(saved)
		withoutClusterIPs(manifest)
		if err := visit(manifest); err != nil {
			return false, err
		}
		hasClaims = hasClaims || o.Resource == claims
	}
	return hasClaims, nil
}
