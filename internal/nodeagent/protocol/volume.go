// SPDX-License-Identifier: Apache-2.0

package protocol

import "time"

const (
	// VolumeFolder has the local volumes. The release of a Host removes the names in it that begin with VolumePrefix.
	VolumeFolder = "/var/lib/slipway-volumes"
	VolumePrefix = "pvc-"
	// PartialSuffix marks the folder of an unfinished copy.
	PartialSuffix = ".partial"
	// BackupFolder has the temporary copies of frozen backups, and the files that one backup leaves for the next.
	BackupFolder = VolumeFolder + "/.backups"
	// The target of a move listens on the first free one of these TCP ports.
	FirstVolumePort, LastVolumePort = 10280, 10287
)

// The command "volume" is a client of HTTP/2 on its standard input and output. The controllers serve these paths.
const (
	JobPath    = "/job"
	ReportPath = "/report"
	// ResticPath is followed by an architecture. The ETag is the program's SHA-256.
	ResticPath = "/restic/"
	// RepositoryPath is followed by the index of a folder, and then by restic's REST API.
	RepositoryPath = "/repository/"
)

// VolumeReason classifies the problems for which the controllers do more than show them.
type VolumeReason string

const (
	// FailsCheck is a damaged repository.
	FailsCheck VolumeReason = "FailsCheck"
	// FailsDrill is a backup that differs from its volume.
	FailsDrill VolumeReason = "FailsDrill"
	// Interrupted is a transfer whose other side has ended early.
	Interrupted VolumeReason = "Interrupted"
)

// VolumeJob is the work of one command.
type VolumeJob struct {
	// Verb is measure, confirm, find, fence, send, receive, remove, backup, check, prune, drill or restore.
	Verb    string
	Folders []string
	// Last completes a copy. Stopped requires that no Pod has a folder mounted.
	Last, Stopped bool
	// Fenced lets Stopped pass over the mounts that the kubelet has left, because it does not work. No container uses them after a fence.
	Fenced bool
	// Grace is the time that a fence gives containers to end by themselves.
	Grace time.Duration
	// Address is that of the receiver, and for the sender includes the port. Both derive one key from Seed.
	Address string
	Seed    []byte
	// Freeze is nil unless a backup pauses the Pods.
	Freeze *Freeze

	Password, Snapshot, Tag string
	// Before and After run in the Container with this ID.
	Container     string
	Before, After []string
	ReadAll       bool

	// Samples has the percentage of each repository that a check reads.
	Samples []float64
	// MaxRepack limits the bytes of the packs that a prune writes again.
	MaxRepack *int64
	// Age is that of the Snapshot of a drill. A time would depend on the clocks of two machines.
	Age time.Duration
}

// Freeze has the limits of a backup that pauses Pods.
type Freeze struct {
	// For is the longest pause, and Limit names its origin.
	For   time.Duration
	Limit string
	// Reserve is the number of bytes that must stay free on the disk.
	Reserve int64
}

// Pause describes the pause of a backup.
type Pause struct {
	// After is the time from the start of the job until all Pods were frozen. It needs no common clock.
	After, Took time.Duration
	Pods        int
	Reflinks    bool
}

// VolumeReport is the progress of a job, and at last its result.
type VolumeReport struct {
	Ended   bool
	Problem string
	Reason  VolumeReason
	Port    int
	Pause   Pause
	// Done counts the bytes that were read, and Sent the ones that were new.
	Done, Sent int64
	// Sizes, Missing, Snapshots and Files have an entry for each folder. Earlier agents report no Files.
	Sizes, Files   []int64
	Missing        []bool
	Snapshots      []string
	Free, Capacity int64

	// Drill has the counts of treecopy.Comparison, and the time of the restore.
	Drill struct {
		Files, Equal, New int64
		Took              time.Duration
	}
}
