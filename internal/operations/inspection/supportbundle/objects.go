// SPDX-License-Identifier: Apache-2.0

package supportbundle

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	eventsv1 "k8s.io/api/events/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/remedy"
	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

func (c *collector) addObjects(ctx context.Context) {
	for _, object := range c.objects {
		name := fileName("objects", object.GetNamespace(), object.GetKind(), object.GetName()+".yaml")
		if c.miss(name, ctx.Err()) {
			continue
		}
		if text, err := terminal.YAML(c.redactor.Object(object)); !c.miss(name, err) {
			c.add(name, "---\n"+string(text))
		}
	}
}

// addEvents keeps the events of deleted objects, because a machine that was replaced has left nothing else.
func (c *collector) addEvents(ctx context.Context) {
	selected, lines := map[types.UID]bool{}, map[string][]string{}
	for _, object := range c.objects {
		selected[object.GetUID()] = true
	}
	for _, object := range c.events {
		var e eventsv1.Event
		if c.miss("some events", cmp.Or(ctx.Err(), runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, &e))) {
			break
		}
		note := e.Note
		if !selected[e.Regarding.UID] {
			if c.Cluster != "" && !strings.HasPrefix(e.Regarding.Name, c.Cluster+"-") {
				continue
			}
			note = redactCommands(phrase.OneLine(note))
		}
		at := cmp.Or(ptr.Deref(e.Series, eventsv1.EventSeries{}).LastObservedTime.Time, e.DeprecatedLastTimestamp.Time, e.EventTime.Time, e.CreationTimestamp.Time)
		line := fmt.Sprintf("%s %s %s/%s %s: %s", at.UTC().Format(time.RFC3339), e.Type, e.Regarding.Kind, e.Regarding.Name, e.Reason, c.redactor.Text(note))
		lines[e.Namespace] = append(lines[e.Namespace], phrase.OneLine(line)+"\n")
	}
	for namespace, all := range lines {
		slices.Sort(all)
		c.add(fileName("events", namespace+".txt"), strings.Join(all, ""))
	}
}

func (c *collector) addExplanations(ctx context.Context) {
	// The objects without a cluster have an empty name.
	byCluster, owners := map[client.ObjectKey][]*unstructured.Unstructured{}, map[string]client.ObjectKey{}
	for _, object := range c.objects {
		if isInTree(object) {
			key := client.ObjectKey{Namespace: object.GetNamespace(), Name: clustertree.ClusterNameOf(object)}
			byCluster[key], owners[string(object.GetUID())] = append(byCluster[key], object), key
		}
	}
	for _, event := range c.events {
		uid, _, _ := unstructured.NestedString(event.Object, "regarding", "uid")
		byCluster[owners[uid]] = append(byCluster[owners[uid]], event)
	}
	for key, objects := range byCluster {
		name := fileName("why", key.Namespace, key.Name+".txt")
		if key.Name == "" || c.miss(name, ctx.Err()) {
			continue
		}
		tree, err := clustertree.New(slices.Concat(objects, byCluster[client.ObjectKey{Namespace: key.Namespace}]), key.Name)
		if c.miss(name, err) || tree.Cluster == nil {
			continue
		}
		tree.Now = time.Now()
		advisor := remedy.Advisor{Tree: tree, ManagementID: c.Server.ID, ReadTemplate: clustertree.NewTemplateReader(ctx, c.Server.Client, key.Namespace)}
		explanation := advisor.ExplainWithWarnings(clustertree.OfCluster(tree.Cluster))
		// The format wraps these messages, after which a value is not found any more.
		for e := &explanation; e != nil; e = e.Child {
			e.RootCause = c.redactor.Text(e.RootCause)
			for at := range e.Chain {
				e.Chain[at].Condition.Message = c.redactor.Text(e.Chain[at].Condition.Message)
			}
			for at := range e.Warnings {
				e.Warnings[at].Condition.Message = c.redactor.Text(e.Warnings[at].Condition.Message)
			}
		}
		c.add(name, c.redactor.Text(c.Explain(explanation)))
	}
}

// isInTree omits the kinds that a tree would take for leftovers of a provider.
func isInTree(object *unstructured.Unstructured) bool {
	kind := object.GroupVersionKind()
	return kind.Group != "" && kind.Group != etcdv1.GroupVersion.Group && kind.Group != storagev1.GroupVersion.Group &&
		kind != clustertree.HostKind && !strings.HasSuffix(kind.Kind, clusterv1.TemplateSuffix)
}
