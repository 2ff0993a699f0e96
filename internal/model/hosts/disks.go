// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"fmt"
	"slices"
	"strings"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
)

// The causes of the warning of a disk that fills.
const (
	CauseDiskFills hostsv1.FindingCause = "DiskFills"
	// CauseVolumeDiskFills is for the disk with the local volumes, which a move relieves.
	CauseVolumeDiskFills hostsv1.FindingCause = "VolumeDiskFills"
)

// A warning begins marginPercent before the kubelet evicts Pods, and at the latest when df shows fullPercent. It ends only after
// a further point, so that a disk at the limit causes no write at each inspection.
const marginPercent, fullPercent = 5, 90

// FileSystem holds folders of a node.
type FileSystem struct {
	Folders    []string
	HasVolumes bool
	// Space is in bytes.
	Space, Inodes Stock
}

// Stock is the space or the inodes of a file system. Used and Free leave out the reserve of root, as in df.
type Stock struct {
	Used, Free int64
	// EvictsBelow is the highest threshold of the kubelet; 0 for none. Threshold is the same as the kubelet's configuration writes it.
	EvictsBelow int64
	Threshold   string
}

func (s Stock) isLow(extraPercent int64) bool {
	point := (s.Used + s.Free) / 100
	return point > 0 && s.Free < max(s.EvictsBelow+marginPercent*point, (100-fullPercent)*point)+extraPercent*point
}

func isAboutFilling(f hostsv1.Finding) bool {
	return f.Cause == CauseDiskFills || f.Cause == CauseVolumeDiskFills
}

func (f *findings) checkDisks(host *hostsv1.Host, facts Facts) {
	for _, disk := range facts.FileSystems {
		cause, remedy := CauseDiskFills, "enlarge it, or delete "
		if disk.HasVolumes {
			cause, remedy = CauseVolumeDiskFills, "move a volume to another Machine with slipway volume move, enlarge the disk, or delete "
		}
		remedy += "files of your own, but nothing in /opt/slipway-host, /var/lib/slipway, /var/lib/containerd, /var/lib/kubelet or /var/lib/etcd"
		var extra int64
		if slices.ContainsFunc(host.Status.Findings, func(last hostsv1.Finding) bool { return last.Cause == cause }) {
			extra = 1
		}
		for i, stock := range []Stock{disk.Space, disk.Inodes} {
			if !stock.isLow(extra) {
				continue
			}
			message := fmt.Sprintf("the disk with %s is running out of %s", strings.Join(disk.Folders, ", "), []string{"space", "inodes"}[i])
			if stock.EvictsBelow > 0 {
				message += fmt.Sprintf(", and the kubelet evicts Pods when less than %s is free", stock.Threshold)
			}
			f.list = append(f.list, hostsv1.Finding{Check: hostsv1.CheckDisk, Cause: cause, Severity: hostsv1.SeverityWarning, Message: message, Remedy: remedy})
		}
	}
}
