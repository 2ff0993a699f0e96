// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"slices"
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
	d, err := openDataDir(home)
	if err != nil {
		return Contents{}, err
	}
	recorded, _ := d.readSettings() // a damaged directory can be removed too
	c := Contents{Home: string(d), ID: recorded.ManagementClusterID}
	if _, c.Running = findRunningCluster(d); !c.Running {
		if _, c.Running, err = d.findClusterOfDeletedDir(); err != nil {
			return c, err
		}
	}
	if c.Files, c.OtherFiles, err = d.listFiles(c.ID); err != nil {
		return c, err
	}
	// Other programs have files with the same names, such as /etc/etcd and /etc/pki.
	_, claimed, _ := d.readOwner()
	identified := claimed || c.ID != "" || recorded.EtcdPort != 0 || exists(d.path(unfinishedRestoreFile))
	if !identified && (len(c.OtherFiles) > 0 || !d.isPartlyCreated()) {
		c.Files, c.OtherFiles = nil, append(c.OtherFiles, c.Files...)
		return c, nil
	}
	var state runState
	if readJSON(d.statePath(), &state) == nil {
		c.Service = state.Service
	}
	if _, err := d.format(); err != nil {
		return c, err
	}
	return c, d.checkNotCopy(false)
}

// isPartlyCreated recognizes the first files of a start, and the last file of a removal.
func (d dataDir) isPartlyCreated() bool {
	if info, err := os.Lstat(d.lockPath()); err == nil && info.Mode().IsRegular() {
		return true
	}
	entries, err := os.ReadDir(d.path("etcd"))
	return err == nil && len(entries) == 0
}

var (
	ownFiles         = append([]string{"lock", "etcd", "pki", "logs", providersFolder, imagesFolder, stagingFolder, removedEtcdFolder}, replacedFiles...)
	previousDataName = regexp.MustCompile(`^` + previousDataPrefix + `\d{8}T\d{6}Z(-\d+)?$`)
)

func (d dataDir) listFiles(id string) (own, other []string, err error) {
	entries, err := os.ReadDir(string(d))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, nil, fmt.Errorf("read data directory: %w", err)
	}
	for _, entry := range entries {
		switch name := entry.Name(); {
		case d.isOwnFile(name, id):
			own = append(own, name)
		case name != "lost+found": // created by the file system
			other = append(other, name)
		}
	}
	return own, other, nil
}

func (d dataDir) isOwnFile(name, id string) bool {
	if !previousDataName.MatchString(name) {
		return slices.Contains(ownFiles, name) || slices.Contains(replacedFiles, temporaryFileTarget(name))
	}
	// A restore may have replaced another management cluster, whose clusters still need this data.
	previous := dataDir(d.path(name))
	recorded, _ := previous.readSettings()
	if recorded.ManagementClusterID == "" { // old or damaged settings leave the owner unknown
		return !isLocked(previous) && !previous.hasData()
	}
	return !isLocked(previous) && recorded.ManagementClusterID == id
}
