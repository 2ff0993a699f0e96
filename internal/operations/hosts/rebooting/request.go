// SPDX-License-Identifier: Apache-2.0

// Package rebooting is the user's side of the reboots of a cluster's hosts: their checks, their request and their progress.
package rebooting

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

// Request is the input of slipway rollout reboot.
type Request struct {
	// Command is the patch command; nil for none.
	Command                            *string
	AllowOutage, Retry, Cancel, DryRun bool
	// BootTimeout is 0 for the default, or for that of the last attempt.
	BootTimeout time.Duration
}

// Validate needs no management cluster.
func (r Request) Validate() error {
	switch {
	case r.Retry && r.Cancel:
		return operations.UsageErrorf("use either --retry or --cancel")
	case r.BootTimeout != 0 && (r.BootTimeout < time.Second || r.BootTimeout > 24*time.Hour):
		return operations.UsageErrorf("--boot-timeout must be between 1s and 24h, not %s", r.BootTimeout)
	case r.Command == nil:
	case r.Retry || r.Cancel:
		return operations.UsageErrorf("--retry and --cancel take no patch command; to change it, cancel the reboots and start them again")
	case strings.TrimSpace(*r.Command) == "":
		return operations.UsageErrorf("the patch command is empty")
	case len(*r.Command) > hostcare.MaxPatchSize:
		return operations.UsageErrorf("the patch command has more than %d bytes", hostcare.MaxPatchSize)
	case strings.Contains(*r.Command, "\x00"):
		return operations.UsageErrorf("the patch command has a null byte; save it as UTF-8")
	}
	return nil
}

// lineEnd includes a single CR, with which a script that begins with a comment would do nothing, and succeed.
var lineEnd = regexp.MustCompile(`\r+\n|\r`)

// ReadCommand reads a script. sh would take a byte order mark and the line ends of Windows as parts of commands.
func ReadCommand(from io.Reader) (string, error) {
	text, err := io.ReadAll(io.LimitReader(from, hostcare.MaxPatchSize+1))
	if len(text) > hostcare.MaxPatchSize {
		return string(text), err // Validate refuses it; a shorter text would run without its end
	}
	return lineEnd.ReplaceAllString(strings.TrimPrefix(string(text), "\uFEFF"), "\n"), err
}

// Apply records a request, and returns the Run with a sentence about it.
func (r Request) Apply(ctx context.Context, c client.Client, tree clustertree.Tree, now time.Time) (run hostcare.Run, message string, err error) {
	if r.DryRun {
		c = client.NewDryRunClient(c)
	}
	key, fresh, stored := client.ObjectKeyFromObject(tree.Cluster), hostcare.Run{ID: strings.ToLower(rand.Text()[:12])}, false
	err = retry.RetryOnConflict(retry.DefaultRetry, func() (err error) {
		tree.Cluster = &clusterv1.Cluster{}
		if err := c.Get(ctx, key, tree.Cluster); err != nil {
			return err
		}
		if run, message, err = r.next(tree, fresh, now); err != nil || run == hostcare.RunOf(tree.Cluster) {
			return err
		}
		if run.Secret == fresh.OwnSecret() && !stored {
			if err := c.Create(ctx, secretOf(tree.Cluster, run, *r.Command), operations.FieldOwner); err != nil {
				return fmt.Errorf("store the patch command: %w", err)
			}
			stored = true
		}
		changed := tree.Cluster.DeepCopy()
		metav1.SetMetaDataAnnotation(&changed.ObjectMeta, hostcare.RequestAnnotation, records.Encode(run))
		return c.Patch(ctx, changed, client.MergeFromWithOptions(tree.Cluster, client.MergeFromWithOptimisticLock{}), operations.FieldOwner)
	})
	switch {
	case err != nil && stored:
		_ = c.Delete(ctx, secretOf(tree.Cluster, fresh, "")) // otherwise it goes with its Cluster
	case err == nil && r.Cancel && run.Secret == run.OwnSecret():
		if client.IgnoreNotFound(c.Delete(ctx, secretOf(tree.Cluster, run, ""))) != nil {
			message += " Secret " + run.Secret + " could not be deleted, and still has the patch command."
		}
	}
	return run, message, err
}

