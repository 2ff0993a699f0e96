// SPDX-License-Identifier: Apache-2.0

package datadir

// AuthenticationFile allows anonymous health checks, and nothing else.
const AuthenticationFile = "authentication.yaml"

// EgressFile leads the connections of the API server to Services through slipway up.
const EgressFile = "egress.yaml"

// AuditLogName is the name of the audit log for LogPath.
const AuditLogName = "audit"

// AuditPolicyFile is the policy in use. A start replaces it if it is the default.
const AuditPolicyFile = "audit-policy.yaml"

const (
	// BackupSettingsFile has the settings of the user, BackupResultFile the result of the last backup.
	BackupSettingsFile = "backups.json"
	BackupResultFile   = "backup-result.json"
)

const (
	ImagesFolder     = "loaded-images"
	CrashRecordFile  = "reconciles"
	engineRecordFile = "container-engine.json"
)

// EngineRecordPath returns the path for containers.Options.RecordPath in a data directory; the default
// is DefaultHome.
func EngineRecordPath(home string) (string, error) {
	dir, err := Open(home)
	if err != nil {
		return "", err
	}
	return dir.Path(engineRecordFile), nil
}

// providersFolder has the programs of providers. Backups do not contain it.
const providersFolder = "providers"

// providersRecordFile lists the images of these programs, so that a restored management cluster can download them again.
const providersRecordFile = "providers.json"

// ProviderPaths returns the folder for the programs of providers in a data directory, and the record of their images.
func ProviderPaths(home string) (folder, record string, err error) {
	dir, err := Open(home)
	return dir.Path(providersFolder), dir.Path(providersRecordFile), err
}
