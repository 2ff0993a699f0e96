// SPDX-License-Identifier: Apache-2.0

package addons

import (
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"
)

func decode[T any](t *testing.T, text string) *T {
	t.Helper()
	value := new(T)
	if err := yaml.UnmarshalStrict([]byte(text), value); err != nil {
		t.Fatal(err)
	}
	return value
}

func TestCondition(t *testing.T) {
	now := time.Unix(1e9, 0)
	broken := func(name string, age time.Duration, cause string) Addon {
		return Addon{Name: name, Desired: 3, Trouble: Trouble{Pod: "p", Node: "n", Cause: cause, Since: now.Add(-age)}}
	}
	silent := Addon{Name: KubeProxy, Desired: 2, Ready: 1, Trouble: Trouble{Pod: "p", Node: "n", NodeSilent: true}}
	for name, c := range map[string]struct {
		addons []Addon
		Circumstances
		reason, end string
		recheck     time.Duration
	}{
		"none":             {reason: NoneReason},
		"wants no Pod":     {addons: []Addon{{Name: CoreDNS}}, reason: "Ready"},
		"normal start":     {addons: []Addon{broken(CoreDNS, 0, ProbeFails)}, reason: StartingReason, end: "0 of 3 Pods ready", recheck: QuietPeriod},
		"slow start":       {addons: []Addon{broken(CoreDNS, time.Minute, ProbeFails)}, reason: StartingReason, end: ProbeFails, recheck: time.Minute},
		"failure":          {addons: []Addon{broken(Network, time.Hour, "no route")}, reason: FailingReason, end: "Pod kube-system/p on Node n: no route"},
		"slow download":    {addons: []Addon{broken(KubeProxy, time.Hour, ""), broken(CoreDNS, time.Hour, ProbeFails)}, reason: StartingReason},
		"late clock":       {[]Addon{broken(Network, time.Hour, ProbeFails)}, Circumstances{NotReadySince: now}, StartingReason, "ready", QuietPeriod},
		"no network yet":   {[]Addon{broken(CoreDNS, time.Hour, "no node")}, Circumstances{NodesPending: true}, StartingReason, "ready", 0},
		"stopped node":     {addons: []Addon{silent}, reason: NodeSilentReason, end: "does not report"},
		"stopped, and old": {[]Addon{silent}, Circumstances{Behind: []string{KubeProxy}}, StartingReason, "", 0},
	} {
		c.Now = now
		all, recheck := View{Read: true, Addons: c.addons}.Conditions(c.Circumstances)
		got := all[0]
		if named := FindingIn(all).Pod != ""; named != strings.Contains(got.Message, "Pod kube-system/p") || got.Reason == StartingReason && !named && len(all) > 1 {
			t.Errorf("%s: the facts differ from the message: %v", name, all)
		}
		if got.Reason != c.reason || !strings.HasSuffix(got.Message, c.end) || max(recheck.Sub(now), 0) != c.recheck {
			t.Errorf("%s: %s: %s, recheck at %s", name, got.Reason, got.Message, recheck)
		}
	}
}

func TestOldPodsAreNotComplete(t *testing.T) {
	for text, want := range map[string]bool{
		"{metadata: {generation: 2}, status: {observedGeneration: 1}}":                                    false,
		"{status: {desiredNumberScheduled: 2, numberReady: 2, updatedNumberScheduled: 1}}":                false,
		"{spec: {updateStrategy: {type: OnDelete}}, status: {desiredNumberScheduled: 2, numberReady: 2}}": true,
	} {
		if OfDaemonSet(decode[appsv1.DaemonSet](t, text)).Complete() != want {
			t.Errorf("%s: want %t", text, want)
		}
	}
	if OfDeployment(decode[appsv1.Deployment](t, "status: {replicas: 2, readyReplicas: 1, updatedReplicas: 1}")).Complete() {
		t.Error("the old Pod of a Deployment counts")
	}
}

func TestWorst(t *testing.T) {
	nodes := map[string]*corev1.Node{"up": {}, "down": decode[corev1.Node](t, "status: {conditions: [{type: Ready, status: Unknown}]}")}
	for state, want := range map[string]Trouble{
		"{running: {}}":                                    {Fault: Unready, Cause: ProbeFails},
		"{waiting: {reason: ContainerCreating}}":           {},
		"{waiting: {reason: ErrImagePull}}":                {Fault: NoImage, Cause: ImageMissing + " i"},
		"{waiting: {reason: ImagePullBackOff}}":            {Fault: NoImage, Cause: ImageMissing + " i"},
		"{waiting: {reason: Other, message: m}}":           {Cause: "Other: m"},
		"{terminated: {exitCode: 137, reason: OOMKilled}}": {Fault: Crashes, Cause: "container c exits with code 137 (OOMKilled)"},
		`{waiting: {reason: CrashLoopBackOff}}, lastState: {terminated: {exitCode: 1, message: "a\nb\n"}}`: {
			Fault: Exits, Cause: "container c exits with code 1 (b)",
		},
	} {
		var pods []corev1.Pod
		for _, node := range []string{"deleted", "down", "up"} {
			pod := decode[corev1.Pod](t, "status: {phase: Running, containerStatuses: [{name: c, image: i, state: "+state+"}]}")
			pod.Name, pod.Spec.NodeName = node, node
			pods = append(pods, *pod)
		}
		if got := Worst(pods, func(name string) *corev1.Node { return nodes[name] }); got.Pod != "up" || got.Cause != want.Cause || got.Fault != want.Fault {
			t.Errorf("%s: %+v", state, got)
		}
	}
}

func FuzzAnswerOfAgent(f *testing.F) {
	f.Add(": Pod kube-system/other on Node x: \xff\n")
	f.Add("Pods are cut off: the nftables chain ip filter FORWARD has the policy drop")
	f.Add("Pods are cut off: the nftables chain ip a;b $(c) has the policy drop")
	f.Fuzz(func(t *testing.T, answer string) {
		agent := Addon{Name: Network, Desired: 1, Trouble: Trouble{Pod: "p-1", Node: "n.example"}.WithAnswer(Excerpt(answer))}
		all, _ := View{Read: true, DNSServed: true, Addons: []Addon{agent}}.Conditions(Circumstances{Now: time.Now()})
		got, text := FindingIn(all), all[0].Message
		if got.Pod != "p-1" || got.Node != "n.example" || got.Fault != agent.Trouble.Fault || strings.ContainsAny(got.Obstacle, ";$'\"`{}") ||
			!utf8.ValidString(text) || strings.Contains(text, "\n") {
			t.Errorf("%q: %+v", text, got)
		}
	})
}
