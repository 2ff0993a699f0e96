// SPDX-License-Identifier: Apache-2.0

package move

import (
	"context"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"
)

// labelledSide has namespaces with the label team.
type labelledSide struct {
	client.Client
	team string
}

func (s labelledSide) Get(_ context.Context, _ client.ObjectKey, into client.Object, _ ...client.GetOption) error {
	into.SetLabels(map[string]string{"team": s.team})
	return nil
}

func TestClustersKeepTheirHooks(t *testing.T) {
	const config = "ExtensionConfig /e {spec: {namespaceSelector: {matchLabels: {team: a}}}, " +
		"status: {handlers: [{name: h.e, requestHook: {hook: BeforeClusterDelete}}]}}"
	const ofClass = "Cluster one {spec: {topology: {version: v1.37.3}}}"
	for name, test := range map[string]struct {
		cluster, target, sourceTeam, targetTeam string
		refused                                 bool
	}{
		"installed":      {ofClass, config, "a", "a", false},
		"missing":        {ofClass, "", "a", "a", true},
		"not discovered": {ofClass, "ExtensionConfig /e", "a", "a", true},
		"label missing":  {ofClass, config, "a", "", true},
		"gained":         {ofClass, config, "b", "a", true},
		"not selected":   {ofClass, "", "b", "", false},
		"no class":       {"Cluster one", "", "a", "", false},
	} {
		m := &mover{source: graphOf(t, config+"\n"+test.cluster), target: graphOf(t, test.target)}
		m.Source, m.Target = labelledSide{team: test.sourceTeam}, labelledSide{team: test.targetTeam}
		if err := m.checkExtensions(t.Context(), m.source.units[0].root); (err != nil) != test.refused {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestUnknownHandlersStopAMove(t *testing.T) {
	m := &mover{source: graphOf(t, "ExtensionConfig /e\nCluster one {spec: {topology: {version: v1.37.3}}}"), target: graphOf(t, "")}
	m.Source, m.Target = labelledSide{}, labelledSide{}
	if err := m.checkExtensions(t.Context(), m.source.units[0].root); !isRefusal(err) {
		t.Errorf("got %v", err)
	}
	// A move through a file has no other hint at the extension.
	if left := m.source.bystanders(m.source.units); !left[Ref{Kind: extensionKind.Kind, Name: "e"}] {
		t.Errorf("the objects that stay are %v", left)
	}
}