func (r Request) next(tree clustertree.Tree, fresh hostcare.Run, now time.Time) (hostcare.Run, string, error) {
	run, name := hostcare.RunOf(tree.Cluster), tree.Cluster.Name
	seconds, message := int32(r.BootTimeout/time.Second), "The reboots of Cluster "+name+" are already in progress."
	switch {
	case r.Cancel && !run.Active():
		return run, "Cluster " + name + " has no reboots in progress.", nil
	case r.Cancel:
		run.Ended, run.Canceled, run.Stopped, run.Waiting = now.UTC().Truncate(time.Second), true, "", ""
		return run, "The reboots of Cluster " + name + " are canceled. A patch command or a reboot that has begun is not interrupted.", nil
	case r.Retry && !run.Active():
		return run, "", fmt.Errorf("Cluster %s has no reboots to continue; start them without --retry", name)
	case run.Stopped != "" && (!r.Retry || run.ID == hostcare.UnreadableRun):
		return run, "", stopError(tree.Cluster, run)
	case run.Stopped != "":
		run.Stopped, run.Attempt, message = "", run.Attempt+1, "The reboots of Cluster "+name+" continue."
	case r.Retry:
	case run.Active() && run.Policy == "" && r.Command != nil:
		return run, "", fmt.Errorf("the reboots of Cluster %s are already in progress; wait for them with: %s; or end them with --cancel",
			name, WaitCommand(tree.Cluster))
	case !run.Active() || run.Policy != "":
		if err := r.check(tree); err != nil {
			return run, "", fmt.Errorf("cannot reboot the hosts of Cluster %s: %w", name, err)
		}
		run = fresh
		if r.Command != nil {
			run.Secret = run.OwnSecret()
		}
		message = fmt.Sprintf("The controllers reboot %s of Cluster %s, one at a time.", phrase.Plural(len(Left(tree, run)), "host"), name)
	}
	run.AllowOutage, run.BootSeconds = run.AllowOutage || r.AllowOutage, cmp.Or(seconds, run.BootSeconds)
	return run, message, nil
}

func (r Request) check(tree clustertree.Tree) error {
	left, resume := Left(tree, hostcare.Run{ID: "new"}), operations.ResumeCommand(tree.Cluster)
	switch {
	case tree.Cluster.DeletionTimestamp != nil:
		return errors.New("it is being deleted")
	case len(left) == 0:
		return errors.New("none of its machines runs on a Host, and other providers cannot reboot; to replace machines, see: slipway rollout restart --help")
	case resume != "":
		return errors.New("it is paused; resume it first: " + resume)
	}
	for _, machine := range left {
		// The failure of this host would not stop the new Run.
		if record := hostcare.RecordOf(machine); !record.Maintenance && record.SuspendsRepair() {
			return fmt.Errorf("an earlier reboot has to end first (%s)", record.Message(machine))
		}
	}
	return CheckControlPlane(left[0], len(tree.ControlPlaneMachines()), r.AllowOutage)
}

// CheckControlPlane refuses a Machine whose host could never stop. count is the number of control planes.
func CheckControlPlane(machine *clusterv1.Machine, count int, allowOutage bool) error {
	switch owner := metav1.GetControllerOfNoCopy(machine); {
	case !machines.IsControlPlane(machine):
	case owner == nil || owner.Kind != controlplanev1.KubeadmControlPlaneKind:
		return fmt.Errorf("Machine %s has no KubeadmControlPlane, which would check the quorum", machine.Name)
	case count == 1 && !allowOutage:
		return fmt.Errorf("Machine %s is the only control plane, so the cluster's API stops with its host; accept that with --allow-outage", machine.Name)
	}
	return nil
}

// secretOf has the Cluster as owner, so that it moves and ends with it.
func secretOf(cluster *clusterv1.Cluster, run hostcare.Run, command string) *corev1.Secret {
	return &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: cluster.Namespace, Name: run.OwnSecret(), Labels: map[string]string{clusterv1.ClusterNameLabel: cluster.Name},
			OwnerReferences: []metav1.OwnerReference{*plan.OwnerReference(clustertree.ClusterKind, cluster, false)},
		},
		Type: hostcare.PatchSecretType, Data: map[string][]byte{hostcare.PatchKey: []byte(command)},
	}
}
