// SPDX-License-Identifier: Apache-2.0

package fleet

import (
	"cmp"
	"context"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
	"github.com/slipway-project/slipway/internal/operations/changes"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/operations/inspection/outline"
	"github.com/slipway-project/slipway/internal/operations/inspection/remedy"
)

// Cluster describes one cluster in detail.
type Cluster struct {
	Summary  Summary `json:"summary"`
	Endpoint string  `json:"endpoint,omitempty"`
	// Paused is spec.paused.
	Paused bool `json:"paused"`
	// Version is the desired one of the control plane.
	Version string           `json:"version"`
	Tree    Row              `json:"tree"`
	Why     Why              `json:"why"`
	Lives   []Life           `json:"lives,omitempty"`
	Members []Member         `json:"members,omitempty"`
	Events  []Event          `json:"events,omitempty"`
	Groups  []changes.Group  `json:"groups,omitempty"`
	Fields  []creation.Field `json:"fields,omitempty"`
	// Settings and HeldWaves are as in slipway describe cluster. With SettingsHidden, they lack the differences from the files.
	Settings       []outline.Setting  `json:"settings,omitempty"`
	HeldWaves      []outline.HeldWave `json:"heldWaves,omitempty"`
	SettingsHidden bool               `json:"settingsHidden,omitempty"`
	// LastSnapshot is the time of the last verified snapshot of etcd.
	LastSnapshot time.Time `json:"lastSnapshot,omitzero"`
}

// Row is an object in the tree, or a heading without a kind.
type Row struct {
	Kind     string   `json:"kind,omitempty"`
	Name     string   `json:"name"`
	Tone     Tone     `json:"tone"`
	State    string   `json:"state,omitempty"`
	Replicas string   `json:"replicas,omitempty"`
	Marks    []string `json:"marks,omitempty"`
	Children []Row    `json:"children,omitempty"`
}

// Member is a control-plane machine, with its etcd member as its control plane last reported it.
type Member struct {
	Machine string `json:"machine"`
	// Etcd is empty if the control plane reports none.
	Etcd               string    `json:"etcd,omitempty"`
	Tone               Tone      `json:"tone"`
	Message            string    `json:"message,omitempty"`
	CertificatesExpire time.Time `json:"certificatesExpire,omitzero"`
}

// Event is an event of an object.
type Event struct {
	Name    string    `json:"name"`
	At      time.Time `json:"at"`
	Warning bool      `json:"warning"`
	Object  string    `json:"object"`
	Reason  string    `json:"reason"`
	Note    string    `json:"note"`
}

const maxEvents = 100

// ClusterReader returns a function that describes a cluster, and explains one of its objects, given as "Kind/name", or else the
// Cluster. The result is nil while the cluster is not loaded or does not exist. It is computed again after a change of that cluster,
// and after some seconds for the class and the templates.
func (f *Fleet) ClusterReader(ctx context.Context, key client.ObjectKey, object string) func() *Cluster {
	var last *Cluster
	var source *record
	var at time.Time
	return func() *Cluster {
		f.mutex.Lock()
		described, loaded := f.clusters[key], f.loaded
		f.mutex.Unlock()
		if described == nil || !loaded {
			return nil
		}
		if described != source || time.Since(at) > 5*time.Second {
			last, source, at = f.describe(ctx, key, described, object), described, time.Now()
		}
		return last
	}
}

