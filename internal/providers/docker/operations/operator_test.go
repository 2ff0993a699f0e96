// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"path"
	"path/filepath"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/access"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/internal/providers/docker/policy"
)

// Errors that the user can fix have a reason, also if wrapped.
func TestReasons(t *testing.T) {
	for want, err := range map[string]error{
		"ContainerEngineUnavailable": &containers.EngineUnavailableError{},
		"ImageNotAvailable":          &containers.MissingImageError{Image: "x"},
		"NameTaken":                  &containers.NameTakenError{Kind: "container", Name: "x"},
		"KernelLimitReached":         &containers.KernelLimitError{Sysctl: "x"},
		"NetworkNotAvailable":        &containers.SubnetError{Cause: errors.New("none free")},
		"InvalidLoadBalancerConfig":  &containers.LoadBalancerConfigError{Output: "x"},
		"NotAllowedByPolicy":         &policy.NotAllowedError{Problem: "x"},
		"InvalidPolicy":              &policy.UnusableError{Problem: "x"},
	} {
		wrapped := withReason(fmt.Errorf("create container: %w", err))
		var reasoned interface{ FailureReason() string }
		if !errors.As(wrapped, &reasoned) || reasoned.FailureReason() != want {
			t.Errorf("%T has no reason %s", err, want)
		}
		if !errors.Is(wrapped, err) || !strings.HasPrefix(wrapped.Error(), "create container: ") {
			t.Errorf("%T is not wrapped in %v", err, wrapped)
		}
	}
	if withReason(nil) != nil {
		t.Error("withReason(nil) is not nil")
	}
	other := errors.New("other")
	var reasoned interface{ FailureReason() string }
	if got := withReason(other); !errors.Is(got, other) || errors.As(got, &reasoned) {
		t.Errorf("an error without a reason became %v", got)
	}
}

// The error names the Secret and the problem, but no content.
func TestInvalidBootstrapData(t *testing.T) {
	secret := func(name string, data map[string]string) *corev1.Secret {
		made := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: name}, Data: map[string][]byte{}}
		for key, value := range data {
			made.Data[key] = []byte(value)
		}
		return made
	}
	secrets := fake.NewClientBuilder().WithObjects(
		secret("empty", nil),
		secret("talos", map[string]string{"value": "{hunter2}", "format": "talos"}),
	).Build()
	operator := NewOperator(nil, secrets, access.Agent{})
	for name, want := range map[string][]string{
		"missing": {"missing", "not found"},
		"empty":   {"default/empty", `no key "value"`},
		"talos":   {"default/talos", `"talos"`, "cloud-config"},
	} {
		err := operator.Operate(t.Context(), StartBootstrap{Machine: types.NamespacedName{Namespace: "default", Name: "m"}, Secret: name})
		if err == nil {
			t.Errorf("Secret %s was accepted", name)
			continue
		}
		for _, part := range want {
			if !strings.Contains(err.Error(), part) {
				t.Errorf("for Secret %s the error %q does not contain %q", name, err, part)
			}
		}
		if strings.Contains(err.Error(), "hunter2") {
			t.Errorf("the error contains the content of Secret %s: %v", name, err)
		}
		var reasoned interface{ FailureReason() string }
		if hasReason := errors.As(err, &reasoned); hasReason != (name != "missing") {
			t.Errorf("for Secret %s there is a reason: %t", name, hasReason)
		}
	}
}

func TestEngineUnavailable(t *testing.T) {
	t.Setenv("DOCKER_HOST", "unix://"+t.TempDir()+"/nobody.sock")
	err := NewOperator(containers.NewConnector(containers.Options{ManagementID: "test"}), nil, access.Agent{}).Operate(t.Context(), StartMachine{})
	var reasoned interface{ FailureReason() string }
	if !errors.As(err, &reasoned) || reasoned.FailureReason() != "ContainerEngineUnavailable" {
		t.Errorf("without an engine the error is %v", err)
	}
}

type unknownOperation struct{}

func (unknownOperation) String() string   { return "unheard of" }
func (unknownOperation) Target() plan.Ref { return plan.Ref{} }

func TestUnknownOperation(t *testing.T) {
	if err := NewOperator(nil, nil, access.Agent{}).Operate(t.Context(), unknownOperation{}); err == nil {
		t.Error("an unknown operation succeeded")
	}
}

// An engine that hangs and a wrong engine have the same reason as a missing one.
func TestReasonForUnusableEngine(t *testing.T) {
	for _, cause := range []error{&containers.TimeoutError{Target: "x", Cause: context.DeadlineExceeded}, &containers.EngineMismatchError{}} {
		err := withReason(fmt.Errorf("create container: %w", cause))
		var reasoned interface{ FailureReason() string }
		if !errors.As(err, &reasoned) || reasoned.FailureReason() != "ContainerEngineUnavailable" || !errors.Is(err, cause) {
			t.Errorf("error is %v", err)
		}
	}
}

// The operation succeeds only if the engine has deleted the network.
func TestDeleteUnusedNetwork(t *testing.T) {
	socket := filepath.Join(t.TempDir(), "engine.sock")
	listener, err := net.Listen("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	removed, status := 0, http.StatusInternalServerError
	network := `{"Id": "n1", "Name": "` + containers.NetworkName("m1") + `", "Labels": {"` + containers.LabelManagementCluster + `": "m1"}}`
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		w.Header().Set("Api-Version", "1.44")
		w.Header().Set("Content-Type", "application/json")
		answer := `{"ApiVersion": "1.44"}`
		switch name := path.Base(request.URL.Path); {
		case request.Method == http.MethodDelete:
			removed++
			w.WriteHeader(status)
			answer = `{"message": "on fire"}`
		case name == "networks":
			answer = "[" + network + "]"
		case name == "n1":
			answer = network
		case name == "json":
			answer = "[]"
		}
		_, _ = io.WriteString(w, answer)
	})}
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(func() { _ = server.Close() })
	operator := NewOperator(containers.NewConnector(containers.Options{Host: "unix://" + socket, ManagementID: "m1"}), nil, access.Agent{})
	if err := operator.Operate(t.Context(), DeleteUnusedNetwork{}); err == nil || removed != 1 {
		t.Errorf("after %d requests the error is %v", removed, err)
	}
	status = http.StatusOK
	if err := operator.Operate(t.Context(), DeleteUnusedNetwork{}); err != nil || removed != 2 {
		t.Errorf("after %d requests: %v", removed, err)
	}
}
