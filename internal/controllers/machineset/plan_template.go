// SPDX-License-Identifier: Apache-2.0

package machineset

import (
	"fmt"
	"strings"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// templateRevision ignores the fields that matter only for control planes: kubeadm joins workers without them.
func templateRevision(template *contract.Object) string {
	if template.GroupVersionKind().Group == bootstrapv1.GroupVersion.Group && template.GetKind() == "KubeadmConfigTemplate" {
		return contract.TemplateRevision(template, "clusterConfiguration", "initConfiguration")
	}
	return contract.TemplateRevision(template)
}

// templateChanges lists the templates that were changed in place after Machines were created from them; empty if there are
// none.
func templateChanges(s state) string {
	var changes []string
	for _, part := range []struct {
		template plan.Known[*contract.Object]
		object   func(MachineObjects) *contract.Object
	}{
		{s.BootstrapTemplate, func(o MachineObjects) *contract.Object { return o.Bootstrap }},
		{s.InfrastructureTemplate, func(o MachineObjects) *contract.Object { return o.Infrastructure }},
	} {
		if !part.template.OK() || part.template.Value == nil {
			continue
		}
		template := part.template.Value
		current := templateRevision(template)
		var outdated []string
		for _, machine := range s.active {
			object := part.object(s.Objects[machine.Name])
			fromTemplate := object != nil && object.GetAnnotations()[clusterv1.TemplateClonedFromNameAnnotation] == template.GetName()
			if fromTemplate && !contract.SameRevision(object.GetAnnotations()[contract.TemplateRevisionAnnotation], current) {
				outdated = append(outdated, machine.Name)
			}
		}
		if len(outdated) > 0 {
			changes = append(changes, machines.TemplateChangedMessage(template.GetKind()+" "+template.GetName(), outdated, templateChangeAdvice(s.Snapshot)))
		}
	}
	return strings.Join(changes, "\n")
}

func templateChangeAdvice(s Snapshot) string {
	if s.Deployment == nil {
		return "delete the old ones one by one, and the MachineSet replaces each, or change the template back"
	}
	if strategy, _ := inplace.StrategyOf(s.Deployment); strategy != inplace.Replace {
		return "to update them, copy the template under a new name and refer to the copy in MachineDeployment " + s.Deployment.Name + "; or change it back"
	}
	return fmt.Sprintf("replace the old ones with \"slipway rollout restart machinedeployment/%s -n %s\", or change the template back", s.Deployment.Name, s.Deployment.Namespace)
}
