// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"regexp"
	"slices"
	"strings"

	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/safety/protection"
	"github.com/slipway-project/slipway/internal/model/safety/quorum"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

// guarded asks the rules that would refuse a command. It adds the steps that they require first, or states the refusal instead of the command.
func (a Advisor) guarded(steps []Suggestion) (checked []Suggestion) {
	for _, step := range steps {
		var allowed []Suggestion
		var refusal string
		if at := slices.IndexFunc(a.Tree.Machines, func(m clusterv1.Machine) bool { return step == deleteMachine(m.Namespace, m.Name) }); at >= 0 {
			allowed, refusal = a.guardDeletion(&a.Tree.Machines[at], step)
		} else {
			allowed, refusal = a.guardRollout(step)
		}
		if refusal != "" {
			checked, allowed = withoutIntroduction(checked), []Suggestion{advice(refusal)}
		}
		checked = append(checked, allowed...)
	}
	return checked
}

// withoutIntroduction removes the last lines if they announce a command.
func withoutIntroduction(steps []Suggestion) []Suggestion {
	for len(steps) > 0 && !steps[len(steps)-1].Command && strings.HasSuffix(steps[len(steps)-1].Text, ":") {
		steps = steps[:len(steps)-1]
	}
	return steps
}

// lossesLast moves the commands that keep all data, with their introductions, before the first one that loses some.
func lossesLast(steps []Suggestion) []Suggestion {
	at := slices.IndexFunc(steps, Suggestion.losesData)
	if at < 0 {
		return steps
	}
	first := slices.Clone(withoutIntroduction(steps[:at]))
	var last []Suggestion
	for _, step := range steps[len(first):] {
		last = append(last, step)
		if effect := EffectOf(step.Text); step.Command && (effect == Looks || effect == Cures) {
			start := len(withoutIntroduction(last[:len(last)-1]))
			first, last = append(first, last[start:]...), last[:start]
		}
	}
	return append(first, last...)
}

func (s Suggestion) losesData() bool { return s.Command && EffectOf(s.Text) == LosesData }

func (a Advisor) guardDeletion(machine *clusterv1.Machine, deletion Suggestion) (steps []Suggestion, refusal string) {
	if machines.Deleting(machine) {
		return nil, "Machine " + machine.Name + " is being deleted already"
	}
	// Without a successor, a deletion only helps Pods that wait for its volumes.
	if _, answer := diagnosis.RefusedRepair(a.Tree, clustertree.OfMachine(*machine)); answer != nil && !volumes.HasData(machine) {
		return nil, "do not delete Machine " + machine.Name + ": " + answer.Message
	}
	// Another kind of control plane has other conditions and rules.
	if plane := a.Tree.ControlPlane; plane != nil && plane.GetKind() == clustertree.KubeadmControlPlaneKind.Kind && a.isInitialized() {
		joined := slices.DeleteFunc(a.Tree.ControlPlaneMachines(), func(m clusterv1.Machine) bool { return !m.Status.NodeRef.IsDefined() })
		members := quorum.OfMachines(joined)
		if len(joined) == 2 && members.Without(machine.Name).Healthy == 1 {
			members.Voters = 1 // the other member would not be healthy if it lacked a vote
		}
		if cause := members.StopRefusal(machine.Name); cause != "" {
			return nil, "do not delete Machine " + machine.Name + ": " + cause
		}
	}
	if warning := volumes.LossWarning(machine); warning != "" {
		steps = append(steps, advice(warning+":"))
	}
	if address, use := a.Tree.AddressUse(machine); use.Any() {
		steps = append(steps, advice(address+" then no longer leads to "+use.String()+":"))
	}
	if protection.Protected(machine) {
		steps = append(steps, advice("it is protected from deletion:"), run("kubectl annotate machine.%s %s%s %s-",
			clusterv1.GroupVersion.Group, machine.Name, operations.NamespaceFlag(machine.Namespace), protection.Key(machine)))
	}
	if a.Tree.Cluster != nil && protection.Protected(a.Tree.Cluster) && !protection.HasConsent(machine) {
		steps = append(steps, advice("its Cluster is protected from deletion, so allow the deletion of this Machine:"),
			run("kubectl annotate --overwrite machine.%s %s%s %s",
				clusterv1.GroupVersion.Group, machine.Name, operations.NamespaceFlag(machine.Namespace), protection.Consent))
	}
	if volumes.Held(machine) {
		steps = append(steps, advice("this loses the data of "+volumes.Names(volumes.AtRisk(machine))+":"), discard(machine))
	}
	return append(steps, deletion), ""
}

func (a Advisor) isInitialized() bool {
	return a.Tree.Cluster != nil && ptr.Deref(a.Tree.Cluster.Status.Initialization.ControlPlaneInitialized, false)
}

var (
	restartsGroup = regexp.MustCompile(`^slipway rollout restart (\w+)/(\S+)`)
	startsRollout = regexp.MustCompile(`^slipway (rollout restart|upgrade) |^kubectl annotate .*` + inplace.StrategyAnnotation)
)

func (a Advisor) guardRollout(step Suggestion) (steps []Suggestion, refusal string) {
	steps = []Suggestion{step}
	if !step.Command || !startsRollout.MatchString(step.Text) {
		return steps, ""
	}
	if group := restartsGroup.FindStringSubmatch(step.Text); group != nil {
		for _, machine := range a.machinesOf(group[1], group[2]) {
			if volumes.Pinned(&machine) {
				return nil, "the older Machines cannot be replaced: " + volumes.Message(volumes.UndoChange, &machine)
			}
		}
	}
	if a.Tree.Window.Closed && a.Tree.Cluster != nil {
		steps = append(steps, advice("that waits for a maintenance window, unless you run:"),
			Suggestion{Text: windows.OverrideCommand(a.Tree.Cluster), Command: true})
	}
	return steps, ""
}

func (a Advisor) machinesOf(kind, name string) []clusterv1.Machine {
	if strings.EqualFold(kind, clustertree.KubeadmControlPlaneKind.Kind) {
		return a.Tree.ControlPlaneMachines()
	}
	if deployment := a.Tree.Find(clusterv1.MachineDeploymentKind, name); deployment != nil {
		return a.Tree.MachinesOfDeployment(deployment)
	}
	return nil
}

// withLastResort puts the consent for which a repair waits after all ways to keep the data.
func (a Advisor) withLastResort(cause diagnosis.Problem, steps []Suggestion) []Suggestion {
	machine := diagnosis.FailedMachine(a.Tree, cause)
	if machine == nil || !volumes.Held(machine) || !machines.AwaitsRemediation(machine) || partMayRecover(cause) {
		return steps
	}
	if deletion := deleteMachine(machine.Namespace, machine.Name); !slices.Contains(steps, deletion) && !slices.Contains(steps, discard(machine)) {
		return append(steps, advice("only if the machine cannot be repaired, replace it:"), deletion)
	}
	return steps
}
