// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"encoding/json"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/test/testhosts"
)

// backUp saves the database by its policy.
func (s *soak) backUp() volumetasks.Backup {
	began := time.Now()
	logf(s.t, "%s", s.mustShell("slipway volume backup "+shopClaim))
	var list []volumetasks.Backup
	s.must(json.Unmarshal([]byte(s.mustShell("slipway volume backups prod -o json")), &list))
	if len(list) == 0 || list[0].Time.Before(began) || list[0].Consistency != storagev1.ConsistencyFreeze {
		s.t.Fatalf("the list does not begin with a frozen backup from after %s: %+v", began, list)
	}
	return list[0]
}

// acceptNewVolume follows why after a discard. Until then, the policy's backups of the empty database must not displace the good one.
func (s *soak) acceptNewVolume() {
	accept := volumetasks.AcceptCommand(s.w.key.Namespace, s.w.key.Name, "default/"+shopClaim)
	newest := func() volumetasks.Backup {
		var list []volumetasks.Backup
		s.must(json.Unmarshal([]byte(s.mustShell("slipway volume backups prod -o json")), &list))
		return list[slices.IndexFunc(list, func(b volumetasks.Backup) bool { return b.Claim == "default/"+shopClaim })]
	}
	s.poll(taskTimeout, "why names the new volume, and the policy has saved it as provisional", func() string {
		if why := s.slipway("why", "cluster/prod"); !strings.Contains(why.stdout, accept) || !newest().Provisional {
			return why.String()
		}
		return ""
	})
	logf(s.t, "%s", s.mustShell(accept))
	if saved := newest(); saved.Provisional || !saved.Intended {
		s.t.Errorf("the backup of the accepted volume is %+v", saved)
	}
}

// undisturbed expects that an action leaves the Pods of the application and their containers as they are, and nothing else behind.
func undisturbed(action soakAction) soakAction {
	return func(s *soak, host *testhosts.Host) {
		job := s.startJob()
		pods := func() string {
			return s.w.kubectl("", "get", "pods", "-l", "app in (db, web)", "-o", "jsonpath="+
				`{range .items[*]}{.metadata.name} {.metadata.uid} {.status.containerStatuses[*]['containerID', 'restartCount']}{"\n"}{end}`).String()
		}
		before := pods()
		action(s, host)
		if after := pods(); after != before || !strings.Contains(after, "containerd://") {
			s.t.Errorf("the Pods have changed from %s to %s", before, after)
		}
		job.release()
		job.expectComplete()
		s.expectNothingLeft()
	}
}

// loseFolder leaves the database without data, as a host does that starts without its disk.
func (s *soak) loseFolder(*testhosts.Host) {
	began := time.Now()
	s.backUp()
	node, folder := s.w.placeOf(s.t, shopClaim)
	s.on(s.hosts[node], "mv "+folder+" "+folder+".lost")
	s.w.mustKubectl(s.t, "", "delete", "pod", "db-0")
	s.on(s.hosts[node], "rm -r "+folder+".lost")
	s.client.giveUp(began, time.Now())
}

func (s *soak) restoreMissing(*testhosts.Host) {
	logf(s.t, "%s", s.mustShell("slipway volume restore --missing --yes 2>&1"))
	s.expectNothingLeft()
}

// expectNothingLeft waits for the end of all tasks, because the policy repeats a failed backup too.
func (s *soak) expectNothingLeft() {
	s.poll(taskTimeout, "no task runs", func() string {
		tasks := &storagev1.VolumeTaskList{}
		s.must(s.api.List(s.t.Context(), tasks))
		for i := range tasks.Items {
			if !volumetasks.Step(tasks.Items[i].Status.Step).Ended() {
				return describeTask(&tasks.Items[i])
			}
		}
		return ""
	})
	s.poll(reportTimeout, "no hold is left", func() string {
		if got := s.w.kubectl("", "get", "pods", "-n", "kube-system"); got.exitCode != 0 || strings.Contains(got.stdout, "slipway-hold-") {
			return got.String()
		}
		return ""
	})
	s.w.expectFolders(s.t, 1)
	for _, node := range s.w.nodes(s.t) {
		s.poll(reportTimeout, "no copy of a frozen backup is left on "+node.Name, func() string {
			return s.on(s.hosts[node.Name], "ls -d "+protocol.VolumeFolder+"/.backups/copy-* 2>/dev/null || true")
		})
	}
}

// removeForgottenCopies is the work of hands for a task that the management cluster has lost. why must ask for it.
func (s *soak) removeForgottenCopies() {
	_, used := s.w.placeOf(s.t, shopClaim)
	s.poll(2*reportTimeout, "no copy is without a task", func() string {
		list := &corev1.PersistentVolumeList{}
		s.must(s.w.api.List(s.t.Context(), list))
		copies := slices.DeleteFunc(list.Items, func(volume corev1.PersistentVolume) bool { return volume.Annotations[volumes.CopyAnnotation] == "" })
		if len(copies) == 0 {
			return ""
		}
		why := s.slipway("why", "cluster/prod")
		if !slices.ContainsFunc(copies, func(volume corev1.PersistentVolume) bool { return strings.Contains(why.stdout, volume.Name) }) {
			return "why does not name PersistentVolume " + copies[0].Name + ": " + why.String()
		}
		logf(s.t, "%s", why.stdout)
		for _, volume := range copies {
			s.w.mustKubectl(s.t, "", "delete", "persistentvolume", volume.Name, "--ignore-not-found")
			if folder := volumes.FolderOf(&volume); folder != used && folder != "" {
				s.on(s.hosts[volumes.HostOf(&volume)], "rm -rf "+folder+" "+folder+protocol.PartialSuffix)
			}
		}
		s.advised = append(s.advised, "delete the copies of the lost task")
		return ""
	})
}
