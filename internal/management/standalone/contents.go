// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
)

// Contents describes a data directory before its removal.
type Contents struct {
	Home string
	// ID is empty if the settings are old or damaged.
	ID      string
	Running bool
	// Service is the systemd unit that runs the management cluster, or ran it until a crash.
	Service string
	// Files are the names of the management cluster's files and folders, OtherFiles all other names.
	Files, OtherFiles []string
}

// Exists reports whether there is a management cluster, or a part of one.
func (c Contents) Exists() bool { return c.Running || len(c.Files) > 0 }

// ReadContents changes nothing. It returns a *CopyError for a copy of a data directory. The default is DefaultHome.
func ReadContents(home string) (Contents, error) {
	d, err := datadir.Open(home)
	if err != nil {
		return Contents{}, err
	}
	recorded, _ := d.ReadSettings() // a damaged directory can be removed too
	c := Contents{Home: string(d), ID: recorded.ManagementClusterID}
	_, c.Running = datadir.FindRunningCluster(d)
	if !c.Running {
		if _, c.Running, err = d.FindClusterOfDeletedDir(); err != nil {
			return c, err
		}
	}
	if c.Files, c.OtherFiles, err = d.ListFiles(c.ID); err != nil {
		return c, err
	}
	// Other programs have files with the same names, such as /etc/etcd and /etc/pki.
	_, claimed, _ := d.ReadOwner()
	identified := claimed || c.ID != "" || recorded.EtcdPort != 0 || datadir.Exists(d.Path(datadir.UnfinishedRestoreFile))
	if !identified && (len(c.OtherFiles) > 0 || !d.IsPartlyCreated()) {
		c.Files, c.OtherFiles = nil, append(c.OtherFiles, c.Files...)
		return c, nil
	}
	var state datadir.RunState
	if datadir.ReadJSON(d.StatePath(), &state) == nil {
		c.Service = state.Service
	}
	if _, err := d.Format(); err != nil {
		return c, err
	}
	return c, d.CheckNotCopy(false)
}
