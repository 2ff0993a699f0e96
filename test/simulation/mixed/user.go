// SPDX-License-Identifier: Apache-2.0

package mixed

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"k8s.io/utils/ptr"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/remedy"
	"github.com/slipway-project/slipway/test/simulation/core"
	"github.com/slipway-project/slipway/test/simulation/updates"
)

// advisedUser has only the output of slipway why, and remembers which of their own flags is wrong.
type advisedUser struct {
	watching bool
	// tried counts each advice that the user has followed. Among alternatives, they choose the least tried one.
	tried      map[string]int
	notBefore  time.Time
	lastAnswer string
	// toldOfLoss is true if no copy of the data can be used, and a command has reported that.
	toldOfLoss bool
}

// alternative is an advice that changes something.
type alternative struct {
	name string
	do   func()
}

func (m *run) runUser() {
	sim, user := m.sim, &m.user
	sim.After(sim.RandomDuration(5*time.Second, 20*time.Second), m.runUser)
	if m.moving {
		return
	}
	m.checkCure()
	if request, _ := restore.RequestOf(m.restores.Cluster()); request != nil {
		user.toldOfLoss = user.toldOfLoss || strings.Contains(request.Refusal, "no snapshot can be used") && m.hasLostAllData()
		m.restores.Answer(*request)
		return
	}
	if !user.watching || user.toldOfLoss || sim.Now.Before(user.notBefore) || len(sim.UnmetGoals()) == 0 {
		return
	}
	user.notBefore = sim.Now.Add(sim.RandomDuration(30*time.Second, 3*time.Minute))
	why := m.why()
	user.lastAnswer = fmt.Sprintf("%s; needs action: %t; %v", why.RootCause, why.NeedsAction, why.Next)
	sim.Invariants.CheckNoSecret(user.lastAnswer, "an advice")
	sim.Logf("why: %s", user.lastAnswer)
	if choices := m.alternatives(why); why.NeedsAction && !why.Overdue && len(choices) > 0 { // advice must not take half an hour
		sim.Random.Shuffle(len(choices), func(i, j int) { choices[i], choices[j] = choices[j], choices[i] })
		chosen := slices.MinFunc(choices, func(a, b alternative) int { return user.tried[a.name] - user.tried[b.name] })
		sim.Logf("* the user follows the advice: %s", chosen.name)
		user.tried[chosen.name]++
		chosen.do()
	}
}

func (m *run) hasLostAllData() bool {
	r := m.restores
	_, err := r.FindSnapshot(m.sim.Runner.Context, nil, "", core.NewVersion, bootstrapv1.KubeadmConfigSpec{})
	return err != nil && !r.StoreFails && m.hit && !slices.ContainsFunc(r.Instances(), func(i *core.Instance) bool {
		return r.HasData(i) && !i.Terminated && !r.Host(i.ProviderID).Retired
	})
}

// why returns the part of the explanation that has the root cause.
func (m *run) why() remedy.Explanation {
	tree := m.sim.Tree(core.ClusterKey, m.sim.Now)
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
	do      func(m *run, g *updates.Group, words []string)
}{
	{"correct the spec", regexp.MustCompile(`correct the spec|Correct a wrong spec`), func(m *run, g *updates.Group, _ []string) {
		m.updates.Want(g, correctFlag)
	}},
	{"undo the change", regexp.MustCompile(undoAdvice), func(m *run, g *updates.Group, _ []string) { m.undo(g) }},
	{"take a field back", regexp.MustCompile(`preKubeadmCommands changes; (take that back|undo the change)`), func(m *run, g *updates.Group, _ []string) {
		m.updates.Want(g, func(s *updates.Settings) { s.Command = m.earlierSettings(g).Command })
	}},
	{"allow new Machines", regexp.MustCompile(inplace.StrategyAnnotation + `(=| to )InPlaceIfPossible`), func(m *run, g *updates.Group, _ []string) {
		m.updates.SetStrategy(g, inplace.IfPossible)
	}},
	{"set the version", regexp.MustCompile(`set (?:spec.|the )version to (v[\d.]+)`), func(m *run, _ *updates.Group, words []string) {
		m.setVersion(words[1])
	}},
	{"try again", regexp.MustCompile(`\$ kubectl annotate machine\S* (\S+) --overwrite (\S+)=(\S+)`), func(m *run, _ *updates.Group, words []string) {
		m.sim.SetField(core.MachineKind, words[1], words[3], "metadata", "annotations", words[2])
	}},
	{"delete a Machine", regexp.MustCompile(`\$ kubectl delete machine\S* (\S+)`), func(m *run, _ *updates.Group, words []string) {
		m.sim.DeleteIfExists(core.MachineKind, words[1])
	}},
	{"resume", regexp.MustCompile(`\$ slipway rollout resume cluster/c\b`), func(m *run, _ *updates.Group, _ []string) {
		m.sim.RemoveField(core.ClusterKind, core.ClusterName, "spec", "paused")
	}},
	{"recover", regexp.MustCompile(`\$ slipway recover cluster c()( --again)?`), restoresAsAdvised},
	{"restore", regexp.MustCompile(`\$ slipway snapshot restore c --from (\S+)( --again)?`), restoresAsAdvised},
}

