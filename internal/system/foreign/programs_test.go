// SPDX-License-Identifier: Apache-2.0

package foreign

import (
	"errors"
	"fmt"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

func TestRecognizedErrors(t *testing.T) {
	for i, test := range []struct {
		is         func(error) bool
		yes, other string
	}{
		{DeniedByAdmission, `admission webhook "a" denied the request: no`, "permission denied"},
		{LacksRightToDelete, `User "a" cannot delete resource "clusters"`, `User "a" cannot get resource "clusters"`},
		{WebhookNotCalled, `Internal error occurred: failed calling webhook "a": EOF`, "conversion webhook for a failed"},
		{ConversionFailed, "conversion webhook for a/v1, Kind=B failed", `failed calling webhook "a"`},
		{ViolatesPodSecurity, `pods "a" is forbidden: violates PodSecurity "restricted:latest"`, "exceeded quota"},
		{AlreadyAllocated, "spec.ports[0].nodePort: Invalid value: 30000: provided port is already allocated", "not in the valid range"},
		{StartHookPending, "[-]poststarthook/rbac/bootstrap-roles failed", "connection refused"},
		{NamespaceNotCached, "unable to get: a/b because of unknown namespace for the cache", `namespaces "a" not found`},
		{KindNotServed, `no matches for kind "A" in version "b/v1"`, "error parsing"},
		{ResponseBrokeOff, "unexpected error when reading response body. Please retry", "EOF"},
		{PeerRefusedTLS, "error reading server preface: remote error: tls: unknown certificate authority", "tls: bad record MAC"},
		{KubeletUnreachable, "error dialing backend: dial tcp 10.0.0.2:10250: connect: no route to host", "dial tcp: no route to host"},
		{KubeletLacksPod, `pod not found ("etcd-a_kube-system")`, "Authorization error"},
		{SSHLoginRefused, "ssh: disconnect, reason 2: Too many authentication failures", "ssh: handshake failed: EOF"},
		{WrongDigest, "error verifying sha256 checksum after reading 3 bytes", "MANIFEST_UNKNOWN"},
		{InotifyExhausted, "failed to create inotify fd: too many open files", "accept4: too many open files"},
		{ContainerAddressInUse, "Address already in use", "listen tcp :80: bind: address already in use"},
		{CapabilitiesDenied, "capset: Operation not permitted", "mount: operation not permitted"},
		{NetworkInUse, "network a has active endpoints", "network a not found"},
	} {
		if !test.is(errors.New(test.yes)) || test.is(errors.New(test.other)) || test.is(nil) {
			t.Errorf("case %d must accept only %q, and neither %q nor nil", i, test.yes, test.other)
		}
	}
}

func TestPolicyIsKnownByNameAndReason(t *testing.T) {
	const refusal = "ValidatingAdmissionPolicy 'fence' with binding 'b' denied request: any words about ValidatingAdmissionPolicy 'other': no"
	forbidden := apierrors.NewForbidden(schema.GroupResource{Resource: "clusters"}, "a", errors.New(refusal))
	if got := ForbiddenByPolicy(fmt.Errorf("create: %w", forbidden)); got != "fence" {
		t.Errorf("got %q", got)
	}
	// The server answers like this until it has loaded the policy's parameters.
	forbidden.ErrStatus.Reason, forbidden.ErrStatus.Code = "Invalid", 422
	if got := ForbiddenByPolicy(forbidden) + ForbiddenByPolicy(nil); got != "" {
		t.Errorf("a policy that cannot be evaluated counts as a refusal by %q", got)
	}
	for text, want := range map[string]string{
		"Validation failed for ValidatingAdmissionPolicy 'hints' with binding 'hints': a typo": "hints",
		"ValidatingAdmissionPolicy 'fence' denied request: failed to configure policy":         "fence",
		`User "a" cannot get the ValidatingAdmissionPolicy fence`:                              "",
	} {
		if got := AdmissionPolicy(text); got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

func TestExtractedTexts(t *testing.T) {
	status, _ := ServiceExit("kubelet.service: Main process exited, code=exited, status=1/FAILURE")
	logged, _ := KubeletError(`E0102 03:04:05.000000 7 run.go:72] "command failed"`)
	notFound := apierrors.NewNotFound(schema.GroupResource{Resource: "pods"}, "a")
	for want, got := range map[string]any{
		"code=exited, status=1/FAILURE":    status,
		`"command failed"`:                 logged,
		"read Pod: it is gone":             ReplaceClientText(fmt.Errorf("read Pod: %w", notFound), "it is gone"),
		"read tcp 10.0.0.2:6443: reset":    StableNetworkText("read tcp 10.0.0.1:40112->10.0.0.2:6443: reset"),
		"[colour size]":                    UnknownFields(errors.New(`unknown field "spec.colour", unknown field "size"`)),
		"it is fixed":                      FieldProblem("<nil>", "Invalid value: it is fixed"),
		"must be of type ipv4":             SchemaViolation("a", `a in body must be of type ipv4: "secret"`),
		"3":                                YAMLLine("error converting YAML to JSON: yaml: line 3: did not find expected key"),
		"2":                                YAMLLine("yaml: unmarshal errors:\n  line 2: cannot unmarshal"),
		"0":                                YAMLLine(`invalid map key: "line 4: secret"`),
		"line 2: cannot unmarshal a value": YAMLWithoutValues(errors.New("yaml: unmarshal errors:\n  line 2: cannot unmarshal `secret`")),
		"the key is unknown":               IgnitionProblem("Config has unrecognized key: secret"),
		"nil is not a command":             TemplateMistake(errors.New(`template: a:1:2: executing "a" at <nil>: nil is not a command`)),
		"Error: invalid value for --token": LastLoggedError("Error: invalid argument \"secret\" for \"--token\" flag: no\nUsage:"),
		"[parsing [line 3]: no]":           HAProxyAlerts("[ALERT] (1) : parsing [/a.cfg:3]: no\n[ALERT] (1) : Fatal errors found", "/a.cfg"),
		"denied, key [redacted]":           CleanProviderMessage("denied, RequestID: 1-a, key AKIAABCDEFGHIJKLMNOP"),
	} {
		if fmt.Sprint(got) != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
