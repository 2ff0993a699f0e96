// SPDX-License-Identifier: Apache-2.0

package volumetask

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// preparedFor is how long the sizes, or the cause of a refusal, count as current.
const preparedFor = time.Minute

// propose fills the record with the volumes and their source, or returns a refusal.
func (s *state) propose() (refusal string) {
	// Tasks lock their claims in one order, so two never wait for each other.
	defer func() {
		slices.SortFunc(s.record.Volumes, func(a, b volumetasks.Volume) int { return cmp.Compare(a.Claim(), b.Claim()) })
	}()
	claim := named(s.live.Claims, path.Base(s.spec.Claim))
	switch {
	case s.namespaceEnds():
		return fmt.Sprintf("the namespace %s is being deleted; a restore can begin when it is gone", s.live.Namespace.Name)
	case s.isRestore():
		return s.proposeRestore()
	case !s.switches() && s.wantedConsistency() == "":
		return volumetasks.NoBackups(s.spec.ClusterName)
	case claim == nil:
		return fmt.Sprintf("the claim %s does not exist; slipway volume list shows the claims", s.spec.Claim)
	case s.isBackup():
		s.record.Consistency = s.wantedConsistency()
	}
	for ; claim != nil; claim = s.companion() {
		if refusal := s.include(claim); refusal != "" {
			return refusal
		}
	}
	if s.record.Consistency == storagev1.ConsistencyCommands && len(s.users) == 0 {
		s.record.Consistency = storagev1.ConsistencyStop // it stops nothing
	}
	s.freezeBesideJob()
	s.freezeWithoutKubelet()
	return ""
}

// wantedConsistency is empty without a policy for backups.
func (s *state) wantedConsistency() storagev1.Consistency {
	switch {
	case s.Policy == nil || s.Policy.Spec.Backups == nil:
		return ""
	case s.spec.Backup.Stop:
		return storagev1.ConsistencyStop
	case s.spec.Backup.Freeze:
		return storagev1.ConsistencyFreeze
	}
	return volumetasks.RuleFor(s.Policy.Spec.Backups, s.spec.Claim).Consistency
}

// localVolume returns nil unless a claim, which may be nil, has a volume of Slipway's provisioner.
func (s *state) localVolume(claim *corev1.PersistentVolumeClaim) *corev1.PersistentVolume {
	if claim == nil {
		return nil
	}
	volume := named(s.live.Volumes, claim.Spec.VolumeName)
	if volumes.FolderOf(volume) == "" || volume.Spec.ClaimRef == nil || volume.Spec.ClaimRef.UID != claim.UID {
		return nil
	}
	if described, _ := volumes.From(volume); !described.InUse() {
		return nil
	}
	return volume
}

// companion returns another local claim of the Pods, which must move or be saved at the same moment; nil if there is none.
func (s *state) companion() *corev1.PersistentVolumeClaim {
	s.findUsers()
	if s.spec.Action != storagev1.Move && (!s.isBackup() || s.record.Consistency == storagev1.ConsistencyNone) {
		return nil
	}
	for _, pod := range s.users {
		for _, name := range volumes.ClaimNames(pod) {
			claim := named(s.live.Claims, name)
			volume := s.localVolume(claim)
			onSourceHost := volume != nil && volumes.HostOf(volume) == s.record.Source.Host
			if s.covers(name) || !onSourceHost || isEphemeral(claim) {
				continue
			}
			if s.isBackup() && volumetasks.RuleFor(s.Policy.Spec.Backups, claim.Namespace+"/"+name).Skip {
				s.record.Warning = fmt.Sprintf("the claim %s of Pod %s is not saved with it, because a rule of the VolumePolicy skips that", name, pod.Name)
				continue
			}
			return claim
		}
	}
	return nil
}

func isEphemeral(claim *corev1.PersistentVolumeClaim) bool {
	owner := metav1.GetControllerOfNoCopy(claim)
	return owner != nil && owner.Kind == podKind.Kind
}

