// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"os"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/test/testhosts"
)

// soakInterruptions are the faults during operations, by their subject.
var soakInterruptions = map[string][]soakStep{
	"management cluster during operations": {
		{name: "down-during@", since: 61, moments: slices.Concat(taskMoments, machineMoments), do: during((*soak).shutDown)},
		{name: "kill-during@", since: 61, moments: slices.Concat(taskMoments, machineMoments), do: during((*soak).crash)},
		{name: "loss-during@", since: 61, moments: taskMoments, do: both((*soak).saveManagement, during((*soak).crashForGood))},
	},
	"operations that lose a host": {
		{name: "power-during@", since: 61, moments: taskMoments, do: (*soak).cutPowerDuringTask},
		{name: "kill-agent-during@", since: 61, moments: agentMoments, do: during(script(killVolumeAgent))},
	},
}

// A moment is OPERATION-POINT. A change of these lists changes the steps of existing seeds.
var (
	taskMoments = []string{
		"restore-Copying", "restore-Held", "restore-Switch", "restore-Released",
		"move-Copying", "move-Held", "move-Finishing", "move-Switch", "move-Released",
		"stop-Copying", "stop-Held", "stop-Finishing", "stop-Cleaning",
		"freeze-Copying", "freeze-Frozen", "freeze-Cleaning",
	}
	agentMoments   = []string{"restore-Copying", "move-Copying", "move-Finishing", "stop-Copying", "stop-Finishing", "freeze-Frozen"}
	machineMoments = []string{"reboot-Away", "rollout-Updating"}
)

const (
	// holdExpiry covers the two minutes within which stopped Pods return without the controllers, and the writes that prove it.
	holdExpiry = 2*time.Minute + 15*time.Second
	// killVolumeAgent waits for the process, which the controllers start a moment after the step.
	killVolumeAgent = `until kill -KILL $(` + findAgent + `) 2>/dev/null; do
  [ $SECONDS -lt 60 ] || { echo no agent works on a volume; exit 1; }; sleep 0.02
done`
)

// during starts the operation of the step, and runs a fault at its moment. The fault returns when the work of hands is done.
func during(fault soakAction) soakAction {
	return func(s *soak, _ *testhosts.Host) {
		switch operation, _, _ := strings.Cut(s.moment, "-"); operation {
		case "reboot":
			nodes := s.w.nodes(s.t)
			for _, node := range nodes {
				s.on(s.hosts[node.Name], "touch /run/same-boot")
			}
			s.mustShell("slipway rollout reboot prod")
			s.interruptMachine(fault, func(machine *clusterv1.Machine) bool { return hostcare.RecordOf(machine).MayBeOff() })
			s.awaitReboots(nodes, "true")
		case "rollout":
			awaitName := s.requestCertificateName()
			s.interruptMachine(fault, func(machine *clusterv1.Machine) bool { return inplace.RecordOf(machine).Restarts() })
			awaitName()
		default:
			task := s.prepareTask()
			task.job = s.startJob()
			task.interrupt(fault)
		}
	}
}

// cutPowerDuringTask has no Job, which would rightly fail with its host.
func (s *soak) cutPowerDuringTask(*testhosts.Host) {
	s.prepareTask().interrupt(both((*soak).powerOff, (*soak).powerOn))
}

// interruptMachine passes over the Machine of the database, which its administrator stops until the controllers lift the cordon.
func (s *soak) interruptMachine(fault soakAction, reached func(*clusterv1.Machine) bool) {
	database := s.machineOn(s.hostAs("db")).Name
	s.followAdvice("a Machine is at "+s.moment, func() string {
		all, err := s.w.listMachines(s.t.Context())
		if err != nil {
			return err.Error()
		}
		if !slices.ContainsFunc(all, func(machine clusterv1.Machine) bool { return machine.Name != database && reached(&machine) }) {
			return "none is"
		}
		return ""
	})
	fault(s, nil)
}

func (s *soak) shutDown(*testhosts.Host) {
	logf(s.t, "%s", s.mustShell("slipway down 2>&1"))
	s.kill() // it only collects the process
	s.expectWritesAlone(maxOutage)
	s.startManagement(nil)
}

func (s *soak) crash(*testhosts.Host) {
	s.kill()
	if !s.isSwitching() {
		s.expectWritesAlone(holdExpiry)
	}
	s.startManagement(nil)
}

// crashForGood restores a backup from before the operation, as a daily one would be.
func (s *soak) crashForGood(*testhosts.Host) {
	s.kill()
	s.must(os.RemoveAll(s.home))
	if !s.isSwitching() {
		s.expectWritesAlone(holdExpiry)
	}
	s.restoreManagement(nil)
}

// isSwitching reports whether a move or a restore is replacing the PersistentVolume. Only then do the Pods depend on the controllers.
func (s *soak) isSwitching() bool {
	if !strings.HasPrefix(s.moment, "move-") && !strings.HasPrefix(s.moment, "restore-") {
		return false
	}
	claim, volume := &corev1.PersistentVolumeClaim{}, &corev1.PersistentVolume{}
	s.must(s.w.api.Get(s.t.Context(), keyOf(shopClaim), claim))
	err := s.w.api.Get(s.t.Context(), client.ObjectKey{Name: claim.Spec.VolumeName}, volume)
	s.must(client.IgnoreNotFound(err))
	switching := strings.HasSuffix(s.moment, "-Switch") || err != nil || volume.DeletionTimestamp != nil
	if switching {
		logf(s.t, "the fault has hit the switch, so the management cluster starts at once")
	}
	return switching
}

func (s *soak) expectWritesAlone(limit time.Duration) {
	if slices.Contains(machineMoments, s.moment) {
		limit += nodeGrace
	}
	began := time.Now()
	eventually(s.t, limit, "the application writes without the management cluster", func() string { return s.client.problem(began) })
}