func (f *Fleet) describe(ctx context.Context, key client.ObjectKey, described *record, object string) *Cluster {
	classNamespace, className, _ := strings.Cut(described.summary.Class, "/")
	f.mutex.Lock()
	objects, stored := f.objects.ofCluster(key), f.objects.get(objectKey{classKind, classNamespace, className})
	f.mutex.Unlock()
	c := &Cluster{Summary: described.summary, Lives: described.lives}
	tree, err := f.newTree(objects, key.Name)
	if err != nil || tree.Cluster == nil {
		c.Why = Why{Object: clusterv1.ClusterKind + "/" + key.Name, Cause: c.Summary.Cause, NeedsAction: err != nil}
		return c
	}
	tree.Now = f.Now()
	if endpoint := tree.Cluster.Spec.ControlPlaneEndpoint; endpoint.IsValid() {
		c.Endpoint = net.JoinHostPort(endpoint.Host, strconv.Itoa(int(endpoint.Port)))
	}
	c.Version = tree.Cluster.Spec.Topology.Version
	if c.Version == "" && tree.ControlPlane != nil {
		c.Version = tree.ControlPlane.DesiredVersion()
	}
	if class := typed[clusterv1.ClusterClass](stored); class != nil {
		c.Fields = creation.Fields(builtin.Extended(class), tree.Cluster.Spec.Topology.Variables)
	}
	saved, _ := snapshots.RecordOf(tree.Cluster)
	c.LastSnapshot, c.Paused = saved.Saved.Time, ptr.Deref(tree.Cluster.Spec.Paused, false)
	asking, done := context.WithTimeout(ctx, time.Second)
	defer done()
	advisor := remedy.Advisor{Tree: tree, ManagementID: f.ManagementID, ReadTemplate: clustertree.NewTemplateReader(asking, f.Client, key.Namespace)}
	kind, name, _ := strings.Cut(object, "/")
	c.Why = explain(advisor, ptr.Deref(tree.Find(kind, name), clustertree.OfCluster(tree.Cluster)))
	const fewMachines = 50
	c.Tree = rowOf(outline.New(tree, outline.Options{Grouping: len(tree.Machines) > fewMachines}), c.Summary.Tone)
	c.Members, c.Events, c.Groups = membersOf(tree), eventsOf(tree, objects), changes.Groups(tree)
	c.Settings, c.HeldWaves, c.SettingsHidden = outline.Settings(tree), outline.HeldWaves(tree), tree.SettingsHidden
	return c
}

// rowOf gives objects that are not ready the tone of their cluster, which distinguishes progress from failure.
func rowOf(from outline.Row, cluster Tone) Row {
	row := Row{Kind: from.Kind, Name: from.Name, Marks: from.Marks, Tone: Neutral}
	if from.Ready != "" && from.Kind != clustertree.MachineKind.Kind {
		row.Replicas = from.Ready + "/" + from.Desired
	}
	if condition := from.Condition; condition != nil {
		row.State = condition.Reason
		switch {
		case !diagnosis.IsAbnormal(*condition):
			row.Tone = Good
		case cluster == Bad || cluster == Warn:
			row.Tone = Bad
		default:
			row.Tone = Busy
		}
	}
	for _, child := range from.Children {
		row.Children = append(row.Children, rowOf(child, cluster))
	}
	return row
}

func membersOf(tree clustertree.Tree) (members []Member) {
	for _, machine := range tree.ControlPlaneMachines() {
		member := Member{Machine: machine.Name, Tone: Neutral, CertificatesExpire: machine.Status.CertificatesExpiryDate.Time}
		if health := conditions.Find(machine.Status.Conditions, controlplanev1.EtcdMemberHealthyCondition); health != nil {
			member.Etcd, member.Message = health.Reason, health.Message
			switch {
			case health.Status == metav1.ConditionTrue:
				member.Tone = Good
			case machine.DeletionTimestamp != nil:
				member.Tone = Busy
			case machine.Status.NodeRef.Name == "":
				member.Etcd, member.Tone, member.Message = "Not joined", Busy, ""
			case health.Status == metav1.ConditionFalse:
				member.Tone = Bad
			}
		}
		members = append(members, member)
	}
	return members
}

// eventsOf returns the latest events. It omits the events of earlier objects with the same names, and of ClusterResourceSets, which
// are about all their clusters.
func eventsOf(tree clustertree.Tree, objects []*unstructured.Unstructured) (all []Event) {
	own := map[types.UID]bool{}
	for _, object := range tree.Objects() {
		own[object.GetUID()] = object.Kind != resourceSetKind.Kind
	}
	for _, object := range objects {
		if object.GetKind() != eventKind.Kind {
			continue
		}
		if e := typed[eventsv1.Event](object); e != nil && own[e.Regarding.UID] {
			at := cmp.Or(ptr.Deref(e.Series, eventsv1.EventSeries{}).LastObservedTime.Time, e.DeprecatedLastTimestamp.Time, e.EventTime.Time, e.CreationTimestamp.Time)
			all = append(all, Event{e.Name, at, e.Type == corev1.EventTypeWarning, e.Regarding.Kind + "/" + e.Regarding.Name, e.Reason, e.Note})
		}
	}
	slices.SortFunc(all, func(a, b Event) int { return cmp.Or(b.At.Compare(a.At), strings.Compare(a.Name, b.Name)) })
	return all[:min(len(all), maxEvents)]
}
