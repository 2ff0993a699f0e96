// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"k8s.io/apiserver/pkg/apis/audit"
	auditv1 "k8s.io/apiserver/pkg/apis/audit/v1"
	auditvalidation "k8s.io/apiserver/pkg/apis/audit/validation"
	"sigs.k8s.io/yaml"
)

// FlagAuditPolicy is the flag for Options.AuditPolicy.
const FlagAuditPolicy = "audit-policy"

// Values of Options.AuditPolicy besides paths.
const (
	AuditPolicyDefault = "default"
	AuditPolicyNone    = "none"
)

// ownAuditPolicy is the recorded setting if the user passed a file.
const ownAuditPolicy = "own"

// auditPolicyFile is the policy in use. A start replaces it if it is the default.
const auditPolicyFile = "audit-policy.yaml"

// defaultAuditPolicy records who changed which object, without contents. The frequent writes of the
// controllers are patches and updates; they create and delete most objects by other requests.
const defaultAuditPolicy = `# slipway up replaces this file. For a policy of your own: slipway up --` + FlagAuditPolicy + ` FILE
apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived]
rules:
- level: None
  verbs: [get, list, watch]
- level: None # questions about users and rights, which change nothing
  resources: [{group: authentication.k8s.io}, {group: authorization.k8s.io}]
- level: None
  verbs: [create, update, patch]
  resources:
  - {group: "", resources: [events]}
  - {group: events.k8s.io}
  - {group: coordination.k8s.io, resources: [leases]}
- level: None
  users: [` + "\"" + ControllersUser + `", "` + controllerManagerUser + `", "` + apiServerUser + `"]
  verbs: [update, patch]
- level: Metadata
`

// CheckAuditPolicy returns an error if a value of Options.AuditPolicy is not usable.
func CheckAuditPolicy(value string) error {
	_, err := readAuditPolicy(value)
	return err
}

// readAuditPolicy returns the content of the user's file, and nothing for other values.
func readAuditPolicy(value string) ([]byte, error) {
	if value == "" || value == AuditPolicyDefault || value == AuditPolicyNone {
		return nil, nil
	}
	info, err := os.Stat(value)
	if err == nil && !info.Mode().IsRegular() {
		err = fmt.Errorf("%s is not a file", value) // a read of a pipe would wait
	}
	var content []byte
	if err == nil {
		content, err = os.ReadFile(value)
	}
	if err != nil {
		return nil, fmt.Errorf("--%s: %w: pass a file, %s, or %s for no audit log", FlagAuditPolicy, err, AuditPolicyDefault, AuditPolicyNone)
	}
	if err := validateAuditPolicy(content); err != nil {
		return nil, fmt.Errorf("--%s: %s: %w", FlagAuditPolicy, value, err)
	}
	return content, nil
}

// validateAuditPolicy finds the mistakes with which kube-apiserver does not start, and unknown fields.
func validateAuditPolicy(content []byte) error {
	const example = "see https://kubernetes.io/docs/tasks/debug/debug-cluster/audit/ for the format"
	var policy auditv1.Policy
	if err := yaml.UnmarshalStrict(content, &policy); err != nil {
		return fmt.Errorf("not an audit policy: %w; %s", err, example)
	}
	if policy.APIVersion != auditv1.SchemeGroupVersion.String() || policy.Kind != "Policy" {
		return fmt.Errorf("not an audit policy: it needs apiVersion: %s and kind: Policy; %s", auditv1.SchemeGroupVersion, example)
	}
	if len(policy.Rules) == 0 {
		return fmt.Errorf("it has no rules; %s, or pass --%s %s for no audit log", example, FlagAuditPolicy, AuditPolicyNone)
	}
	var internal audit.Policy
	if err := auditv1.Convert_v1_Policy_To_audit_Policy(&policy, &internal, nil); err != nil {
		return err
	}
	return auditvalidation.ValidatePolicy(&internal).ToAggregate()
}

// ensureAuditPolicy writes the policy file and records the setting. An interruption between the two
// leaves the default or the previous policy.
func (m *ManagementCluster) ensureAuditPolicy() error {
	path := m.home.path(auditPolicyFile)
	if len(m.ownAuditPolicy) > 0 {
		if err := writeFile(path, m.ownAuditPolicy, 0o600); err != nil {
			return err
		}
		m.settings.AuditPolicy = ownAuditPolicy
		return m.saveSettings()
	}
	switch m.options.AuditPolicy {
	case AuditPolicyNone:
		m.settings.AuditPolicy = AuditPolicyNone
	case AuditPolicyDefault:
		m.settings.AuditPolicy = ""
	}
	if err := m.saveSettings(); err != nil {
		return err
	}
	switch m.settings.AuditPolicy {
	case AuditPolicyNone:
		return nil
	case ownAuditPolicy:
		content, err := os.ReadFile(path)
		if err == nil {
			err = validateAuditPolicy(content)
		}
		if err != nil {
			return &DamageError{Problem: "the audit policy " + path + " is not usable", Cause: err,
				NextStep: fmt.Sprintf("pass another one with `%s`, or %s instead of FILE", m.home.command("up --"+FlagAuditPolicy+" FILE"), AuditPolicyDefault)}
		}
		return nil
	}
	return writeFile(path, []byte(defaultAuditPolicy), 0o600)
}

// UsesAuditPolicy reports whether a data directory already has the setting of a value of
// Options.AuditPolicy.
func UsesAuditPolicy(home, value string) (bool, error) {
	content, err := readAuditPolicy(value)
	if err != nil || value == "" {
		return true, err
	}
	dir, err := openDataDir(home)
	if err != nil {
		return false, err
	}
	recorded, err := dir.readSettings()
	if err != nil {
		return false, err
	}
	if content == nil {
		return recorded.AuditPolicy == strings.TrimPrefix(value, AuditPolicyDefault), nil
	}
	current, err := os.ReadFile(dir.path(auditPolicyFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return false, fmt.Errorf("read the audit policy: %w", err)
	}
	return recorded.AuditPolicy == ownAuditPolicy && string(current) == string(content), nil
}

// auditArguments make kube-apiserver print the audit log to its standard output. With a file, it would
// not start if it cannot write to it.
var auditArguments = []string{"--audit-policy-file=" + auditPolicyFile, "--audit-log-path=-"}
