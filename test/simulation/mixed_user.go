// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/restore"
	"github.com/slipway-project/slipway/internal/operations/clustertree"
	"github.com/slipway-project/slipway/internal/operations/remedy"
)

// advisedUser knows no more than the output of slipway why, and which of their own flags is wrong.
type advisedUser struct {
	watching bool
	// tried counts each advice that the user has followed. Among alternatives, they choose the least tried one.
	tried map[string]int
	// events has the last warning of a blocked controller for each object.
	events     map[types.UID]*unstructured.Unstructured
	notBefore  time.Time
	lastAnswer string
	// toldOfLoss is true if no copy of the data can be used, and a command has said so.
	toldOfLoss bool
}

// alternative is an advice that changes something.
type alternative struct {
	name string
	do   func()
}

func (m *mixed) runUser() {
	sim, user := m.sim, &m.user
	sim.after(sim.randomDuration(5*time.Second, 20*time.Second), m.runUser)
	if m.moving {
		return
	}
	m.checkCure()
	if request, _ := restore.RequestOf(sim.recovery.cluster()); request != nil {
		user.toldOfLoss = user.toldOfLoss || strings.Contains(request.Refusal, "no snapshot can be used") && m.hasLostAllData()
		sim.recovery.answer(*request)
		return
	}
	if !user.watching || user.toldOfLoss || sim.now.Before(user.notBefore) || len(sim.unmetGoals()) == 0 {
		return
	}
	user.notBefore = sim.now.Add(sim.randomDuration(30*time.Second, 3*time.Minute))
	why := m.why()
	user.lastAnswer = fmt.Sprintf("%s; needs action: %t; %v", why.RootCause, why.NeedsAction, why.Next)
	sim.invariants.checkNoSecret(user.lastAnswer, "an advice")
	sim.logf("why: %s", user.lastAnswer)
	if choices := m.alternatives(why); why.NeedsAction && len(choices) > 0 {
		sim.random.Shuffle(len(choices), func(i, j int) { choices[i], choices[j] = choices[j], choices[i] })
		chosen := slices.MinFunc(choices, func(a, b alternative) int { return user.tried[a.name] - user.tried[b.name] })
		sim.logf("* the user follows the advice: %s", chosen.name)
		user.tried[chosen.name]++
		chosen.do()
	}
}

func (m *mixed) hasLostAllData() bool {
	r := m.sim.recovery
	_, err := r.FindSnapshot(m.sim.runner.ctx, nil, "", newVersion, bootstrapv1.KubeadmConfigSpec{})
	return err != nil && !r.storeFails && m.hit && !slices.ContainsFunc(r.instances(), func(i *instance) bool {
		return r.hasData(i) && !i.terminated && !r.host(i.providerID).retired
	})
}

// onEvent does nothing in other kinds of runs.
func (m *mixed) onEvent(object runtime.Object, eventType, reason, action, note string) {
	if regarding, ok := object.(client.Object); ok && m != nil && eventType == corev1.EventTypeWarning && action == "Plan" {
		m.user.events[regarding.GetUID()] = &unstructured.Unstructured{Object: map[string]any{
			"apiVersion": "events.k8s.io/v1", "kind": "Event", "type": eventType, "reason": reason, "action": action, "note": note,
			"regarding": map[string]any{"uid": string(regarding.GetUID())},
		}}
	}
}

// why returns the part of the explanation that has the root cause.
func (m *mixed) why() remedy.Explanation {
	objects := slices.Collect(maps.Values(m.user.events))
	for _, kind := range clustertree.Kinds() {
		objects = append(objects, m.sim.store.All(kind)...)
	}
	tree, err := clustertree.New(objects, clusterName)
	if err != nil {
		m.sim.reportViolation(invariantSimulator, "read the cluster: %v", err)
		return remedy.Explanation{}
	}
	why := remedy.Advisor{Tree: tree}.Explain(clustertree.OfCluster(tree.Cluster))
	for why.Child != nil {
		why = *why.Child
	}
	return why
}

const undoAdvice = "undo the change, which"

