// SPDX-License-Identifier: Apache-2.0

package fleet

import (
	"maps"
	"slices"
	"sync"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/model/safety/waves"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

// Class describes a ClusterClass, and how far its last change has come.
type Class struct {
	Namespace string   `json:"namespace"`
	Name      string   `json:"name"`
	State     string   `json:"state"`
	Tone      Tone     `json:"tone"`
	Messages  []string `json:"messages,omitempty"`
	// WaveSize and First are the annotations that limit a change.
	WaveSize string `json:"waveSize,omitempty"`
	First    string `json:"first,omitempty"`
	// Each cluster that is not being deleted is in one of these lists, as "namespace/name".
	Done     []string `json:"done,omitempty"`
	Changing []string `json:"changing,omitempty"`
	Waiting  []string `json:"waiting,omitempty"`
	// Workers and Pools are names of classes of machines.
	Workers []string         `json:"workers,omitempty"`
	Pools   []string         `json:"pools,omitempty"`
	Fields  []creation.Field `json:"fields,omitempty"`
}

// Classes returns all classes by "namespace/name".
func (f *Fleet) Classes() map[string]Class {
	all, clusters := map[string]Class{}, f.Summaries()
	for key, class := range typedObjects[clusterv1.ClusterClass](f, classKind) {
		all[key] = describeClass(class, clusters)
	}
	return all
}

// OfferedClasses returns the classes for a new cluster. The current built-in ones have no namespace, because the controllers create them in that
// of their first Cluster. They follow the loading, so that a form does not begin with one where the user has others.
func (f *Fleet) OfferedClasses() map[string]Class {
	all := f.Classes()
	maps.DeleteFunc(all, func(_ string, class Class) bool { return slices.Contains(builtin.Current, class.Name) })
	if f.Status().Loaded {
		maps.Copy(all, builtinClasses())
	}
	return all
}

var builtinClasses = sync.OnceValue(func() map[string]Class {
	all := map[string]Class{}
	for _, name := range builtin.Current {
		objects := builtin.Objects("", name)
		all["/"+name] = describeClass(typed[clusterv1.ClusterClass](objects[len(objects)-1]), nil)
	}
	return all
})

func describeClass(class *clusterv1.ClusterClass, clusters map[string]Summary) Class {
	c := Class{
		Namespace: class.Namespace, Name: class.Name, State: diagnosis.ClassState(class), Tone: Good, Fields: creation.Fields(class, nil),
		WaveSize: class.Annotations[waves.MaxChangingAnnotation], First: class.Annotations[waves.FirstAnnotation],
	}
	c.Workers, c.Pools = topology.WorkerClasses(class)
	rollingOut := isTrue(class.Status.Conditions, clusterv1.RollingOutCondition)
	if rollingOut {
		c.Tone = Busy
	}
	if diagnosis.IsBlocked(class.Status.Conditions) {
		c.Tone = Bad
	}
	for _, condition := range class.Status.Conditions {
		if condition.Message != "" && condition.Type != clusterv1.ReconcilingCondition && !outcomes.Is(condition) {
			c.Messages = append(c.Messages, condition.Message)
		}
		if condition.Status == metav1.ConditionUnknown || condition.Status == metav1.ConditionFalse && diagnosis.IsAbnormal(condition) {
			c.Tone = Bad
		}
	}
	name := client.ObjectKeyFromObject(class).String()
	for key, cluster := range clusters {
		switch {
		case cluster.Class != name, cluster.State == Deleting:
		case !topology.IsCurrentRevision(class, cluster.revision):
			c.Waiting = append(c.Waiting, key)
		case cluster.doneRevision != "" && (cluster.doneRevision != cluster.revision || rollingOut && !cluster.available):
			c.Changing = append(c.Changing, key)
		default:
			c.Done = append(c.Done, key)
		}
	}
	for _, list := range [][]string{c.Done, c.Changing, c.Waiting} {
		slices.Sort(list)
	}
	return c
}
