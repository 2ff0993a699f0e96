// SPDX-License-Identifier: Apache-2.0

package clustertopology

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/safety/waves"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
)

func (o *observer) observeTemplates() error {
	class := o.snapshot.Class
	for _, used := range topology.TemplatesOf(class) {
		if slices.ContainsFunc(o.snapshot.Templates, func(t Template) bool { return t.Ref == used.Ref }) {
			continue
		}
		object, err := topology.ReadTemplate(class, used.Ref, func(ref contract.Ref) (*contract.Object, error) { return o.read(used.Role, ref, class.Namespace) })
		if err != nil {
			return err
		}
		o.snapshot.Templates = append(o.snapshot.Templates, Template{Ref: used.Ref, Object: object})
	}
	return nil
}

// readDescribed reads an object of the Cluster in the API version in which its template describes it. workersClass is empty
// for the infrastructure and the control plane.
func (o *observer) readDescribed(role string, ref contract.Ref, workersClass string) (*contract.Object, error) {
	for _, used := range o.used {
		if used.Class != workersClass || strings.TrimSuffix(used.Ref.Kind, "Template") != strings.TrimSuffix(ref.Kind, "Template") {
			continue
		}
		if template := templateOf(o.snapshot.Templates, used.Ref); template != nil && template.GroupVersionKind().Group == ref.APIGroup {
			ref.Version = template.GroupVersionKind().Version
		}
	}
	return o.read(role, ref, o.snapshot.Cluster.Namespace)
}

func templateOf(templates []Template, ref clusterv1.ClusterClassTemplateReference) *contract.Object {
	if index := slices.IndexFunc(templates, func(t Template) bool { return t.Ref == ref }); index >= 0 {
		return templates[index].Object
	}
	return nil
}

// observeRevision replaces the class and its templates by the revision that the Cluster should have, if its class limits how
// many Clusters change at the same time. The revision also stands in for templates that a user has deleted.
func (o *observer) observeRevision() error {
	s := o.snapshot
	assigned, done := s.Cluster.Annotations[topology.RevisionAnnotation], s.Cluster.Annotations[topology.DoneRevisionAnnotation]
	limited := waves.Limited(s.Class) // the class reports an invalid limit, and no Cluster changes until it is corrected
	current := topology.Revision{Class: s.Class}
	for _, template := range s.Templates {
		if template.Object != nil {
			current.Templates = append(current.Templates, template.Object)
		}
	}
	incomplete := len(current.Templates) < len(s.Templates) && s.Err == ""
	if !topology.IsRevisionName(s.Class, assigned) || !limited && !incomplete && assigned == done {
		return nil
	}
	var err error
	if s.Revision, err = current.Name(); err != nil || !limited && !incomplete || s.Revision == assigned {
		return err
	}
	stored, problem, err := o.readRevision(assigned)
	switch {
	case err != nil:
		return err
	case stored.Class != nil && (limited || equality.Semantic.DeepEqual(builtin.WithoutAdditions(stored.Class), builtin.WithoutAdditions(s.Class))):
		s.Templates = templatesOfRevision(stored, s.Templates)
		s.Class, s.Revision, s.RevisionIsStored, s.Err = stored.Class, assigned, true, ""
	case limited && problem != "":
		s.Err = problem
	}
	return nil
}

// readRevision returns a stored revision, or the problem with it. Both are empty for a revision that the class does not know.
func (o *observer) readRevision(name string) (stored topology.Revision, problem string, err error) {
	class, secret := o.snapshot.Class, &corev1.Secret{}
	switch err := o.reader.APIReader().Get(o.ctx, engine.Key{Namespace: class.Namespace, Name: name}, secret); {
	case apierrors.IsNotFound(err) && !slices.Contains(topology.RecordedRevisions(class), name):
		return stored, "", nil // of a class with the same name in another namespace
	case apierrors.IsNotFound(err):
		return stored, fmt.Sprintf("revision %s of ClusterClass %s is lost: delete the annotation %s of the Cluster to use the current one", name, class.Name, topology.RevisionAnnotation), nil
	case err != nil:
		return stored, "", fmt.Errorf("read Secret %s: %w", name, err)
	}
	if stored, err = topology.DecodeRevision(secret.Data[topology.RevisionKey]); err != nil {
		return stored, fmt.Sprintf("Secret %s/%s: %v", secret.Namespace, secret.Name, err), nil
	}
	return stored, "", nil
}

// templatesOfRevision adds the labels and annotations of the current templates, which replace no machine and are not stored.
func templatesOfRevision(stored topology.Revision, current []Template) []Template {
	var templates []Template
	for _, used := range topology.TemplatesOf(stored.Class) {
		ref := topology.ContractRef(used.Ref)
		for _, template := range stored.Templates {
			if ref.Name != template.GetName() || ref.GroupKind() != template.GroupVersionKind().GroupKind() {
				continue
			}
			if live := templateOf(current, used.Ref); live != nil {
				template.SetLabels(live.GetLabels())
				template.SetAnnotations(live.GetAnnotations())
			}
			templates = append(templates, Template{Ref: used.Ref, Object: template})
		}
	}
	return templates
}
