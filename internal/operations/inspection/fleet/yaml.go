// SPDX-License-Identifier: Apache-2.0

package fleet

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/redaction"
	"github.com/slipway-project/slipway/internal/system/shell"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

// Document is one object of a cluster.
type Document struct {
	// Objects are all that can be shown, as "Kind/name".
	Objects []string `json:"objects,omitempty"`
	// YAML omits possible secrets. Command prints the object with them. Both are empty if the cluster has no such object.
	YAML    string `json:"yaml"`
	Command string `json:"command"`
}

// Document returns an object of a cluster, given as "Kind/name".
func (f *Fleet) Document(cluster client.ObjectKey, name string) (document Document, err error) {
	f.mutex.Lock()
	objects := f.objects.ofCluster(cluster)
	f.mutex.Unlock()
	tree, err := clustertree.New(objects, cluster.Name)
	if err != nil {
		return document, err
	}
	for _, object := range tree.Objects() {
		document.Objects = append(document.Objects, object.String())
	}
	at := slices.IndexFunc(objects, func(object *unstructured.Unstructured) bool { return object.GetKind()+"/"+object.GetName() == name })
	if at < 0 {
		return document, nil
	}
	object, learner := objects[at], redaction.NewLearner()
	learner.LearnObject(object)
	text, err := terminal.YAML(learner.Redactor().Object(object))
	resource := strings.ToLower(object.GroupVersionKind().GroupKind().String()) + "/" + object.GetName()
	document.YAML, document.Command = string(text), fmt.Sprintf("kubectl get %s -n %s -o yaml", shell.Quote(resource), shell.Quote(object.GetNamespace()))
	return document, err
}
