// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"cmp"
	"context"
	"slices"
	"sync"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

const hostIndex = "host"

var (
	_ engine.VolumeWatcher   = (*Connections)(nil)
	_ engine.StrandedVolumes = (*Connections)(nil)
)

// volumeCache has the PersistentVolumes of a link, as cachedVolumes.
type volumeCache struct {
	start    sync.Once
	store    toolscache.Indexer
	informer toolscache.Controller
}

type cachedVolume struct {
	metav1.ObjectMeta
	volume volumes.Volume
	// host is empty unless the volume has data on one.
	host string
}

// LocalVolumes implements engine.VolumeWatcher.
func (c *Connections) LocalVolumes(cluster engine.Key, host string) (list []volumes.Volume, known bool) {
	link, err := c.connection(cluster).currentLink()
	if err != nil {
		return nil, false
	}
	c.watchVolumes(cluster, link)
	return link.volumes.onHost(host)
}

// StrandedVolumes implements engine.StrandedVolumes.
func (c *Connections) StrandedVolumes(cluster engine.Key) (byHost map[string][]volumes.Volume, known bool) {
	link, err := c.connection(cluster).currentLink()
	if err != nil {
		return nil, false
	}
	c.watchVolumes(cluster, link)
	if link.volumes.informer == nil || !link.volumes.informer.HasSynced() {
		return nil, false
	}
	byHost = map[string][]volumes.Volume{}
	for _, object := range link.volumes.store.List() {
		if cached := object.(*cachedVolume); cached.host != "" && cached.volume.InUse() {
			byHost[cached.host] = append(byHost[cached.host], cached.volume)
		}
	}
	nodes := &corev1.NodeList{}
	if len(byHost) > 0 && link.nodes.List(link.running, nodes, client.UnsafeDisableDeepCopy) != nil {
		return nil, false
	}
	for i := range nodes.Items {
		if node := &nodes.Items[i]; conditions.NodeReady(node) {
			delete(byHost, cmp.Or(node.Labels[corev1.LabelHostname], node.Name))
		}
	}
	for _, list := range byHost {
		slices.SortFunc(list, func(a, b volumes.Volume) int { return cmp.Compare(a.Claim, b.Claim) })
	}
	return byHost, true
}

func (c *Connections) watchVolumes(cluster engine.Key, link *link) {
	link.volumes.start.Do(func() {
		core, err := coreclient.NewForConfigAndClient(link.config, link.httpClient)
		if err != nil {
			c.options.Log.Info("cannot watch PersistentVolumes", "cluster", cluster.String(), "cause", err.Error())
			return
		}
		source := toolscache.NewListWatchFromClient(core.RESTClient(), "persistentvolumes", "", fields.Everything())
		link.volumes.watch(link.running, source, func(host string) {
			c.events.publish(engine.WorkloadEvent{Cluster: cluster, Node: link.nodeOfHost(host)})
		})
	})
}

// nodeOfHost returns nil if no Node has the name of the host. The event then reaches all Machines.
func (l *link) nodeOfHost(host string) *corev1.Node {
	node := &corev1.Node{}
	if l.nodes.Get(l.running, client.ObjectKey{Name: host}, node) != nil {
		return nil
	}
	return node
}

// watch calls changed without a host after the first list.
func (v *volumeCache) watch(ctx context.Context, source toolscache.ListerWatcher, changed func(host string)) {
	report := func(object any) {
		if missed, ok := object.(toolscache.DeletedFinalStateUnknown); ok {
			object = missed.Obj
		}
		if cached, ok := object.(*cachedVolume); ok && cached.host != "" {
			changed(cached.host)
		}
	}
	store, informer := toolscache.NewInformerWithOptions(toolscache.InformerOptions{
		ListerWatcher: source, ObjectType: &corev1.PersistentVolume{}, Transform: trimVolume,
		Indexers: toolscache.Indexers{hostIndex: func(object any) ([]string, error) { return []string{object.(*cachedVolume).host}, nil }},
		Handler: toolscache.ResourceEventHandlerFuncs{AddFunc: report, DeleteFunc: report, UpdateFunc: func(before, after any) {
			report(before)
			report(after)
		}},
	})
	v.store, v.informer = store.(toolscache.Indexer), informer
	go informer.RunWithContext(ctx)
	go func() {
		if toolscache.WaitForCacheSync(ctx.Done(), informer.HasSynced) {
			changed("")
		}
	}()
}

func trimVolume(object any) (any, error) {
	full, ok := object.(*corev1.PersistentVolume)
	if !ok {
		return object, nil
	}
	cached := &cachedVolume{ObjectMeta: metav1.ObjectMeta{Name: full.Name, ResourceVersion: full.ResourceVersion}}
	if volume, hasData := volumes.From(full); hasData {
		cached.volume, cached.host = volume, volumes.HostOf(full)
	}
	return cached, nil
}

func (v *volumeCache) onHost(host string) (list []volumes.Volume, known bool) {
	if v.informer == nil || !v.informer.HasSynced() {
		return nil, false
	}
	found, err := v.store.ByIndex(hostIndex, host)
	for _, object := range found {
		list = append(list, object.(*cachedVolume).volume)
	}
	return list, err == nil
}
