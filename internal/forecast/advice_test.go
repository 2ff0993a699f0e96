// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/remedy"
	volumeops "github.com/slipway-project/slipway/internal/operations/volumes"
	"github.com/slipway-project/slipway/test/messages/verdicts"
)

// follow runs a command of slipway why that changes something.
func (s *Simulator) follow(t *testing.T, command string) {
	t.Helper()
	words, all := strings.Fields(command), s.machineObjects()
	at, err := slices.IndexFunc(all, func(m *clusterv1.Machine) bool { return slices.Contains(words, m.Name) }), error(nil)
	switch words[1] {
	case "volume":
		_, err = volumeops.Discard(t.Context(), s.Store, all[at].DeepCopy())
	case "delete":
		err = s.Store.Delete(t.Context(), all[at].DeepCopy())
	default:
		t.Fatalf("unexpected advice: %s", command)
	}
	if err != nil {
		t.Fatalf("%s: %v", command, err)
	}
}

// TestAdviceForLostHostLeadsOn has a volume and no spare Host, so two guards hold the repair.
func TestAdviceForLostHostLeadsOn(t *testing.T) {
	for _, label := range []string{clusterv1.MachineControlPlaneLabel, clusterv1.MachineSetNameLabel} {
		s := createdOnHosts(t, 3, 2)
		lost := s.addVolume(t, label, false)
		s.switchOff(lost)
		s.wait(t, 0)
		s.wait(t, time.Hour)
		why := func() remedy.Explanation {
			tree := s.tree(t)
			return verdicts.Explain(t, remedy.Advisor{Tree: tree}, clustertree.OfCluster(tree.Cluster))
		}
		first := why()
		expectText(t, first.RootCause, "Host "+s.tree(t).HostOf(lost.Name))
		expectText(t, fmt.Sprint(first.Commands[0]), "!lose-data")
		for _, next := range first.Commands {
			if next.Effect == remedy.LosesData {
				s.follow(t, next.Command)
			}
		}
		s.wait(t, 0)
		s.wait(t, time.Hour)
		if slices.Contains(machines.Names(s.machineObjects()), lost.Name) {
			t.Fatalf("%s stays after %v:\n%+v", lost.Name, first.Commands, why())
		}
		s.addHosts(t, 9)
		if s.wait(t, time.Minute); len(why().Findings) > 0 {
			t.Errorf("with a new Host: %+v", why())
		}
	}
}
