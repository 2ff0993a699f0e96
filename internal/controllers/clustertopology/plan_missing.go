// SPDX-License-Identifier: Apache-2.0

package clustertopology

import (
	"fmt"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
)

// blockOnClass explains a missing class. Users cannot create a built-in one, and no Cluster may make the controllers write into another namespace.
func blockOnClass(cluster *clusterv1.Cluster) plan.Decision {
	class, advice := topology.ClassOf(cluster), "create it, or correct spec.topology.classRef"
	switch {
	case hasOwnBuiltinClass(cluster):
		advice = "the controllers create a built-in class: check that they run with its provider and with settings, see --disable"
	case builtin.ClassOf(cluster) != "":
		advice = "a built-in class is created only in the namespace of a Cluster that names it: remove spec.topology.classRef.namespace"
	}
	return plan.Block(clusterv1.ReconcileFailedReason, fmt.Sprintf("ClusterClass %s does not exist: %s", class, advice)).
		ForSubject(besideClass(cluster, clusterv1.ClusterClassKind, class.Name))
}

// missingTemplate returns the first template of the class that does not exist; the zero value if there is none.
func missingTemplate(s Snapshot) facts.Subject {
	for _, template := range s.Templates {
		if template.Object == nil {
			return besideClass(s.Cluster, template.Ref.Kind, template.Ref.Name)
		}
	}
	return facts.Subject{}
}

// besideClass names an object in the namespace of the class.
func besideClass(cluster *clusterv1.Cluster, kind, name string) facts.Subject {
	subject := facts.Subject{Kind: kind, Name: name}
	if namespace := topology.ClassOf(cluster).Namespace; namespace != cluster.Namespace {
		subject.Namespace = namespace
	}
	return subject
}
