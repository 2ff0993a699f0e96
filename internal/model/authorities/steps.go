// SPDX-License-Identifier: Apache-2.0

package authorities

import (
	"encoding/json"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/credentials"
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
		{"Control plane trusts both authorities", true, credentials.OldSigns, true},
		{"Workers trust both authorities", false, credentials.OldSigns, true},
		{"Control plane uses the new authorities", true, credentials.NewSigns, true},
		{"Workers drop the old authorities", false, credentials.NewSigns, false},
		{"Control plane drops the old authorities", true, credentials.Single, false},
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
}

// ProgressOf returns the progress of a Cluster's last rotation; the zero value if there was none.
func ProgressOf(cluster metav1.Object) (Progress, error) {
	var progress Progress
	text, recorded := cluster.GetAnnotations()[clusterv1.AuthorityRotationAnnotation]
	if recorded && (json.Unmarshal([]byte(text), &progress) != nil || progress.Step < 0 || progress.Step > len(Steps())) {
		return Progress{}, fmt.Errorf("the annotation %s of Cluster %s is invalid; remove it, and the rotation starts again at its first step",
			clusterv1.AuthorityRotationAnnotation, cluster.GetName())
	}
	return progress, nil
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
