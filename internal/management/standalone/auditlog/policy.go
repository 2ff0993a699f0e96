// SPDX-License-Identifier: Apache-2.0

package auditlog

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

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/pki"
)

// FlagPolicy is the flag for Options.AuditPolicy.
const FlagPolicy = "audit-policy"

// Values of Options.AuditPolicy besides paths.
const (
	PolicyDefault = "default"
	PolicyNone    = "none"
)

// OwnPolicy is the recorded setting if the user passed a file.
const OwnPolicy = "own"

// DefaultPolicy records who changed which object, without contents. The frequent writes of the
// controllers are patches and updates; they create and delete most objects by other requests.
const DefaultPolicy = `# slipway up replaces this file. For a policy of your own: slipway up --` + FlagPolicy + ` FILE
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
  users: [` + "\"" + pki.ControllersUser + `", "` + pki.ControllerManagerUser + `", "` + pki.APIServerUser + `"]
  verbs: [update, patch]
- level: Metadata
`

// CheckPolicy returns an error if a value of Options.AuditPolicy is not usable.
func CheckPolicy(value string) error {
	_, err := ReadPolicy(value)
	return err
}

// ReadPolicy returns the content of the user's file, and nothing for other values.
func ReadPolicy(value string) ([]byte, error) {
	if value == "" || value == PolicyDefault || value == PolicyNone {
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
		return nil, fmt.Errorf("--%s: %w: pass a file, %s, or %s for no audit log", FlagPolicy, err, PolicyDefault, PolicyNone)
	}
	if err := ValidatePolicy(content); err != nil {
		return nil, fmt.Errorf("--%s: %s: %w", FlagPolicy, value, err)
	}
	return content, nil
}

// ValidatePolicy finds the mistakes with which kube-apiserver does not start, and unknown fields.
func ValidatePolicy(content []byte) error {
	const example = "see https://kubernetes.io/docs/tasks/debug/debug-cluster/audit/ for the format"
	var policy auditv1.Policy
	if err := yaml.UnmarshalStrict(content, &policy); err != nil {
		return fmt.Errorf("not an audit policy: %w; %s", err, example)
	}
	if policy.APIVersion != auditv1.SchemeGroupVersion.String() || policy.Kind != "Policy" {
		return fmt.Errorf("not an audit policy: it needs apiVersion: %s and kind: Policy; %s", auditv1.SchemeGroupVersion, example)
	}
	if len(policy.Rules) == 0 {
		return fmt.Errorf("it has no rules; %s, or pass --%s %s for no audit log", example, FlagPolicy, PolicyNone)
	}
	var internal audit.Policy
	if err := auditv1.Convert_v1_Policy_To_audit_Policy(&policy, &internal, nil); err != nil {
		return err
	}
	return auditvalidation.ValidatePolicy(&internal).ToAggregate()
}

// UsesPolicy reports whether a data directory already has the setting of a value of
// Options.AuditPolicy.
func UsesPolicy(home, value string) (bool, error) {
	content, err := ReadPolicy(value)
	if err != nil || value == "" {
		return true, err
	}
	dir, err := datadir.Open(home)
	if err != nil {
		return false, err
	}
	recorded, err := dir.ReadSettings()
	if err != nil {
		return false, err
	}
	if content == nil {
		return recorded.AuditPolicy == strings.TrimPrefix(value, PolicyDefault), nil
	}
	current, err := os.ReadFile(dir.Path(datadir.AuditPolicyFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return false, fmt.Errorf("read the audit policy: %w", err)
	}
	return recorded.AuditPolicy == OwnPolicy && string(current) == string(content), nil
}

// Arguments make kube-apiserver print the audit log to its standard output. With a file, it would
// not start if it cannot write to it.
var Arguments = []string{"--audit-policy-file=" + datadir.AuditPolicyFile, "--audit-log-path=-"}
