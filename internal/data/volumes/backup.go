// SPDX-License-Identifier: Apache-2.0

package volumes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/data/store"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

func (j *job) password(ctx context.Context, cluster types.NamespacedName) (string, error) {
	return readPassword(ctx, j.Objects, cluster)
}

func readPassword(ctx context.Context, reader client.Reader, cluster types.NamespacedName) (string, error) {
	secret := &corev1.Secret{}
	err := reader.Get(ctx, client.ObjectKey{Namespace: cluster.Namespace, Name: volumetasks.KeyName(cluster.Name)}, secret)
	// Files add line ends and byte order marks.
	password := strings.Trim(string(secret.Data[volumetasks.KeyEntry]), " \t\r\n\ufeff")
	if client.IgnoreNotFound(err) == nil && password == "" {
		err = errors.New(volumetasks.MissingKey(cluster.Name))
	}
	return password, err
}

// openRepositories returns a session with the repositories of the task's claims.
func (j *job) openRepositories(ctx context.Context) (s session, _ *storagev1.Backups, _ error) {
	policy, _, err := policiesFor(ctx, j.Objects, j.cluster())
	if err != nil || policy == nil {
		return s, nil, cmp.Or(err, errors.New(volumetasks.NoBackups(j.Spec.ClusterName)))
	}
	place, err := store.OpenFor(ctx, j.Objects, storagev1.VolumePolicyKind, policy, policy.Spec.Backups.Store)
	if err != nil {
		return s, nil, err
	}
	for _, v := range j.Record.Volumes {
		opened, err := openRepository(place, j.cluster(), v.Claim())
		if err != nil {
			return s, nil, err
		}
		s.repositories = append(s.repositories, opened)
	}
	s.Folders = j.oldFolders()
	s.Password, err = j.password(ctx, j.cluster())
	return s, policy.Spec.Backups, err
}

func (j *job) backup(ctx context.Context) error {
	s, _, err := j.openRepositories(ctx)
	if err != nil {
		return err
	}
	s.Verb, s.Tag, s.Last = "backup", "consistency="+string(j.Record.Consistency), j.Verb != volumetasks.FirstPass
	s.Stopped, s.Fenced = s.Last && j.Record.Consistency == storagev1.ConsistencyStop, j.Record.Fenced
	s.Container, s.Before, s.After = j.Container, j.Commands.Before, j.Commands.After
	s.onReport = func(report protocol.VolumeReport) { j.progress(report.Done) }
	frozen := j.Record.Consistency == storagev1.ConsistencyFreeze
	for _, r := range s.repositories {
		r.mayAdd = true
		if !s.Last || j.Record.Consistency == storagev1.ConsistencyNone || frozen {
			r.removeLeftovers(ctx)
		}
	}
	run := j.runOn
	if frozen {
		run = j.runFrozen
	}
	report, err := run(ctx, j.Record.Source.Machine, s)
	if err == nil && (len(report.Snapshots) != len(s.Folders) || slices.ContainsFunc(report.Snapshots, func(id string) bool { return !isID(id) })) {
		err = fmt.Errorf("Machine %s reports no backup", j.Record.Source.Machine)
	}
	j.result.Backups, j.result.Files, j.result.Sent = report.Snapshots, report.Files, report.Sent
	return err
}

// runFrozen counts the time of the data from the moment at which the agent asks for its job. So that time is never too late, whatever
// the machine's clock shows.
func (j *job) runFrozen(ctx context.Context, machine string, s session) (protocol.VolumeReport, error) {
	disk, err := j.measure(ctx, machine)
	if err != nil {
		return disk, err
	}
	s.Freeze = &protocol.Freeze{For: j.FreezeFor, Limit: j.FreezeLimit, Reserve: disk.Free - volumetasks.SafeRoom(disk.Free, disk.Capacity)}
	var asked atomic.Pointer[time.Time]
	s.address = func() string {
		asked.CompareAndSwap(nil, new(time.Now()))
		return ""
	}
	var paused atomic.Pointer[protocol.Pause]
	s.onReport = func(report protocol.VolumeReport) {
		j.progress(report.Done)
		if report.Pause.Pods > 0 {
			paused.Store(&report.Pause)
		}
	}
	report, err := j.runOn(ctx, machine, s)
	if pause := paused.Load(); pause != nil { // also after a failure
		j.result.Figures = []string{fmt.Sprintf("writes paused for %.2fs", pause.Took.Seconds())}
	} else if err == nil {
		j.result.Figures = []string{"no Pod had to pause"}
	}
	if began := asked.Load(); err == nil && began != nil {
		j.result.Saved = began.Add(min(max(report.Pause.After, 0), time.Since(*began)))
	}
	if report.Pause.Reflinks {
		j.result.Figures = append(j.result.Figures, "copied with reflinks")
	}
	return report, err
}
