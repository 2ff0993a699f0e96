// SPDX-License-Identifier: Apache-2.0

// Package restore describes the restore of a workload cluster's etcd, from a snapshot or from surviving members: the request, the record
// of its progress, and its operations on machines (docs/adr/0052-restore-of-etcd.md).
//
// A user writes a Request to the Cluster. The controller etcdrestore adds a Proposal or a refusal, and the user approves. One write then
// replaces the Request by a Record, and other controllers wait until its Step is Done. A new Request can replace an unfinished Record.
package restore

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// Request is the value of clusterv1.EtcdRestoreRequestAnnotation.
type Request struct {
	// ID distinguishes the requests of several users.
	ID string `json:"id"`
	// Snapshot is empty to recover from a lost quorum, with the best data that exists.
	Snapshot string `json:"snapshot,omitempty"`
	// Fenced are Machines, or their Nodes, that the user has switched off permanently.
	Fenced []string `json:"fenced,omitempty"`
	// Manual is true if the user runs the commands on the machines.
	Manual bool `json:"manual,omitempty"`
	// Whole is true if the user is shown the lost workers and volumes, and brings them back too.
	Whole bool `json:"whole,omitempty"`
	// Asks is true if the user is asked about the Unfenced. Workers that do not answer then count as lost, and are among them.
	Asks bool `json:"asks,omitempty"`

	// The controller sets Answered, and Proposal or Refusal.
	Answered time.Time `json:"answered,omitzero"`
	Proposal *Proposal `json:"proposal,omitempty"`
	Refusal  string    `json:"refusal,omitempty"`

	Approved bool `json:"approved,omitempty"`
}

// Proposal states the role of each Machine of the control plane.
type Proposal struct {
	// Snapshot is nil if the data comes from the Survivors, or from the user.
	Snapshot *Snapshot `json:"snapshot,omitempty"`
	// Survivors answer and have data. They are fenced, and stay until the restored API answers.
	Survivors []string `json:"survivors,omitempty"`
	// Lost are all others. They are deleted before the restore.
	Lost []string `json:"lost,omitempty"`
	// Workers are lost too, and are deleted with them.
	Workers []string `json:"workers,omitempty"`
	// Disks are the deleted Machines whose volumes are given up. Their claims stay, for their backups.
	Disks []string `json:"disks,omitempty"`
	// Silent are the Disks that do not answer, so their data may still exist.
	Silent []string `json:"silent,omitempty"`
	// Target is the Survivor that runs the restored member; empty for a new Machine.
	Target string `json:"target,omitempty"`
	// Undo is a Survivor on which an unfinished restore has installed a snapshot. Its database from before that counts.
	Undo   string `json:"undo,omitempty"`
	Manual bool   `json:"manual,omitempty"`
	// Unfenced are lost Machines that may still run. They keep a restore from beginning.
	Unfenced []string `json:"unfenced,omitempty"`
	// Notes are for the user.
	Notes []string `json:"notes,omitempty"`
}

// SameEffect reports whether two proposals treat all Machines and the data alike.
func (p Proposal) SameEffect(other Proposal) bool {
	return p.SnapshotName() == other.SnapshotName() && p.Target == other.Target && p.Manual == other.Manual && p.Undo == other.Undo &&
		slices.Equal(p.Survivors, other.Survivors) && slices.Equal(p.Lost, other.Lost) && slices.Equal(p.Workers, other.Workers) &&
		slices.Equal(p.Disks, other.Disks) && slices.Equal(p.Silent, other.Silent)
}

// SnapshotName is empty without a Snapshot.
func (p Proposal) SnapshotName() string {
	if p.Snapshot == nil {
		return ""
	}
	return p.Snapshot.Name
}

// Snapshot is a snapshot in the store of the cluster's policy.
type Snapshot struct {
	Name              string    `json:"name"`
	Time              time.Time `json:"time"`
	KubernetesVersion string    `json:"kubernetesVersion,omitempty"`
	// Header is the encrypted key of the file. It is set if the controllers cannot decrypt it, so the user has to.
	Header []byte `json:"header,omitempty"`
	// Nodes are left out of a Proposal.
	Nodes []string `json:"nodes,omitempty"`
}

// Step is a stage of a restore.
type Step string

// The steps in their order.
const (
	// Fencing stops or deletes all members, and ends when the target has the data.
	Fencing Step = "Fencing"
	// Starting waits for the API, removes the other control planes and outdated Nodes, and restarts the kubelets.
	Starting Step = "Starting"
	// Registering waits for the Nodes, so that health checks replace no Machine that the data does not list.
	Registering Step = "Registering"
	Done        Step = "Done"
)

var steps = []Step{Fencing, Starting, Registering, Done}

// After reports whether another step is complete.
func (s Step) After(other Step) bool { return slices.Index(steps, s) > slices.Index(steps, other) }

