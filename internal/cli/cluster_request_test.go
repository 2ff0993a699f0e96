// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"errors"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/deploy"
	"github.com/slipway-project/slipway/internal/inmemory/apistore/rules"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

func validRequest() creation.Request {
	return creation.Request{
		Namespace: "default", Name: "demo", Version: operations.DefaultVersion, ControlPlanes: 1, Workers: 2,
		PodCIDR: creation.DefaultPodCIDR, ServiceCIDR: creation.DefaultServiceCIDR, HealthChecks: true,
	}
}

func TestManifests(t *testing.T) {
	small := validRequest()
	large := creation.Request{
		Namespace: "team", Name: "big", Version: "1.36.3", Image: "kindest/node:v1.36.3", ControlPlanes: 3, Workers: 0,
		PodCIDR: "10.128.0.0/14", ServiceCIDR: "10.200.0.0/20",
	}
	for name, request := range map[string]creation.Request{"small": small, "large": large} {
		t.Run(name, func(t *testing.T) {
			spec, err := request.Validate()
			if err != nil {
				t.Fatal(err)
			}
			spec.WithResourceSet = name == "small"
			var out strings.Builder
			if err := printObjects(&out, formatYAML, creation.Manifests(spec)); err != nil {
				t.Fatal(err)
			}
			checkGolden(t, "manifests/"+name+".yaml", out.String())
		})
	}
}

func TestValidateRequest(t *testing.T) {
	if _, err := validRequest().Validate(); err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	for _, change := range []func(*creation.Request){
		func(r *creation.Request) { r.Name = "Demo_1" },
		func(r *creation.Request) { r.Name = strings.Repeat("a", 64) },
		func(r *creation.Request) { r.Namespace = "a.b" },
		func(r *creation.Request) { r.Version = "1.37" },
		func(r *creation.Request) { r.Version = "latest" },
		func(r *creation.Request) { r.ControlPlanes = 0 },
		func(r *creation.Request) { r.ControlPlanes = -1 },
		func(r *creation.Request) { r.ControlPlanes = 2 },
		func(r *creation.Request) { r.ControlPlanes = 9 },
		func(r *creation.Request) { r.Workers = -1 },
		func(r *creation.Request) { r.Workers = 6000 },
		func(r *creation.Request) { r.PodCIDR = "10.244.0.0" },
		func(r *creation.Request) { r.PodCIDR = "10.244.0.0/33" },
		func(r *creation.Request) { r.PodCIDR = "10.244.1.0/16" },
		func(r *creation.Request) { r.PodCIDR = "fd00::/48" },
		func(r *creation.Request) { r.PodCIDR = "10.96.0.0/12" },
		func(r *creation.Request) { r.PodCIDR = "10.244.0.0/23" },
		func(r *creation.Request) { r.PodCIDR = "64.0.0.0/7" },
		func(r *creation.Request) { r.ServiceCIDR = "10.0.0.0/8"; r.PodCIDR = "192.168.0.0/16" },
		func(r *creation.Request) { r.ServiceCIDR = "10.96.0.0/30" },
	} {
		request := validRequest()
		change(&request)
		_, err := request.Validate()
		if usage := (*operations.UsageError)(nil); !errors.As(err, &usage) {
			t.Errorf("%+v: got error %v, want a usage error", request, err)
			continue
		}
		out.WriteString(err.Error() + "\n")
	}
	checkGolden(t, "refusals.txt", out.String())
}

// create accepts the same names as the API server, which validates all objects of the cluster.
func TestClusterNames(t *testing.T) {
	definitions, err := deploy.CRDs()
	if err != nil {
		t.Fatal(err)
	}
	server, err := rules.New(definitions)
	if err != nil {
		t.Fatal(err)
	}
	long := strings.Repeat("a", 63)
	for name, valid := range map[string]bool{
		"demo": true, "1a.prod.example.com": true, "1": true, long: true, long[:54] + ".b.c": true,
		long + "a": false, "a..b": false, "a.-b": false, "a-.b": false, ".a": false, "a.": false, "-a": false, "A": false, "a_b": false, "": false,
	} {
		request := validRequest()
		request.Name = name
		spec, ours := request.Validate()
		for _, object := range creation.Manifests(spec) {
			if theirs := server.Validate(nil, object, ""); theirs != nil && ours == nil {
				t.Errorf("name %q: the server refuses %s %s: %v", name, object.GetKind(), object.GetName(), theirs)
			}
		}
		cluster := plan.Intent(clustertree.ClusterKind, creation.ClusterManifest(newClusterSpec(t, func(*creation.Request) {})))
		cluster.SetName(name)
		if theirs := server.Validate(nil, cluster, ""); (theirs == nil) != valid || (ours == nil) != valid {
			t.Errorf("name %q: the command line answers %v, the server %v; want valid: %t", name, ours, theirs, valid)
		}
	}
}

func TestMissingImageText(t *testing.T) {
	t.Setenv("SLIPWAY_SOURCE", "../..")
	older := olderVersion(t)
	for _, test := range []struct{ name, want string }{
		{"slipway/node:" + older, "slipway image build --kubernetes-version " + older},
		{"slipway/node:v1.30.0", "does not exist and cannot be built: the available versions are "},
		{"slipway/haproxy:latest", "slipway image build --load-balancer"},
	} {
		if got := missingImageText(test.name, buildFlags{}); !strings.Contains(got, test.want) || !strings.Contains(got, test.name) {
			t.Errorf("%s: %q is missing %q", test.name, got, test.want)
		}
	}
	for image, want := range map[string]bool{"kindest/node:v1.37.1": true, "slipway/node:v1.37.1": false, "docker.io/slipway/haproxy:latest": false, "slipway/node:mine": false, "slipway.dev/network:v0.1": false} {
		if got := canBePulled(image); got != want {
			t.Errorf("canBePulled(%s): got %t", image, got)
		}
	}
}
