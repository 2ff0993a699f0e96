// SPDX-License-Identifier: Apache-2.0

package inventory

import (
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/operations"
)

// NoJump as AddRequest.Jump connects directly, whatever the SSH configuration or an existing Host has.
const NoJump = "none"

// AddRequest holds the arguments and flags of slipway host add. Empty fields leave an existing Host as it is.
type AddRequest struct {
	// Destinations and Jump have the form [USER@]ADDRESS[:PORT].
	Destinations         []string
	Jump                 string
	KeyFile, JumpKeyFile string
	Name                 string
	// Labels have the form KEY=VALUE.
	Labels                           []string
	Site, FailureDomain, NodeAddress string
	IgnoreChecks                     []string
	// AllowFiles sets spec.allowFiles.
	AllowFiles bool
	// AcceptNewKeys trusts unknown host keys. HostKeys are fingerprints to trust, also of changed keys.
	AcceptNewKeys bool
	HostKeys      []string
}

var fingerprintForm = regexp.MustCompile(`^SHA256:[A-Za-z0-9+/]{43}$`)

// Validate returns a usage error, or nil.
func (r AddRequest) Validate() error {
	address, err := netip.ParseAddr(r.NodeAddress)
	switch {
	case len(r.Destinations) == 0:
		return operations.UsageErrorf("slipway host add needs a host, as [USER@]ADDRESS[:PORT]")
	case len(r.Destinations) > 1 && (r.Name != "" || r.NodeAddress != ""):
		return operations.UsageErrorf("--name and --node-address are for one host, not %d; add the hosts one by one", len(r.Destinations))
	case r.Name != "" && len(validation.IsDNS1123Subdomain(r.Name)) > 0:
		return operations.UsageErrorf("--name: %q is not a valid name for a Host: use lower-case letters, digits, '-' and '.'", r.Name)
	case r.NodeAddress != "" && (err != nil || !address.Is4()):
		return operations.UsageErrorf("--node-address: %q is not an IPv4 address, such as 10.0.0.5", r.NodeAddress)
	case r.Site != "" && len(validation.IsDNS1123Label(r.Site)) > 0:
		return operations.UsageErrorf("--site: use at most 63 lower-case letters, digits and hyphens")
	case len(r.FailureDomain) > 256:
		return operations.UsageErrorf("--failure-domain: use at most 256 characters")
	}
	for _, text := range r.Destinations {
		if _, err := parseDestination(text); err != nil {
			return operations.UsageErrorf("%s", err)
		}
	}
	if r.Jump != "" {
		if _, err := parseJump(r.Jump); err != nil {
			return operations.UsageErrorf("--jump: %s", err)
		}
	}
	for _, label := range r.Labels {
		key, value, found := strings.Cut(label, "=")
		if !found || len(validation.IsQualifiedName(key))+len(validation.IsValidLabelValue(value)) > 0 {
			return operations.UsageErrorf("--label: %q is not a label; write KEY=VALUE, each with at most 63 letters, digits, '-', '_' and '.'", label)
		}
	}
	for _, check := range r.IgnoreChecks {
		if !slices.Contains(hostsv1.IgnorableChecks(), hostsv1.Check(check)) {
			return operations.UsageErrorf("--ignore-check: %q cannot be ignored; use one of: %s", check, strings.Join(IgnorableChecks(), ", "))
		}
	}
	for _, fingerprint := range r.HostKeys {
		if !fingerprintForm.MatchString(fingerprint) {
			return operations.UsageErrorf("--host-key: write a fingerprint as \"ssh-keygen -l\" prints it: SHA256: and 43 characters")
		}
	}
	return nil
}

// IgnorableChecks returns the values of AddRequest.IgnoreChecks.
func IgnorableChecks() []string {
	var names []string
	for _, check := range hostsv1.IgnorableChecks() {
		names = append(names, string(check))
	}
	return names
}

func parseJump(text string) (destination, error) {
	if strings.Contains(text, ",") {
		return destination{}, fmt.Errorf("%s is a chain of jump hosts, and a Host can have only one; name one that reaches the host with --jump", text)
	}
	return parseDestination(text)
}
