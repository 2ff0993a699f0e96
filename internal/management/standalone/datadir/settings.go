// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"errors"
	"fmt"
	"io/fs"

	"github.com/slipway-project/slipway/internal/system/files"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// Settings stay the same between starts.
type Settings struct {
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
	// AuditPolicy is PolicyNone, OwnPolicy, or empty for the default.
	AuditPolicy string `json:"auditPolicy,omitempty"`
	// ControllerFlags are the values by name with which the controllers ran last. No start uses them; suggested commands do.
	ControllerFlags map[string]string `json:"controllerFlags,omitempty"`
}

// RecordedVersion returns the Kubernetes version that wrote the data, such as v1.37.1; empty if there
// is no data. The default directory is DefaultHome. It returns an error for directories of other
// programs or of a newer slipway.
func RecordedVersion(home string) (string, error) {
	dir, err := Open(home)
	if err != nil {
		return "", err
	}
	if err := dir.CheckNoForeignFiles(); err != nil {
		return "", err
	}
	if _, err := dir.Format(); err != nil {
		return "", err
	}
	recorded, err := dir.ReadSettings()
	return recorded.KubernetesVersion, err
}

// ReadSettings returns the zero value if there are none.
func (d Dir) ReadSettings() (Settings, error) {
	var s Settings
	err := ReadJSON(d.SettingsPath(), &s)
	if errors.Is(err, fs.ErrNotExist) {
		return Settings{}, nil
	}
	if err != nil {
		return Settings{}, &DamageError{Problem: d.SettingsPath() + " is damaged", Cause: errors.Unwrap(err), NextStep: fmt.Sprintf(
			"restore a backup with `%s`, or start with new ports and the Kubernetes version that ran last: mv %s %s && %s",
			d.Command("restore FILE"), shell.Quote(d.SettingsPath()), shell.Quote(d.SettingsPath()+".damaged"), d.Command("up --kubernetes-version VERSION"))}
	}
	return s, nil
}

func (d Dir) WriteSettings(s Settings) error {
	return ExplainWriteError(files.ReplaceJSON(d.SettingsPath(), s))
}

// RecordedDisabled returns the value of Options.Disabled that the last start used.
func RecordedDisabled(home string) ([]string, error) {
	dir, err := Open(home)
	if err != nil {
		return nil, err
	}
	recorded, err := dir.ReadSettings()
	return recorded.Disabled, err
}
