// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"strings"
	"testing"
)

func TestImages(t *testing.T) {
	for _, test := range []struct{ got, want string }{
		{NodeImage("v1.37.1"), "slipway/node:v1.37.1"},
		{NodeImage("v1.37.1+build.2"), "slipway/node:v1.37.1_build.2"},
		{LoadBalancerImage("", ""), DefaultLoadBalancerImage},
		{LoadBalancerImage("kindest", "v20230606-42a2262b"), "kindest/haproxy:v20230606-42a2262b"},
		{LoadBalancerImage("", "2.6"), "slipway/haproxy:2.6"},
	} {
		if test.got != test.want {
			t.Errorf("image is %q, want %q", test.got, test.want)
		}
	}
	for name, want := range map[string]string{"busybox": "docker.io/library/busybox:latest", "slipway/node:v1": "docker.io/slipway/node:v1", "ghcr.io/a/b": "ghcr.io/a/b:latest"} {
		if got, err := FullImageName(name); err != nil || got != want {
			t.Errorf("%s is %q (%v), want %q", name, got, err, want)
		}
	}
	digest := "@sha256:" + strings.Repeat("0f", 32)
	for name, want := range map[string]string{"Not An Image": "not a valid image name", "busybox" + digest: "has a digest", "busybox:1.36" + digest: "has a digest"} {
		if _, err := FullImageName(name); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error is %v, want %q", name, err, want)
		}
	}
	for name, want := range map[string]string{
		"slipway/node:v1.37.1": "slipway image build --kubernetes-version v1.37.1", "docker.io/slipway/node:v1.37.1": "--kubernetes-version v1.37.1",
		"slipway/haproxy:latest": "slipway image build", "slipway.dev/network:v0.1": "slipway image build --network", "kindest/node:v1.37.1": "",
	} {
		next, own := buildHint(name)
		if own != (want != "") || !strings.Contains(next, want) {
			t.Errorf("%s: hint is %q, %t", name, next, own)
		}
	}
}

func TestFailedLoadIsReported(t *testing.T) {
	for _, answer := range []string{`{"error": "disk full"}`, `{"stream": "loading"} {"errorDetail": {"message": "disk full"}}`} {
		engine := newFakeEngine(t)
		engine.LoadAnswer = answer
		if err := engine.client(Options{}).LoadArchive(t.Context(), strings.NewReader("")); err == nil || !strings.Contains(err.Error(), "disk full") {
			t.Errorf("%s: %v", answer, err)
		}
	}
}