func (s *state) include(claim *corev1.PersistentVolumeClaim) (refusal string) {
	volume, name := s.localVolume(claim), claim.Namespace+"/"+claim.Name
	switch {
	case volume == nil:
		return fmt.Sprintf("the claim %s has no volume of the StorageClass slipway-local", name)
	case s.stopsPods() && (isEphemeral(claim) || claim.DeletionTimestamp != nil || volume.DeletionTimestamp != nil):
		return fmt.Sprintf("the claim %s or its volume is deleted when its Pod stops; save it with a backup, or give it up with slipway volume discard", name)
	}
	s.record.Source = volumetasks.Place{Host: volumes.HostOf(volume)}
	for i := range s.Machines {
		// A deleted Machine can have the name of its successor on the same host.
		if place := s.placeOf(&s.Machines[i]); place.Host == s.record.Source.Host && (s.record.Source.Machine == "" || !machines.Deleting(&s.Machines[i])) {
			s.record.Source = place
		}
	}
	if other := s.rival(s.record.Source); other != "" {
		return fmt.Sprintf("the Nodes %s and %s both claim the label %s=%s, so the place of the volume is unknown; find out which has changed it",
			s.record.Source.Node, other, corev1.LabelHostname, s.record.Source.Host)
	}
	v := s.describe(volume)
	if s.isBackup() || s.spec.Restore.Overwrite {
		v.Metadata = volumetasks.MetadataOf(claim)
		v.Ephemeral = isEphemeral(claim)
	}
	s.record.Volumes = append(s.record.Volumes, v)
	return ""
}

func (s *state) check() *plan.Decision {
	waiting := s.waitForLock(named(s.live.Claims, path.Base(s.spec.Claim)))
	for _, v := range s.record.Volumes {
		waiting = cmp.Or(waiting, s.waitForLock(s.liveClaim(v)))
	}
	switch {
	case waiting != nil:
		return waiting
	case s.refusal != "":
		return s.block("%s", s.refusal)
	}
	if refused := first(s.checkMissing, s.awaitSiblings, s.checkStop, s.checkCommands, s.prepare); refused != nil {
		return refused
	}
	if !slices.Contains(s.Task.Finalizers, storagev1.VolumeTaskFinalizer) {
		return s.act("", plan.AddFinalizer(kind, s.Task, storagev1.VolumeTaskFinalizer))
	}
	return s.begin(s.Job.Result)
}

// checkStop returns nil if the source works, and if the Pods that the task stops may stop now.
func (s *state) checkStop() *plan.Decision {
	return first(s.checkSource, s.checkReturn, s.awaitJobs, s.checkBudgets)
}

// prepare returns nil when s.Job has the sizes, the target and the backups of a restore.
func (s *state) prepare() *plan.Decision {
	if !s.switches() && !s.isBackup() {
		return nil
	}
	// The Pods of a restore may fit only with the claims that the job has yet to name.
	targets, refusal := s.targets()
	if node := s.openingNode(); refusal != "" && node != "" {
		return s.wait("waiting until Kubernetes opens Node %s, which has just become ready", node)
	}
	if refusal != "" && (!s.isRestore() || s.Job.From.ID != "") {
		return s.block("%s", refusal)
	}
	run := volumetasks.Run{Verb: volumetasks.Prepare, Machines: targets, Inputs: fmt.Sprint(s.Task.Generation, targets)}
	if !s.isRestore() && !s.sourceIsReady() { // a machine that did not answer is asked again as soon as its Node is ready
		run.Inputs += " unready"
	}
	for _, volume := range s.record.Volumes {
		run.Inputs += " " + volume.Claim() + " " + string(volume.Old.UID)
	}
	for _, pod := range s.returning() {
		run.Successors = append(run.Successors, successorOf(pod))
	}
	switch measuring := s.await(run, plan.Nothing, "checking the size and the room"); {
	case measuring != nil:
		return measuring
	case s.Now.Sub(s.Job.Ended) > preparedFor:
		return s.act("", s.operate(run))
	case s.Job.Silent && !s.sourceIsReady():
		return s.refuseSilentSource()
	case s.Job.Err != "" || refusal != "":
		return s.block("%s", cmp.Or(s.Job.Err, refusal))
	}
	return nil
}

