// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"context"
	"fmt"
	"net"
	"regexp"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
)

// testSourceRanges makes this machine the permitted client of a Service, and then a stranger.
func (r rentedTest) testSourceRanges(t *testing.T) {
	conn, err := r.network.Dial(t.Context(), "tcp", r.servers[0].Address+":80")
	r.must(err)
	r.must(conn.Close())
	permit := func(address string) {
		r.w.mustKubectl(t, fmt.Sprintf(`{"apiVersion": "v1", "kind": "Service", "metadata": {"name": "limited"}, "spec": {"type": "LoadBalancer",
"selector": {"app": "web"}, "ports": [{"port": 8090, "targetPort": 8080}], "loadBalancerSourceRanges": ["%s/32"]}}`, address), "apply", "-f", "-")
	}
	permit(conn.LocalAddr().(*net.TCPAddr).IP.String())
	defer r.w.mustKubectl(t, "", "delete", "service", "limited", "takes-edge", "--ignore-not-found")
	service := &corev1.Service{}
	r.must(r.w.api.Get(t.Context(), keyOf("limited"), service))
	nodePort := service.Spec.Ports[0].NodePort
	r.expectPorts(true, 8090, nodePort)
	r.expectListed([]string{"22/TCP SSH", "6443/TCP the Kubernetes API", "8081/TCP hostPort of Pod default/edge-",
		"8090/TCP Service default/limited", fmt.Sprint(nodePort, "/TCP NodePort of Service default/limited")})

	permit("192.0.2.1")
	r.expectPorts(false, 8090, nodePort)
	r.on(r.servers[0], fmt.Sprintf("timeout 10 bash -c ': </dev/tcp/%s/%d'", r.servers[1].Address, nodePort))
	if listed := r.expectListed([]string{"80/TCP Service default/web"}); strings.Contains(listed, "default/limited") || strings.Contains(listed, "10250/TCP") {
		t.Errorf("slipway host check prints:\n%s", listed)
	}

	r.w.mustKubectl(t, "", "expose", "deployment/web", "--name=takes-edge", "--type=LoadBalancer", "--port=8081", "--target-port=8080")
	eventually(t, reportTimeout, "the hostPort of the application counts as taken", func() string {
		got := r.w.kubectl("", "get", "service", "takes-edge", `-o=jsonpath={.status.conditions[?(@.type=="slipway.dev/Served")].reason}`)
		return unless(got.stdout+got.stderr, "PortTaken")
	})
}

// expectListed repeats the check of the first server, whose attempts have short timeouts. It returns the output with single spaces.
func (r rentedTest) expectListed(parts []string) (listed string) {
	eventually(r.t, reportTimeout, "slipway host check lists the open ports", func() string {
		got := r.slipway("host", "check", r.object(r.servers[0]).Name)
		listed = regexp.MustCompile(` +`).ReplaceAllString(got.stdout, " ")
		if !containsAll(listed, parts) {
			return fmt.Sprintf("want %q in %s", parts, got)
		}
		return ""
	})
	logf(r.t, "%s", listed)
	return listed
}

// expectPorts waits until the ports of each server answer this machine, or do not.
func (r rentedTest) expectPorts(open bool, ports ...int32) {
	for _, host := range r.servers {
		for _, port := range ports {
			eventually(r.t, reportTimeout, fmt.Sprintf("port %d of %s answers: %t", port, host.Name, open), func() string {
				ctx, cancel := context.WithTimeout(r.t.Context(), time.Second)
				defer cancel()
				conn, err := r.network.Dial(ctx, "tcp", fmt.Sprintf("%s:%d", host.Address, port))
				if err == nil {
					_ = conn.Close()
				}
				if (err == nil) != open {
					return fmt.Sprint("the connection has the error ", err)
				}
				return ""
			})
		}
	}
}
