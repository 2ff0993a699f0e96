// SPDX-License-Identifier: Apache-2.0

package volumetask

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// proposeRestore learns the claims that were saved together from the last job, so a restore of several prepares twice.
func (s *state) proposeRestore() string {
	options, claim := s.spec.Restore, named(s.live.Claims, path.Base(s.spec.Claim))
	switch {
	case s.hasNoVolume(claim):
		s.record.Volumes = append(s.record.Volumes, s.firstVolume(s.spec.Claim, claim))
	case !options.Overwrite && !options.IfMissing:
		s.withData = s.spec.Claim
		return fmt.Sprintf("the claim %s has data; give that up with --overwrite, or name a new claim instead and add --from-claim %s",
			s.spec.Claim, cmp.Or(s.spec.Restore.FromClaim, s.spec.Claim))
	default:
		if refusal := s.include(claim); refusal != "" {
			return refusal
		}
	}
	for _, backup := range s.Job.With {
		if refusal := s.restoreWith(backup.Claim, claim != nil); refusal != "" {
			return refusal
		}
	}
	return ""
}

// hasNoVolume needs a consent for a Lost claim, whose folder may still exist.
func (s *state) hasNoVolume(claim *corev1.PersistentVolumeClaim) bool {
	return claim == nil || claim.Spec.VolumeName == "" ||
		(s.spec.Restore.Overwrite || s.spec.Restore.IfMissing) && named(s.live.Volumes, claim.Spec.VolumeName) == nil
}

// restoreWith adds a claim that was saved with the task's own, or notes that it is left out.
func (s *state) restoreWith(name string, ownExists bool) (refusal string) {
	options, claim := s.spec.Restore, named(s.live.Claims, path.Base(name))
	switch volume := s.localVolume(claim); {
	case options.FromClaim != "":
	case claim == nil && ownExists && options.IfMissing: // the application has given it up
		return ""
	case s.hasNoVolume(claim):
		s.record.Volumes = append(s.record.Volumes, s.firstVolume(name, claim))
		return ""
	case volume != nil && (options.IfMissing || options.Overwrite && options.Together) &&
		(s.record.Source.Host == "" || s.record.Source.Host == volumes.HostOf(volume)):
		return s.include(claim)
	}
	s.record.Without = append(s.record.Without, name)
	return ""
}

// aloneWarning is empty unless a restore leaves out claims that were saved with its own.
func (s *state) aloneWarning() string {
	if len(s.record.Without) == 0 {
		return ""
	}
	warning := "the backup was saved together with " + plan.JoinFirst(s.record.Without, 5, ", ") +
		", which this restore leaves out, so the application may not accept it"
	if s.spec.Restore.FromClaim != "" {
		return warning
	}
	return warning + "; --overwrite --together restores all"
}

// checkMissing lets the agent look only on a Machine that runs. One that does not may still have the data.
func (s *state) checkMissing() *plan.Decision {
	source := s.record.Source
	switch {
	case !s.spec.Restore.IfMissing || source.Host == "" || s.isReady(source.Node):
		return nil
	case source.Machine != "":
		return s.block("Machine %s is not ready, and may still have the data; repair it, move the volume, or give that data up with --overwrite --together",
			source.Machine)
	case slices.ContainsFunc(s.live.Nodes, func(node corev1.Node) bool { return hostOf(&node) == source.Host && s.isReady(node.Name) }):
		return s.wait("waiting until Node %s has a Machine", source.Host)
	}
	return nil
}

// leaveOldFolders removes nothing, because the disk of a missing folder may be back, with newer data than the backup.
func (s *state) leaveOldFolders() *plan.Decision {
	if s.isReady(s.record.Source.Node) {
		if unconfirmed := s.confirm(oldCopy); unconfirmed == nil {
			s.record.Problem = "the missing folder is back on Machine " + s.record.Source.Machine + retained
			return s.end(volumetasks.Succeeded)
		} else if !s.confirmationFailed(unconfirmed) {
			return unconfirmed
		}
	}
	var actions []plan.Action
	for _, v := range s.record.Volumes {
		actions = append(actions, s.detach(s.keeper(v, oldCopy), "its folder is missing")...)
	}
	return s.act("", actions...)
}

// awaitSiblings lets the restores of a Pod's claims take turns up to their switch, so that they choose one Machine.
func (s *state) awaitSiblings() *plan.Decision {
	for _, id := range slices.Sorted(maps.Keys(s.Others)) {
		other := s.Others[id]
		approachesSwitch := other.Restores && !other.Switched && !other.Blocked
		queuedBehind := !other.Begun && id > s.id
		if !s.isRestore() || !approachesSwitch || queuedBehind {
			continue
		}
		if slices.ContainsFunc(s.users, func(pod *corev1.Pod) bool {
			return path.Dir(other.Claim) == pod.Namespace && slices.Contains(volumes.ClaimNames(pod), path.Base(other.Claim))
		}) {
			return s.wait("waiting for VolumeTask %s, which restores another claim of the Pods", other.Name)
		}
	}
	return nil
}

// isStranded is true for another claim that needs a restore too.
func (s *state) isStranded(claim *corev1.PersistentVolumeClaim) bool {
	volume := s.localVolume(claim)
	if !s.isRestore() || volume == nil || s.covers(claim.Name) || volumes.HostOf(volume) != s.record.Source.Host {
		return false
	}
	source := named(s.Machines, s.record.Source.Machine)
	return !s.isReady(s.record.Source.Node) || source != nil && volumes.NotesOf(source).Claims[claim.Namespace+"/"+claim.Name].Missing
}

// adopt takes the backups that the job has found into the record.
func (s *state) adopt(found volumetasks.Result) {
	s.record.From = found.From
	s.record.From.Metadata = volumetasks.Metadata{}
	for i := range s.record.Volumes {
		v := &s.record.Volumes[i]
		from := found.BackupFor(s.spec, *v)
		v.From = from.ID
		if v.Old.Spec.ClaimRef.UID != "" {
			continue
		}
		v.Old.Spec.StorageClassName, v.Old.Spec.Capacity, v.Old.Spec.AccessModes = from.StorageClass, from.Capacity, from.AccessModes
		if from.Claim == v.Claim() { // under another name, the claim must not belong to the original's release
			v.Metadata = from.Metadata
		}
	}
}
