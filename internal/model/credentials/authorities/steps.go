// SPDX-License-Identifier: Apache-2.0

package authorities

import (
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/system/foreign"
)

// Step is one round of replacements.
type Step struct {
	Title string
	// ControlPlane is true if the step replaces the control plane, and false for the workers.
	ControlPlane bool
	// Stage is the stage of the Secrets from which the new Machines are created.
	Stage credentials.Stage
	// JoinsTrustOld is true while cluster-info, from which workers get their authorities, has the old one too.
	JoinsTrustOld bool
}

// Steps returns the steps of a rotation in order. docs/adr/0032-rotation-of-authorities.md explains why each is needed.
func Steps() []Step {
	return []Step{
		{"Control plane trusts both CAs", true, credentials.OldSigns, true},
		{"Workers trust both CAs", false, credentials.OldSigns, true},
		{"Control plane uses the new CAs", true, credentials.NewSigns, true},
		{"Workers drop the old CAs", false, credentials.NewSigns, false},
		{"Control plane drops the old CAs", true, credentials.Single, false},
	}
}

// Progress is the content of clusterv1.AuthorityRotationAnnotation.
type Progress struct {
	// Request is the value of clusterv1.RotateAuthoritiesAnnotation that started the rotation.
	Request string `json:"request"`
	// Step counts from 1. It is 0 when no rotation is in progress.
	Step int `json:"step,omitempty"`
	// Marked is true once all Machines that the step replaces have clusterv1.OutdatedAuthoritiesAnnotation.
	Marked bool `json:"marked,omitempty"`
	// Expires is the first expiry of the old authorities. It is recorded only under a MaintenancePolicy.
	Expires time.Time `json:"expires,omitzero"`
}

// Valid checks the step.
func (p Progress) Valid() bool { return p.Step >= 0 && p.Step <= len(Steps()) }

// Begun is the fact of a Cluster from the first step of a rotation until its end. It outlasts the removal of the annotations.
const Begun facts.Name = "RotationBegun"

// ProgressOf returns the progress of a Cluster's last rotation; the zero value if there was none.
func ProgressOf(cluster metav1.Object) (Progress, error) {
	const key, resource = clusterv1.AuthorityRotationAnnotation, "cluster.cluster.x-k8s.io"
	text, recorded := cluster.GetAnnotations()[key]
	if WasRemoved(cluster) {
		return Progress{}, fmt.Errorf("the annotations of an unfinished rotation were removed; start it again with: %s",
			records.Repair(resource, cluster, clusterv1.RotateAuthoritiesAnnotation+"=again"))
	} else if !recorded {
		return Progress{}, nil
	}
	progress, err := records.Decode[Progress](text)
	if err != nil {
		err = fmt.Errorf("the annotation %s of Cluster %s %w; remove it, and the rotation starts again at its first step: %s",
			key, cluster.GetName(), err, records.Repair(resource, cluster, key+"-"))
	}
	return progress, err
}

// WasRemoved reports whether only the status still shows a rotation. If the request is left, the rotation starts again by itself.
func WasRemoved(object metav1.Object) bool {
	cluster, typed := object.(*clusterv1.Cluster)
	_, recorded := object.GetAnnotations()[clusterv1.AuthorityRotationAnnotation]
	if recorded || !typed || cluster.Annotations[clusterv1.RotateAuthoritiesAnnotation] != "" {
		return false
	}
	rotating := conditions.Find(cluster.Status.Conditions, clusterv1.RotatingAuthoritiesCondition)
	_, begun := Begun.First(cluster.Status.Conditions)
	return begun || rotating != nil && foreign.ShowsBegunRotation(rotating.Message)
}

// Pending reports whether a rotation is requested or in progress.
func Pending(cluster metav1.Object) bool {
	progress, err := ProgressOf(cluster)
	request := cluster.GetAnnotations()[clusterv1.RotateAuthoritiesAnnotation]
	return err != nil || progress.Step > 0 || request != "" && request != progress.Request
}

// Current returns the step in progress; the zero value if there is none.
func (p Progress) Current() Step {
	if p.Step == 0 {
		return Step{}
	}
	return Steps()[p.Step-1]
}

// Reached reports whether a Secret is ready for the current step. It is ahead if the annotation was lost and the rotation
// started again.
func (p Progress) Reached(stage credentials.Stage) bool {
	wanted := p.Current().Stage
	return stage == wanted || stage == credentials.NewSigns && wanted == credentials.OldSigns
}

// Advances reports whether a Secret has to move to its next stage now.
func (p Progress) Advances(stage credentials.Stage) bool {
	previous := credentials.Single
	if p.Step > 1 {
		previous = Steps()[p.Step-2].Stage
	}
	return !p.Marked && !p.Reached(stage) && stage == previous
}
