// SPDX-License-Identifier: Apache-2.0

package inventory

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
)

func TestAllowFilesChangesOnlyTheSelectedHosts(t *testing.T) {
	host := func(name, cluster string) *hostsv1.Host {
		made := &hostsv1.Host{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: name}}
		if cluster != "" {
			made.Spec.Claim = &hostsv1.HostClaim{ID: name, Cluster: cluster, Phase: hostsv1.ClaimActive}
		}
		return made
	}
	b := newBench(t, host("a", "demo"), host("b", "demo"), host("c", "other"), host("d", ""))
	run := func(request FilesRequest, want string) error {
		t.Helper()
		got, err := "", b.AllowFiles(t.Context(), request)
		for _, host := range b.hosts() {
			if host.Spec.AllowFiles {
				got += host.Name
			}
		}
		if got != want {
			t.Errorf("after %+v, %q allow files, want %q", request, got, want)
		}
		return err
	}
	wantError(t, run(FilesRequest{}, ""), "either names")
	wantError(t, run(FilesRequest{Names: []string{"a"}, Cluster: "demo"}, ""), "either names")
	wantError(t, run(FilesRequest{Names: []string{"a", "typo"}}, ""), "typo does not exist")
	wantError(t, run(FilesRequest{Cluster: "typo"}, ""), "no Host serves")
	b.ok(run(FilesRequest{Cluster: "demo"}, "ab"))
	b.ok(run(FilesRequest{Names: []string{"d", "a"}}, "abd"))
	b.ok(run(FilesRequest{Names: []string{"a", "c"}, Withdraw: true}, "bd"))
}