// Record is the value of clusterv1.EtcdRestoreAnnotation.
type Record struct {
	Proposal
	// ID grows with each restore of a cluster. Machines refuse the commands of an earlier one.
	ID int64 `json:"id"`
	// Request is the ID of the Request; empty if a policy has started the restore.
	Request string    `json:"request,omitempty"`
	Step    Step      `json:"step"`
	Since   time.Time `json:"since"`
	// Volumes is set from the loss of Disks until a command has restored their backups.
	Volumes *Volumes `json:"volumes,omitempty"`
	// Before is set until a command has reported on these claims.
	Before *Claims `json:"before,omitempty"`
}

// Claims are the ones that the Machines had when a restore began. The restored data may have others.
type Claims struct {
	// Lost were on Machines that the restore deletes, and Kept on the others. Moved are the Kept whose folders are newer than the snapshot.
	Lost  []string `json:"lost,omitempty"`
	Kept  []string `json:"kept,omitempty"`
	Moved []string `json:"moved,omitempty"`
}

// Volumes is the part of a restore that follows the step Done.
type Volumes struct {
	// Since is the ID of the restore that has given up the first disk, or 0 if only Claims are left of a finished one.
	// Younger Machines have none of the data.
	Since int64 `json:"since"`
	// Claims are in the restored cluster, and have lost their disks. More counts the ones that do not fit into the record.
	Claims []string `json:"claims,omitempty"`
	More   int      `json:"more,omitempty"`
}

// IsTarget reports whether a Machine runs the restored member.
func (r Record) IsTarget(machine *clusterv1.Machine) bool {
	return machine.Name == r.Target || r.Target == "" && machine.Annotations[clusterv1.RestoredEtcdAnnotation] == fmt.Sprint(r.ID)
}

// HasWritten reports whether a resource version is from the restored cluster, whose revisions begin at the time of the ID in microseconds.
func (r Record) HasWritten(resourceVersion string) bool {
	revision, _ := strconv.ParseInt(resourceVersion, 10, 64)
	if r.Manual {
		revision += time.Minute.Microseconds() // the machine's clock has raised it
	}
	return revision >= time.Unix(r.ID, 0).UnixMicro()
}

// RequestOf returns nil if a Cluster has no request.
func RequestOf(cluster *clusterv1.Cluster) (*Request, error) {
	return decode[Request](cluster, clusterv1.EtcdRestoreRequestAnnotation)
}

// RecordOf returns the last restore of a Cluster; nil if it has had none. After an error, one may be unfinished.
func RecordOf(cluster *clusterv1.Cluster) (*Record, error) {
	if WasRemoved(cluster) {
		return nil, unreadable(clusterv1.EtcdRestoreAnnotation, records.ErrRemoved)
	}
	return decode[Record](cluster, clusterv1.EtcdRestoreAnnotation)
}

// Valid accepts each Request, because the controller checks its fields and answers.
func (Request) Valid() bool { return true }

// Valid limits the ID to times whose microseconds fit into a revision.
func (r Record) Valid() bool { return r.ID > 0 && r.ID < 1<<42 && slices.Contains(steps, r.Step) }

func decode[T records.Record](cluster *clusterv1.Cluster, annotation string) (*T, error) {
	if cluster == nil || cluster.Annotations[annotation] == "" {
		return nil, nil
	}
	value, err := records.Decode[T](cluster.Annotations[annotation])
	if err != nil {
		return nil, unreadable(annotation, err)
	}
	return &value, nil
}

// Encode returns the value of the annotation for a Request or a Record.
func Encode(value records.Record) string { return records.Encode(value) }

// InProgress reports whether a Cluster, which may be nil, is being restored. An unreadable or removed record counts.
func InProgress(cluster *clusterv1.Cluster) bool {
	record, err := RecordOf(cluster)
	return err != nil || record != nil && record.Step != Done
}

// Hold is the decision of a controller that changes no Machine during a restore.
func Hold(cluster *clusterv1.Cluster) plan.Decision {
	return plan.Wait(clusterv1.RestoringEtcdReason, fmt.Sprintf("etcd of Cluster %s is being restored; scaling, rollouts and repairs wait", cluster.Name))
}

// WithAddress names a Machine to a user that has to log in there.
func WithAddress(machine *clusterv1.Machine) string {
	for _, address := range machine.Status.Addresses {
		if address.Type == clusterv1.MachineInternalIP {
			return fmt.Sprintf("%s (%s)", machine.Name, address.Address)
		}
	}
	return machine.Name
}

// KeySecretType is the type of the Secret in which a user passes the keys of single snapshots, by their names.
const KeySecretType = "slipway.dev/etcd-restore"

// KeySecretName returns the name of that Secret.
func KeySecretName(cluster string) string { return cluster + "-etcd-restore" }

// ReplacesData reports whether a write could still reach the etcd that a restore replaces. That ends before the restore waits for the
// Nodes, which may need the Pod network of a ClusterResourceSet or a chart.
func ReplacesData(cluster *clusterv1.Cluster) bool {
	last, err := RecordOf(cluster)
	return err != nil || last != nil && !last.Step.After(Starting)
}
