// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/providers/docker/policy"
)

// A refused image or mount creates nothing and pulls nothing. Containers from before the restriction stay usable.
func TestPolicy(t *testing.T) {
	engine := newFakeEngine(t)
	lists, failure := map[string]string{}, error(nil)
	c := engine.client(Options{Policy: func(context.Context) (policy.Policy, error) {
		if failure != nil {
			return policy.Policy{}, failure
		}
		return policy.Parse(lists)
	}})
	early, err := c.CreateMachine(t.Context(), testSpec("early"))
	if err != nil {
		t.Fatal(err)
	}
	lists = map[string]string{"hostPaths": "/srv/cache", "images": "kindest/node"}
	created := len(engine.containers)
	refuse := func(what, want string, spec MachineSpec) {
		t.Helper()
		preflight := c.PreflightMachine(t.Context(), spec)
		_, err := c.CreateMachine(t.Context(), spec)
		for _, err := range []error{preflight, err} {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: got %v, want %q", what, err, want)
			}
		}
	}
	mounted := testSpec("mounted")
	mounted.Image, mounted.Mounts = NodeImage("v1.37.1"), []Mount{{HostPath: "/srv/cache/../../etc", ContainerPath: "/mnt"}}
	refuse("mount", `"/srv/cache/../../etc"`, mounted)
	foreign := testSpec("foreign")
	foreign.Image = "evil/node:v1"
	refuse("image", `"evil/node:v1"`, foreign)
	if err := c.PreflightLoadBalancer(t.Context(), "evil/haproxy:v1"); !errorIs[*policy.NotAllowedError](err) {
		t.Errorf("preflight of a load balancer: %v", err)
	}
	if _, err := c.CreateLoadBalancer(t.Context(), LoadBalancerSpec{Cluster: demo, Image: "evil/haproxy:v1"}); !errorIs[*policy.NotAllowedError](err) {
		t.Errorf("create a load balancer: %v", err)
	}
	lists = map[string]string{"hostpaths": "/srv"}
	refuse("misspelled key", "unknown key", testSpec("late"))
	failure = errors.New("the server does not answer")
	refuse("unknown lists", "does not answer", testSpec("late"))
	if len(engine.containers) != created || engine.countCalls("/images/create") > 0 {
		t.Errorf("refused containers caused calls %q", engine.calls)
	}

	engine.containers[early.ID].State = "exited"
	if err := c.StartMachine(t.Context(), early.Key); err != nil {
		t.Errorf("start a machine from before: %v", err)
	}
}
