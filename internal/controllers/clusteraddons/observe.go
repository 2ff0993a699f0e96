// SPDX-License-Identifier: Apache-2.0

package clusteraddons

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// Snapshot is the input of a plan.
type Snapshot struct {
	Now     time.Time
	Cluster *clusterv1.Cluster
	// ConnectionError and ReadError explain why the other fields are incomplete.
	ConnectionError, ReadError string
	// Nodes are sorted by name.
	Nodes []corev1.Node
	// Hosts serve the Cluster. They are read only for a load balancer on the nodes' addresses.
	Hosts []hostsv1.Host
	// Addons has the add-ons that are due, and Queued the add-ons that may get their groundwork before the Nodes are Ready.
	Addons, Queued map[string]Found
	LastFailure    *plan.Failure
}

// Found is the state of an add-on in a workload cluster.
type Found struct {
	// Objects have the add-on's label.
	Objects []metav1.PartialObjectMetadata
	// Unserved are the kinds whose CRDs are not established.
	Unserved []string
	// Rival describes the user's own installation.
	Rival string
	// MissingImage names a Node and an image. ImagesUnknown is true until a kubelet has listed its images. Both are read only before an installation.
	MissingImage  string
	ImagesUnknown bool
	// Serves is true if metrics-server has a ready Pod.
	Serves bool
	// RivalPort is the port of the user's metrics-server while the APIService still refers to Slipway's.
	RivalPort int32
	// Agents are read for Policies.
	Agents Agents
	// HasVolumes is read for storage that is not selected any more.
	HasVolumes bool
	// Stopped are the Deployments that are scaled to zero.
	Stopped []plan.Ref
	// OwnedKey is the Secret of MetalLB's speakers while it has an owner.
	OwnedKey *plan.Ref
	// FreshKey is for that Secret, if it is missing before an installation.
	FreshKey      string
	NodeBalancing NodeBalancing
}

// surveyor is implemented by connections to real clusters.
type surveyor interface {
	AddonReader(engine.Key) (client.Reader, error)
}

const (
	readTimeout = 20 * time.Second
	// maxListedImages is the kubelet's default. A list of this length may omit an image that the node has.
	maxListedImages = 50
)

func observe(ctx context.Context, reader engine.Reader, key engine.Key) (Snapshot, error) {
	s, cluster := Snapshot{Now: reader.Now(), LastFailure: reader.LastFailure(), Addons: map[string]Found{}}, &clusterv1.Cluster{}
	if err := reader.Get(ctx, key, cluster); err != nil {
		return s, client.IgnoreNotFound(err)
	}
	s.Cluster = cluster
	if hold(cluster) != nil {
		return s, nil
	}
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	workload, err := connect(ctx, reader.Workloads(), &s)
	if err != nil {
		s.ConnectionError = err.Error()
		return s, nil
	}
	if s.Hosts, err = readHosts(ctx, reader, cluster); err != nil {
		return s, err
	}
	v := survey{Reader: workload, cluster: cluster, labelled: map[schema.GroupVersionKind]listing{}}
	for _, name := range due(s) {
		if s.Addons[name], err = v.find(ctx, name); err != nil {
			s.ReadError = fmt.Sprintf("read the objects of %s: %s", name, addons.Excerpt(err.Error()))
			return s, nil
		}
	}
	s.Queued, err = v.findQueued(ctx, reader, s)
	return s, err
}

// connect also reads the Nodes.
func connect(ctx context.Context, workloads engine.Workloads, s *Snapshot) (client.Reader, error) {
	direct, isReal := workloads.(surveyor)
	if !isReal {
		return nil, engine.ErrNotConnected
	}
	key, nodes := client.ObjectKeyFromObject(s.Cluster), &corev1.NodeList{}
	cached, err := workloads.Reader(ctx, key)
	if err == nil {
		err = cached.List(ctx, nodes)
	}
	if err != nil {
		return nil, err
	}
	s.Nodes = nodes.Items
	slices.SortFunc(s.Nodes, func(a, b corev1.Node) int { return cmp.Compare(a.Name, b.Name) })
	return direct.AddonReader(key)
}

