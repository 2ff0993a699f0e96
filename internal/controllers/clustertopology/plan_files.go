// SPDX-License-Identifier: Apache-2.0

package clustertopology

import (
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/nodefiles"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/model/topology/filecopies"
)

// filesRecheck replaces a watch of the Secrets from which files come.
const filesRecheck = 10 * time.Second

var secretKind = corev1.SchemeGroupVersion.WithKind("Secret")

func resolveFiles(s Snapshot) filecopies.Copies {
	if s.Files == nil {
		return filecopies.Copies{}
	}
	objects := append([]*contract.Object{s.ControlPlane}, s.Replaced...)
	for _, workers := range s.Workers {
		objects = append(objects, workers.Bootstrap)
	}
	var users []*unstructured.Unstructured
	for _, object := range objects {
		if object != nil {
			users = append(users, object.Unstructured)
		}
	}
	return filecopies.Resolve(s.Cluster, s.Class, *s.Files, users)
}

// restoreFiles comes before the refusals, because scaling and repairs continue during them, and need the copies.
func (c *changes) restoreFiles(wanted topology.Objects) plan.Action {
	if c.Files == nil || c.ControlPlane == nil {
		return nil
	}
	templates := []filecopies.Template{{Has: nodefiles.In(c.ControlPlane.Unstructured), Wants: nodefiles.In(wanted.ControlPlane)}}
	for _, workers := range wanted.Workers {
		for _, template := range append([]*contract.Object{c.groups[workers.Group].Bootstrap}, c.Replaced...) {
			if template != nil && topology.GroupOf(template) == workers.Group {
				templates = append(templates, filecopies.Template{Has: nodefiles.In(template.Unstructured), Wants: nodefiles.In(workers.Bootstrap)})
			}
		}
	}
	return c.files.Restore(templates)
}

// withoutFiles is the decision while a Secret cannot be used. The existing templates keep their copies, so scaling and repairs continue.
func (c *changes) withoutFiles(wanted topology.Objects) plan.Decision {
	decided := c.scaleOnly(wanted, clusterv1.ReconcileFailedReason, c.files.Problem.Text)
	if secret := c.files.Problem.Secret; secret != "" && decided.Outcome.Kind == plan.Blocked {
		return decided.For(secretKind.Kind, secret)
	}
	return decided
}

// pruneFiles waits for the end of all rollouts, so that it need not read the configuration and the approved update of each Machine.
func (c *changes) pruneFiles() {
	if action := c.files.Prune(); action != nil && len(c.actions) == 0 && allComplete(c.Snapshot) {
		c.actions = append(c.actions, action)
	}
}