func (m *run) alternatives(why remedy.Explanation) (found []alternative) {
	text, g := why.RootCause, updates.WorkerGroup
	if strings.Contains(text, core.ControlPlaneName) {
		g = updates.ControlPlaneGroup
	}
	for _, next := range why.Next {
		text += map[bool]string{true: "\n$ ", false: "\n"}[next.Command] + strings.ReplaceAll(next.Text, "'", "")
	}
	if g == updates.ControlPlaneGroup && why.NeedsAction && strings.Contains(text, undoAdvice) {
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
func (m *run) restore(snapshot string, again bool) {
	if r := m.restores; !ptr.Deref(r.Cluster().Spec.Paused, false) && (!r.InProgress() || again) {
		r.Request(snapshot, nil)
	}
}

func restoresAsAdvised(m *run, _ *updates.Group, words []string) { m.restore(words[1], words[2] != "") }

func correctFlag(s *updates.Settings) {
	if s.Fault() != updates.NoFault {
		s.Flag = "corrected"
	}
}

// earlierSettings returns the settings of the Machine whose update has failed, or else of one that the change has not reached.
func (m *run) earlierSettings(g *updates.Group) updates.Settings {
	u, earlier := m.updates, m.updates.Wanted[g]
	for _, machine := range m.sim.Invariants.Machines(func(machine *clusterv1.Machine) bool { return updates.GroupOf(machine) == g }) {
		if recorded := u.Recorded(machine.Name); inplace.RecordOf(machine).Ended() {
			return recorded
		} else if recorded != u.Wanted[g] && recorded.Version != "" {
			earlier = recorded
		}
	}
	return earlier
}

func (m *run) undo(g *updates.Group) {
	earlier := m.earlierSettings(g)
	if m.updates.Want(g, func(s *updates.Settings) { *s = earlier }); g == updates.ControlPlaneGroup {
		m.setVersion(earlier.Version)
	}
}

// checkUndo checks that the control plane would accept the earlier version, also if the user chooses another advice.
func (m *run) checkUndo() {
	earlier := m.earlierSettings(updates.ControlPlaneGroup).Version
	upgraded := m.sim.Invariants.Machines(func(machine *clusterv1.Machine) bool {
		return updates.GroupOf(machine) == updates.ControlPlaneGroup && machine.Status.NodeRef.IsDefined() && machine.Spec.Version > earlier
	})
	if len(upgraded) > 0 || core.MinorVersion(earlier) < m.updates.DataVersion() {
		m.sim.ReportViolation(invariantAdviceWorks, "the control plane cannot return to %s, but slipway why advises: %s", earlier, m.user.lastAnswer)
	}
}

// setVersion changes the workers too, like slipway upgrade.
func (m *run) setVersion(version string) {
	updates.Sets(func(s *updates.Settings) { s.Version = version }).Do(m.sim, core.Step{Choice: updates.InBoth})
}