func (s *state) begin(prepared volumetasks.Result) *plan.Decision {
	if prepared.Machine != "" {
		s.record.Target = s.placeOf(named(s.Machines, prepared.Machine))
	}
	for i, size := range prepared.Sizes {
		s.record.Volumes[i].Bytes = size
	}
	if s.isRestore() {
		s.adopt(prepared)
	}
	s.record.Pods = s.podsToReturn()
	s.record.Warning = cmp.Or(s.record.Warning, s.oneWayWarning(), s.barePodWarning())
	return s.advance(volumetasks.Copying)
}

func (s *state) checkSource() *plan.Decision {
	source := named(s.Machines, s.record.Source.Machine)
	switch {
	case s.isRestore():
		return nil
	case source == nil || !volumetasks.HasAgent(source):
		return s.block("the volume is on %s, which is no Machine of the providers for hosts and containers", s.record.Source.Host)
	case inplace.RecordOf(source).Active() && !inplace.RecordOf(source).Blocked: // a blocked update has no deadline, and leaves the node alone
		return s.wait("Machine %s is being updated", source.Name)
	case !s.sourceIsReady() && (s.switches() || s.isBackup()): // the job of prepare finds out whether the agent answers
		return s.awaitKubelet()
	case hostcare.RecordOf(source).MayBeOff() && (!hostcare.RecordOf(source).Maintenance || !s.sourceIsReady()):
		return s.awaitHostCare(source.Name)
	}
	return nil
}

func (s *state) checkCommands() *plan.Decision {
	if _, problem := s.lastPass(); problem != "" {
		return s.block("%s", problem)
	}
	return nil
}

// lastPass adds the commands of a backup to the job, or the limit of its pause.
func (s *state) lastPass() (run volumetasks.Run, problem string) {
	run.Verb = volumetasks.LastPass
	if s.record.Consistency == storagev1.ConsistencyFreeze {
		s.limitFreeze(&run)
	}
	if s.record.Consistency != storagev1.ConsistencyCommands {
		return run, ""
	}
	if s.Policy != nil && s.Policy.Spec.Backups != nil {
		run.Commands = ptr.Deref(volumetasks.RuleFor(s.Policy.Spec.Backups, s.spec.Claim).Commands, run.Commands)
	}
	for _, pod := range s.users {
		name := cmp.Or(run.Commands.Container, s.mounting(pod))
		for _, container := range slices.Concat(pod.Status.ContainerStatuses, pod.Status.InitContainerStatuses) {
			if container.Name == name && container.State.Running != nil && len(run.Commands.Before) > 0 {
				_, run.Container, _ = strings.Cut(container.ContainerID, "://")
				return run, ""
			}
		}
	}
	return run, fmt.Sprintf("no Pod of the claim runs a container %s for the commands; check the Pods and the VolumePolicy",
		cmp.Or(run.Commands.Container, "with it"))
}

// mounting returns the first container with one of the claims.
func (s *state) mounting(pod *corev1.Pod) string {
	for _, container := range pod.Spec.Containers {
		for _, volume := range pod.Spec.Volumes {
			claim := volume.PersistentVolumeClaim
			mountsVolume := func(mount corev1.VolumeMount) bool { return mount.Name == volume.Name }
			if claim != nil && s.covers(claim.ClaimName) && slices.ContainsFunc(container.VolumeMounts, mountsVolume) {
				return container.Name
			}
		}
	}
	return ""
}
