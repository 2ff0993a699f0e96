// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"errors"
	"fmt"
	"io/fs"

	"github.com/slipway-project/slipway/internal/system/files"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// settings stay the same between starts.
type settings struct {
	ListenAddress string `json:"listenAddress"`
	APIServerPort int    `json:"apiServerPort"`
	EtcdPort      int    `json:"etcdPort"`
	WebhookPort   int    `json:"webhookPort,omitempty"`
	// Disabled is Options.Disabled.
	Disabled []string `json:"disabled,omitempty"`
	// KubernetesVersion and EtcdVersion are the newest versions that wrote the data.
	KubernetesVersion string `json:"kubernetesVersion,omitempty"`
	EtcdVersion       string `json:"etcdVersion,omitempty"`
	// ManagementClusterID marks all external resources of this cluster, and finds them even if it does
	// not run.
	ManagementClusterID string `json:"managementClusterID,omitempty"`
	// EncryptedResources have no object in etcd that an older version stored without encryption.
	EncryptedResources []string `json:"encryptedResources,omitempty"`
	// AuditPolicy is AuditPolicyNone, ownAuditPolicy, or empty for the default.
	AuditPolicy string `json:"auditPolicy,omitempty"`
}

// RecordedVersion returns the Kubernetes version that wrote the data, such as v1.37.1; empty if there
// is no data. The default directory is DefaultHome. It returns an error for directories of other
// programs or of a newer slipway.
func RecordedVersion(home string) (string, error) {
	dir, err := openDataDir(home)
	if err != nil {
		return "", err
	}
	if err := dir.checkNoForeignFiles(); err != nil {
		return "", err
	}
	if _, err := dir.format(); err != nil {
		return "", err
	}
	recorded, err := dir.readSettings()
	return recorded.KubernetesVersion, err
}

// readSettings returns the zero value if there are none.
func (d dataDir) readSettings() (settings, error) {
	var s settings
	err := readJSON(d.settingsPath(), &s)
	if errors.Is(err, fs.ErrNotExist) {
		return settings{}, nil
	}
	if err != nil {
		return settings{}, &DamageError{Problem: d.settingsPath() + " is damaged", Cause: errors.Unwrap(err), NextStep: fmt.Sprintf(
			"restore a backup with `%s`, or start with new ports and the Kubernetes version that ran last: mv %s %s && %s",
			d.command("restore FILE"), shell.Quote(d.settingsPath()), shell.Quote(d.settingsPath()+".damaged"), d.command("up --kubernetes-version VERSION"))}
	}
	return s, nil
}

func (d dataDir) writeSettings(s settings) error {
	return explainWriteError(files.ReplaceJSON(d.settingsPath(), s))
}

// saveSettings records the settings. Until the start has succeeded, the file keeps the previous address, ports and
// disabled parts: a start without flags must not repeat a failure, also if the process is killed.
func (m *ManagementCluster) saveSettings() error {
	s := m.settings
	if p := m.previous; p != nil {
		s.ListenAddress, s.APIServerPort, s.EtcdPort, s.Disabled = p.ListenAddress, p.APIServerPort, p.EtcdPort, p.Disabled
	}
	return m.home.writeSettings(s)
}