// survey lists each kind once for all add-ons.
type survey struct {
	client.Reader
	cluster  *clusterv1.Cluster
	labelled map[schema.GroupVersionKind]listing
}

type listing struct {
	objects []metav1.PartialObjectMetadata
	err     error
}

// sequentialReader takes one request at a time. The reader of the simulation is one, because a run must be repeatable.
type sequentialReader interface{ Sequential() }

// listLabelled sends the requests for all new kinds at once.
func (v survey) listLabelled(ctx context.Context, kinds []schema.GroupVersionKind) {
	answers := make([]listing, len(kinds))
	var group sync.WaitGroup
	_, oneAtATime := v.Reader.(sequentialReader)
	for i, kind := range kinds {
		var listed bool
		answers[i], listed = v.labelled[kind]
		if !listed {
			group.Go(func() { answers[i].objects, answers[i].err = v.list(ctx, kind, client.HasLabels{addons.Label}) })
		}
		if oneAtATime {
			group.Wait()
		}
	}
	group.Wait()
	for i, kind := range kinds {
		v.labelled[kind] = answers[i]
	}
}

func (v survey) list(ctx context.Context, kind schema.GroupVersionKind, options ...client.ListOption) ([]metav1.PartialObjectMetadata, error) {
	list := &metav1.PartialObjectMetadataList{}
	list.SetGroupVersionKind(kind.GroupVersion().WithKind(kind.Kind + "List"))
	err := v.List(ctx, list, options...)
	for i := range list.Items {
		list.Items[i].SetGroupVersionKind(kind)
	}
	return list.Items, err
}

func (v survey) find(ctx context.Context, name string) (found Found, err error) {
	kinds := kindsOf(name)
	if name == addons.Policies && addons.ReportOf(v.cluster).Addons[addons.Encryption].State != "" {
		kinds = slices.Concat(limitKinds, kinds) // removal is in reverse order
	}
	v.listLabelled(ctx, kinds)
	for _, kind := range kinds {
		answer := v.labelled[kind]
		if meta.IsNoMatchError(answer.err) || apierrors.IsNotFound(answer.err) {
			found.Unserved = append(found.Unserved, kind.Kind)
		} else if answer.err != nil {
			return found, answer.err
		}
		for _, object := range answer.objects {
			// A user's copy of one of our objects has its label too.
			if object.Labels[addons.Label] == name && strings.HasPrefix(object.Annotations[revisionAnnotation], identity(&object)) {
				found.Objects = append(found.Objects, object)
			}
		}
	}
	err = map[string]func(context.Context, *Found) error{
		addons.Policies: v.inspectNetwork, addons.Storage: v.inspectStorage, addons.LoadBalancer: v.inspectBalancer, addons.Metrics: v.inspectMetrics,
	}[name](ctx, &found)
	if err == nil && addons.Selected(v.cluster, name) && !found.runs() && name != addons.LoadBalancer {
		err = v.inspectImages(ctx, images[name], &found)
	}
	if err == nil {
		err = v.inspectDamage(ctx, name, &found)
	}
	return found, err
}

// inspectImages reads the Nodes again, because their cache drops the images.
func (v survey) inspectImages(ctx context.Context, needed []string, found *Found) error {
	nodes := &corev1.NodeList{}
	err := v.List(ctx, nodes)
	found.ImagesUnknown = true
	for _, node := range nodes.Items {
		listed, ready := node.Status.Images, readiness(node).Status
		if ready == corev1.ConditionUnknown || len(listed) == 0 && ready != corev1.ConditionTrue {
			continue
		}
		found.ImagesUnknown = false
		for _, image := range needed {
			has := slices.ContainsFunc(listed, func(i corev1.ContainerImage) bool { return slices.Contains(i.Names, image) })
			if !has && len(listed) > 0 && len(listed) < maxListedImages {
				found.MissingImage = fmt.Sprintf("Node %s lacks the image %s", node.Name, image)
				return nil
			}
		}
	}
	return err
}