// advice maps the words and commands of slipway why to their effects. words are the groups of the pattern, and g is the subject of the root cause.
var advice = []struct {
	name    string
	pattern *regexp.Regexp
	do      func(m *mixed, g *group, words []string)
}{
	{"correct the spec", regexp.MustCompile(`correct the spec|Correct a wrong spec`), func(m *mixed, g *group, _ []string) { m.sim.updates.want(g, correctFlag) }},
	{"undo the change", regexp.MustCompile(undoAdvice), func(m *mixed, g *group, _ []string) { m.undo(g) }},
	{"take a field back", regexp.MustCompile(`preKubeadmCommands changes; (take that back|undo the change)`), func(m *mixed, g *group, _ []string) {
		m.sim.updates.want(g, func(s *settings) { s.command = m.earlierSettings(g).command })
	}},
	{"allow new Machines", regexp.MustCompile(inplace.StrategyAnnotation + `(=| to )InPlaceIfPossible`), func(m *mixed, g *group, _ []string) {
		m.sim.updates.setStrategy(g, inplace.IfPossible)
	}},
	{"set the version", regexp.MustCompile(`set (?:spec.|the )version to (v[\d.]+)`), func(m *mixed, _ *group, words []string) {
		m.setVersion(words[1])
	}},
	{"try again", regexp.MustCompile(`\$ kubectl annotate machine\S* (\S+) --overwrite (\S+)=(\S+)`), func(m *mixed, _ *group, words []string) {
		m.sim.setField(machineKind, words[1], words[3], "metadata", "annotations", words[2])
	}},
	{"delete a Machine", regexp.MustCompile(`\$ kubectl delete machine\S* (\S+)`), func(m *mixed, _ *group, words []string) {
		m.sim.deleteIfExists(machineKind, words[1])
	}},
	{"resume", regexp.MustCompile(`\$ kubectl patch cluster c .*"paused":null`), func(m *mixed, _ *group, _ []string) {
		m.sim.removeField(clusterKind, clusterName, "spec", "paused")
	}},
	{"recover", regexp.MustCompile(`\$ slipway recover cluster c()( --again)?`), restoresAsAdvised},
	{"restore", regexp.MustCompile(`\$ slipway snapshot restore c --from (\S+)( --again)?`), restoresAsAdvised},
}

func (m *mixed) alternatives(why remedy.Explanation) (found []alternative) {
	text, g := why.RootCause, workerGroup
	if strings.Contains(text, controlPlaneName) {
		g = controlPlaneGroup
	}
	for _, next := range why.Next {
		text += map[bool]string{true: "\n$ ", false: "\n"}[next.Command] + strings.ReplaceAll(next.Text, "'", "")
	}
	if g == controlPlaneGroup && why.NeedsAction && strings.Contains(text, undoAdvice) {
		m.checkUndo()
	}
	for _, known := range advice {
		if words := known.pattern.FindStringSubmatch(text); words != nil {
			found = append(found, alternative{known.name, func() { known.do(m, g, words) }})
		}
	}
	return found
}

// restore is like the commands: it refuses a paused Cluster, and only follows a running restore without --again.
func (m *mixed) restore(snapshot string, again bool) {
	if r := m.sim.recovery; !ptr.Deref(r.cluster().Spec.Paused, false) && (!r.inProgress() || again) {
		r.request(snapshot, nil)
	}
}

func restoresAsAdvised(m *mixed, _ *group, words []string) { m.restore(words[1], words[2] != "") }

func correctFlag(s *settings) {
	if s.fault() != noFault {
		s.flag = "corrected"
	}
}

// earlierSettings are those of the Machine whose update has failed, or else of one that the change has not reached.
func (m *mixed) earlierSettings(g *group) settings {
	u, earlier := m.sim.updates, m.sim.updates.wanted[g]
	for _, machine := range m.sim.invariants.machines(func(machine *clusterv1.Machine) bool { return groupOf(machine) == g }) {
		if recorded := u.recorded(machine.Name); inplace.RecordOf(machine).Ended() {
			return recorded
		} else if recorded != u.wanted[g] && recorded.version != "" {
			earlier = recorded
		}
	}
	return earlier
}

func (m *mixed) undo(g *group) {
	earlier := m.earlierSettings(g)
	if m.sim.updates.want(g, func(s *settings) { *s = earlier }); g == controlPlaneGroup {
		m.setVersion(earlier.version)
	}
}

// checkUndo checks that the control plane would accept the earlier version, also if the user chooses another advice.
func (m *mixed) checkUndo() {
	earlier := m.earlierSettings(controlPlaneGroup).version
	upgraded := m.sim.invariants.machines(func(machine *clusterv1.Machine) bool {
		return groupOf(machine) == controlPlaneGroup && machine.Status.NodeRef.IsDefined() && machine.Spec.Version > earlier
	})
	if len(upgraded) > 0 || minorVersion(earlier) < m.sim.updates.dataMinor {
		m.sim.reportViolation(invariantAdviceWorks, "the control plane cannot return to %s, but slipway why advises: %s", earlier, m.user.lastAnswer)
	}
}

// setVersion changes the workers too, like slipway upgrade.
func (m *mixed) setVersion(version string) {
	sets(func(s *settings) { s.version = version }).do(m.sim, Step{Choice: inBoth})
}
